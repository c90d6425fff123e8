/** What a merchant has before the guide begins: three empty hosts, a domain, a certificate authority and a bucket. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startPebble } from '../fixtures/pebble.ts'
import { Host, gateway } from './host.ts'
import { directory, sh } from './shell.ts'

/** The shop's domain. It has the addresses of all hosts. */
export const domain = 'shop.example'

export async function startInternet() {
  const hosts = ['a', 'b', 'c'].map((name, index) => new Host(name, index)) as [Host, Host, Host]
  await sh(`
    mkdir -p home trusted
    ip link set lo up
    ip link add internet address 02:00:00:00:00:01 up type bridge
    ip addr add ${gateway}/24 dev internet
    echo 'nameserver ${gateway}' >resolv.conf
    # It may be a link into /run, which is empty here.
    [ -e /etc/resolv.conf ] || install -D /dev/null "$(readlink -m /etc/resolv.conf)"
    mount --bind resolv.conf /etc/resolv.conf
    dnsmasq --conf-file=/dev/null --no-resolv --no-hosts --listen-address=${gateway} --local=/#/ --local-ttl=300 \
      ${hosts.map(({ address }) => `--host-record=${domain},${address}`).join(' ')}`)
  const pebble = await startPebble({ host: gateway })
  // Pebble validates at the first address only. That host joins last, which is the hardest case.
  pebble.setAddresses(domain, hosts.map(({ address }) => address).toReversed())
  await sh(
    `csplit --elide-empty-files --prefix trusted/ --suffix-format pebble-%d.crt "$1" /BEGIN/ '{*}'`,
    pebble.caFile,
  )
  writeFileSync(join(directory, 'root.pem'), pebble.root)
  writeFileSync(join(directory, 'environment'), `SOUK_ACME_URL=${pebble.directoryUrl}\n`)
  await Promise.all(hosts.map((host) => host.connect().then(() => host.boot())))
  return hosts
}
