import type { Clock, Logger, ClusterTime } from '../../util/clock.ts'
import { writeDurably } from '../sqlite/group-commit.ts'
import { advanceClusterTimeMs, initialClusterTimeMs, followClusterTimeMs } from './cluster-time.ts'
import type { LogRows } from './rows.ts'

/** How often cluster time is persisted when nothing else does it: on a non-voter, or in an idle log. */
export const clusterTimePersistIntervalMs = 10 * 60_000

type ClusterClockOptions = {
  readonly clock: Pick<Clock, 'monotonicMs' | 'wallMs'>
  readonly logger: Logger
  readonly shop: LogRows
}

/** This node's view of cluster time. The primary advances it; other members learn it from the log or from announcements. */
export class ClusterClock implements ClusterTime {
  readonly #options: ClusterClockOptions
  /** 0 until cluster time is known from disk or from another member. */
  #timeMs: number
  /** The monotonic time of the last update. */
  #updatedAtMs: number
  #hasAnnouncement = false

  constructor(options: ClusterClockOptions) {
    this.#options = options
    this.#timeMs = options.shop.clusterTimeMs()
    this.#updatedAtMs = options.clock.monotonicMs()
  }

  /** Returns cluster time, or the wall clock while cluster time is unknown and this node serves no requests yet. */
  nowMs(): number {
    return Math.floor(this.#timeMs === 0 ? this.#options.clock.wallMs() : this.#timeMs)
  }

  persistedMs(): number {
    return this.#options.shop.clusterTimeMs()
  }

  /** Advances cluster time and returns it, for a log entry or an announcement. Only the primary may call this. */
  advance(): number {
    const { clock } = this.#options
    const wallMs = clock.wallMs()
    const isFirst = this.#timeMs === 0
    this.#set(
      isFirst ? initialClusterTimeMs(wallMs) : advanceClusterTimeMs(this.#timeMs, wallMs, this.#elapsedMs()),
    )
    return this.nowMs()
  }

  /** Catches up with the persisted cluster time after entries or a snapshot were applied. */
  onApplied(): void {
    const rowMs = this.#options.shop.clusterTimeMs()
    if (rowMs > this.#timeMs) this.#set(rowMs)
  }

  /** Initializes cluster time on a joining node from the member list that it received. */
  initialize(receivedMs: number): void {
    if (this.#timeMs === 0) this.#set(receivedMs)
  }

  /** Moves toward the cluster time that the primary announced. */
  onAnnouncement(announcedMs: number): void {
    const isNonVoter = this.#options.shop.replicationMode() === 'broadcast'
    // A restarted non-voter jumps to the first announced time, because it can't know how long it was down. Voters get the
    // time from the log.
    const isFirst = this.#timeMs === 0 || (isNonVoter && !this.#hasAnnouncement)
    this.#hasAnnouncement ||= isNonVoter
    const timeMs = isFirst ? announcedMs : followClusterTimeMs(this.#timeMs, announcedMs, this.#elapsedMs())
    if (timeMs > this.#timeMs) this.#set(timeMs)
    if (isNonVoter) this.#persistIfDue()
  }

  #elapsedMs(): number {
    return this.#options.clock.monotonicMs() - this.#updatedAtMs
  }

  #set(timeMs: number): void {
    this.#timeMs = timeMs
    this.#updatedAtMs = this.#options.clock.monotonicMs()
  }

  /** Persists cluster time on a non-voter, where no log entry does it. */
  #persistIfDue(): void {
    const { shop, logger } = this.#options
    const nowMs = this.nowMs()
    if (nowMs - shop.clusterTimeMs() < clusterTimePersistIntervalMs) return
    writeDurably(shop, () => shop.setClusterTimeMs(Math.max(nowMs, shop.clusterTimeMs()))).catch(
      (error: unknown) => logger.warn({ reason: String(error) }, 'cluster time is not persisted'),
    )
  }
}
