/**
 * Weighted rendezvous hashing (Thaler and Ravishankar, 1998, "Using name-based mappings to increase hit
 * rates"), with scores −w / ln h (Schindelhauer and Schomaker, 2005, "Weighted distributed hash tables").
 */

import { hash } from 'node:crypto'
import { effectiveCapacity, type PlacementMember } from '#node/core/cluster/capacity/overload.ts'
import type { MemberId, UserId } from '#util/ids.ts'

/** The number of hash bits used for a score: six and a half bytes, as many as a double holds exactly. */
const hashBits = 52

/** Hashes a user and a member to a uniform number in the open interval (0, 1). */
export function unitHash(user: UserId, member: MemberId): number {
  // Get the digest as a binary string. That is faster than a buffer, which is allocated outside the heap.
  const digest = hash('sha256', `souk placement\n${user}\n${member}`, 'binary')
  let bits = 0
  for (let at = 0; at < 6; at += 1) bits = 256 * bits + digest.charCodeAt(at)
  bits = 16 * bits + (digest.charCodeAt(6) >> 4)
  return (bits + 0.5) / 2 ** hashBits
}

/**
 * Returns a member's score for a user. The score is 0 only for a member without capacity. A member's chance
 * of scoring highest is proportional to its effective capacity.
 */
function rendezvousScore(user: UserId, member: PlacementMember, hashes?: Map<MemberId, number>): number {
  if (member.capacity <= 0) return 0
  const unit = hashes?.get(member.id) ?? unitHash(user, member.id)
  hashes?.set(member.id, unit)
  // For a tiny capacity, the quotient would be rounded to 0, which stands for no capacity.
  return Math.max(-effectiveCapacity(member) / Math.log(unit), Number.MIN_VALUE)
}

/**
 * Returns the position of the member with the highest score above 0, or -1. Members in the zone of `avoided`
 * are skipped. Ties go to the lowest id.
 */
function findBest(
  members: readonly PlacementMember[],
  scores: readonly number[],
  avoided?: PlacementMember,
): number {
  let best = -1
  for (let at = 0; at < members.length; at += 1) {
    const { id, zone } = members[at] as PlacementMember
    if (scores[at] === 0 || (avoided !== undefined && zone === avoided.zone)) continue
    const lead = best < 0 ? 1 : (scores[at] as number) - (scores[best] as number)
    if (lead > 0 || (lead === 0 && id < (members[best] as PlacementMember).id)) best = at
  }
  return best
}

/**
 * Returns the user's server set: the members that store the user's data, in order of preference. Draining
 * members stay in the set, so a restart changes no set. Members with capacity 0 are in no set.
 *
 * If the set would lie in one zone, its last slot goes to a member of another zone. Zones have no other
 * effect, which keeps sets balanced and stable. To compute a user's sets under several member lists, share
 * `hashes` between the calls.
 */
export function serverSet(
  user: UserId,
  members: readonly PlacementMember[],
  size: number,
  hashes?: Map<MemberId, number>,
): MemberId[] {
  // Pick the best members by repeated scans instead of sorting. After a membership change this function runs
  // millions of times, and a sort would allocate more memory than all the rest of that work.
  const scores = members.map((member) => rendezvousScore(user, member, hashes))
  const set: PlacementMember[] = []
  while (set.length < size) {
    const mustSpread = set.length === size - 1 && set.every(({ zone }) => zone === set[0]?.zone)
    const elsewhere = mustSpread ? findBest(members, scores, set[0]) : -1
    const best = elsewhere < 0 ? findBest(members, scores) : elsewhere
    if (best < 0) break
    set.push(members[best] as PlacementMember)
    scores[best] = 0
  }
  return set.map(({ id }) => id)
}

/** A member's load according to its last heartbeat. `users` counts only the active ones. */
export type Load = { readonly users: number; readonly loadPercent: number; readonly capacity: number }

/** The members' loads, which members are in this node's zone, and how far the others are. */
export type Loads = {
  get(member: MemberId): Load
  isNear(member: MemberId): boolean
  distanceMs(member: MemberId): number
}

/** CPU loads are compared in buckets of this many percentage points, because they fluctuate. */
const loadStepPercent = 25

function usersPerCapacity(load: Load): number {
  return load.capacity > 0 ? load.users / load.capacity : Infinity
}

/**
 * Returns the least loaded candidate, by rounded CPU load and then users per capacity, or null. Ties go to
 * the first.
 */
export function leastLoaded(
  candidates: readonly MemberId[],
  getLoad: (member: MemberId) => Load,
): MemberId | null {
  let best: { member: MemberId; step: number; users: number } | null = null
  for (const member of candidates) {
    const load = getLoad(member)
    const step = Math.floor(load.loadPercent / loadStepPercent)
    const users = usersPerCapacity(load)
    if (best === null || step < best.step || (step === best.step && users < best.users))
      best = { member, step, users }
  }
  return best?.member ?? null
}

/** Returns the candidate with the fewest users per capacity, ignoring CPU load. Ties go to the first. */
export function fewestUsers(
  candidates: readonly MemberId[],
  getLoad: (member: MemberId) => Load,
): MemberId | null {
  return leastLoaded(candidates, (member) => ({ ...getLoad(member), loadPercent: 0 }))
}

/** Users start to move when one member has this many times as many users per unit of capacity as another. */
const migrationRatio = 1.3
/**
 * Rebalancing starts only if two members also differ by this many users, because small counts vary by chance.
 */
const migrationUsersMin = 20
/** Rebalancing stops when the ratio between two members' users per capacity has fallen to this value. */
const migrationEndRatio = 1.04
/**
 * Rebalancing stops when two members differ by at most this many users. Each move changes the difference by
 * two.
 */
const migrationEndUsers = 2
/**
 * Rebalancing moves no users to a member whose CPU load exceeds this node's by this many percentage points or
 * more.
 */
const migrationLoadPercent = 50

/**
 * A user's preferred home server is passed over for another member of its zone if it has 5% more users per
 * unit of capacity, and the difference exceeds both 4 users and its own standard deviation.
 *
 * Shoppers arrive at random, so the counts of two equally loaded members differ by chance: by about 14 if each
 * has 100 users. To even that out would forward half of all carts, and relieve no member.
 */
const tolerance = { ratio: 1.05, users: 4 }
/**
 * The CPU load from which a member passes users on, whatever their number, and the load up to which a member
 * takes them. Forwarding a user's requests costs both members, so it only slows a cluster that is busy
 * throughout.
 */
const passOnLoadPercent = { overloaded: 80, hasRoom: 50 }

/**
 * Returns whether the users per capacity of `from` exceed those of `to` by both the ratio and the difference.
 */
function exceeds(from: Load, to: Load, ratio: number, difference: number): boolean {
  const more = usersPerCapacity(from)
  const fewer = usersPerCapacity(to)
  return to.capacity > 0 && more > ratio * fewer && more - fewer > difference
}

/** Returns whether a member's CPU load is low enough for it to take users that prefer another member. */
export function hasRoom({ loadPercent }: Load): boolean {
  return loadPercent <= passOnLoadPercent.hasRoom
}

/**
 * Returns whether `preferred` is so much more loaded than `other` that `other` should become a user's home
 * server. A member in another zone adds a round trip to each request, so only an overload justifies it.
 */
export function shouldPassOn(preferred: Load, other: Load, distance: 'near' | 'far'): boolean {
  if (!hasRoom(other)) return false
  if (preferred.loadPercent >= passOnLoadPercent.overloaded) return true
  // The difference of two Poisson counts has the sum of the counts as its variance.
  const users = Math.max(tolerance.users, Math.sqrt(preferred.users + other.users))
  const difference = users / Math.max(preferred.capacity, other.capacity)
  return distance === 'near' && exceeds(preferred, other, tolerance.ratio, difference)
}

/** Returns the candidates in this node's zone, or else those in the nearest region. */
export function listNearest(candidates: readonly MemberId[], loads: Loads): MemberId[] {
  const near = candidates.filter((member) => loads.isNear(member))
  if (near.length > 0) return near
  const leastMs = Math.min(...candidates.map((member) => loads.distanceMs(member)))
  return candidates.filter((member) => loads.distanceMs(member) === leastMs)
}

/**
 * Chooses a user's home server among `candidates`, or returns null if there are none. It picks the first
 * member of `preferred` that is among the nearest candidates. It switches to another nearby candidate if that
 * one is clearly less loaded, and to another zone if the pick is overloaded.
 */
export function chooseHome(
  candidates: readonly MemberId[],
  preferred: readonly (MemberId | null)[],
  loads: Loads,
): MemberId | null {
  const getLoad = (member: MemberId): Load => loads.get(member)
  const nearest = listNearest(candidates, loads)
  const neighbor = leastLoaded(nearest, getLoad)
  if (neighbor === null) return null
  const first = preferred.find((member) => member !== null && nearest.includes(member)) ?? neighbor
  const home = shouldPassOn(getLoad(first), getLoad(neighbor), 'near') ? neighbor : first
  const other = leastLoaded(candidates, getLoad) ?? home
  return shouldPassOn(getLoad(home), getLoad(other), 'far') ? other : home
}

/**
 * Returns whether rebalancing should move users from `from` to the member `to` in another zone. This needs a
 * larger imbalance than choosing a new home server there does.
 */
export function shouldLeaveZone(from: Load, to: Load): boolean {
  return shouldPassOn(from, to, 'far') && shouldStartRebalancing(from, to)
}

/**
 * Returns whether the imbalance in users per capacity is large enough to start moving users from `from` to
 * `to`.
 */
export function shouldStartRebalancing(from: Load, to: Load): boolean {
  return exceeds(from, to, migrationRatio, migrationUsersMin / Math.max(from.capacity, to.capacity))
}

/**
 * Returns whether rebalancing should continue. The threshold is far below the one that starts it
 * (hysteresis).
 */
export function shouldContinueRebalancing(from: Load, to: Load): boolean {
  return exceeds(from, to, migrationEndRatio, migrationEndUsers / Math.min(from.capacity, to.capacity))
}

/** Returns whether the CPU load of `from` exceeds that of `to` by 50 points or more. */
export function isMuchBusier(from: Load, to: Load): boolean {
  return to.capacity > 0 && from.loadPercent - to.loadPercent >= migrationLoadPercent
}
