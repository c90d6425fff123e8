/** What a merchant has before the guide begins: three empty hosts, a domain, a certificate authority and a bucket. */

import { Host, gateway } from './host.ts'
import { sh } from './shell.ts'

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
    dnsmasq --conf-file=/dev/null --no-resolv --no-hosts --local=/#/ --local-ttl=300 \
      ${hosts.map(({ address }) => `--host-record=${domain},${address}`).join(' ')} \
      --host-record=s3.example,acme-v02.api.letsencrypt.org,${gateway}`)
  await Promise.all(hosts.map((host) => host.connect().then(() => host.boot())))
  return hosts
}
