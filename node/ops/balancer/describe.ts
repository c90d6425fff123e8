/** The sentences about the balancer in the console and in the `souk` command. */

import { formatInstant } from '#node/core/log/outcome.ts'
import { minuteMs } from '#util/durations.ts'
import { formatList } from '#util/format-list.ts'
import type { FormerHost } from './address-book.ts'

type Host = { readonly address: string; readonly node: string | null; readonly isGivenOut: boolean }

/** Says which addresses are given out, and which are left out. `names` are those that lead to the zone. */
export function describeAnswer(zone: string, hosts: readonly Host[], names: readonly string[]): string {
  const format = (isGivenOut: boolean): string =>
    formatList(
      hosts
        .filter((host) => host.isGivenOut === isGivenOut)
        .map(({ address, node }) => (node === null ? address : `${address} (${node})`)),
      'and',
    )
  if (!hosts.some(({ isGivenOut }) => isGivenOut)) return `This node does not answer for ${zone} yet.`
  const leftOut = hosts.every(({ isGivenOut }) => isGivenOut) ? '' : ` It leaves out ${format(false)}.`
  const unused = names.length > 0 ? '' : ' No name of the shop is a CNAME of it.'
  return `${zone} leads to ${format(true)}.${leftOut}${unused}`
}

/** Says for how long the operator must keep the address of a removed host. */
export function describeFormerHost({ address, node, names, expiresAtMs }: FormerHost): string {
  const keep = `Keep the address ${address} of ${node}`
  if (expiresAtMs === null)
    return (
      `${keep} for now, because whoever gets it could answer for the shop. Delete it from the records of ` +
      `${formatList(names, 'and')}; the status of the remaining hosts then says how long to wait.`
    )
  // Round up, so that the address is not given up a few seconds early.
  const until = formatInstant(expiresAtMs + minuteMs)
    .slice(0, 16)
    .replace('T', ' ')
  return `${keep} until ${until} UTC. Resolvers may use its deleted records until then.`
}
