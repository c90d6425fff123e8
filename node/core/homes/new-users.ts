/**
 * Places new users. The home server is chosen first. Random user ids are then drawn until one hashes to a
 * server set (the members that store the user's data) that contains the chosen member.
 */

import { sumBy } from 'es-toolkit/math'
import type { MemberId, UserId } from '#util/ids.ts'
import type { HomeContext } from './context.ts'
import type { LoadTracker } from './load.ts'
import { listNearest, serverSet, shouldPassOn, unitHash } from './placement.ts'

/**
 * The maximum number of random ids that are tried for a new user, in search of an id whose replicas include
 * the chosen home server. If members have equal capacities, most ids qualify.
 */
const drawsMax = 16

/**
 * Returns the home server for a new user, or null if no member accepts users. This node is the first choice.
 * A randomly picked member of its zone is chosen instead if that member is clearly less loaded. A randomly
 * picked member of another zone is chosen if the choice so far is overloaded.
 *
 * This follows Mitzenmacher, 2001, "The power of two choices in randomized load balancing". An idle member
 * gets at most twice its share of new users, whereas always picking the least loaded member would send all of
 * them there.
 */
export function chooseNewHome(
  { draining, members, random, selfId }: HomeContext,
  loads: LoadTracker,
  excluded: ReadonlySet<MemberId>,
): MemberId | null {
  const all = members
    .list()
    .filter(({ id, capacity }) => capacity > 0 && !excluded.has(id) && draining.acceptsUsers(id))
    .map(({ id }) => ({ id, load: loads.get(id) }))
  const pickByCapacity = (candidates: typeof all): (typeof all)[number] | undefined => {
    let rest = random.next() * sumBy(candidates, ({ load }) => load.capacity)
    return candidates.find(({ load }) => (rest -= load.capacity) < 0) ?? candidates.at(-1)
  }
  const nearestIds = new Set(
    listNearest(
      all.map(({ id }) => id),
      loads,
    ),
  )
  const nearest = all.filter(({ id }) => nearestIds.has(id))
  let home = nearest.find(({ id }) => id === selfId) ?? pickByCapacity(nearest)
  if (home === undefined) return null
  const neighbor = pickByCapacity(nearest.filter((member) => member !== home)) ?? home
  if (shouldPassOn(home.load, neighbor.load, 'near')) home = neighbor
  const other = pickByCapacity(all) ?? home
  return !nearestIds.has(other.id) && shouldPassOn(home.load, other.load, 'far') ? other.id : home.id
}

/** Returns the live members of the nearest other zone, or none if all zones are in one region. */
function listPartners({ draining, members, roundTrips }: HomeContext, home: MemberId): MemberId[] {
  if (roundTrips.listDistances().length === 0 || roundTrips.distanceMs(home) > 0) return []
  const others = members
    .list()
    .filter(
      ({ id, zone, capacity }) =>
        zone !== members.get(home)?.zone && capacity > 0 && draining.acceptsUsers(id),
    )
    .map(({ id }) => id)
  const leastMs = Math.min(...others.map((id) => roundTrips.distanceMs(id)))
  return others.filter((id) => roundTrips.distanceMs(id) === leastMs)
}

/**
 * Draws random user ids until one has a server set that contains both `home` and a member of the nearest
 * other zone. Each write waits for a replica in another zone, so that replica should be near. After
 * `drawsMax` draws it returns the best id so far, which happens only if members have very low capacity. This
 * selection removes only about log2(members) bits of an id's randomness.
 */
export function drawUser(context: HomeContext, home: MemberId, createId: () => UserId): UserId {
  const { members, nodeConfig } = context
  const placed = members.placements()[0]?.members ?? []
  const partners = listPartners(context, home)
  // Computing a server set costs one hash per member. So first filter the ids with a single hash, and compute
  // the set only for an id that gives `home` a high score.
  const scoreMin = Math.max(0, 1 - nodeConfig.serverSetSize / placed.length)
  let found: UserId | null = null
  for (let draw = 1; draw < drawsMax; draw += 1) {
    let user = createId()
    for (let left = placed.length; left > 0 && unitHash(user, home) < scoreMin; left -= 1) user = createId()
    const set = serverSet(user, placed, nodeConfig.serverSetSize)
    if (!set.includes(home)) continue
    found = user
    if (partners.length === 0 || partners.some((id) => set.includes(id))) break
  }
  return found ?? createId()
}
