/** Decides which addresses a node gives out. The functions are pure. */

import ipaddr from 'ipaddr.js'
import { addressesMax, hostStates, type ProbeResult, type ZoneAnswer } from './port.ts'

/** The result of the latest probe of an address, if a member has responded. */
export type Sighting = ProbeResult & { readonly address: string }

/** What a node knows when it chooses an answer. */
export type HostsView = {
  /** The name of this node. */
  readonly self: string
  /** The public addresses of all hosts. */
  readonly addresses: readonly string[]
  /** The sightings of this node and of each live member, by the name of the node that has probed. */
  readonly sightings: ReadonlyMap<string, readonly Sighting[]>
  /** The members by name, and whether each is draining. */
  readonly members: ReadonlyMap<string, { readonly isDraining: boolean }>
}

/**
 * Returns the addresses that serve shoppers best. If no address responds, it returns all of them, so that a
 * fault of the probes can't take the shop off the network.
 */
export function chooseAddresses(view: HostsView): Pick<ZoneAnswer, 'addresses' | 'isUncertain'> {
  const { self, addresses, sightings, members } = view
  const ranked = [...sightings].flatMap(([witness, seen]) =>
    seen.flatMap(({ address, node, state }) => {
      const member = members.get(node)
      // A host that reaches its own address proves nothing about its link. This node still trusts its own
      // probe if it has nothing better, because a resolver's query has reached it.
      const isWitnessed = witness !== node
      if (member === undefined || !addresses.includes(address) || !(isWitnessed || node === self)) return []
      // Lower is better: the state counts most, then a witness, and then not draining.
      const rank = 4 * hostStates.indexOf(state) + 2 * Number(!isWitnessed) + Number(member.isDraining)
      return [{ address, state, rank }]
    }),
  )
  const bestRank = Math.min(...ranked.map(({ rank }) => rank))
  const best = addresses.filter((address) =>
    ranked.some((one) => one.address === address && one.rank === bestRank),
  )
  // A host that does not respond may be dead, or may be taking orders on the other side of a partition.
  const isUncertain =
    members.size > 1 &&
    !ranked.some(({ state }) => state === 'takes-orders') &&
    addresses.some((address) => !ranked.some((one) => one.address === address))
  return { addresses: best.length > 0 ? best : addresses, isUncertain }
}

/** Returns the host of a member's peer address, without the port and the brackets of IPv6. */
export function getPeerHost({ p2p }: { readonly p2p: string }): string {
  return p2p.replace(/^\[|\]?:\d+$/g, '')
}

/**
 * Returns the public addresses of the hosts: those of the name servers, and those of further members.
 *
 * A member's peer address counts as public if the members talk over the name servers' addresses, and if it
 * is in the same range as those. So a host beyond the name servers needs no DNS record, and an address in a
 * private network is never given out beside public addresses.
 */
export function listPublicAddresses(delegated: readonly string[], peerHosts: readonly string[]): string[] {
  const toRange = (address: string): string => ipaddr.parse(address).range()
  const peerAddresses = peerHosts.filter(
    (host) => ipaddr.IPv4.isValidFourPartDecimal(host) || ipaddr.IPv6.isValid(host),
  )
  const ranges = peerAddresses.filter((address) => delegated.includes(address)).map(toRange)
  const further = peerAddresses.filter((address) => ranges.includes(toRange(address)))
  return [...new Set([...delegated, ...further])].slice(0, addressesMax)
}
