import type { MemberRecord } from '../member.ts'
import type { MemberId } from '../../../util/ids.ts'

/** Average CPU load at which a member counts as overloaded. */
const overloadedPercent = 85
/** The other live members must average this many percentage points less, or moving users would not help. */
const othersLessPercent = 30
/** At or below this load a member's weight may rise again. */
const calmPercent = 50
/** How long a member must be continuously overloaded before its weight drops. */
const overloadedAfterMs = 120_000
/** Longer than `overloadedAfterMs` (hysteresis), so that fluctuating load does not move users back and forth. */
const calmAfterMs = 600_000
/** Time constant of the exponential moving average of the load. */
const averageOverMs = 30_000
const weightStep = 0.25
const weightMin = 0.25

type WatchedMember = {
  readonly id: MemberId
  readonly alive: boolean
  readonly loadPercent: number
  /** The member's weight: the fraction of its capacity in use, from 0.25 to 1. */
  readonly share: number
}
/** A new weight (`share`) for a member. */
export type WeightChange = { readonly id: MemberId; readonly share: number }

type LoadState = { averagePercent: number; overloadedSinceMs: number | null; calmSinceMs: number | null }

/** Decides when to lower and restore an overloaded member's weight. Reacts slowly, because each step moves users. */
export class OverloadDetector {
  #members = new Map<MemberId, LoadState>()
  #sampledAtMs: number | null = null

  /** Discards all samples. Called after a weight change and while this node is not the primary. */
  reset(): void {
    this.#members.clear()
    this.#sampledAtMs = null
  }

  /** Records one load sample per member, about once a second. Returns the weight change that is due, or null. */
  sample(members: readonly WatchedMember[], nowMs: number): WeightChange | null {
    const live = members.filter(({ alive }) => alive)
    const alpha = this.#smoothingFactor(nowMs)
    const known = new Map<MemberId, LoadState>()
    for (const member of live) known.set(member.id, this.#average(member, alpha))
    this.#members = known
    for (const { id } of live) this.#classify(id, nowMs)
    return this.#dueChange(live, nowMs)
  }

  #smoothingFactor(nowMs: number): number {
    const sinceMs = this.#sampledAtMs === null ? averageOverMs : nowMs - this.#sampledAtMs
    this.#sampledAtMs = nowMs
    return 1 - Math.exp(-Math.max(0, sinceMs) / averageOverMs)
  }

  #average({ id, loadPercent }: WatchedMember, alpha: number): LoadState {
    const known = this.#members.get(id)
    if (known === undefined)
      return { averagePercent: loadPercent, overloadedSinceMs: null, calmSinceMs: null }
    const averagePercent = known.averagePercent + alpha * (loadPercent - known.averagePercent)
    return { ...known, averagePercent }
  }

  #classify(id: MemberId, nowMs: number): void {
    const watched = this.#members.get(id)
    if (watched === undefined) return
    const others = [...this.#members].filter(([other]) => other !== id)
    const othersPercent =
      others.reduce((sum, [, { averagePercent }]) => sum + averagePercent, 0) / others.length
    const isOverloaded =
      others.length > 0 &&
      watched.averagePercent >= overloadedPercent &&
      watched.averagePercent - othersPercent >= othersLessPercent
    watched.overloadedSinceMs = isOverloaded ? (watched.overloadedSinceMs ?? nowMs) : null
    const isCalm = watched.averagePercent <= calmPercent
    watched.calmSinceMs = isCalm ? (watched.calmSinceMs ?? nowMs) : null
  }

  /** Prefers the member that has been overloaded longest. Raises a weight only if no reduction is due. */
  #dueChange(live: readonly WatchedMember[], nowMs: number): WeightChange | null {
    const since = (id: MemberId, kind: 'overloadedSinceMs' | 'calmSinceMs'): number =>
      this.#members.get(id)?.[kind] ?? Number.POSITIVE_INFINITY
    const first = (kind: 'overloadedSinceMs' | 'calmSinceMs', of: readonly WatchedMember[]) =>
      of.toSorted((one, other) => since(one.id, kind) - since(other.id, kind))[0]
    const busy = first(
      'overloadedSinceMs',
      live.filter(({ share }) => share > weightMin),
    )
    if (busy !== undefined && nowMs - since(busy.id, 'overloadedSinceMs') >= overloadedAfterMs)
      return { id: busy.id, share: Math.max(weightMin, busy.share - weightStep) }
    const idle = first(
      'calmSinceMs',
      live.filter(({ share }) => share < 1),
    )
    if (idle !== undefined && nowMs - since(idle.id, 'calmSinceMs') >= calmAfterMs)
      return { id: idle.id, share: Math.min(1, idle.share + weightStep) }
    return null
  }
}

/** The fields of a member that placement depends on. */
export type PlacementMember = Pick<MemberRecord, 'id' | 'capacity' | 'capacityShare' | 'zone'>

/** Returns the capacity that placement uses: the configured capacity times the member's weight. */
export function effectiveCapacity({ capacity, capacityShare }: Omit<PlacementMember, 'id' | 'zone'>): number {
  return capacity * (capacityShare ?? 1)
}
