import { checkTimeoutMs } from '../../../core/cluster/timelines/fencing.ts'
import { ignoreDiskFull } from '../../../core/sqlite/disk-full.ts'
import type { Core } from '../../../core/wiring.ts'
import type { CartService } from '../../../shop/carts/carts.ts'
import { minuteMs } from '../../../util/durations.ts'
import { BehindBackupError, SoukError, ignoreExpected, isSoukError } from '../../../util/errors.ts'
import { findForkIndex, type Generations } from '../../../util/generations.ts'
import type { ClusterId, LogIndex } from '../../../util/ids.ts'
import { seePage } from '../../../util/pages.ts'
import { every, pause, withTimeout } from '../../../util/timing.ts'
import type { BackupService } from '../backups.ts'
import { FencingExchange } from '../bucket/fencing.ts'
import {
  createEmptyTimeline,
  createKey,
  filterObjects,
  formatStem,
  isSigned,
  type Stored,
  type StoredTimeline,
  type TimelineId,
} from '../bucket/keys.ts'
import { listBucket, parseListing } from '../bucket/listing.ts'
import { encodeBlock, encodeObject } from '../bucket/objects.ts'
import type { Bucket, ListedObject } from '../bucket/port.ts'
import type { BucketProgress } from '../bucket/progress.ts'
import { findSpan } from '../bucket/retention.ts'
import { historyHeartbeat } from '../messages.ts'
import { catchUpCarts } from './catch-up-carts.ts'
import { catchUp, planCatchUp } from './catch-up.ts'
import { recordFork, type RivalRows } from './commands.ts'
import {
  belongsTo,
  listDecisions,
  selectHistory,
  splitHistories,
  stops,
  type History,
  type HistoryRecord,
} from './histories.ts'
import type { Rival } from './rival.ts'
import { replyToProbes } from './signs-of-life.ts'

/** How long a starting node waits for progress, once its bucket has responded or is known to have more. */
const patienceMs = minuteMs
const retryDelayMs = 500
const datedSegmentsMax = 100
const resumedAfterMs = 2 * minuteMs

/** The row of `local.db` that says that this node has restarted in order to catch up. */
export type CatchUpNote = { get(): boolean; set(isDue: boolean): void }

type GuardContext = Core<RivalRows, { readonly catchUpNote: CatchUpNote }> & {
  readonly bucket: Bucket
  readonly backups: Pick<BackupService, 'catchUp'>
  readonly carts: Pick<CartService, 'mergeCopy'>
  readonly progress: BucketProgress
}

/**
 * Compares this node's history with the bucket's: before it starts, before each output, and every ten seconds
 * on the primary. See README.md for the rule.
 */
export class HistoryGuard {
  readonly #context: GuardContext
  readonly #fencing: FencingExchange
  /** Since when a member of this cluster has always been running. Null until the bucket has responded. */
  #startedAtMs: number | null = null
  /** The keys of the other histories' records, as of the last comparison. Null before the first. */
  #compared: ReadonlySet<string> | null = null
  #published: { readonly index: LogIndex; readonly done: Promise<void>; atMs: number } | null = null
  #mayRestart = true
  /** Whether the last comparison has left a decision open for lack of a primary. */
  #isUndecided = false
  /** The starts in this history's records. Null if there is no need or no place to announce another. */
  #announcedMs: readonly number[] | null = null
  /** The monotonic time at which this node last recorded a fork. */
  forkedAtMs = -Infinity

  constructor(context: GuardContext) {
    const { failureDetector, fence, fields } = context
    this.#context = context
    this.#fencing = new FencingExchange(context, context.bucket)
    fence.checkStorage = () => this.#check()
    fields.provide(historyHeartbeat, () =>
      this.#startedAtMs === null ? {} : { runningSinceMs: this.#startedAtMs },
    )
    failureDetector.received.on((heartbeat) => {
      const { runningSinceMs } = historyHeartbeat.read(heartbeat)
      if (runningSinceMs !== undefined)
        this.#startedAtMs = Math.min(this.#startedAtMs ?? Infinity, runningSinceMs)
    })
  }

  /** Catches up with the bucket. One that is down delays the start by five seconds. */
  async beforeStart(): Promise<void> {
    const { fence, raftDriver } = this.#context
    if (this.#findId() !== null && !fence.isCopy()) await raftDriver.catchUp(() => this.#catchUp())
  }

  /** The first primary writes its record at once, so that a clone shows before it has changed anything. */
  start(): void {
    this.#context.raftDriver.applied.on(() => {
      if (this.#isUnannounced()) void this.#announce().catch(ignoreExpected)
    })
    this.#watchClock()
  }

  /** Without any record, the bucket may be another shop's. The writer checks that, and writes the first. */
  #noteRecords(all: readonly Stored<'history'>[], own: readonly Stored<'history'>[]): void {
    this.#announcedMs = all.length === 0 ? null : own.map(({ startedAtMs }) => startedAtMs)
  }

  #isUnannounced(): boolean {
    return this.#startedAtMs !== null && this.#announcedMs?.includes(this.#startedAtMs) === false
  }

  async #announce(): Promise<void> {
    const { log, raftDriver, stores } = this.#context
    if (!this.#isUnannounced() || !log.isPrimary() || stores.shop.applied().term !== raftDriver.raft.term)
      return
    // After a failure, the next check finds that the record is still missing.
    this.#announcedMs = null
    await this.publish()
  }

  /**
   * A snapshot with memory resumes this process, and only the clock shows it. A new term then gives what
   * follows a generation of its own.
   */
  #watchClock(): void {
    const { clock, log, raftDriver } = this.#context
    let lastWallMs = clock.wallMs()
    every(clock, 1_000, () => {
      const hasJumped = clock.wallMs() - lastWallMs > resumedAfterMs
      lastWallMs = clock.wallMs()
      if (!hasJumped || !log.isPrimary()) return
      this.#compared = null
      if (raftDriver.config.voters.length > 1) void raftDriver.transfer(null).catch(ignoreExpected)
      else for (const can of [false, true]) raftDriver.input({ kind: 'can-lead', can })
    })
  }

  #findId(): TimelineId | null {
    const { shop } = this.#context.stores
    const origin = shop.timelines.origin()
    return origin && { origin, cluster: shop.clusterId()! }
  }

  #readOwn(): HistoryRecord {
    const { shop } = this.#context.stores
    return { generations: shop.generations(), rivals: shop.rivals.get().rivals }
  }

  /** Returns the last index that it has added to the log, or 0. */
  async #catchUp(): Promise<LogIndex> {
    const { bucket, clock, logger, stores } = this.#context
    const isDue = stores.local.catchUpNote.get()
    let deadlineMs = clock.monotonicMs() + (isDue ? patienceMs : checkTimeoutMs)
    let addedIndex = 0
    let isBehind = isDue
    const onProgress = (index: LogIndex): void => {
      addedIndex = index
      deadlineMs = clock.monotonicMs() + patienceMs
    }
    while (!clock.isStopped)
      try {
        const histories = await this.#inspect(deadlineMs - clock.monotonicMs())
        const plan = clock.isStopped ? null : planCatchUp(this.#context, histories)
        if (plan === null) break
        if (!isBehind) deadlineMs = clock.monotonicMs() + patienceMs
        isBehind = true
        logger.info({ from: plan.sharedIndex + 1, through: plan.endIndex }, 'catching up from the backup')
        await catchUp(this.#context, bucket, plan, onProgress)
        await catchUpCarts(this.#context, plan)
        break
      } catch (error) {
        if (!isSoukError(error)) throw error
        // Only an outage passes by waiting. A second plan gets past objects that retention has just deleted.
        if (error.code !== 'storage-failed')
          deadlineMs = Math.min(deadlineMs, clock.monotonicMs() + 2 * retryDelayMs)
        if (clock.monotonicMs() + retryDelayMs < deadlineMs) {
          await pause(clock, retryDelayMs)
          continue
        }
        // Restarting again would keep the shop closed for as long as the bucket fails.
        this.#mayRestart = !isBehind
        this.#compared = null
        const what = isBehind ? 'has changes that this node lacks' : 'could not be compared with this disk'
        logger.warn({ reason: error.message }, `starting although the backup ${what}`)
        break
      }
    if (isDue && !clock.isStopped) this.#noteCatchUp(false)
    return addedIndex
  }

  /** Returns the signed histories of this cluster, if the bucket responds within `timeoutMs`. */
  async #inspect(timeoutMs: number): Promise<History[]> {
    const { bucket, clock, signer } = this.#context
    const createError = () => new SoukError('too-slow', 'the bucket did not respond in time')
    const objects = await withTimeout(clock, this.#fencing.check(), timeoutMs, createError)
    if (clock.isStopped) return []
    const read = async () => {
      const timeline = filterObjects(await this.#listCluster(objects), ({ key }) => isSigned(key, signer))
      return { timeline, histories: await splitHistories(bucket, timeline) }
    }
    const { timeline, histories } = await withTimeout(clock, read(), patienceMs, createError)
    this.#register(timeline)
    this.#noteRecords(timeline.history, timeline.history)
    this.#stepBackIfTold(histories)
    if (!histories.some((one) => this.#differs(one))) this.#compared = new Set()
    return histories
  }

  /** Returns the objects of this cluster. `fencing` is the listing of the prefix that has its records. */
  async #listCluster(fencing: readonly ListedObject[]): Promise<StoredTimeline> {
    const { timelines } = await listBucket(this.#context.bucket)
    return (
      timelines.find(({ cluster }) => cluster === this.#findId()!.cluster) ?? (await this.#parse(fencing))
    )
  }

  async #parse(objects: Iterable<ListedObject> | AsyncIterable<ListedObject>): Promise<StoredTimeline> {
    const id = this.#findId()!
    const { timelines } = await parseListing(this.#context.bucket, objects)
    return timelines.find(({ cluster }) => cluster === id.cluster) ?? createEmptyTimeline(id)
  }

  /** Dates this start, after all that the bucket has, because a snapshot may boot with yesterday's clock. */
  #register(timeline: StoredTimeline): void {
    if (this.#startedAtMs !== null) return
    const { clock, signer } = this.#context
    const recent = { ...timeline, log: timeline.log.slice(-datedSegmentsMax) }
    const signed = filterObjects(recent, ({ key }) => isSigned(key, signer))
    const latestMs = signed.history.reduce(
      (ms, { startedAtMs }) => Math.max(ms, startedAtMs),
      findSpan(signed).endMs,
    )
    this.#startedAtMs = Math.max(0, Math.floor(clock.wallMs()), latestMs + 1)
  }

  /** One request, unless it shows the record of a history that this node has not compared yet. */
  async #check(): Promise<void> {
    const { bucket, clock, log, signer, stores, transport } = this.#context
    if (this.#findId() === null) return
    const listedAtMs = clock.monotonicMs()
    const objects = await this.#fencing.check()
    const records = (await this.#parse(objects)).history.filter(({ key }) => isSigned(key, signer))
    if (this.#isRetiring || stores.shop.replicationMode() !== 'log') return
    const { own = [], foreign = [] } = Object.groupBy(records, ({ stamp }) =>
      belongsTo(stores.shop.generations(), stamp) ? 'own' : 'foreign',
    )
    this.#noteRecords(records, own)
    const published = this.#published
    if (
      published !== null &&
      published.atMs < listedAtMs &&
      !own.some(({ index }) => index >= published.index)
    )
      this.#published = null
    const isRejected = log.primary() === null && transport.refusals().size > 0 && foreign.length > 0
    const isDue = isRejected || (this.#isUndecided && log.primary() !== null)
    if (isDue || this.#compared === null || foreign.some(({ key }) => !this.#compared?.has(key)))
      await this.compare(await this.#listCluster(objects))
    if (!log.isPrimary() || this.#isRetiring) return
    // The writer reports a bucket that can't be written.
    await Promise.all([this.#announce(), replyToProbes(bucket, objects)]).catch(ignoreExpected)
  }

  get #isRetiring(): boolean {
    return this.#context.raftDriver.isStopped
  }

  /**
   * Acts on the other histories among a cluster's objects, and returns all histories.
   * @throws `storage-failed`, or `no-primary` if a decision can't be committed.
   */
  async compare(timeline: StoredTimeline): Promise<History[]> {
    const { backups, bucket, log } = this.#context
    const histories = await splitHistories(bucket, timeline)
    this.#register(timeline)
    this.#stepBackIfTold(histories)
    const listForked = (): History[] => histories.filter((one) => this.#differs(one))
    const hasPrimary = log.primary() !== null
    const differs = listForked().length > 0
    if (differs && !this.#isRetiring) {
      // A node that lags can't tell another history from the continuation of its own.
      if (hasPrimary) await backups.catchUp()
      this.#restartIfBehind(histories)
      if (!hasPrimary) this.#resumeShipping(timeline)
      else for (const history of listForked()) if (!this.#isRetiring) await this.#decide(history)
    }
    this.#isUndecided = differs && !hasPrimary
    this.#compared = new Set(timeline.history.map(({ key }) => key))
    return histories
  }

  /** Returns whether a holder of the secret has written something that this node's generations have not. */
  #differs(history: History): boolean {
    const { signer, stores } = this.#context
    const { record } = history
    const generations = stores.shop.generations()
    if (record === null || !isSigned(record.key, signer)) return false
    return !belongsTo(generations, record.stamp) || hasSignedChanges(history, generations, signer)
  }

  #stepBackIfTold(histories: readonly History[]): void {
    const { fence, signer } = this.#context
    const own = this.#readOwn()
    // If each has told the other to stop, neither does.
    const original = histories.find(
      (one) => stops(one, own) && !stops(own, one) && isSigned(one.record!.key, signer),
    )
    if (original === undefined) return
    const { id } = listDecisions(original, own.generations)[0]!
    fence.retire(
      'this host was started from a snapshot or as a clone while the original was running, and the ' +
        `original keeps the shop. This disk has the history ${id}. ${seePage('troubles/two-histories')}`,
    )
  }

  /** Restarts a node that has gone its own way, but has changed nothing yet. */
  #restartIfBehind(histories: readonly History[]): void {
    const { fatal, log, nodeConfig, stores, transport } = this.#context
    const plan = this.#mayRestart ? planCatchUp(this.#context, histories) : null
    if (plan === null || plan.sharedIndex >= stores.shop.applied().index) return
    const isRejected = log.primary() === null && transport.refusals().size > 0
    if ((this.#isSenior(plan.history) && !isRejected) || !this.#noteCatchUp(true)) return
    fatal(new BehindBackupError(`node ${nodeConfig.node}`, 'the backup has changes that this disk lacks'))
  }

  #noteCatchUp(isDue: boolean): boolean {
    const { logger, stores } = this.#context
    return ignoreDiskFull(logger, 'cannot catch up from the backup', () =>
      stores.local.catchUpNote.set(isDue),
    )
  }

  /** Lets a node that the others reject upload the changes that only it has. It never gets a primary. */
  #resumeShipping(timeline: StoredTimeline): void {
    const { progress, stores } = this.#context
    const { full, log } = selectHistory(timeline, stores.shop.generations())
    const shippedIndex = log.findLast(({ isWhole }) => isWhole)?.through ?? full[0]?.index ?? 0
    if (shippedIndex <= stores.shop.applied().index) progress.advance(shippedIndex, null)
  }

  /** Returns whether another history was started while this one ran. */
  #isSenior({ record, generations }: History): boolean {
    const hasOwnGeneration =
      generations.at(-1)!.index > findForkIndex(generations, this.#readOwn().generations)
    return hasOwnGeneration && (this.#startedAtMs ?? Infinity) < record!.startedAtMs
  }

  async #decide(history: History): Promise<void> {
    const { clock, log, logger, random, signer } = this.#context
    const own = this.#readOwn()
    const rival: Rival = { id: history.generations.at(-1)!.id, mustStop: this.#isSenior(history) }
    if (listDecisions(own, history.generations).some(({ mustStop }) => mustStop >= rival.mustStop)) return
    if (!rival.mustStop && !hasSignedChanges(history, own.generations, signer)) return
    const propose = (timeline: ClusterId | null) =>
      log.submit(recordFork, { rival, timeline }, { waitLocal: true })
    await propose(rival.mustStop ? null : (random.bytes(16).toHex() as ClusterId)).catch((error: unknown) => {
      if (!isSoukError(error) || error.code !== 'too-large') throw error
      logger.warn({}, 'too many orders are open to put them in review; `souk recover` can')
      return propose(null)
    })
    this.forkedAtMs = clock.monotonicMs()
    const what = rival.mustStop ? 'a clone of this cluster was started' : 'this cluster has run from old data'
    logger.warn({ history: rival.id }, `${what}. ${seePage('troubles/two-histories')}`)
  }

  /**
   * Makes sure that the bucket has the record of this history, which must precede its other objects.
   * @throws `storage-failed`
   */
  async publish({ isLost = false } = {}): Promise<void> {
    const { bucket, clock, random, signer, stores } = this.#context
    const own = this.#readOwn()
    if (own.generations.length === 0) return
    this.#register(createEmptyTimeline(this.#findId()!))
    const index = Math.max(own.generations.at(-1)!.index, stores.shop.rivals.get().index)
    if (this.#published?.index !== index || isLost) {
      const id = { ...this.#findId()!, writtenBy: own.generations }
      const stem = formatStem(id, 'history', { index, startedAtMs: this.#startedAtMs! })
      const bytes = encodeObject([encodeBlock([own])])
      this.#published = {
        index,
        atMs: Infinity,
        done: bucket.put(createKey(stem, bytes, random, signer), bytes),
      }
    }
    const published = this.#published
    try {
      await published.done
      published.atMs = Math.min(published.atMs, clock.monotonicMs())
    } catch (error) {
      if (this.#published === published) this.#published = null
      throw error
    }
  }
}

/** Like `hasOwnChanges`, but whoever has only the bucket's key can't make it true. */
function hasSignedChanges(history: History, other: Generations, signer: Core['signer']): boolean {
  const forkIndex = findForkIndex(history.generations, other)
  const isForeign = ({ key, stamp }: Stored<'log'> | Stored<'full'>): boolean =>
    !belongsTo(other, stamp) && isSigned(key, signer)
  return (
    history.log.some(isForeign) || history.full.some((one) => one.changedIndex > forkIndex && isForeign(one))
  )
}
