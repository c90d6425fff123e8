/**
 * The primary keeps the send times of at most this many unacknowledged heartbeat rounds. Beyond that it
 * forgets every second one, so the lease may be counted from an earlier round, which only shortens it.
 */
const roundsMax = 1024

/**
 * The primary's lease (dissertation 6.4.1). It runs from the send time of the latest heartbeat round that a
 * quorum acknowledged.
 */
export class Lease {
  readonly #leaseMs: number
  #latestRound = 0
  /** The send times of recent heartbeat rounds, oldest first. */
  #rounds: { round: number; sentAtMs: number }[] = []
  #untilMs = -Infinity
  /**
   * The first heartbeat round that may extend the lease. Earlier ones were sent before the lease was given
   * up.
   */
  #firstValidRound = 1

  constructor(leaseMs: number) {
    this.#leaseMs = leaseMs
  }

  get latestRound(): number {
    return this.#latestRound
  }

  /** Returns the lease's expiry time, or -Infinity if it has expired at `nowMs`. */
  untilMs(nowMs: number): number {
    return this.#untilMs > nowMs ? this.#untilMs : -Infinity
  }

  beginRound(nowMs: number): number {
    this.#latestRound += 1
    this.#rounds.push({ round: this.#latestRound, sentAtMs: nowMs })
    if (this.#rounds.length > roundsMax)
      this.#rounds = this.#rounds.filter((_, position) => position % 2 === 0)
    return this.#latestRound
  }

  /**
   * Extends the lease after a quorum acknowledged `round`, using the latest recorded round at or before it.
   */
  confirm(round: number): void {
    let position = this.#rounds.length - 1
    while (position >= 0 && (this.#rounds[position]?.round ?? 0) > round) position -= 1
    const confirmed = this.#rounds[position]
    if (confirmed === undefined) return
    this.#rounds.splice(0, position)
    if (confirmed.round < this.#firstValidRound) return
    this.#untilMs = Math.max(this.#untilMs, confirmed.sentAtMs + this.#leaseMs)
  }

  /**
   * Ends the lease for now. The next `confirm` restores it if a quorum still acknowledges a recent heartbeat
   * round.
   */
  suspend(): void {
    this.#untilMs = -Infinity
  }

  /** Gives up the primary's lease. Only heartbeats sent after this call can renew it. */
  drop(): void {
    this.#untilMs = -Infinity
    this.#firstValidRound = this.#latestRound + 1
  }
}
