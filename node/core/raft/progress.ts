import type { LogIndex } from '#util/ids.ts'
import type { ProgressState } from './types.ts'

/** The limit of unacknowledged entries per member: about 100 ms at the target peak throughput. */
export const inflightEntriesMax = 4096
/** The limit of unacknowledged bytes per member. It bounds the memory that a stalled member can pin. */
export const inflightBytesMax = 8 * 1024 * 1024

type Inflight = { throughIndex: LogIndex; entries: number; sizeBytes: number; round: number }

/** The primary's record of one member's replication progress (like etcd/raft's `tracker/progress.go`). */
export class Progress {
  state: ProgressState = 'probe'
  matchIndex: LogIndex = 0
  nextIndex: LogIndex
  /** The latest heartbeat round of this term that the member acknowledged. */
  ackedRound = 0
  lastContactTick: number
  /** Whether the member has replied in this term. */
  contacted = false
  /** In `probe` state: an append is outstanding, and no other is sent until the member replies. */
  paused = false
  /** The highest commit index sent to the member. */
  commitSent: LogIndex = 0
  #inflights: Inflight[] = []
  #inflightEntries = 0
  #inflightBytes = 0
  /** `matchIndex` at the previous heartbeat reply, for detecting lost appends. */
  #matchAtHeartbeat: LogIndex = -1

  constructor(nextIndex: LogIndex, tick: number) {
    this.nextIndex = nextIndex
    this.lastContactTick = tick
  }

  recordContact(tick: number, round: number, latestRound: number): void {
    this.contacted = true
    this.lastContactTick = tick
    // Ignore an acknowledgment of a round that was never sent.
    if (round <= latestRound && round > this.ackedRound) this.ackedRound = round
  }

  isRecent(tick: number, withinTicks: number): boolean {
    return this.contacted && tick - this.lastContactTick < withinTicks
  }

  /**
   * Marks the member as down until it replies again. The heartbeat rounds that it has acknowledged no longer
   * count toward the lease.
   */
  gone(): void {
    this.ackedRound = 0
    this.contacted = false
    this.lastContactTick = -Infinity
  }

  mayAppend(): boolean {
    if (this.state === 'snapshot') return false
    if (this.state === 'probe') return !this.paused
    return this.#inflightEntries < inflightEntriesMax && this.#inflightBytes < inflightBytesMax
  }

  sent(throughIndex: LogIndex, entries: number, sizeBytes: number, round: number): void {
    if (this.state === 'probe') {
      this.paused = true
      return
    }
    if (entries === 0) return
    this.nextIndex = throughIndex + 1
    this.#inflights.push({ throughIndex, entries, sizeBytes, round })
    this.#inflightEntries += entries
    this.#inflightBytes += sizeBytes
  }

  /**
   * Records that the member has persisted the log through `index`. Stale and duplicate replies have no
   * effect.
   */
  matched(index: LogIndex): void {
    if (index > this.matchIndex) this.matchIndex = index
    this.nextIndex = Math.max(this.nextIndex, this.matchIndex + 1)
    while ((this.#inflights[0]?.throughIndex ?? Infinity) <= this.matchIndex) {
      const done = this.#inflights.shift()
      this.#inflightEntries -= done?.entries ?? 0
      this.#inflightBytes -= done?.sizeBytes ?? 0
    }
  }

  becomeProbe(nextIndex: LogIndex): void {
    this.#reset('probe')
    this.nextIndex = Math.max(nextIndex, this.matchIndex + 1)
  }

  becomeReplicate(): void {
    this.#reset('replicate')
    this.nextIndex = this.matchIndex + 1
  }

  becomeSnapshot(): void {
    this.#reset('snapshot')
  }

  #reset(state: ProgressState): void {
    this.state = state
    this.paused = false
    this.#inflights = []
    this.#inflightEntries = 0
    this.#inflightBytes = 0
    this.#matchAtHeartbeat = -1
  }

  /**
   * Returns whether appends that were sent before heartbeat `round` were lost. Call it on the reply to that
   * heartbeat. Connections deliver in order, so the replies to those appends should have arrived first. They
   * count as lost if they are still unacknowledged and `matchIndex` has not moved since the previous
   * heartbeat reply.
   */
  lostAppends(round: number): boolean {
    const stalled = this.#matchAtHeartbeat === this.matchIndex
    this.#matchAtHeartbeat = this.matchIndex
    return stalled && (this.#inflights[0]?.round ?? Infinity) < round
  }
}
