import { clockToleranceMs, getTrustedMs } from '#node/core/log/calendar.ts'
import { isDamaged } from '#node/core/log/checksums.ts'
import {
  belongsTo,
  nameByGeneration,
  hasOwnChanges,
  isSideHistory,
  listDistinct,
  listHistories,
  selectHistory,
  splitHistories,
  type History,
} from '#node/ops/backup/history/histories.ts'
import { mapConcurrently } from '#util/concurrency.ts'
import { dayMs } from '#util/durations.ts'
import {
  getErrorMessage,
  hasErrorCode,
  SoukError,
  ignoreExpected,
  isSoukError,
  conflict,
  rethrowUnexpected,
} from '#util/errors.ts'
import { TimeSlice, backoffMs, every, withTimeout } from '#util/timing.ts'
import { segmentsMax, findCartList, isDifferentialEnough } from './backup-plan.ts'
import { findEndIndex, getTimelineId, type BucketContext } from './context.ts'
import { uploadDifferential } from './differential.ts'
import { uploadFullBackup } from './full-backup.ts'
import { createImageShipper, type ImageShipper } from './image-shipper.ts'
import {
  checkEncryption,
  createEmptyTimeline,
  filterObjects,
  isSigned,
  listObjects,
  type Stored,
  type StoredImage,
  type StoredObject,
  type StoredTimeline,
} from './keys.ts'
import { extendLog, listBucket } from './listing.ts'
import { deleteSegments } from './log-pruning.ts'
import { isLogDetached, shipLog, skipToLogEnd } from './log-shipper.ts'
import { computeEntryCrc } from './objects.ts'
import { concurrentRequestsMax, isRefused } from './port.ts'
import { findExpired, findExpiredImages, findReach, isAbandoned, listCompleteBackups } from './retention.ts'
import type { Task } from './tasks.ts'
import { BucketVerifier } from './verifier.ts'

const tickMs = 1_000
/**
 * The minimum time between two uploads of the log, which in effect is every second tick. Providers charge per
 * request.
 */
const segmentIntervalMsMin = 1.5 * tickMs
/** How often the writer checks that the bucket still has everything, and applies retention. */
const listingIntervalMsMax = 10 * 60_000
/**
 * After a sign of a forked log appears in the bucket, such as from a cloned host, the bucket is listed
 * repeatedly for this long. The first sign is the fork's history record (the list of its Raft terms), and its
 * changes are uploaded just afterward.
 */
const otherHistoryWaitMs = 3_000
/**
 * How long a shutdown waits for the last uploads. It is short because a shop with one host is unavailable
 * during that time.
 */
const flushTimeoutMs = 3_000
const retryDelaysMsMax: Record<Task, number> = {
  log: 2_000,
  listing: 5_000,
  images: 5_000,
  full: 60_000,
  retention: 60_000,
  verification: 60_000,
}

/** This shop's objects in the bucket. */
type ShopListing = {
  readonly own: StoredTimeline
  /** The objects of the shop's other clusters, such as those from before a restore. */
  readonly others: readonly StoredTimeline[]
  /** Other logs in the bucket with changes that this shop lacks, and that no operator has discarded. */
  readonly abandoned: readonly History[]
  /** The objects that have this cluster's id but come from a forked log, such as a cloned host's. */
  readonly foreign: StoredTimeline
  readonly images: readonly StoredImage[]
}

/**
 * Runs the tasks of continuous backup on the voter that `BucketPeers` chooses. The tasks run independently of
 * each other, and never delay a client's request.
 */
export class BucketWriter {
  readonly #context: BucketContext
  readonly #images: ImageShipper
  readonly #verifier: BucketVerifier
  /** `nextMs` is the monotonic time before which a task does not start, and Infinity while it runs. */
  readonly #runs = new Map<Task, { nextMs: number; failures: number }>()
  /**
   * What the last listing showed. `base` is the newest full backup, or null if a new one is needed at once.
   */
  #listed: {
    readonly atMs: number
    readonly own: StoredTimeline
    readonly base: Stored<'full'> | null
  } | null = null
  #unpruned: ShopListing | null = null
  /** A listing that began before this monotonic time is out of date. */
  #outdatedAtMs = -Infinity
  #shippedAtMs = -Infinity
  #canDelete = true
  /**
   * The key of a segment in the bucket that contradicts this node's log. It is remembered because the
   * contradiction can't be seen any more once the log has grown past the segment or been compacted.
   */
  #conflictingKey: string | null = null

  constructor(context: BucketContext) {
    this.#context = context
    this.#images = createImageShipper(context)
    this.#verifier = new BucketVerifier(context)
  }

  start(): void {
    const { clock, peers, progress } = this.#context
    every(clock, tickMs, () => {
      progress.update(peers.listReports())
      this.#startTasks()
    })
  }

  /**
   * Uploads the pending log entries and images before this node stops. Every voter does this, not only the
   * writer, because the writer may be stopping too.
   */
  async flushBeforeStop(): Promise<void> {
    const { clock, logger, peers, primaryTracker, progress, raftDriver } = this.#context
    if (clock.isStopped || !primaryTracker.followsLog() || raftDriver.halted !== null) return
    if (this.#context.fence.isCopy()) return
    progress.update(peers.listReports())
    const uploads = Promise.all([shipLog(this.#context), this.#isListed() ? this.#images.ship() : undefined])
    const createError = () => new SoukError('too-slow', 'the bucket did not respond in time')
    await withTimeout(clock, uploads, flushTimeoutMs, createError).catch((error: unknown) => {
      rethrowUnexpected(error)
      logger.warn({ reason: error.message }, 'stopping although the bucket may lack the newest changes')
    })
  }

  async beforeRetirement(): Promise<void> {
    await this.flushBeforeStop()
  }

  /** Returns whether this node has a current listing. */
  #isListed(): boolean {
    const { tasks } = this.#context
    return this.#listed !== null && this.#listed.atMs >= this.#outdatedAtMs && !tasks.isFailing('listing')
  }

  #startTasks(): void {
    const { peers, progress, tasks, shop, clock, everyMs, historyMonitor } = this.#context
    if (clock.isStopped || shop.lastChange().index === 0) return
    const nowMs = clock.monotonicMs()
    if (!peers.isWriter('listing')) {
      peers.reportAbandoned([])
      this.#outdatedAtMs = nowMs
    }
    this.#outdatedAtMs = Math.max(this.#outdatedAtMs, peers.relocatedAtMs)
    const listedAtMs = this.#listed?.atMs ?? -Infinity
    const isListed = this.#isListed()
    const isDetached = isLogDetached(this.#context)
    // Check whether the uploaded log has a gap that the last listing didn't show. A gap arises when a node
    // has to skip log entries that were compacted before their upload. Only a new full backup closes it.
    const hasNewGap = progress.hasGap && this.#listed?.base !== null
    const hasNewHistory = listedAtMs < historyMonitor.foundOtherAtMs + otherHistoryWaitMs
    const isOld = nowMs - listedAtMs >= Math.min(everyMs, listingIntervalMsMax)
    const isListingDue = !isListed || isDetached || hasNewGap || hasNewHistory || isOld
    const isLogDue = nowMs - this.#shippedAtMs >= segmentIntervalMsMin
    this.#run('log', isLogDue, () => this.#shipLog())
    this.#run('images', isListed, () => this.#images.ship())
    this.#run('retention', isListed, () => this.#prune())
    // Take no backup while uploads of the log are failing. Creating a backup is expensive, and a bucket that
    // refuses a small log segment would refuse the backup too.
    this.#run('full', isListed && !tasks.isFailing('log'), () => this.#takeIfDue())
    this.#run('listing', isListingDue, () => this.#list())
    this.#run('verification', isListed && this.#verifier.isDue, async () => {
      if (await this.#verifier.verify()) this.#outdatedAtMs = clock.monotonicMs()
    })
  }

  #run(task: Task, isDue: boolean, work: () => Promise<void>): void {
    const { peers, tasks, clock, logger, metrics, random } = this.#context
    const run = this.#runs.getOrInsertComputed(task, () => ({ nextMs: -Infinity, failures: 0 }))
    if (!peers.isWriter(task)) return void tasks.setFailure(task, null)
    if (!isDue || clock.monotonicMs() < run.nextMs) return
    run.nextMs = Infinity
    work().then(
      () => {
        Object.assign(run, { nextMs: -Infinity, failures: 0 })
        if (tasks.setFailure(task, null)) logger.info({ task }, 'continuous backup has resumed')
      },
      (error: unknown) => {
        run.nextMs = -Infinity
        // Don't count a missing primary or a lagging voter as a backup failure, because the status reports
        // those separately.
        if (clock.isStopped || hasErrorCode(error, 'no-primary', 'behind')) return
        run.failures += 1
        const range = { minMs: tickMs / 2, maxMs: retryDelaysMsMax[task] }
        run.nextMs = clock.monotonicMs() + backoffMs(run.failures, random.next(), range)
        // List the bucket again after a task's first failure, and after every failed backup. The listing
        // shows whether the bucket is reachable at all, and whether another voter has taken the backup
        // meanwhile.
        if (task === 'full' || run.failures === 1) this.#outdatedAtMs = clock.monotonicMs()
        metrics.add('backup_errors_total')
        if (task === 'full') metrics.add('backups_failed_total')
        const reason = getErrorMessage(error)
        if (tasks.setFailure(task, reason))
          logger[isSoukError(error) ? 'warn' : 'error'](
            { task, reason },
            'continuous backup failed; retrying',
          )
      },
    )
  }

  async #shipLog(): Promise<void> {
    const { progress, clock, stores } = this.#context
    if (progress.shippedIndex >= findEndIndex(stores)) return
    this.#shippedAtMs = clock.monotonicMs()
    await shipLog(this.#context)
  }

  /**
   * Lists the bucket and compares it with what this node expects. If objects are missing, makes a new full
   * backup due.
   */
  async #list(): Promise<void> {
    const { peers, progress, clock, signer } = this.#context
    const atMs = clock.monotonicMs()
    // Read the uploaded index before listing, because the listing may miss segments that arrive while it
    // runs.
    let expectedIndex = progress.shippedIndex
    const listing = await this.#verifier.inspect(() => this.#listShop())
    const { own, abandoned } = listing
    peers.reportAbandoned(abandoned.map((history) => history.name))
    // Check that the bucket has an intact, signed history record, which is the list of this log's Raft terms.
    // If the record is missing or lacks the term of the last uploaded entry, upload it again. A starting node
    // that checks the bucket for newer changes needs the record to tell which log they belong to.
    const { shop } = this.#context
    const sinceIndex = shop.generations().findLast(({ index }) => index <= expectedIndex)?.index ?? 0
    if (
      !own.history.some(({ index, isWhole, key }) => index >= sinceIndex && isWhole && isSigned(key, signer))
    )
      await this.#context.historyMonitor.publish({ isLost: true }).catch(ignoreExpected)
    const complete = listCompleteBackups(own)
    const newest = complete.at(-1)
    const reach = newest === undefined ? null : findReach(own, newest)
    const shippedIndex = own.log.reduce(
      (index, { through, isWhole }) => (isWhole ? Math.max(index, through) : index),
      complete[0]?.index ?? 0,
    )
    progress.advance(shippedIndex, reach)
    if (isLogDetached(this.#context)) {
      await skipToLogEnd(this.#context)
      expectedIndex = progress.shippedIndex
    }
    await this.#images.adopt(listing.images, atMs)
    const isIntact =
      reach !== null && reach.index >= expectedIndex && newest?.upload === own.full.at(-1)?.upload
    const isLogTooLong = (own.log.at(-segmentsMax)?.from ?? 0) > (newest?.index ?? 0)
    // Require a new full backup if the newest backup isn't signed with the current cluster secret. A starting
    // node checks the bucket for changes that it lacks, and that check ignores objects whose signature it
    // can't verify.
    const isUsable = isIntact && !isLogTooLong && isSigned(newest!.key, signer)
    this.#listed = { atMs, own, base: isUsable ? newest! : null }
    this.#unpruned = listing
  }

  /**
   * Lists the bucket, and separates the objects of this node's log from those of forked logs and of earlier
   * clusters.
   * @throws `conflict` if the bucket holds another shop, or has entries of this log that this node lacks.
   * Uploading would then mix two different logs.
   */
  async #listShop(): Promise<ShopListing> {
    const { bucket, backups, historyMonitor, raftDriver, stores } = this.#context
    const id = getTimelineId(this.#context)
    // Catch up first, so that without a primary this fails before it sends any request to the bucket.
    await backups.catchUp()
    const { timelines, images } = await listBucket(bucket)
    const related = timelines.filter(({ origin }) => origin === id.origin)
    if (related.length === 0 && timelines.length > 0)
      throw conflict('--backup-to holds another shop; restore that one, or choose another prefix')
    const ownImages = images.filter(({ origin }) => origin === id.origin)
    checkEncryption(related, ownImages)
    const whole = related.find((timeline) => timeline.cluster === id.cluster) ?? createEmptyTimeline(id)
    const others = related.filter((timeline) => timeline !== whole)
    const histories = listDistinct(await splitHistories(bucket, whole))
    const otherHistories = await listHistories(bucket, others)
    await backups.catchUp()
    const generations = stores.shop.generations()
    const selected = { ...selectHistory(whole, generations), generations }
    // List the log segments after this node's own newest backup. `listBucket` lists them only after the
    // newest backup with this cluster's id, and a cloned host may have written that backup.
    const own = await extendLog(bucket, selected, selected.full.at(-1)?.index ?? Infinity, {
      through: raftDriver.appliedIndex + 1,
      isWanted: ({ isDeleted }) => !isDeleted,
    })
    // Check that the last log entry in the bucket equals this node's entry at the same index. This detects a
    // host that was resumed from a VM snapshot with memory. Such a host continues in the same Raft term, so
    // the term ids in the object keys don't show that its log has forked.
    const last = own.log.at(-1)
    const [entry] = last === undefined ? [] : stores.log.entries(last.through, last.through, 0)
    const isAhead = Math.max(last?.through ?? 0, own.full.at(-1)?.index ?? 0) > raftDriver.appliedIndex
    const differs = entry !== undefined && !isDamaged(entry) && computeEntryCrc(entry) !== last?.lastCrc
    if (differs || (last?.through ?? 0) > raftDriver.appliedIndex) this.#conflictingKey = last!.key
    if (isAhead || own.log.some(({ key }) => key === this.#conflictingKey))
      throw conflict(
        '--backup-to has changes that this cluster lacks, so the cluster is running from old disks; ' +
          'restore from the bucket, or choose another prefix',
      )
    const { replaces } = stores.shop.timelines.current() ?? {}
    const forks = histories.filter((one) => hasOwnChanges(one, generations)).map(nameByGeneration)
    await historyMonitor.recordForks(forks)
    const abandoned = [
      ...forks,
      ...otherHistories.filter((one) => isAbandoned(one, replaces) || isSideHistory(one, generations)),
    ]
    const ownObjects = new Set(listObjects(selected))
    const foreign = filterObjects(whole, (object) => !ownObjects.has(object))
    return { own, others, abandoned, foreign, images: ownImages }
  }

  async #takeIfDue(): Promise<void> {
    const { backups, clock, clusterTime, progress, shop, everyMs, replayShareMax } = this.#context
    const { base, own } = this.#listed!
    const list = base === null ? undefined : findCartList(own, base)
    let isDifferential = false
    if (base !== null && base.index >= shop.replayBarrier() && list?.isWhole !== false) {
      const nowMs = getTrustedMs(clusterTime)
      const last = list ?? base
      const ageMs = nowMs - last.atMs
      // If the access key can't delete, take a full backup daily even without changes. Old objects are then
      // deleted by the bucket's lifecycle rule, which would otherwise also delete an idle shop's only backup.
      const isExpiring = !this.#canDelete && nowMs - base.atMs >= dayMs
      const erasedIndex = shop.erasedIndex()
      const hasChanged =
        isExpiring ||
        erasedIndex > base.index ||
        shop.lastChange().index > last.index ||
        progress.cartsChangedAtMs > last.atMs
      // Skip the backup if nothing has changed, or the last backup is recent. A backup that a wrong clock
      // dated in the future doesn't count as recent.
      if (!hasChanged || (ageMs < everyMs && ageMs > -clockToleranceMs)) return
      // List the bucket again before choosing the kind of backup. The last listing may predate a large
      // import, after which a full backup is the better choice.
      const current = await this.#listShop()
      isDifferential = isDifferentialEnough(current.own, base, { nowMs, erasedIndex, replayShareMax })
    }
    await backups.catchUp()
    const isTaken = isDifferential && (await uploadDifferential(this.#context, list!))
    if (!isTaken) await uploadFullBackup(this.#context, this.#images)
    this.#outdatedAtMs = clock.monotonicMs()
  }

  async #prune(): Promise<void> {
    const { bucket, clock, clusterTime, logger, shop } = this.#context
    const listing = this.#unpruned
    if (listing === null) return
    const { own, others, abandoned, foreign, images } = listing
    const { replaces } = shop.timelines.current() ?? {}
    const input = { ...this.#context, ...listing, replaces, nowMs: getTrustedMs(clusterTime) }
    const { objects: expired, logThrough, replaced } = findExpired(input)
    const manifests = [own, foreign, ...others].flatMap(({ full }) => full)
    const { old = [], kept = [] } = Object.groupBy(manifests, (manifest) =>
      expired.delete(manifest) ? 'old' : 'kept',
    )
    const isUnwanted = ({ stamp }: Stored<'log'>): boolean =>
      belongsTo(shop.generations(), stamp) &&
      !abandoned.some(({ cluster, generations }) => cluster === own.cluster && belongsTo(generations, stamp))
    try {
      // Delete an earlier cluster's log segments before the manifests of its backups. If this is interrupted,
      // the next listing still finds the manifests, so the deletion is resumed.
      for (const timeline of replaced) await deleteSegments(bucket, timeline, () => true)
      await deleteSegments(bucket, own, isUnwanted, logThrough)
      const unused = await this.#images.findUnused(old, kept)
      const expiredImages = await findExpiredImages(images, unused, new TimeSlice(clock))
      // Delete manifests before parts, so that an interruption leaves no manifest whose parts are missing.
      for (const objects of [old, expiredImages, expired])
        await mapConcurrently<StoredObject, void>(objects, concurrentRequestsMax, ({ key }) =>
          bucket.delete(key),
        )
    } catch (error) {
      if (!isRefused(error)) throw error
      if (this.#canDelete)
        logger.warn(
          {},
          'the bucket’s key can’t delete, so old backups stay until its lifecycle rule expires them',
        )
      this.#canDelete = false
    }
    if (this.#unpruned === listing) this.#unpruned = null
  }
}
