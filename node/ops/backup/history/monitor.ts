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
  type Stamp,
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
/**
 * The most objects that are listed in the bucket's `fencing/` folder. The folder grows, because each election
 * adds a history record (the list of the log's Raft terms).
 */
const listedMax = 20_000

/**
 * Checks the bucket for two signs that this node must not become primary:
 * - A fencing record, which says that another cluster has replaced this one.
 * - Changes that this node lacks, for example because it was started from an old disk snapshot. These are
 *   reported to `Hold`, which keeps an outdated node out of elections.
 *
 * It also uploads the history record, the list of this log's Raft terms. It never changes the node's data.
 * See README.md.
 */
export class HistoryMonitor {
  readonly #core: Core<ForkRows>
  readonly #bucket: Bucket
  readonly #fencingCache = new Map<string, FencingRecord | null>()
  /** The log index at which the last Raft term in this node's last uploaded record began. */
  #publishedIndex = -1
  /** The keys of the records of forked logs in the last listing. */
  #otherKeys = new Set<string>()
  /**
   * The monotonic time at which this node last found a new record of a forked log, such as a cloned host's.
   */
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
   * Checks whether another cluster has replaced this one, which takes one listing. If `hold` asks for it,
   * also checks whether the bucket has changes that this node lacks, which takes a few more requests.
   */
  async #check(): Promise<void> {
    const { hold, shop } = this.#core
    if (shop.clusterId() === null) return
    const records = this.#checkFencingFolder()
    await Promise.all([records, hold.check(() => this.#readLaterHistories(records))])
  }

  /**
   * Lists the bucket's `fencing/` folder, and acts on it:
   * - Stops this node if a fencing record says that another cluster has replaced this one.
   * - Uploads this cluster's own fencing record if it is missing.
   * - Replies to probes, with which `souk restore` and `souk recover` ask whether the shop is still running.
   *
   * Returns this cluster's signed history records (lists of Raft terms), which are in the same folder.
   */
  async #checkFencingFolder(): Promise<Stored<'history'>[]> {
    const { clock, fence, log, raftDriver, random, shop } = this.#core
    const bucket = this.#bucket
    const { origin, cluster } = this.#getId()
    const objects = await take(bucket.list(formatFencingPrefix(origin)), listedMax)
    const fencing = await readFencingRecords(bucket, origin, this.#fencingCache, objects)
    for (const record of fencing) fence.observe(record)
    if (raftDriver.isStopped) return []
    const own = fence.createRecord()
    // If this cluster has replaced others, keep the record that says so in the bucket. Ignore a failed upload
    // here, because the backup tasks already report a bucket that can't be written.
    if (own !== null && !fencing.some((one) => one.cluster === cluster && fence.isAuthentic(one)))
      await putFencingRecord(bucket, origin, own, random).catch(ignoreExpected)
    if (log.isPrimary()) await replyToProbes(bucket, objects).catch(ignoreExpected)

    const { timelines } = await parseListing(bucket, objects.filter(this.#isSigned))
    const records = timelines.find((one) => one.cluster === cluster)?.history ?? []
    // Compare the keys, and not their number. A clone's record can appear just as another record stops counting,
    // for example because this node has applied its own log again after a power failure.
    const others = records.filter(({ stamp }) => !belongsTo(shop.generations(), stamp))
    if (others.some(({ key }) => !this.#otherKeys.has(key))) this.foundOtherAtMs = clock.monotonicMs()
    this.#otherKeys = new Set(others.map(({ key }) => key))
    return records
  }

  /**
   * Checks whether the bucket has a change with a higher log index than this node's last change. If so,
   * returns each fork of the log with the index of its last change, and otherwise an empty list. Only objects
   * that are signed with the cluster secret count, so somebody who has only the bucket's access key can't
   * make the shop consider itself outdated.
   */
  async #readLaterHistories(records: Promise<Stored<'history'>[]>): Promise<StoredHistory[]> {
    const { shop } = this.#core
    const { index } = shop.lastChange()
    const signed = await listChangesAfter(this.#bucket, this.#getId(), index, this.#isSigned)
    if (findLastChange(signed) <= index) return []
    const history = await records
    const histories = await splitHistories(this.#bucket, { ...signed, history })
    const own = shop.generations()
    const all = [
      own,
      ...histories.flatMap(({ generations, record }) => (record === null ? [] : [generations])),
    ]
    const isUnknown = (stamp: Stamp): boolean =>
      !all.some((generations) => belongsTo(generations, stamp)) &&
      !shop.otherHistories.list().some(({ id }) => id === stamp.generation)
    // A record may be listed but unreadable, for example because the bucket has archived it. Its signed key
    // still shows where its Raft term began. If that was after this node's last change, assume that the objects
    // of unknown terms continue this node's log. Otherwise the unreadable record would hide their changes.
    const hasLaterTerm = history.some(
      ({ stamp }) => stamp !== null && stamp.index > index && isUnknown(stamp),
    )
    const isAdopted = (stamp: Stamp): boolean => hasLaterTerm && isUnknown(stamp)
    // For this node's log and each fork of it, find the last change in the bucket. Use `selectHistory`
    // instead of the objects in `histories`, because `splitHistories` adds objects of unknown origin to every
    // fork. Otherwise an attacker could delete the record that identifies a cloned host's objects, and the
    // clone's changes would look like changes that this node has lost.
    return all.map((generations) => ({
      generations,
      changedIndex: findLastChange(selectHistory(signed, generations, isAdopted)),
    }))
  }

  #getId() {
    const { shop } = this.#core
    return { origin: shop.timelines.origin()!, cluster: shop.clusterId()! }
  }

  /**
   * Commits a `recordFork` command for each forked log (such as a cloned host's) that this shop has newly
   * found in the bucket. See that command for the reason.
   * @throws `no-primary`
   */
  async recordForks(others: readonly History[]): Promise<void> {
    const { clock, hold, log, shop } = this.#core
    for (const other of others) {
      // Don't write to the log if this node, and not the other fork, may be the outdated one. A new log entry
      // would hide that this node is outdated. It may be outdated in three cases: it has not yet compared its
      // data with the bucket, `hold` forbids it to be primary, or the other fork has objects dated in the
      // future. The last case suggests that this node was resumed from a VM snapshot, so that its clock is
      // behind.
      const isInFuture = findSpan(other).endMs > clock.wallMs() + clockStepMsMax
      if (isInFuture || hold.isCheckDue() || !hold.mayLead()) return
      if (!shop.otherHistories.list().some(({ id }) => id === other.name))
        await log.submit(recordFork, { history: other.name }, { waitLocal: true })
    }
  }

  /**
   * Uploads the history record, which lists the generations (the random ids of the Raft terms) of this node's
   * log. Readers need it to tell which log an object belongs to, so call this before each other upload. It
   * uploads only once per term, unless `isLost` is set.
   * @throws `storage-failed`
   */
  async publish({ isLost = false } = {}): Promise<void> {
    const { clock, random, signer, shop } = this.#core
    const generations = shop.generations()
    const index = generations.at(-1)?.index
    if (index === undefined || (index === this.#publishedIndex && !isLost)) return
    // Tasks that run at the same time may each upload a record. The extra copies are harmless.
    const fields = { index, startedAtMs: Math.max(0, clock.wallMs()) }
    const stem = formatStem({ ...this.#getId(), writtenBy: generations }, 'history', fields)
    const replaces = shop.supports({ level: 4 }) ? shop.timelines.current()?.replaces : undefined
    const bytes = encodeObject([encodeBlock([{ generations, rivals: shop.otherHistories.list(), replaces }])])
    await this.#bucket.put(createKey(stem, bytes, random, signer), bytes)
    this.#publishedIndex = index
  }
}
