import type { MemberRecord } from '#node/core/cluster/member.ts'
import type { MemberId } from '#util/ids.ts'

/** Average CPU load at which a member counts as overloaded. */
const overloadedPercent = 85
/**
 * A member counts as overloaded only if the average CPU load of the other members is at least this many
 * percentage points lower. With a smaller difference, moving users to the other members would not help.
 */
const othersLessPercent = 30
/** At or below this CPU load, a member that was overloaded may gradually get its share of users back. */
const calmPercent = 50
/** How long a member must be continuously overloaded before its share of users is reduced. */
const overloadedAfterMs = 120_000
/**
 * How long a member's load must stay low before its weight rises again. Longer than `overloadedAfterMs`
 * (hysteresis), so that fluctuating load does not move users back and forth.
 */
const calmAfterMs = 600_000
/** Time constant of the exponential moving average of the load. */
const averageOverMs = 30_000
const weightStep = 0.25
const weightMin = 0.25

type WatchedMember = {
  readonly id: MemberId
  readonly alive: boolean
  readonly loadPercent: number
  /**
   * The member's weight: the fraction of its configured capacity that counts when users are placed, from 0.25
   * to 1.
   */
  readonly weight: number
}
/** A new weight for a member. */
export type WeightChange = { readonly id: MemberId; readonly weight: number }

type LoadState = WatchedMember & { readonly average: number; overloadedSinceMs: number; calmSinceMs: number }

/**
 * Decides when to lower and restore an overloaded member's weight. Reacts slowly, because each step moves
 * users.
 */
export class OverloadDetector {
  /**
   * The load state of each live member. `overloadedSinceMs` and `calmSinceMs` are Infinity while they don't
   * apply.
   */
  #members: readonly LoadState[] = []
  #sampledAtMs = 0

  /** Discards all load samples. Called after a weight change, and while this node is not the primary. */
  reset(): void {
    this.#members = []
  }

  /**
   * Records one load sample per member, about once a second. Returns the weight change that is due, or null.
   */
  sample(members: readonly WatchedMember[], nowMs: number): WeightChange | null {
    const alpha = 1 - Math.exp(-Math.max(0, nowMs - this.#sampledAtMs) / averageOverMs)
    this.#sampledAtMs = nowMs
    const live = members.filter(({ alive }) => alive).map((member) => this.#smooth(member, alpha))
    const total = live.reduce((sum, { average }) => sum + average, 0)
    for (const state of live) {
      const { average, overloadedSinceMs, calmSinceMs } = state
      const excess = live.length === 1 ? 0 : average - (total - average) / (live.length - 1)
      const isOverloaded = average >= overloadedPercent && excess >= othersLessPercent
      state.overloadedSinceMs = isOverloaded ? Math.min(overloadedSinceMs, nowMs) : Infinity
      state.calmSinceMs = average <= calmPercent ? Math.min(calmSinceMs, nowMs) : Infinity
    }
    this.#members = live
    return this.#dueChange(nowMs)
  }

  #smooth(member: WatchedMember, alpha: number): LoadState {
    const known = this.#members.find(({ id }) => id === member.id)
    const before = known ?? {
      average: member.loadPercent,
      overloadedSinceMs: Infinity,
      calmSinceMs: Infinity,
    }
    return { ...before, ...member, average: before.average + alpha * (member.loadPercent - before.average) }
  }

  /**
   * Returns the weight change that is due, or null. If several are due, lowering the weight of the member
   * that has been overloaded longest comes first.
   */
  #dueChange(nowMs: number): WeightChange | null {
    const findDue = (since: 'overloadedSinceMs' | 'calmSinceMs', afterMs: number): LoadState[] =>
      this.#members.filter((state) => nowMs - state[since] >= afterMs).sort((a, b) => a[since] - b[since])
    const busy = findDue('overloadedSinceMs', overloadedAfterMs).find(({ weight }) => weight > weightMin)
    if (busy !== undefined) return { id: busy.id, weight: Math.max(weightMin, busy.weight - weightStep) }
    const idle = findDue('calmSinceMs', calmAfterMs).find(({ weight }) => weight < 1)
    return idle === undefined ? null : { id: idle.id, weight: Math.min(1, idle.weight + weightStep) }
  }
}

/** The fields of a member that placement depends on. */
export type PlacementMember = Pick<MemberRecord, 'id' | 'capacity' | 'weight' | 'zone'>

/**
 * Returns the capacity that counts when users are assigned to members: the configured capacity times the
 * member's weight, which is lowered after an overload.
 */
export function effectiveCapacity({ capacity, weight }: Omit<PlacementMember, 'id' | 'zone'>): number {
  return capacity * (weight ?? 1)
}
