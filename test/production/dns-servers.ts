/** A real DNS: NSD serves the root and the shop's domain, and Unbound, BIND and PowerDNS resolve. */

import { Resolver } from 'node:dns/promises'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '#test/fixtures/real-cluster.ts'
import { gateway } from './host.ts'
import { directory, sh, startDaemon } from './shell.ts'

const parentServer = '10.77.0.2'
/** The resolvers' addresses. The hosts, the shoppers and the CA use Unbound. */
export const resolvers = { Unbound: gateway, BIND: '10.77.0.3', PowerDNS: '10.77.0.4' }
/** The file that makes a resolver take NSD for the root, so that no query goes to another address. */
export const rootHints = join(directory, 'root.hints')

/** Negative answers are cached for 5 seconds, so that a new record is soon seen. */
const soa = 'SOA ns.provider.example. hostmaster.provider.example. 1 14400 3600 1209600 5'
const files = {
  'root.hints': `. 3600 NS ns.provider.example.\nns.provider.example. 3600 A ${parentServer}\n`,
  'root.zone': `$TTL 3600\n. ${soa}\n. NS ns.provider.example.\nns.provider.example. A ${parentServer}
shop.example. NS ns.provider.example.\n`,
  records: '',
  'shop.zone': `$TTL 300\nshop.example. ${soa}\nshop.example. NS ns.provider.example.
$INCLUDE ${directory}/records\n`,
  'nsd.conf': `server:
  ip-address: ${parentServer}
  username: ""
  database: ""
  zonesdir: "${directory}"
  pidfile: nsd.pid
  zonelistfile: nsd.list
  xfrdfile: nsd.state
  round-robin: yes
remote-control:
  control-enable: no
zone:
  name: .
  zonefile: root.zone
zone:
  name: shop.example
  zonefile: shop.zone\n`,
  'unbound.conf': `server:
  interface: ${resolvers.Unbound}
  access-control: 10.77.0.0/24 allow
  username: ""
  chroot: ""
  pidfile: ""
  use-syslog: no
  do-ip6: no
  module-config: iterator
  root-hints: "${rootHints}"\n`,
  'named.conf': `options { directory "${directory}"; pid-file none; session-keyfile none; dnssec-validation no;
  listen-on { ${resolvers.BIND}; }; listen-on-v6 { none; }; allow-query { any; }; };
controls { };
zone "." { type hint; file "${rootHints}"; };\n`,
  // NSD reads a zone again if the zone's own file has changed. The serial tells when it has done so.
  'publish-records': `#!/bin/sh -e
cd ${directory}
serial=$(date +%s%N | cut -c 4-12)
sed -i -E "s/ [0-9]+ 14400 / $serial 14400 /" shop.zone
nsd-checkzone shop.example shop.zone
kill -HUP "$(cat nsd.pid)"
until dig +short @${parentServer} shop.example SOA | grep -q " \${serial#"\${serial%%[!0]*}"} "; do sleep 0.1; done\n`,
}

/** Returns the IPv4 addresses of a name, or null if the lookup fails. It waits as long as glibc does. */
export function lookUp(server: string, name: string): Promise<string[] | null> {
  const resolver = new Resolver({ timeout: 5_000, maxTimeout: 5_000, tries: 2 })
  resolver.setServers([server])
  return resolver.resolve4(name).catch(() => null)
}

/** Starts the servers. The domain has no records yet. */
export async function startDnsServers(): Promise<void> {
  for (const [name, text] of Object.entries(files))
    writeFileSync(join(directory, name), text, { mode: 0o755 })
  for (const address of [parentServer, resolvers.BIND, resolvers.PowerDNS])
    await sh(`ip addr add ${address}/24 dev internet`)
  startDaemon('nsd', 'exec nsd -d -c nsd.conf')
  await until('NSD answers', () => lookUp(parentServer, 'ns.provider.example'))
  startDaemon('unbound', 'exec unbound -d -c unbound.conf')
  startDaemon('named', 'exec named -4 -g -c "$PWD/named.conf"')
  startDaemon(
    'pdns',
    `exec pdns_recursor --config-dir="$PWD" --socket-dir="$PWD" --local-address=${resolvers.PowerDNS} \
      --dont-query= --dnssec=off --hint-file=${rootHints} --security-poll-suffix=`,
  )
  for (const [name, address] of Object.entries(resolvers))
    await until(`${name} resolves`, () => lookUp(address, 'ns.provider.example'))
}

/** Replaces the records of the shop's domain, which are lines of a zone file. */
export async function publishRecords(records: string): Promise<void> {
  writeFileSync(join(directory, 'records'), `${records}\n`)
  await sh('./publish-records')
}
