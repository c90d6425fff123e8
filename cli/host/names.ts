/** Finds out where the shop's names lead, without asking the shop's own name servers. */

import { isIPv6 } from 'node:net'
import { formatTable } from '#cli/terminal.ts'
import type { Delegation } from '#node/ops/balancer/port.ts'
import type { Variables } from '#server/flags/command-line.ts'
import { formatList } from '#util/format-list.ts'
import type { Machine } from './machine.ts'

/** Returns the name for which a node with these settings serves HTTPS, or null if it does not. */
export function findDomain({ SOUK_HTTPS, SOUK_PUBLIC_URL }: Variables): string | null {
  return SOUK_HTTPS && SOUK_PUBLIC_URL ? new URL(SOUK_PUBLIC_URL).hostname : null
}

/** What the DNS says about a shop's names. */
export type ShopNames = {
  /** The value of `--dns-zone`, or null if the shop has fixed records. */
  readonly zone: string | null
  /** Null without a zone, or if the parent zone does not answer. */
  readonly delegation: Delegation | null
  /** The addresses of the zone's name servers. */
  readonly delegated: readonly string[]
  /** Returns a name's addresses. For a name that leads to the zone, these are all of `delegated`. */
  readonly resolve: (name: string) => Promise<readonly string[]>
}

/** Returns a domain without its `www`. */
export const toBare = (domain: string): string => domain.replace(/^www\./, '')

/** Returns the name that the guide delegates for a domain, such as `nodes.shop.example`. */
export function toUsualZone(domain: string): string {
  return `nodes.${toBare(domain)}`
}

/** Returns the names that the shop has, and those that `souk init` adds if they lead to the shop. */
export function listNames(settings: Variables): string[] {
  const domain = findDomain(settings)
  if (domain === null) return []
  const bare = toBare(domain)
  const admin = URL.parse(settings['SOUK_ADMIN_URL'] ?? '')?.hostname ?? `admin.${bare}`
  const aliases = settings['SOUK_ALIAS']?.split(',').filter(Boolean) ?? []
  return [...new Set([domain, bare, `www.${bare}`, admin, ...aliases])]
}

/** Reads the delegation, if the settings have a zone. */
export async function lookUpNames(machine: Machine, settings: Variables): Promise<ShopNames> {
  const zone = settings['SOUK_DNS_ZONE']?.toLowerCase().replace(/\.$/, '') || null
  const delegation = zone === null ? null : await machine.readDelegation(zone, listNames(settings))
  const delegated = [...new Set(delegation?.records.map(({ address }) => address))]
  return {
    zone,
    delegation,
    delegated,
    resolve: async (name) =>
      delegation?.balancedNames.includes(name) ? delegated : await machine.resolve(name),
  }
}

/** Returns the delegated name to which one of the shop's names leads, or null if there is none. */
export async function findZone(machine: Machine, settings: Variables): Promise<string | null> {
  const domain = findDomain(settings)
  if (domain === null) return null
  // The usual zone comes first, because a resolver may have cached that the domain has no CNAME.
  for (const zone of new Set([toUsualZone(domain), await machine.findCname(domain)])) {
    const delegation = zone === null ? null : await machine.readDelegation(zone, listNames(settings))
    if (delegation && delegation.nameServers.length > 0 && delegation.balancedNames.length > 0) return zone
  }
  return null
}

/**
 * Says where the NS records lead, so that the operator sees a mistyped address, as in `nodes.shop.example is
 * delegated to a.shop.example (192.0.2.1)`.
 */
function describeDelegation(zone: string, { nameServers, records }: Delegation): string {
  const servers = nameServers.map((name) => {
    const addresses = records.flatMap((record) => (record.name === name ? record.address : []))
    return `${name} (${addresses.join(', ') || 'no address'})`
  })
  return servers.length === 0
    ? `${zone} has no NS record`
    : `${zone} is delegated to ${formatList(servers, 'and')}`
}

/** Says what to do about a host that is no name server of `zone`. The last lines are the host's records. */
export function adviseRecords(
  zone: string,
  delegation: Delegation,
  host: Parameters<typeof formatRecords>[1],
): string {
  const advice =
    delegation.nameServers.length === 0
      ? 'Add'
      : 'If one of those is meant to be this host, correct its address. Otherwise add'
  return `${describeDelegation(zone, delegation)}. ${advice} these records:\n${formatRecords(zone, host)}`
}

/**
 * Returns the records, one in each line, that make a host a name server of `zone`, and that lead `names` to
 * the zone. A placeholder stands for the host's address if that is unknown.
 */
export function formatRecords(
  zone: string,
  host: { readonly node: string; readonly addresses: readonly string[] },
  names: readonly string[] = [],
): string {
  const name = zone.replace(/^[^.]+/, host.node.toLowerCase().replaceAll(/[^a-z0-9]+/g, '-'))
  const addresses = host.addresses.length > 0 ? host.addresses : ['PUBLIC_ADDRESS']
  const records = [
    ...addresses.map((address) => [`${name}.`, isIPv6(address) ? 'AAAA' : 'A', address]),
    [`${zone}.`, 'NS', `${name}.`],
    ...names.map((one) => [`${one}.`, 'CNAME', `${zone}.`]),
  ]
  return formatTable(records).replaceAll(/^/gm, '    ')
}
