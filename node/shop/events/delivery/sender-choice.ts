import type { MemberId } from '#util/ids.ts'

/**
 * A member is avoided as a sender after this many failures in a row, which happens for example if a firewall
 * blocks its connections to the receiver.
 */
const failuresMax = 3
/**
 * How long a member that keeps failing is avoided for first delivery attempts, counted from its latest
 * failure.
 */
const avoidedMs = 30_000

/** A member's failures since its last success, and the monotonic time of the latest. */
type Failures = { readonly count: number; readonly lastAtMs: number }
const noFailures: Failures = { count: 0, lastAtMs: 0 }

/**
 * The members that can make a delivery attempt. `countAttempts` returns how many attempts a member has in
 * flight.
 */
export type Candidates = {
  readonly others: readonly MemberId[]
  readonly primary: MemberId
  readonly countAttempts: (sender: MemberId) => number
}

/** Chooses the member that makes one reader's next attempt, and learns from the outcomes. */
export class SenderChoice {
  /** The failures of each member. A member whose latest attempt has succeeded has no entry. */
  readonly #failures = new Map<MemberId, Failures>()

  /**
   * Returns the member that should make the next attempt.
   *
   * A first attempt goes to the least busy member other than the primary, unless that member is avoided
   * because of repeated failures. The primary is the fallback. A tie goes to the first member in the list, so
   * a quiet shop uses a single sender and keeps few connections open.
   *
   * A retry goes to a member that has not failed since its last success, or else to the member whose failure
   * is the oldest. Retries therefore rotate through all members, however far apart they are.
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

  recordSuccess(sender: MemberId): void {
    this.#failures.delete(sender)
  }

  recordFailure(sender: MemberId, nowMs: number): void {
    const { count } = this.#failures.get(sender) ?? noFailures
    this.#failures.set(sender, { count: Math.min(count + 1, failuresMax), lastAtMs: nowMs })
  }
}
