import type { MemberId } from '../../../util/ids.ts'

/** A sender is avoided after this many failures in a row, as when its host may not reach the receiver. */
const failuresMax = 3
/** How long it is avoided after each further failure. */
const avoidedMs = 30_000

type Failures = { readonly count: number; readonly lastAtMs: number }

/** Chooses the member that makes one reader's next attempt, and learns from the outcomes. */
export class SenderChoice {
  readonly #failures = new Map<MemberId, Failures>()

  /**
   * Returns the least busy of the `others` that is not avoided, or else the `primary`. If all are avoided,
   * they take turns. A tie goes to the first, so a quiet shop has one sender, and all senders together keep
   * no more connections than there were attempts at once.
   */
  choose(
    others: readonly MemberId[],
    primary: MemberId,
    countAttempts: (sender: MemberId) => number,
    nowMs: number,
  ): MemberId {
    const all = [...others, primary]
    for (const id of this.#failures.keys()) if (!all.includes(id)) this.#failures.delete(id)
    const ranked = all.map((id) => {
      const { count, lastAtMs } = this.#failures.get(id) ?? { count: 0, lastAtMs: 0 }
      if (count >= failuresMax && nowMs - lastAtMs < avoidedMs) return { id, rank: 2, cost: lastAtMs, count }
      return { id, rank: id === primary ? 1 : 0, cost: countAttempts(id), count }
    })
    ranked.sort((one, other) => one.rank - other.rank || one.cost - other.cost || one.count - other.count)
    return ranked[0]!.id
  }

  /** Records an attempt. A sender that was `lost` is avoided at once. */
  record(sender: MemberId, outcome: 'accepted' | 'failed' | 'lost', nowMs: number): void {
    const count = outcome === 'lost' ? failuresMax : (this.#failures.get(sender)?.count ?? 0) + 1
    if (outcome === 'accepted') this.#failures.delete(sender)
    else this.#failures.set(sender, { count: Math.min(count, failuresMax), lastAtMs: nowMs })
  }
}
