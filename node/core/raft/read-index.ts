import type { LogIndex } from '#util/ids.ts'

/**
 * The limit of pending linearizable reads. More are rejected, so that a partitioned primary does not
 * accumulate them.
 */
export const readsWaitingMax = 16_384

type Batch = { round: number; index: LogIndex; refs: number[] }

/** Pending linearizable reads (ReadIndex; dissertation 6.4). One heartbeat round confirms a whole batch. */
export class ReadQueue {
  /** Reads for which no heartbeat round has been sent yet. */
  #fresh: number[] = []
  /** Reads that wait for a quorum to acknowledge a heartbeat round, grouped by round, oldest first. */
  #batches: Batch[] = []
  #waiting = 0

  /** Queues a read. Returns false if the queue is full. */
  add(ref: number): boolean {
    if (this.#waiting >= readsWaitingMax) return false
    this.#fresh.push(ref)
    this.#waiting += 1
    return true
  }

  /**
   * Whether a heartbeat round should be sent: reads are queued, and no round for earlier reads is in flight.
   */
  get wantsRound(): boolean {
    return this.#fresh.length > 0 && this.#batches.length === 0
  }

  /**
   * Makes the queued reads wait for heartbeat `round`, which is about to be sent. `index` is the commit
   * index.
   */
  attach(round: number, index: LogIndex): void {
    if (this.#fresh.length === 0) return
    this.#batches.push({ round, index, refs: this.#fresh })
    this.#fresh = []
  }

  /** Removes and returns the reads that a quorum's acknowledgment of `round` confirms. */
  confirmed(round: number): { ref: number; index: LogIndex }[] {
    const reads: { ref: number; index: LogIndex }[] = []
    while ((this.#batches[0]?.round ?? Infinity) <= round) {
      const batch = this.#batches.shift()
      for (const ref of batch?.refs ?? []) reads.push({ ref, index: batch?.index ?? 0 })
    }
    this.#waiting -= reads.length
    return reads
  }

  /** Removes all pending reads, and returns the `ref` numbers by which their callers identify them. */
  drain(): number[] {
    const refs = [...this.#batches.flatMap((batch) => batch.refs), ...this.#fresh]
    this.#batches = []
    this.#fresh = []
    this.#waiting = 0
    return refs
  }
}
