import { effectiveCapacity } from '#node/core/cluster/capacity/overload.ts'
import type { Heartbeat } from '#node/core/cluster/failure-detector.ts'
import type { MemberId, UserId } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'
import type { HomeContext } from './context.ts'
import type { Load } from './placement.ts'

/**
 * A user counts as active for this long after a request. Short, so that a new member's count catches up in
 * seconds.
 */
export const activeForMs = 10_000
/**
 * The maximum number of active users that are tracked, which is more than a node can serve in `activeForMs`.
 */
const activeUsersMax = 50_000
/**
 * After this many consecutive requests have arrived through nodes in the same distant zone, the user is
 * assumed to be located there.
 */
const farRequestsMin = 5

/** Tracks this node's active users, and estimates each member's load. */
export class LoadTracker {
  readonly #context: HomeContext
  /** Active user → the monotonic time of the last request, oldest first. */
  readonly #active = new Map<UserId, number>()
  /**
   * Counts users assigned to a member since its last heartbeat, so that a burst does not all go to one
   * member.
   */
  readonly #recentlyAssigned = new WeakMap<Heartbeat, number>()
  /**
   * The users whose latest requests all reached the cluster in the same distant zone. Each maps to that zone
   * and to the number of consecutive requests from it.
   */
  readonly #farEntries = new LruMap<UserId, { zone: string | undefined; count: number }>(activeUsersMax)

  constructor(context: HomeContext) {
    this.#context = context
    const { failureDetector, draining, selfId, stores } = context
    failureDetector.report(() => {
      this.#expire()
      const activeUsers = this.#active.size
      // A draining node reports only its active users. It need not move idle users, because each gets another
      // home server with their next request.
      const users = draining.isDraining(selfId) ? activeUsers : stores.local.assignments.count(selfId)
      return { users, activeUsers }
    })
  }

  /** Counts the user as active on this node. */
  touch(user: UserId): void {
    this.#active.delete(user)
    if (this.#active.size < activeUsersMax) this.#active.set(user, this.#context.clock.monotonicMs())
  }

  /** Records through which member (`entry`) a request of the user reached the cluster. */
  recordEntry(user: UserId, entry: MemberId): void {
    if (this.distanceMs(entry) === 0) return this.#farEntries.delete(user)
    const zone = this.#context.members.get(entry)?.zone
    const before = this.#farEntries.peek(user)
    this.#farEntries.set(user, {
      zone,
      count: before !== undefined && before.zone === zone ? before.count + 1 : 1,
    })
  }

  /**
   * Returns the zone in another region through which the user's recent requests have all arrived, or null.
   */
  findFarEntry(user: UserId): { readonly zone: string | undefined } | null {
    const entry = this.#farEntries.peek(user)
    return entry !== undefined && entry.count >= farRequestsMin ? entry : null
  }

  distanceMs(member: MemberId): number {
    return this.#context.roundTrips.distanceMs(member)
  }

  /** Stops counting a user who has moved to another member. */
  forget(user: UserId): void {
    this.#farEntries.delete(user)
    this.#active.delete(user)
  }

  /** Returns the users that are active on this node, the most recent last. */
  activeUsers(): UserId[] {
    this.#expire()
    return [...this.#active.keys()]
  }

  #expire(): void {
    const sinceMs = this.#context.clock.monotonicMs() - activeForMs
    for (const [user, atMs] of this.#active) {
      if (atMs > sinceMs) return
      this.#active.delete(user)
    }
  }

  /** Returns a member's load from its last heartbeat, plus the users assigned to it since. */
  get(member: MemberId): Load {
    const { failureDetector, selfId } = this.#context
    const info = failureDetector.lastHeartbeat(member)
    const load = { loadPercent: info?.loadPercent ?? 0, capacity: this.#getCapacity(member) }
    if (member === selfId) return { ...load, users: this.#active.size }
    if (info === null) return { ...load, users: 0 }
    return { ...load, users: info.activeUsers + (this.#recentlyAssigned.get(info) ?? 0) }
  }

  #getCapacity(member: MemberId): number {
    const known = this.#context.members.get(member)
    return known === null ? 0 : effectiveCapacity(known)
  }

  /** Counts a user that this node has assigned to another member. */
  countAssigned(member: MemberId): void {
    const info = this.#context.failureDetector.lastHeartbeat(member)
    if (info !== null) this.#recentlyAssigned.set(info, (this.#recentlyAssigned.get(info) ?? 0) + 1)
  }

  /** Returns whether the member is in this node's zone. Members without a zone count as one zone. */
  isNear(member: MemberId): boolean {
    const { members, selfId } = this.#context
    return members.get(member)?.zone === members.get(selfId)?.zone
  }
}
