import type { MemberId } from '../../../util/ids.ts'

/** What a node knows about the replicas of one cart. */
export type ReplicaState = {
  readonly self: MemberId
  /** The user's server set. */
  readonly set: readonly MemberId[]
  readonly home: MemberId | null
  readonly hash: string
  /** Member → the content hash that it last acknowledged. */
  readonly delivered: { readonly [member: string]: string }
}

/** Returns the other members of the server set that have not acknowledged this content. */
export function findStaleMembers({ self, set, hash, delivered }: Omit<ReplicaState, 'home'>): MemberId[] {
  return set.filter((member) => member !== self && delivered[member] !== hash)
}

/** Counts the members of the server set that have this content, including this node if it is one. */
export function countReplicas(replica: Omit<ReplicaState, 'home'>): number {
  return replica.set.length - findStaleMembers(replica).length
}

/**
 * Returns how many sync intervals this node waits before it sends a cart to stale replicas. The home server goes first,
 * then the server set in order, then other nodes, which avoids duplicate sends.
 */
export function computeSyncRank({ self, set, home }: Pick<ReplicaState, 'self' | 'set' | 'home'>): number {
  const order = [...new Set(home === null ? set : [home, ...set])]
  const index = order.indexOf(self)
  return index < 0 ? order.length : index
}

/**
 * Decides what to do with a replica. `send` while a member of the server set is stale. A node outside the set may `forget`
 * its replica once at least `wanted` members, and all live ones, have it.
 */
export function planSync(
  replica: ReplicaState,
  wanted: number,
  isDead: (member: MemberId) => boolean,
): 'nothing' | 'send' | 'forget' {
  const stale = findStaleMembers(replica)
  if (replica.set.includes(replica.self)) return stale.length === 0 ? 'nothing' : 'send'
  const isSafe = countReplicas(replica) >= Math.max(1, Math.min(wanted, replica.set.length))
  return isSafe && stale.every(isDead) ? 'forget' : 'send'
}
