/**
 * What a merchant has before the guide begins: three empty hosts, a domain, a certificate authority, a bucket
 * and email.
 */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startPebble } from '#test/fixtures/pebble.ts'
import { startS3Server } from '#test/fixtures/s3-server.ts'
import { TestSmtpServer } from '#test/fixtures/smtp-server.ts'
import { startDnsServers } from './dns-servers.ts'
import { Host, gateway } from './host.ts'
import { directory, sh } from './shell.ts'

/** The shop's domain. It has the addresses of all hosts. */
export const domain = 'shop.example'

/** The domain of the spare host. */
export const copyDomain = 'copy.example'

/**
 * Starts all of it. It runs until the namespaces of `isolate` end. With `hasRealDns`, the DNS consists of the
 * servers of `dns-servers.ts`, in which the caller creates the records, and `listFirst` has no effect.
 */
export async function startInternet({ hasRealDns = false } = {}) {
  const hosts = ['a', 'b', 'c'].map((name, index) => new Host(name, index)) as [Host, Host, Host]
  await sh(`
    mkdir -p home trusted
    ip link set lo up
    ip link add internet address 02:00:00:00:00:01 up type bridge
    ip addr add ${gateway}/24 dev internet
    echo 'nameserver ${gateway}' >resolv.conf
    # It may be a link into /run, which is empty here.
    [ -e /etc/resolv.conf ] || install -D /dev/null "$(readlink -m /etc/resolv.conf)"
    mount --bind resolv.conf /etc/resolv.conf`)
  if (hasRealDns) await startDnsServers()
  const pebble = await startPebble({
    host: gateway,
    ...(hasRealDns ? { resolver: `${gateway}:53` } : { dnsPort: 53 }),
  })
  /** Makes the domain list `first` before the other hosts. */
  const listFirst = (first: Host): void =>
    pebble.setAddresses(
      domain,
      [...new Set([first, ...hosts])].map(({ address }) => address),
    )
  // Pebble validates at the first address only. That host joins last, which is the hardest case.
  listFirst(hosts[2])
  // SeaweedFS names sockets in /tmp after its ports, which are the same in every set of hosts.
  const wrapper = ['unshare', '--mount', 'sh', '-ec', 'mount -t tmpfs tmpfs /tmp; exec "$@"', 'sh']
  const s3 = await startS3Server('seaweedfs', { host: gateway, wrapper })
  writeFileSync(join(directory, 'home/s3-credentials'), s3.credentialsText)
  await sh(
    `csplit --elide-empty-files --prefix trusted/ --suffix-format pebble-%d.crt "$1" /BEGIN/ '{*}'`,
    pebble.caFile,
  )
  writeFileSync(join(directory, 'root.pem'), pebble.root)
  writeFileSync(join(directory, 'environment'), `SOUK_ACME_URL=${pebble.directoryUrl}\n`)
  await Promise.all(hosts.map((host) => host.connect().then(() => host.boot())))
  const smtp = await new TestSmtpServer().listen(gateway)
  writeFileSync(join(directory, 'smtp-url'), `smtp://${gateway}:${smtp.port}?tls=off\n`)
  /** Starts a fourth host, which has a domain of its own. */
  const bootSpare = async (): Promise<Host> => {
    const spare = new Host('d', hosts.length)
    pebble.setAddresses(copyDomain, [spare.address])
    await spare.connect()
    await spare.boot()
    return spare
  }
  return { hosts, s3, smtp, root: pebble.root, listFirst, bootSpare }
}
