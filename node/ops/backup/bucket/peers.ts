import type { Core } from '#node/core/core.ts'
import { abandonedMax, bucketHeartbeat, type BucketReport } from '#node/ops/backup/messages.ts'
import { descending } from '#util/comparators.ts'
import type { MemberId } from '#util/ids.ts'
import type { Bucket } from './port.ts'
import type { BucketProgress } from './progress.ts'
import { hashBucketUrl, toBucketStatus, type BucketStatus } from './status.ts'
import type { Task, TaskStates } from './tasks.ts'

/**
 * If the writer's upload of a segment takes longer than this, the next voter starts uploading the log too.
 */
const slowAfterMs = 2_000

/**
 * Exchanges reports about the bucket in heartbeats, and derives from them which voter is the writer (the one
 * that uploads backups).
 */
export class BucketPeers {
  readonly #core: Core
  #urlHash: string | null
  readonly #progress: BucketProgress
  readonly #tasks: TaskStates
  #abandoned: readonly string[] = []
  /** The monotonic time of the last `relocate`. Earlier listings are out of date. */
  relocatedAtMs = -Infinity

  constructor(core: Core, bucket: Bucket | null, progress: BucketProgress, tasks: TaskStates) {
    this.#core = core
    this.#urlHash = bucket && hashBucketUrl(bucket.url)
    this.#progress = progress
    this.#tasks = tasks
    if (bucket === null) return
    core.fields.provide(bucketHeartbeat, () => (this.#location === null ? {} : { bucket: this.#report() }))
    core.logReaders.add(() => (this.#location === null ? null : progress.retainedAfter))
  }

  /**
   * The hash that identifies this node's bucket. It is null if the node has no bucket, or runs a test copy of
   * the shop (`souk restore --copy`). The node then only shows what other members report.
   */
  get #location(): string | null {
    return this.#core.fence.isCopy() ? null : this.#urlHash
  }

  /**
   * Records which backup directory this node's `--backup-to` path leads to now, for example after a mount has
   * changed. `location` is the hash of the directory's id, or null if the directory can't be read.
   */
  relocate(location: string | null): void {
    this.#urlHash = location ?? this.#urlHash
    this.relocatedAtMs = this.#core.clock.monotonicMs()
  }

  /** Returns the reports of the other live members that have the same bucket. */
  listReports(): BucketReport[] {
    return this.#core.failureDetector.livePeers().flatMap((id) => this.#readReport(id) ?? [])
  }

  /**
   * Returns whether this node should run a backup task. The voters have a fixed order with the primary first,
   * and a voter runs the task if all voters before it are dead or can't write to the bucket. It is harmless
   * if two voters run a task at once.
   */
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
    return toBucketStatus(this.#core, reports, this.#location)
  }

  /**
   * Sets the names of the abandoned histories (see `listAbandoned`) that this node reports in its heartbeat.
   * Only the node that uploads the backups reports any, because only that node lists the bucket.
   */
  reportAbandoned(clusters: readonly string[]): void {
    this.#abandoned = clusters.slice(0, abandonedMax)
  }

  /**
   * Returns the names of the abandoned histories. An abandoned history is another log in the bucket, such as
   * a replaced cluster's or a cloned host's, with changes that this shop lacks and that no operator has
   * discarded.
   */
  listAbandoned(): string[] {
    return [...new Set(this.#listVoters().flatMap((id) => this.#readReport(id)?.abandoned ?? []))]
  }

  /** Returns the voters with the primary first, because it knows first that an entry is committed. */
  #listVoters(): MemberId[] {
    const { primaryTracker } = this.#core
    const primary = primaryTracker.primary()?.id
    return primaryTracker.voters().toSorted(descending((one) => Number(one === primary)))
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
    const { shippedIndex, copied, cartsChangedAtMs, lagMs } = this.#progress
    const { halted } = this.#core.raftDriver
    const failure = this.#tasks.findFailure()
    return {
      location: this.#location!,
      shippedIndex,
      copied,
      cartsChangedAtMs,
      lagMs: Math.max(lagMs, this.#tasks.getWaitedMs('images')),
      isSlow: this.#tasks.getWaitedMs('log') > slowAfterMs,
      canWrite: halted === null && this.#tasks.canWrite,
      error: (failure?.reason ?? halted)?.slice(0, 300) ?? null,
      failingMs: failure?.failingMs ?? 0,
      abandoned: [...this.#abandoned],
    }
  }
}
