import type { StoredHistory } from '#node/core/cluster/timelines/hold-note.ts'
import { clockStepMsMax } from '#node/core/cluster/timelines/hold.ts'
import type { Core } from '#node/core/core.ts'
import type { FencingRecord } from '#node/core/network/handshake.ts'
import { putFencingRecord, readFencingRecords } from '#node/ops/backup/bucket/fencing.ts'
import {
  createKey,
  formatFencingPrefix,
  formatStem,
  isSigned,
  type Stored,
} from '#node/ops/backup/bucket/keys.ts'
import { listChangesAfter, parseListing, take } from '#node/ops/backup/bucket/listing.ts'
import { encodeBlock, encodeObject } from '#node/ops/backup/bucket/objects.ts'
import type { Bucket, ListedObject } from '#node/ops/backup/bucket/port.ts'
import { findLastChange, findSpan } from '#node/ops/backup/bucket/retention.ts'
import { ignoreExpected } from '#util/errors.ts'
import { every } from '#util/timing.ts'
import { recordFork, type ForkRows } from './commands.ts'
import { belongsTo, selectHistory, splitHistories, type History } from './histories.ts'
import { replyToProbes } from './signs-of-life.ts'

/**
 * How often a node checks whether it must compare its data with the bucket: after a jump of its clock, or
 * because the bucket has not responded yet.
 */
const retryIntervalMs = 1_000
/** The most objects that are read of the fencing folder, in which each election leaves a history record. */
const listedMax = 20_000

/**
 * Checks the bucket for signs that this node must not lead the shop. It finds fencing records (which say that
 * another cluster has replaced this one), and reports to the node's `Hold` whether the bucket has changes
 * that the node lacks. It also uploads the record of this node's history. It never changes the node's data.
 * See README.md.
 */
export class HistoryMonitor {
  readonly #core: Core<ForkRows>
  readonly #bucket: Bucket
  readonly #fencingCache = new Map<string, FencingRecord | null>()
  /** The first log index of the newest generation in the last uploaded history record. */
  #publishedIndex = -1
  #otherRecordCount = 0
  /** The monotonic time at which this node last found a new record of another history. */
  foundOtherAtMs = -Infinity
  /**
   * Filters a listing to signed keys. Apply it before parsing, because parsing downloads each object that has
   * the wrong size.
   */
  readonly #isSigned = ({ key }: ListedObject): boolean => isSigned(key, this.#core.signer)

  constructor(core: Core<ForkRows>, bucket: Bucket) {
    this.#core = core
    this.#bucket = bucket
    core.fence.attachStorage(() => this.#check())
    core.hold.requireBackupCheck()
  }

  start(): void {
    const { clock, fence, hold } = this.#core
    every(clock, retryIntervalMs, () => {
      if (hold.isCheckDue()) void fence.permit()
    })
  }

  /**
   * Checks the fencing folder, which takes one listing. If the node's `Hold` needs it, also checks whether
   * the bucket has later changes, which takes a few more requests.
   */
  async #check(): Promise<void> {
    const { hold, stores } = this.#core
    if (stores.shop.clusterId() === null) return
    const records = this.#checkFencingFolder()
    await Promise.all([records, hold.check(() => this.#readLaterHistories(records))])
  }

  /**
   * Stops this node if another cluster has replaced it, keeps this cluster's own fencing record in the
   * bucket, and replies to probes. Returns this cluster's signed history records, which are in the same
   * folder.
   */
  async #checkFencingFolder(): Promise<Stored<'history'>[]> {
    const { clock, fence, log, raftDriver, random, stores } = this.#core
    const bucket = this.#bucket
    const { origin, cluster } = this.#getId()
    const objects = await take(bucket.list(formatFencingPrefix(origin)), listedMax)
    const fencing = await readFencingRecords(bucket, origin, this.#fencingCache, objects)
    for (const record of fencing) fence.observe(record)
    if (raftDriver.isStopped) return []
    const own = fence.createRecord()
    // Ignore failed uploads here, because the writer reports a bucket that can't be written.
    if (own !== null && !fencing.some((one) => one.cluster === cluster && fence.isAuthentic(one)))
      await putFencingRecord(bucket, origin, own, random).catch(ignoreExpected)
    if (log.isPrimary()) await replyToProbes(bucket, objects).catch(ignoreExpected)

    const { timelines } = await parseListing(bucket, objects.filter(this.#isSigned))
    const records = timelines.find((one) => one.cluster === cluster)?.history ?? []
    const otherCount = records.filter(({ stamp }) => !belongsTo(stores.shop.generations(), stamp)).length
    if (otherCount > this.#otherRecordCount) this.foundOtherAtMs = clock.monotonicMs()
    this.#otherRecordCount = otherCount
    return records
  }

  /**
   * Returns the histories that have a change after this node's last one. Only objects that the cluster secret
   * has signed count, so somebody who has only the bucket's key can't put the shop on hold.
   */
  async #readLaterHistories(records: Promise<Stored<'history'>[]>): Promise<StoredHistory[]> {
    const { stores } = this.#core
    const { index } = stores.shop.lastChange()
    const signed = await listChangesAfter(this.#bucket, this.#getId(), index, this.#isSigned)
    if (findLastChange(signed) <= index) return []
    const histories = await splitHistories(this.#bucket, { ...signed, history: await records })
    const all = histories.flatMap(({ generations, record }) => (record === null ? [] : [generations]))
    // Select each history's objects again, without those whose record is missing. Otherwise deleting the
    // record of another history would make its changes look like this shop's.
    return [stores.shop.generations(), ...all].map((generations) => ({
      generations,
      changedIndex: findLastChange(selectHistory(signed, generations)),
    }))
  }

  #getId() {
    const { shop } = this.#core.stores
    return { origin: shop.timelines.origin()!, cluster: shop.clusterId()! }
  }

  /**
   * Records in the log that this running shop has seen other histories of its cluster. See `recordFork`.
   * @throws `no-primary`
   */
  async recordForks(others: readonly History[]): Promise<void> {
    const { clock, hold, log, stores } = this.#core
    for (const other of others) {
      // Record no fork while this node may itself be the outdated copy, because the new log entry would keep
      // it from going on hold. This node may be outdated if it has yet to compare its data with the bucket,
      // or if its `Hold` forbids it to lead. The same goes if the other history ends in the future: this node
      // may have resumed from a VM snapshot, with its clock behind.
      const isInFuture = findSpan(other).endMs > clock.wallMs() + clockStepMsMax
      if (isInFuture || hold.isCheckDue() || !hold.mayLead()) return
      if (!stores.shop.otherHistories.list().some(({ id }) => id === other.name))
        await log.submit(recordFork, { history: other.name }, { waitLocal: true })
    }
  }

  /**
   * Uploads the record of this node's history, unless that was already done for the current generation. The
   * record must be in the bucket before the generation's other objects. With `isLost`, uploads it again
   * anyway.
   * @throws `storage-failed`
   */
  async publish({ isLost = false } = {}): Promise<void> {
    const { clock, random, signer, stores } = this.#core
    const generations = stores.shop.generations()
    const index = generations.at(-1)?.index
    if (index === undefined || (index === this.#publishedIndex && !isLost)) return
    // Tasks that run at the same time may each upload a record. The extra copies are harmless.
    const fields = { index, startedAtMs: Math.max(0, clock.wallMs()) }
    const stem = formatStem({ ...this.#getId(), writtenBy: generations }, 'history', fields)
    const bytes = encodeObject([encodeBlock([{ generations, rivals: stores.shop.otherHistories.list() }])])
    await this.#bucket.put(createKey(stem, bytes, random, signer), bytes)
    this.#publishedIndex = index
  }
}
