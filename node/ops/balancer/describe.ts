/** The sentences about the balancer in the console and in the `souk` command. */

import { formatList } from '#util/format-list.ts'
import type { DnsStatus } from './balancer.ts'

/** Says which addresses are given out, and which hosts are left out. */
function describeAnswer({ zone, hosts }: DnsStatus): string {
  const format = (isGivenOut: boolean): string =>
    formatList(
      hosts
        .filter((host) => host.isGivenOut === isGivenOut)
        .map(({ address, node }) => (node === null ? address : `${address} (${node})`)),
      'and',
    )
  if (!hosts.some(({ isGivenOut }) => isGivenOut)) return `This node does not answer for ${zone} yet.`
  const leftOut = hosts.every(({ isGivenOut }) => isGivenOut) ? '' : ` It leaves out ${format(false)}.`
  return `${zone} leads to ${format(true)}.${leftOut}`
}

/** Says for how long the operator must keep the address of a removed host. */
export function describeFormerHost({
  address,
  node,
  names,
  expiresAt,
}: DnsStatus['formerHosts'][number]): string {
  if (expiresAt === null)
    return (
      `Keep the address ${address} of ${node} for now, because whoever gets it could answer for the shop. ` +
      `Delete it from the records of ${formatList(names, 'and')}; then \`souk status\` says how long to wait.`
    )
  // Round up, so that the address is not given up a few seconds early.
  const until = new Date(Date.parse(expiresAt) + 60_000).toISOString().slice(0, 16).replace('T', ' ')
  return `Keep the address ${address} of ${node} until ${until} UTC. Resolvers may use its deleted records until then.`
}

/** Returns all sentences about the balancer, which are none for a shop with fixed records. */
export function describeDns(dns: DnsStatus | null): string[] {
  if (dns === null) return []
  const isUnused = dns.hosts.length > 0 && dns.names.length === 0
  return [
    describeAnswer(dns),
    ...(isUnused
      ? [`No name of the shop is a CNAME of ${dns.zone}. Only an ALIAS record can lead to it now.`]
      : []),
    ...dns.formerHosts.map(describeFormerHost),
  ]
}
