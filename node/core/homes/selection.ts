import type { MemberId } from '#util/ids.ts'
import type { HomeAssignment } from './messages.ts'
import { chooseHome, type Loads } from './placement.ts'

/** Compares assignments by (epoch, home). The order is total, so all nodes agree on which assignment wins. */
export function compareAssignments(one: HomeAssignment, other: HomeAssignment): number {
  if (one.epoch !== other.epoch) return one.epoch - other.epoch
  if (one.home === other.home) return 0
  return one.home < other.home ? -1 : 1
}

/** Returns the higher of two assignments. Null is lower than any assignment. */
export function maxAssignment(
  one: HomeAssignment | null,
  other: HomeAssignment | null,
): HomeAssignment | null {
  return isHigher(other, one) ? other : one
}

/** Returns whether `one` is strictly higher. Null is lower than any assignment. */
export function isHigher(one: HomeAssignment | null, than: HomeAssignment | null): boolean {
  if (one === null) return false
  return than === null || compareAssignments(one, than) > 0
}

/** A member's response to `home-lookup`. */
export type LookupResponse = {
  readonly assignment: HomeAssignment | null
  /** True if the responder is the home server under `assignment`. */
  readonly serving: boolean
  readonly draining: boolean
  readonly isIdle: boolean
}

/** The input of `selectHome`: what one node knows about a user's home server. */
export type SelectionInput = {
  readonly self: MemberId
  readonly isSelfDraining: boolean
  /** The user's server set, in order of preference. */
  readonly set: readonly MemberId[]
  /** The user's home assignment as this node knows it. */
  readonly assignment: HomeAssignment | null
  /** The responses of the members that could be reached. */
  readonly responses: ReadonlyMap<MemberId, LookupResponse>
  /** Members that have just refused or failed to serve this user. */
  readonly excluded: ReadonlySet<MemberId>
  /** Whether an idle user may leave a home server that could keep serving. */
  readonly mayMove: boolean
  readonly loads: Loads
}

type HomeSelection =
  /** The assigned home server is this node, or has just confirmed the assignment. */
  | { readonly kind: 'home'; readonly assignment: HomeAssignment }
  /** `assignment.home`, which may be this node, should become the home server under the new assignment. */
  | { readonly kind: 'assume'; readonly assignment: HomeAssignment }
  /** No member of the server set is reachable. */
  | { readonly kind: 'unreachable' }

/**
 * Decides on a user's home server. The current one stays if it has confirmed the highest known assignment,
 * unless it is draining, or the user is idle and may move. Otherwise a new home server is picked, with the
 * next epoch.
 */
export function selectHome(input: SelectionInput): HomeSelection {
  const best = [...input.responses.values()]
    .map(({ assignment }) => assignment)
    .reduce(maxAssignment, input.assignment)
  const next = bestHome(input, best?.home ?? null)
  if (best !== null && isServing(input, best) && (next === best.home || !mayLose(input, best.home)))
    return { kind: 'home', assignment: best }
  if (next === null) return { kind: 'unreachable' }
  return { kind: 'assume', assignment: { epoch: (best?.epoch ?? 0) + 1, home: next } }
}

function isServing({ self, set, responses, excluded }: SelectionInput, assignment: HomeAssignment): boolean {
  if (!set.includes(assignment.home) || excluded.has(assignment.home)) return false
  if (assignment.home === self) return true
  const response = responses.get(assignment.home)
  return (
    response?.serving === true &&
    response.assignment !== null &&
    compareAssignments(response.assignment, assignment) === 0
  )
}

function mayLose(input: SelectionInput, home: MemberId): boolean {
  return isDraining(input, home) || (input.mayMove && input.responses.get(home)?.isIdle === true)
}

function isDraining({ self, isSelfDraining, responses }: SelectionInput, member: MemberId): boolean {
  return member === self ? isSelfDraining : (responses.get(member)?.draining ?? false)
}

/**
 * Returns the best home server among the reachable members that store the user's data. Members that are
 * draining are avoided. If all of them are draining, the current home server (`assigned`) is preferred.
 */
function bestHome(input: SelectionInput, assigned: MemberId | null): MemberId | null {
  const { self, set, responses, excluded } = input
  const live = set.filter((member) => (member === self || responses.has(member)) && !excluded.has(member))
  const staying = live.filter((member) => !isDraining(input, member))
  if (staying.length > 0) return chooseHome(staying, [assigned, self], input.loads)
  return live.find((member) => member === assigned) ?? chooseHome(live, [self], input.loads)
}

/** Returns the read quorum S − W + 1, which overlaps every write quorum of W = `acks` members. */
export function readQuorum(setSize: number, acks: number): number {
  return Math.min(setSize, Math.max(1, setSize - acks + 1))
}

/**
 * Returns whether enough replicas have responded to a read of a user's data. `groups` are the user's current
 * and earlier server sets (the members that store the data). In each set of S members, S − `acks` + 1 must
 * have responded (Dynamo, section 4.5). Removed members count toward S, because they may not have handed off
 * their data yet.
 */
export function hasReadQuorum(
  groups: readonly (readonly MemberId[])[],
  responded: ReadonlySet<MemberId>,
  acks: number,
): boolean {
  return groups.every(
    (group) => group.filter((member) => responded.has(member)).length >= readQuorum(group.length, acks),
  )
}
