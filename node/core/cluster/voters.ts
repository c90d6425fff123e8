import type { RaftConfig } from '#node/core/raft/types.ts'
import type { MemberId } from '#util/ids.ts'

/** A member as the primary sees it when choosing voters. Removed and replaced members have no such record. */
export type VoterCandidate = {
  readonly id: MemberId
  /** Voters are spread over zones. Members without a zone together count as one additional zone. */
  readonly zone?: string | undefined
  readonly eligible: boolean
  readonly alive: boolean
  /** True if the member's log is nearly complete, so that it would not delay commits as a voter. */
  readonly caughtUp: boolean
  /** How long the member has been dead, or 0 while it is alive. */
  readonly deadForMs: number
}

type VoterSituation = {
  readonly members: readonly VoterCandidate[]
  readonly config: RaftConfig
  readonly replaceVoterAfterMs: number
  /** Time since a member last joined or left. */
  readonly quietForMs: number
  /** The primary. */
  readonly self: MemberId
}

/** The next step toward the desired set of voters. */
export type VoterDecision =
  | { kind: 'none' }
  /** Switch to `config`, which differs from the current configuration in one member. */
  | { kind: 'change'; reason: 'learner' | 'promote' | 'remove'; config: RaftConfig }
  /** The primary must stop being a voter, so it transfers leadership first. */
  | { kind: 'primary-transfer'; to: MemberId }

/** A learner that has been dead this long is replaced by a live member. */
export const learnerTimeoutMs = 10_000

/**
 * In a cluster with one voter, how long the primary waits for a second learner before it promotes the first
 * learner. With two learners, the cluster can go straight to three voters. It avoids staying at two, because
 * two voters stop if either dies.
 */
export const secondLearnerWaitMs = 2_000

const none: VoterDecision = { kind: 'none' }

/**
 * Returns the desired number of voters: all eligible members up to 3, then 3 or 5. A fourth adds no fault
 * tolerance.
 */
export function targetVoterCount(eligibleCount: number): number {
  return eligibleCount >= 5 ? 5 : Math.max(1, Math.min(eligibleCount, 3))
}

/** The input of a voter decision, with the groups of members that are derived from it. */
type View = {
  readonly config: RaftConfig
  readonly self: MemberId
  readonly quietForMs: number
  readonly target: number
  readonly member: (id: MemberId) => VoterCandidate | undefined
  /** True if the member was removed or is not eligible. */
  readonly isUnfit: (id: MemberId) => boolean
  /** The number of voters in this member's zone. */
  readonly votersInZone: (id: MemberId) => number
  /**
   * True if a voter should be replaced: it is removed, ineligible, long dead, or in a zone with too many
   * voters.
   */
  readonly needsReplacement: boolean
  /** Learners that may be promoted now. */
  readonly ready: readonly MemberId[]
  /** Live, eligible non-voters: learners first, then members of the zones with the fewest voters. */
  readonly spares: readonly MemberId[]
}

function analyze({ members, config, replaceVoterAfterMs, quietForMs, self }: VoterSituation): View {
  const byId = new Map(members.map((member) => [member.id, member]))
  const member = (id: MemberId): VoterCandidate | undefined => byId.get(id)
  const isUnfit = (id: MemberId): boolean => member(id)?.eligible !== true
  const isLongDead = (id: MemberId): boolean => {
    const known = member(id)
    return known !== undefined && id !== self && !known.alive && known.deadForMs >= replaceVoterAfterMs
  }
  const mustGo = (id: MemberId): boolean => isUnfit(id) || isLongDead(id)
  const byZone = Map.groupBy(config.voters, (id) => member(id)?.zone)
  const votersInZone = (id: MemberId): number => byZone.get(member(id)?.zone)?.length ?? 0
  const isLearner = (id: MemberId): boolean => config.learners.includes(id)
  const spares = rankSpares(
    members.filter(({ id, eligible, alive }) => eligible && alive && !config.voters.includes(id)),
    config.voters.filter((id) => !mustGo(id)).map((id) => member(id)?.zone),
    isLearner,
  )
  // The voters are spread unevenly if some zone has at least two more voters than the zone of a member that
  // could become a voter.
  const isUneven = (): boolean =>
    spares.some((id) => config.voters.some((voter) => votersInZone(voter) >= votersInZone(id) + 2))
  const areAllResponsive = config.voters.every((id) => id === self || isResponsive(member(id)))
  return {
    config,
    self,
    quietForMs,
    target: targetVoterCount(members.filter(({ eligible }) => eligible).length),
    member,
    isUnfit,
    votersInZone,
    needsReplacement: config.voters.some(mustGo) || (areAllResponsive && isUneven()),
    ready: spares.filter((id) => isLearner(id) && member(id)?.caughtUp === true),
    spares,
  }
}

function isResponsive(member: VoterCandidate | undefined): boolean {
  return member?.alive === true && member.caughtUp
}

/**
 * Ranks the non-voters that could become voters: learners first, then by the zone that would have the fewest
 * voters.
 */
function rankSpares(
  spares: readonly VoterCandidate[],
  zonesOfVoters: readonly VoterCandidate['zone'][],
  isLearner: (id: MemberId) => boolean,
): MemberId[] {
  const counts = new Map<VoterCandidate['zone'], number>()
  const countIn = (zone: VoterCandidate['zone']): number => {
    const count = (counts.get(zone) ?? 0) + 1
    counts.set(zone, count)
    return count
  }
  for (const zone of zonesOfVoters) countIn(zone)
  return spares
    .map(({ id, zone }) => ({ id, zone, rank: Number(!isLearner(id)) }))
    .sort((one, other) => one.rank - other.rank || (one.id < other.id ? -1 : 1))
    .map((spare) => ({ ...spare, count: countIn(spare.zone) }))
    .sort((one, other) => one.rank - other.rank || one.count - other.count)
    .map(({ id }) => id)
}

/**
 * Returns the next single-server membership change (Raft dissertation, 4.1), or `none` if there is nothing to
 * do yet.
 */
export function nextVoterChange(situation: VoterSituation): VoterDecision {
  const view = analyze(situation)
  const { config, self, target } = view
  const count = config.voters.length
  if (count === 0 || !situation.members.some(({ eligible }) => eligible)) return none
  if (config.voters.includes(self) && view.isUnfit(self)) {
    const to = findSuccessor(view)
    if (to !== null) return { kind: 'primary-transfer', to }
  }
  if (count > target) return removeWorst(view)
  if (count === 4) return leaveFour(view)
  return count === target ? replaceOne(view) : grow(view)
}

function findSuccessor({ config, self, member, isUnfit }: View): MemberId | null {
  const others = config.voters.filter((id) => id !== self && !isUnfit(id) && member(id)?.alive === true)
  return others.find((id) => member(id)?.caughtUp === true) ?? null
}

/**
 * Takes a cluster of four voters to five if possible, else to three. Four tolerate no more failures than
 * three.
 */
function leaveFour(view: View): VoterDecision {
  const [next] = view.ready
  if (next !== undefined) return promote(view, next)
  return view.spares.length > 0 ? adjustLearners(view, 1, 0) : removeWorst(view)
}

/** Replaces a voter, if needed, by first promoting a learner. The old voter is removed in a later step. */
function replaceOne(view: View): VoterDecision {
  if (!view.needsReplacement) return adjustLearners(view, 0)
  const [next] = view.ready
  return next === undefined ? adjustLearners(view, 1) : promote(view, next)
}

/**
 * Adds voters, from 1 to 3 or from 3 to 5. It waits until two learners have caught up, so that the cluster
 * has an even number of voters only briefly. If there is one voter and only one learner, that learner is
 * promoted anyway, to give the log a second replica.
 */
function grow(view: View): VoterDecision {
  const { voters, learners } = view.config
  const isBrieflyAway = (id: MemberId): boolean => {
    const { alive = true, deadForMs = 0 } = view.member(id) ?? {}
    return !view.isUnfit(id) && !alive && deadForMs < learnerTimeoutMs
  }
  const coming = view.spares.length + learners.filter(isBrieflyAway).length
  const wanted = voters.length === 2 ? 1 : Math.min(2, view.target - voters.length)
  if (coming < wanted && voters.length === 3) return replaceOne(view)
  const together = Math.min(wanted, coming)
  const [next] = view.ready
  const awaitsSecondLearner = voters.length === 1 && together === 1 && view.quietForMs < secondLearnerWaitMs
  if (next === undefined || view.ready.length < together || awaitsSecondLearner)
    return adjustLearners(view, together)
  return promote(view, next)
}

function promote({ config }: View, member: MemberId): VoterDecision {
  const learners = config.learners.filter((id) => id !== member)
  const voters = [...config.voters, member].sort()
  return { kind: 'change', reason: 'promote', config: { voters, learners } }
}

/**
 * Removes the least useful voter other than the primary. It prefers a voter whose removal leaves a responsive
 * majority. Among those, it picks a removed or ineligible member first, then a dead one, then one from the
 * zone with the most voters.
 */
function removeWorst({ config, self, isUnfit, member, votersInZone }: View): VoterDecision {
  const canRespond = (id: MemberId): boolean => id === self || isResponsive(member(id))
  const leavesMajority = (id: MemberId): boolean => {
    const rest = config.voters.filter((other) => other !== id)
    return rest.filter(canRespond).length > rest.length / 2
  }
  /** The sort key: reasons to remove the voter, strongest first. */
  const reasons = (id: MemberId): number[] => {
    const { alive = false, caughtUp = false, deadForMs = 0 } = member(id) ?? {}
    return [leavesMajority(id), isUnfit(id), !alive, deadForMs, votersInZone(id), !caughtUp].map(Number)
  }
  const [worst] = config.voters
    .filter((id) => id !== self)
    .map((id) => ({ id, reasons: reasons(id) }))
    .sort((one, other) => compareLists(other.reasons, one.reasons) || (one.id < other.id ? 1 : -1))
    .map(({ id }) => id)
  if (worst === undefined) return none
  const voters = config.voters.filter((id) => id !== worst)
  return { kind: 'change', reason: 'remove', config: { voters, learners: config.learners } }
}

/** Compares two lists lexicographically. */
function compareLists(one: readonly number[], other: readonly number[]): number {
  return one.map((value, index) => value - (other[index] ?? 0)).find((difference) => difference !== 0) ?? 0
}

/**
 * Returns the next change that brings the number of live learners to `wanted`: it adds a learner or drops an
 * unneeded one. A learner that has been dead for `timeoutMs` is dropped to make room for a live member.
 */
function adjustLearners(view: View, wanted: number, timeoutMs = learnerTimeoutMs): VoterDecision {
  const { voters, learners } = view.config
  const chosen = view.spares.slice(0, wanted)
  const newcomer = chosen.find((id) => !learners.includes(id))
  const isSpent = (id: MemberId): boolean => {
    const deadForMs = view.member(id)?.deadForMs ?? 0
    return newcomer !== undefined && !chosen.includes(id) && deadForMs >= timeoutMs
  }
  const isSurplus = (id: MemberId): boolean => learners.length > wanted && !chosen.includes(id)
  const useless = learners.find((id) => view.isUnfit(id) || isSpent(id) || isSurplus(id))
  if (useless !== undefined) {
    const rest = learners.filter((id) => id !== useless)
    return { kind: 'change', reason: 'learner', config: { voters, learners: rest } }
  }
  if (newcomer === undefined || learners.length >= wanted) return none
  return { kind: 'change', reason: 'learner', config: { voters, learners: [...learners, newcomer].sort() } }
}
