import type { MemberId } from '#util/ids.ts'

/** A sender is avoided after this many failures in a row, as when its host may not reach the receiver. */
const failuresMax = 3
/** How long it gets no first attempt after each further failure. */
const avoidedMs = 30_000

/** A member's failures since its last success, and the monotonic time of the latest. */
type Failures = { readonly count: number; readonly lastAtMs: number }
const noFailures: Failures = { count: 0, lastAtMs: 0 }

/** The members that can make an attempt. `countAttempts` returns how many one of them is making. */
export type Candidates = {
  readonly others: readonly MemberId[]
  readonly primary: MemberId
  readonly countAttempts: (sender: MemberId) => number
}

/** Chooses the member that makes one reader's next attempt, and learns from the outcomes. */
export class SenderChoice {
  /** Has no entry for a member that has made no attempt. */
  readonly #failures = new Map<MemberId, Failures>()

  /**
   * Returns the least busy of the others that is not avoided, or else the primary. A tie goes to the first,
   * so a quiet shop has one sender, and all senders together keep no more connections than there were
   * attempts at once.
   *
   * A retry goes to a member that has not failed since its last success, or else to the one whose failure is
   * the oldest. So it reaches every member, however far apart the attempts are.
   */
  choose({ others, primary, countAttempts }: Candidates, isRetry: boolean, nowMs: number): MemberId {
    const all = [...others, primary]
    for (const id of this.#failures.keys()) if (!all.includes(id)) this.#failures.delete(id)
    const ranked = all.map((id) => {
      const { count, lastAtMs } = this.#failures.get(id) ?? noFailures
      const isAvoided = isRetry ? count > 0 : count >= failuresMax && nowMs - lastAtMs < avoidedMs
      if (isAvoided) return { id, rank: 2, cost: lastAtMs, count }
      return { id, rank: id === primary ? 1 : 0, cost: countAttempts(id), count }
    })
    ranked.sort((one, other) => one.rank - other.rank || one.cost - other.cost || one.count - other.count)
    return ranked[0]!.id
  }

  /** Returns whether the receiver accepted the member's last attempt. */
  hasSucceeded(sender: MemberId): boolean {
    return this.#failures.get(sender) === noFailures
  }

  recordSuccess(sender: MemberId): void {
    this.#failures.set(sender, noFailures)
  }

  recordFailure(sender: MemberId, nowMs: number): void {
    const { count } = this.#failures.get(sender) ?? noFailures
    this.#failures.set(sender, { count: Math.min(count + 1, failuresMax), lastAtMs: nowMs })
  }
}
