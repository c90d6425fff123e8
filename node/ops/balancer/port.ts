/** What the balancer needs from the process, and the types that the two share. */

/** How long a resolver may cache an answer with the hosts' addresses. */
export const answerTtlSeconds = 10
/** How long a resolver may cache the list of name servers that a host has given it. */
export const nameServersTtlSeconds = 300
/** The limit of the hosts' addresses. Further addresses are neither probed nor given out. */
export const addressesMax = 32
/** With this many name servers, the name is still answered while two hosts are down. */
export const nameServersWanted = 3

/**
 * What a node does for a shopper at its public address, from best to worst. A node that only `responds` is
 * not ready, or has no certificate and so serves only port 80.
 */
export const hostStates = ['takes-orders', 'ready', 'responds'] as const
/** One of {@link hostStates}. */
export type HostState = (typeof hostStates)[number]

/** The node that has responded at a public address. */
export type ProbeResult = { readonly node: string; readonly state: HostState }

/** An A or AAAA record. `ttlSeconds` is the longest time for which a resolver may go on using the record. */
export type AddressRecord = { readonly name: string; readonly address: string; readonly ttlSeconds: number }

/** What the parent zone says about the delegated name, and about the shop's names. */
export type Delegation = {
  /** The targets of the NS records, sorted. Empty if the name is not delegated. */
  readonly nameServers: readonly string[]
  /** The addresses of `nameServers`. */
  readonly records: readonly AddressRecord[]
  /** The shop's names that lead to the delegated name. */
  readonly balancedNames: readonly string[]
  /** The addresses of the shop's other names. */
  readonly fixedRecords: readonly AddressRecord[]
  /** The shop's names whose lookup has failed. */
  readonly unreadNames: readonly string[]
}

/** What a node's name server tells resolvers. */
export type ZoneAnswer = {
  readonly zone: string
  readonly nameServers: readonly string[]
  /** The IPv4 and IPv6 addresses to give out. Never empty. */
  readonly addresses: readonly string[]
  /** True if another name server may know better, and so should get the chance to answer first. */
  readonly isUncertain: boolean
}

/** What the process provides to a node with `--dns-zone`. The calls end within seconds, and never reject. */
export type DnsPorts = {
  /** The delegated name, in ASCII. */
  readonly zone: string
  /** Asks the parent zone's name servers. Returns null if they can't be asked. */
  readDelegation(): Promise<Delegation | null>
  /** Connects to a public address as a shopper would. Returns null if no node responds. */
  readonly probe: (address: string) => Promise<ProbeResult | null>
  /** Returns whether a name server for the zone responds at an address, over both UDP and TCP. */
  hasNameServer(address: string): Promise<boolean>
}
