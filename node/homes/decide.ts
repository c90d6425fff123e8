import type { MemberId } from '../kit/ids.ts'
import type { HomeRecord } from './messages.ts'
import type { Load } from './placement.ts'
import { leastLoaded } from './placement.ts'

/** Negative when `one` is lower. Records are ordered by (epoch, home), so any two nodes agree which one counts. */
export function compareRecords(one: HomeRecord, other: HomeRecord): number {
  if (one.epoch !== other.epoch) return one.epoch - other.epoch
  if (one.home === other.home) return 0
  return one.home < other.home ? -1 : 1
}

export function higherRecord(one: HomeRecord | null, other: HomeRecord | null): HomeRecord | null {
  if (one === null) return other
  if (other === null) return one
  return compareRecords(one, other) >= 0 ? one : other
}

export function isHigher(one: HomeRecord | null, than: HomeRecord | null): boolean {
  if (one === null) return false
  return than === null || compareRecords(one, than) > 0
}

/** A member's answer to `home-ask`. */
export type HomeAnswer = {
  readonly record: HomeRecord | null
  /** "I am home at this record." */
  readonly serving: boolean
  readonly draining: boolean
}

/** All that one node knows when it decides who serves a user. */
export type HomeBelief = {
  readonly self: MemberId
  readonly isSelfDraining: boolean
  /** The user's server set, in order of preference. */
  readonly set: readonly MemberId[]
  /** This node's own record of the user. */
  readonly record: HomeRecord | null
  /** Answers of others; a member that did not answer is not in it. */
  readonly answers: ReadonlyMap<MemberId, HomeAnswer>
  /** Members that would not serve or become home when asked just now. */
  readonly unwilling: ReadonlySet<MemberId>
  readonly loadOf: (member: MemberId) => Load
}

type HomeDecision =
  /** The record's home is this node, or has just confirmed it. */
  | { readonly kind: 'home'; readonly record: HomeRecord }
  /** Make the record's home (this node or another member of the set) home at it. */
  | { readonly kind: 'assume'; readonly record: HomeRecord }
  /** No member of the set can be reached. */
  | { readonly kind: 'unreachable' }

/** Highest record that this node or anybody who answered knows. */
function highestRecord(belief: Pick<HomeBelief, 'record' | 'answers'>): HomeRecord | null {
  let best = belief.record
  for (const answer of belief.answers.values()) best = higherRecord(best, answer.record)
  return best
}

/** A home counts only when it has just confirmed that it serves at the highest known record. */
export function decideHome(belief: HomeBelief): HomeDecision {
  const best = highestRecord(belief)
  const next = bestHome(belief, best?.home ?? null)
  if (best !== null && isServing(belief, best) && (next === best.home || !isDraining(belief, best.home)))
    return { kind: 'home', record: best }
  if (next === null) return { kind: 'unreachable' }
  return { kind: 'assume', record: { epoch: (best?.epoch ?? 0) + 1, home: next } }
}

function isServing({ self, set, answers, unwilling }: HomeBelief, record: HomeRecord): boolean {
  if (!set.includes(record.home) || unwilling.has(record.home)) return false
  if (record.home === self) return true
  const answer = answers.get(record.home)
  return answer?.serving === true && answer.record !== null && compareRecords(answer.record, record) === 0
}

function isDraining({ self, isSelfDraining, answers }: HomeBelief, member: MemberId): boolean {
  return member === self ? isSelfDraining : (answers.get(member)?.draining ?? false)
}

/** The least loaded live member of the set; a draining one, the recorded home first, only when there is no other. */
function bestHome(belief: HomeBelief, recorded: MemberId | null): MemberId | null {
  const { self, set, answers, unwilling } = belief
  const live = set.filter((member) => (member === self || answers.has(member)) && !unwilling.has(member))
  const staying = live.filter((member) => !isDraining(belief, member))
  if (staying.length > 0) return leastLoaded(staying, belief.loadOf)
  return live.find((member) => member === recorded) ?? leastLoaded(live, belief.loadOf)
}

/** With so many answers of a set, one of them has every change that `acks` of its members acknowledged (S − W + 1). */
function answersNeeded(setSize: number, acks: number): number {
  return Math.min(setSize, Math.max(1, setSize - acks + 1))
}

/**
 * Checks the read quorum: in the current server set and each earlier one (`groups`), S − `acks` + 1 of the S members must have
 * responded (Dynamo, section 4.5). Removed members count toward S, because they may not have handed off their carts yet.
 */
export function isTakeoverComplete(
  groups: readonly (readonly MemberId[])[],
  answered: ReadonlySet<MemberId>,
  acks: number,
): boolean {
  return groups.every(
    (group) => group.filter((member) => answered.has(member)).length >= answersNeeded(group.length, acks),
  )
}
