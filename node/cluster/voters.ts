/** Decides the next change of the voters from the situation now. */
import type { MemberId } from '../kit/ids.ts'
import type { RaftConfig } from '../raft/types.ts'

/** A member as the primary sees it. A voter that is not listed was removed, or replaced under its name. */
export type VoterCandidate = {
  readonly id: MemberId
  /** The voters are spread over the zones; members without one count as those of one more. */
  readonly zone?: string | undefined
  readonly eligible: boolean
  readonly alive: boolean
  /** Its log is near the end, so that it can vote without holding up commits. */
  readonly caughtUp: boolean
  /** 0 while alive. */
  readonly deadForMs: number
}

type VoterSituation = {
  readonly members: readonly VoterCandidate[]
  readonly config: RaftConfig
  readonly replaceVoterAfterMs: number
  /** Since the last member came or went. */
  readonly quietForMs: number
  /** The primary, which decides. */
  readonly self: MemberId
}

export type VoterDecision =
  | { kind: 'none' }
  /** The next configuration: one member differs. */
  | { kind: 'change'; reason: 'learner' | 'promote' | 'remove'; config: RaftConfig }
  /** The primary may not stay a voter, and somebody else can go on. */
  | { kind: 'hand-over'; to: MemberId }

/** A learner that is dead for this long gives its place to a live one. A short pause does not cost it its place. */
export const learnerPatienceMs = 10_000

/**
 * The nodes of a new cluster join within a second. The first learner waits this long for a second one, because with two voters
 * the death of either would stop the cluster before it is complete.
 */
export const companionPatienceMs = 2_000

const none: VoterDecision = { kind: 'none' }

/** All eligible members up to 3, then 3 or 5. A fourth voter costs a write, and the cluster survives no more deaths with it. */
export function targetVoterCount(eligibleCount: number): number {
  return eligibleCount >= 5 ? 5 : Math.max(1, Math.min(eligibleCount, 3))
}

/** The situation, with the groups that the rules speak of. */
type View = {
  readonly config: RaftConfig
  readonly self: MemberId
  readonly quietForMs: number
  readonly target: number
  readonly member: (id: MemberId) => VoterCandidate | undefined
  /** Not a member any more, or not eligible: an operator wants it out. */
  readonly isUnfit: (id: MemberId) => boolean
  /** How many vote in the zone of this member. */
  readonly votersBeside: (id: MemberId) => number
  /** A voter is to give way to another member. */
  readonly isOneToReplace: boolean
  /** Learners that may be promoted now. */
  readonly ready: readonly MemberId[]
  /** Live eligible members that don't vote: learners first, then those of the zones with the fewest voters. */
  readonly spares: readonly MemberId[]
}

function viewOf({ members, config, replaceVoterAfterMs, quietForMs, self }: VoterSituation): View {
  const byId = new Map(members.map((member) => [member.id, member]))
  const member = (id: MemberId): VoterCandidate | undefined => byId.get(id)
  const isUnfit = (id: MemberId): boolean => member(id)?.eligible !== true
  const isLongDead = (id: MemberId): boolean => {
    const known = member(id)
    return known !== undefined && id !== self && !known.alive && known.deadForMs >= replaceVoterAfterMs
  }
  const isToGo = (id: MemberId): boolean => isUnfit(id) || isLongDead(id)
  const byZone = Map.groupBy(config.voters, (id) => member(id)?.zone)
  const votersBeside = (id: MemberId): number => byZone.get(member(id)?.zone)?.length ?? 0
  const isLearner = (id: MemberId): boolean => config.learners.includes(id)
  const spares = inOrder(
    members.filter(({ id, eligible, alive }) => eligible && alive && !config.voters.includes(id)),
    config.voters.filter((id) => !isToGo(id)).map((id) => member(id)?.zone),
    isLearner,
  )
  // With two more voters than another zone has, one of them can move there, and the zones are more even.
  const isUneven = (): boolean =>
    spares.some((id) => config.voters.some((voter) => votersBeside(voter) >= votersBeside(id) + 2))
  const canAllAnswer = config.voters.every((id) => id === self || isAnswering(member(id)))
  return {
    config,
    self,
    quietForMs,
    target: targetVoterCount(members.filter(({ eligible }) => eligible).length),
    member,
    isUnfit,
    votersBeside,
    isOneToReplace: config.voters.some(isToGo) || (canAllAnswer && isUneven()),
    ready: spares.filter((id) => isLearner(id) && member(id)?.caughtUp === true),
    spares,
  }
}

function isAnswering(member: VoterCandidate | undefined): boolean {
  return member?.alive === true && member.caughtUp
}

/** Learners first. Then each is a member of the zone that has the fewest voters if those before it vote, too. */
function inOrder(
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

/** The next step towards the voters that should be; `none` when there is nothing to do, or only to wait. */
export function nextVoterChange(situation: VoterSituation): VoterDecision {
  const view = viewOf(situation)
  const { config, self, target } = view
  const count = config.voters.length
  if (count === 0 || !situation.members.some(({ eligible }) => eligible)) return none
  if (config.voters.includes(self) && view.isUnfit(self)) {
    const to = successor(view)
    if (to !== null) return { kind: 'hand-over', to }
  }
  if (count > target) return removeWorst(view)
  if (count === 4) return leaveFour(view)
  return count === target ? replaceOne(view) : grow(view)
}

function successor({ config, self, member, isUnfit }: View): MemberId | null {
  const others = config.voters.filter((id) => id !== self && !isUnfit(id) && member(id)?.alive === true)
  return others.find((id) => member(id)?.caughtUp === true) ?? null
}

/** 4 voters are only passed through: one more if somebody can come, else one fewer. */
function leaveFour(view: View): VoterDecision {
  const [next] = view.ready
  if (next !== undefined) return promote(view, next)
  return view.spares.length > 0 ? tendLearners(view, 1, 0) : removeWorst(view)
}

/** A voter that must go, is dead for too long or is one too many in its zone leaves only after another one has come. */
function replaceOne(view: View): VoterDecision {
  if (!view.isOneToReplace) return tendLearners(view, 0)
  const [next] = view.ready
  return next === undefined ? tendLearners(view, 1) : promote(view, next)
}

/**
 * Grows from 1 to 3 and from 3 to 5 only when two learners are alive and have caught up. So the cluster has 2 or 4 voters
 * only for a moment. A single learner still makes two voters out of one, because that is a second disk.
 */
function grow(view: View): VoterDecision {
  const { voters, learners } = view.config
  const isBrieflyAway = (id: MemberId): boolean => {
    const { alive = true, deadForMs = 0 } = view.member(id) ?? {}
    return !view.isUnfit(id) && !alive && deadForMs < learnerPatienceMs
  }
  const coming = view.spares.length + learners.filter(isBrieflyAway).length
  const wanted = voters.length === 2 ? 1 : Math.min(2, view.target - voters.length)
  if (coming < wanted && voters.length === 3) return replaceOne(view)
  const together = Math.min(wanted, coming)
  const [next] = view.ready
  const mayHaveCompany = voters.length === 1 && together === 1 && view.quietForMs < companionPatienceMs
  if (next === undefined || view.ready.length < together || mayHaveCompany)
    return tendLearners(view, together)
  return promote(view, next)
}

function promote({ config }: View, member: MemberId): VoterDecision {
  const learners = config.learners.filter((id) => id !== member)
  const voters = [...config.voters, member].sort()
  return { kind: 'change', reason: 'promote', config: { voters, learners } }
}

/**
 * Removes members that an operator wants out before dead ones, and dead ones before living ones; of the living it takes one
 * of the zone with the most voters. The primary itself hands over first. A removal that would leave the rest without a majority
 * that answers comes last: with two of five dead, a living voter that must go waits until one of the dead has gone.
 */
function removeWorst({ config, self, isUnfit, member, votersBeside }: View): VoterDecision {
  const canAnswer = (id: MemberId): boolean => id === self || isAnswering(member(id))
  const isSpared = (id: MemberId): boolean => {
    const rest = config.voters.filter((other) => other !== id)
    return rest.filter(canAnswer).length > rest.length / 2
  }
  /** The reasons to remove a voter, the strongest first. */
  const reasons = (id: MemberId): number[] => {
    const { alive = false, caughtUp = false, deadForMs = 0 } = member(id) ?? {}
    return [isSpared(id), isUnfit(id), !alive, deadForMs, votersBeside(id), !caughtUp].map(Number)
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

/** Negative when `one` has the lower number at the first place where they differ. */
function compareLists(one: readonly number[], other: readonly number[]): number {
  return one.map((value, index) => value - (other[index] ?? 0)).find((difference) => difference !== 0) ?? 0
}

/**
 * Adds learners until there are `wanted` live ones, and drops those that are not needed. A dead one goes after `patienceMs`,
 * if a live one can take its place.
 */
function tendLearners(view: View, wanted: number, patienceMs = learnerPatienceMs): VoterDecision {
  const { voters, learners } = view.config
  const chosen = view.spares.slice(0, wanted)
  const newcomer = chosen.find((id) => !learners.includes(id))
  const isSpent = (id: MemberId): boolean => {
    const deadForMs = view.member(id)?.deadForMs ?? 0
    return newcomer !== undefined && !chosen.includes(id) && deadForMs >= patienceMs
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
