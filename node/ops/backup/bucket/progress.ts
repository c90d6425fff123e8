import { hash } from 'node:crypto'
import { getTrustedMs } from '../../../core/log/calendar.ts'
import { formatInstant } from '../../../core/log/outcome.ts'
import type { Core } from '../../../core/wiring.ts'
import type { ClusterId, LogIndex, MemberId } from '../../../util/ids.ts'
import { abandonedMax, bucketHeartbeat, type BucketReport } from '../messages.ts'
import type { Bucket } from './port.ts'
import type { Position } from './retention.ts'

/** A change that is not in the bucket after this long is a health issue, and so is a failure that lasts as long. */
const lagMsMax = 10_000
/** The next voter ships the log too while the upload of a segment takes longer than this. */
const slowAfterMs = 2_000
/** How long erased or damaged log entries are kept for a bucket that lacks them. */
const compactionDelayMsMax = 20_000
const waitingMax = 1_000

/** The tasks of a writer, each of which runs and fails on its own. */
export type Task = 'log' | 'images' | 'listing' | 'full' | 'retention' | 'verification'

/** The state of continuous backup, as `/api/cluster` shows it. */
export type BucketStatus = {
  /** Tells buckets apart, without naming them. See `hashBucketUrl`. */
  readonly location: string
  /** The time of the newest state that can be restored, or null if none is known. */
  readonly copiedAt: string | null
  readonly ageMs: number | null
  /** How long the oldest change that is not in the bucket has waited. 0 in an idle shop, however old its copy. */
  readonly lagMs: number
  /** Why the last attempt failed, if no voter can use the bucket. */
  readonly error: string | null
  readonly isBehind: boolean
}

/** Returns the `location` of the bucket with this `s3://` URL. */
export function hashBucketUrl(url: string): string {
  return hash('sha256', url).slice(0, 8)
}

type Mark = { readonly index: LogIndex; readonly sinceMs: number }

/** What the members know about the bucket. They share it by heartbeat, and derive from it who writes. */
export class BucketProgress {
  readonly #core: Core
  readonly #urlHash: string | null
  readonly #failures = new Map<Task, { readonly reason: string; readonly sinceMs: number }>()
  /** Changes that can't be restored yet, oldest first. */
  #waiting: Mark[] = []
  #delayedCompaction: Mark | null = null
  /** The latest run of segments that this node shipped without a gap. They can be restored once a full backup reaches them. */
  #run: { readonly after: LogIndex; readonly end: Position } | null = null
  #cartChanges = 0
  #copied: Position | null = null
  /** The next segment begins after this index. 0 until it is known. */
  shippedIndex: LogIndex = 0
  cartsChangedAtMs = 0
  /** Monotonic time at which the running upload of a segment began. */
  shippingSinceMs = Infinity
  /** Monotonic time since which the images that are being uploaded have waited. */
  imagesSinceMs = Infinity
  /** The abandoned timelines in this node's last listing, while it is the writer. */
  abandoned: readonly ClusterId[] = []

  constructor(core: Core, bucket: Bucket | null) {
    this.#core = core
    this.#urlHash = bucket && hashBucketUrl(bucket.url)
    if (bucket === null) return
    core.fields.provide(bucketHeartbeat, () => (this.#location === null ? {} : { bucket: this.#report() }))
    core.logReaders.add(() => {
      const isOverdue = this.#elapsedMs(this.#delayedCompaction?.sinceMs) > compactionDelayMsMax
      return isOverdue || this.#location === null ? null : this.shippedIndex
    })
  }

  /** Null if this node has no bucket, or belongs to a copy. It then only shows what the others report. */
  get #location(): string | null {
    return this.#core.fence.isCopy() ? null : this.#urlHash
  }

  /** Adopts the progress of the other members, and notes new changes. Call it every second. */
  update(): void {
    const { clock, clusterTime, failureDetector, metrics, stores } = this.#core
    for (const report of failureDetector.livePeers().flatMap((id) => this.#readReport(id) ?? [])) {
      this.advance(report.shippedIndex, report.copied)
      // A time from a clock that was ahead must not cause backups until it has passed.
      if (report.cartsChangedAtMs <= getTrustedMs(clusterTime))
        this.cartsChangedAtMs = Math.max(this.cartsChangedAtMs, report.cartsChangedAtMs)
    }
    const cartChanges = metrics.value('cart_changes_total')
    if (cartChanges > this.#cartChanges) this.cartsChangedAtMs = getTrustedMs(clusterTime)
    this.#cartChanges = cartChanges
    const sinceMs = clock.monotonicMs()
    const { index } = stores.shop.lastChange()
    if (index > ((this.#waiting.at(-1) ?? this.#copied)?.index ?? 0) && this.#waiting.length < waitingMax)
      this.#waiting.push({ index, sinceMs })
    const unwanted = Math.max(stores.shop.erasedIndex(), stores.log.damagedIndex())
    if (unwanted > Math.max(this.shippedIndex, stores.log.snapshotIndex()))
      this.#delayedCompaction ??= { index: unwanted, sinceMs }
  }

  /** Records that the log is shipped through an index, and that `copied` can be restored. */
  advance(shippedIndex: LogIndex, copied: Position | null): void {
    this.shippedIndex = Math.max(this.shippedIndex, shippedIndex)
    if (this.shippedIndex >= (this.#delayedCompaction?.index ?? 0)) this.#delayedCompaction = null
    if (copied !== null && copied.index > this.copiedIndex) this.#copied = copied
    const run = this.#run
    if (run !== null && run.after <= this.copiedIndex && run.end.index > this.copiedIndex)
      this.#copied = run.end
    this.#waiting = this.#waiting.filter(({ index }) => index > this.copiedIndex)
  }

  /** Records that this node has shipped the entries after an index. */
  addSegment(after: LogIndex, end: Position): void {
    this.#run = { after: this.#run?.end.index === after ? this.#run.after : after, end }
    this.advance(end.index, null)
  }

  /** Whether some shipped entries are not known to continue a full backup. */
  get hasGap(): boolean {
    return this.copiedIndex < this.shippedIndex
  }

  /** The log index through which the shop can be restored, or 0. */
  get copiedIndex(): LogIndex {
    return this.#copied?.index ?? 0
  }

  /** Records why a task fails, or with null that it does not. Returns whether that is news. */
  setFailure(task: Task, reason: string | null): boolean {
    if (reason === null) return this.#failures.delete(task)
    const before = this.#failures.get(task)
    this.#failures.set(task, { reason, sinceMs: before?.sinceMs ?? this.#core.clock.monotonicMs() })
    return before?.reason !== reason
  }

  isFailing(task: Task): boolean {
    return this.#failures.has(task)
  }

  /** Returns whether this node should run a task: all voters before it are dead or fail. Two writers at once are harmless. */
  isWriter(task: Task): boolean {
    const { selfId, raftDriver, primaryTracker, failureDetector } = this.#core
    if (this.#location === null || !primaryTracker.followsLog() || raftDriver.halted !== null) return false
    for (const id of this.#listVoters()) {
      if (id === selfId) return true
      const report = this.#readReport(id)
      const isUnknown = failureDetector.lastHeartbeat(id) === null && !failureDetector.isWarmedUp()
      if (isUnknown || (report?.canWrite === true && !(task === 'log' && report.isSlow))) return false
    }
    return false
  }

  /** Returns the cluster's status, or null if no member has a bucket. */
  status(): BucketStatus | null {
    const reports = this.#listVoters().flatMap((id) => this.#readReport(id) ?? [])
    const report = reports.find(({ canWrite }) => canWrite) ?? reports[0]
    if (report === undefined) {
      const error = 'no live voter has this --backup-to'
      const isBehind = this.#core.failureDetector.isWarmedUp()
      const location = this.#location
      return location === null ? null : { location, copiedAt: null, ageMs: null, lagMs: 0, error, isBehind }
    }
    const { copied, error, failingMs } = report
    // A report is up to two seconds old. A lag of 0 must still mean that this node has nothing newer.
    const lagMs = Math.max(
      report.lagMs,
      Number(this.#core.stores.shop.lastChange().index > (copied?.index ?? 0)),
    )
    return {
      location: report.location,
      copiedAt: copied && formatInstant(copied.atMs),
      ageMs: copied && Math.round(Math.max(lagMs, getTrustedMs(this.#core.clusterTime) - copied.atMs)),
      lagMs,
      error,
      isBehind: Math.max(lagMs, failingMs) > lagMsMax,
    }
  }

  /** Returns the clusters whose changes are in the bucket, and neither in this shop nor given up. */
  listAbandoned(): ClusterId[] {
    return [...new Set(this.#listVoters().flatMap((id) => this.#readReport(id)?.abandoned ?? []))]
  }

  /** Returns the voters with the primary first, because it is the first to know that an entry is committed. */
  #listVoters(): MemberId[] {
    const { primaryTracker } = this.#core
    const primary = primaryTracker.primary()?.id
    return primaryTracker
      .voters()
      .toSorted((one, other) => Number(other === primary) - Number(one === primary))
  }

  /** Returns the report of a live member that has the same bucket, or null. */
  #readReport(id: MemberId): BucketReport | null {
    const { selfId, failureDetector } = this.#core
    if (id === selfId) return this.#location === null ? null : this.#report()
    const report = bucketHeartbeat.read(failureDetector.lastHeartbeat(id) ?? {}).bucket
    if (report === undefined || !failureDetector.alive(id)) return null
    return report.location === (this.#location ?? report.location) ? report : null
  }

  #report(): BucketReport {
    const [failure] = this.#failures.values()
    return {
      location: this.#location!,
      shippedIndex: this.shippedIndex,
      copied: this.#copied,
      cartsChangedAtMs: this.cartsChangedAtMs,
      lagMs: Math.max(this.#elapsedMs(this.#waiting[0]?.sinceMs), this.#elapsedMs(this.imagesSinceMs)),
      isSlow: this.#elapsedMs(this.shippingSinceMs) > slowAfterMs,
      canWrite:
        this.#core.raftDriver.halted === null &&
        this.#failures.keys().every((task) => task === 'retention' || task === 'verification'),
      error: (failure?.reason ?? this.#core.raftDriver.halted)?.slice(0, 300) ?? null,
      failingMs: this.#elapsedMs(failure?.sinceMs),
      abandoned: this.abandoned.slice(0, abandonedMax),
    }
  }

  #elapsedMs(sinceMs = Infinity): number {
    return Math.max(0, Math.round(this.#core.clock.monotonicMs() - sinceMs))
  }
}
