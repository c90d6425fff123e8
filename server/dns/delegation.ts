/**
 * Reads a delegation from the parent zone. A resolver can't be asked for it, because it would return what the
 * hosts themselves answer.
 */

import { Resolver } from 'node:dns/promises'
import type { DecodedPacket } from 'dns-packet'
import { formatAddress } from '#node/core/network/address.ts'
import {
  addressesMax,
  nameServersTtlSeconds,
  type AddressRecord,
  type Delegation,
} from '#node/ops/balancer/port.ts'
import { ascending } from '#util/comparators.ts'
import { queryServer } from './query.ts'

/** How many addresses of the parent zone's name servers are tried. */
const parentServersMax = 4
/** How many CNAME records are followed from one of the shop's names. */
const cnamesMax = 4
/** The response codes with which a server says what a zone has: NOERROR and NXDOMAIN. */
const conclusiveRcodes = [0, 3]

/** Where to ask. Tests replace the system's resolvers and port 53. */
export type DnsEnvironment = { readonly resolvers?: readonly string[]; readonly port?: number }

/** Creates a resolver for one reading, so that it has nothing cached. */
function createResolver(servers: readonly string[] | undefined): Resolver {
  const resolver = new Resolver({ timeout: 2_000, tries: 2 })
  if (servers !== undefined) resolver.setServers(servers)
  return resolver
}

/**
 * Returns the records of a lookup, which are none if the name or the type does not exist.
 * @throws If the lookup has no result, as after a timeout.
 */
async function orNone<Item>(lookup: Promise<Item[]>): Promise<Item[]> {
  return await lookup.catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENODATA' || error.code === 'ENOTFOUND') return []
    throw error
  })
}

async function lookUp(resolver: Resolver, name: string): Promise<AddressRecord[]> {
  const lookups = [resolver.resolve4(name, { ttl: true }), resolver.resolve6(name, { ttl: true })]
  const found = await Promise.all(lookups.map(orNone))
  return found
    .flatMap((records) => records.toSorted(ascending(({ address }) => address)))
    .map(({ address, ttl }) => ({ name, address, ttlSeconds: ttl }))
}

/** Returns the closest zone above `zone`, with the address of a server that has answered, and its referral. */
async function askParent(zone: string, system: Resolver, port: number) {
  const labels = zone.split('.')
  for (const parent of labels.slice(1).map((_, index) => labels.slice(index + 1).join('.'))) {
    const names = await orNone(system.resolveNs(parent))
    if (names.length === 0) continue
    const records = await Promise.all(names.slice(0, parentServersMax).map((name) => lookUp(system, name)))
    const hosts = records.flat().map(({ address }) => address)
    for (const host of hosts
      .toSorted(ascending((one) => Number(one.includes(':'))))
      .slice(0, parentServersMax)) {
      const referral = await queryServer({ host, port }, { name: zone, type: 'NS' })
      if (referral !== null && conclusiveRcodes.includes(referral.flags! & 0xf))
        return { parent, host, referral }
    }
    break
  }
  throw new Error('no name server of the parent zone has answered')
}

function listNameServers(zone: string, { answers = [], authorities = [] }: DecodedPacket) {
  return [...answers, ...authorities]
    .flatMap((record) =>
      record.type === 'NS' && record.name.toLowerCase() === zone
        ? [{ name: record.data.toLowerCase(), ttlSeconds: record.ttl ?? 0 }]
        : [],
    )
    .toSorted(ascending(({ name }) => name))
    .slice(0, addressesMax)
}

/**
 * Finds out whether a name leads to `zone`, also through other names, or else which address records it has.
 * `choose` returns the resolver for a name.
 * @throws If a lookup has no result.
 */
async function followName(name: string, zone: string, choose: (name: string) => Resolver) {
  let current = name
  for (let count = 0; count < cnamesMax && current !== zone; count++) {
    const [target] = await orNone(choose(current).resolveCname(current))
    if (target === undefined) break
    current = target.toLowerCase()
  }
  // A name that is an alias of another name has no address records of its own.
  const hasAddresses = current === name && name !== zone
  return { name, isBalanced: current === zone, fixed: hasAddresses ? await lookUp(choose(name), name) : [] }
}

/**
 * Returns the delegation of `zone`, and where each of the shop's `names` leads. Returns null if a lookup of the
 * name servers has failed, so that a part of them is never taken for all. One of `names` may fail alone, as an
 * expired alias does, or an ALIAS record while no host runs.
 */
export async function readDelegation(
  zone: string,
  names: readonly string[],
  { resolvers, port = 53 }: DnsEnvironment = {},
): Promise<Delegation | null> {
  try {
    const system = createResolver(resolvers)
    const { parent, host, referral } = await askParent(zone, system, port)
    // Ask the parent's server for its own names. A resolver would return an old record, and only the rest of
    // its time to live.
    const authority = createResolver([formatAddress(host, port)])
    const choose = (name: string): Resolver => (`.${name}`.endsWith(`.${parent}`) ? authority : system)
    const nameServers = listNameServers(zone, referral)
    const records = nameServers.map(async ({ name, ttlSeconds }) =>
      (await lookUp(choose(name), name)).map((record) => ({
        ...record,
        ttlSeconds: Math.max(record.ttlSeconds, ttlSeconds, nameServersTtlSeconds),
      })),
    )
    const shopNames = names.map((name) =>
      followName(name, zone, choose).catch(() => ({ name, isBalanced: false, fixed: null })),
    )
    const [found, leads] = await Promise.all([Promise.all(records), Promise.all(shopNames)])
    return {
      nameServers: nameServers.map(({ name }) => name),
      records: found.flat().slice(0, addressesMax),
      balancedNames: leads.flatMap(({ name, isBalanced }) => (isBalanced ? name : [])),
      fixedRecords: leads.flatMap(({ fixed }) => fixed?.slice(0, addressesMax) ?? []),
      unreadNames: leads.flatMap(({ name, fixed }) => (fixed === null ? name : [])),
    }
  } catch {
    return null
  }
}

/** Returns the target of a name's CNAME record, or null if it has none or can't be looked up. */
export async function findCname(name: string): Promise<string | null> {
  const [target] = await createResolver(undefined)
    .resolveCname(name)
    .catch(() => [])
  return target?.toLowerCase() ?? null
}
