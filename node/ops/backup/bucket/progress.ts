import type { Core } from '#node/core/core.ts'
import { getTrustedMs } from '#node/core/log/calendar.ts'
import type { BucketReport } from '#node/ops/backup/messages.ts'
import type { LogIndex } from '#util/ids.ts'
import type { Position } from './retention.ts'
import { getElapsedMs } from './tasks.ts'

/**
 * The log is normally compacted promptly to remove erased personal data or a damaged entry. If those entries
 * are not in the bucket yet, the compaction waits at most this long for their upload.
 */
const compactionDelayMsMax = 20_000
const waitingMax = 1_000

type Mark = { readonly index: LogIndex; readonly sinceMs: number }

/**
 * Tracks how much of the shop is in the bucket and which changes still wait for upload, as far as this node
 * knows.
 */
export class BucketProgress {
  readonly #core: Core
  /** The changes that can't be restored from the bucket yet, oldest first. */
  #waiting: Mark[] = []
  #delayedCompaction: Mark | null = null
  /**
   * The latest unbroken sequence of segments that this node uploaded. They become restorable once a full
   * backup reaches the start of the sequence.
   */
  #run: { readonly after: LogIndex; readonly end: Position } | null = null
  #copied: Position | null = null
  #shippedIndex: LogIndex = 0
  #cartsChangedAtMs = 0
  #hasNewCartChange = false

  constructor(core: Core) {
    this.#core = core
  }

  /** The log index through which the log has been uploaded, or 0 until that is known. */
  get shippedIndex(): LogIndex {
    return this.#shippedIndex
  }

  /** The newest state that can be restored, or null if none is known. */
  get copied(): Position | null {
    return this.#copied
  }

  /** The log index through which the shop can be restored, or 0. */
  get copiedIndex(): LogIndex {
    return this.#copied?.index ?? 0
  }

  /**
   * Whether the uploaded log may have a gap after the newest full backup, so that its end can't be restored.
   */
  get hasGap(): boolean {
    return this.copiedIndex < this.shippedIndex
  }

  /**
   * When a cart last changed on any member. This is tracked separately because cart changes are not in the
   * log.
   */
  get cartsChangedAtMs(): number {
    return this.#cartsChangedAtMs
  }

  /** How long the oldest change that can't be restored has waited. */
  get lagMs(): number {
    return getElapsedMs(this.#core.clock, this.#waiting[0]?.sinceMs)
  }

  /**
   * The log entries after this index must not be compacted, because they are not uploaded yet. It is null if
   * compaction has waited too long, and must go ahead.
   */
  get retainedAfter(): LogIndex | null {
    const delayedMs = getElapsedMs(this.#core.clock, this.#delayedCompaction?.sinceMs)
    return delayedMs > compactionDelayMsMax ? null : this.#shippedIndex
  }

  /** Records that this node has acknowledged a cart change. The next `update` assigns it a time. */
  addCartChange(): void {
    this.#hasNewCartChange = true
  }

  /** Adopts the progress that other members report, and notes new changes. Call it every second. */
  update(reports: readonly BucketReport[]): void {
    const { clock, clusterTime, stores } = this.#core
    for (const report of reports) {
      this.advance(report.shippedIndex, report.copied)
      // Ignore a reported time in the future, which comes from a clock that was ahead. Otherwise the carts
      // would count as changed, and cause needless backups, until that time.
      if (report.cartsChangedAtMs <= getTrustedMs(clusterTime))
        this.#cartsChangedAtMs = Math.max(this.#cartsChangedAtMs, report.cartsChangedAtMs)
    }
    if (this.#hasNewCartChange) this.#cartsChangedAtMs = getTrustedMs(clusterTime)
    this.#hasNewCartChange = false
    const sinceMs = clock.monotonicMs()
    const { index } = stores.shop.lastChange()
    if (index > ((this.#waiting.at(-1) ?? this.#copied)?.index ?? 0) && this.#waiting.length < waitingMax)
      this.#waiting.push({ index, sinceMs })
    const unwanted = Math.max(stores.shop.erasedIndex(), stores.log.damagedIndex())
    if (unwanted > Math.max(this.#shippedIndex, stores.log.snapshotIndex()))
      this.#delayedCompaction ??= { index: unwanted, sinceMs }
  }

  /** Records that the log is uploaded through `shippedIndex`, and that the state `copied` can be restored. */
  advance(shippedIndex: LogIndex, copied: Position | null): void {
    this.#shippedIndex = Math.max(this.#shippedIndex, shippedIndex)
    if (this.#shippedIndex >= (this.#delayedCompaction?.index ?? 0)) this.#delayedCompaction = null
    if (copied !== null && copied.index > this.copiedIndex) this.#copied = copied
    const run = this.#run
    if (run !== null && run.after <= this.copiedIndex && run.end.index > this.copiedIndex)
      this.#copied = run.end
    this.#waiting = this.#waiting.filter(({ index }) => index > this.copiedIndex)
  }

  /** Records that this node has uploaded a segment with the log entries after `after` and through `end`. */
  addSegment(after: LogIndex, end: Position): void {
    this.#run = { after: this.#run?.end.index === after ? this.#run.after : after, end }
    this.advance(end.index, null)
  }
}
