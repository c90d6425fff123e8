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
export function createHistoryMonitor(core: Core<ForkRows>, bucket: Bucket) {
  const { clock, fence, hold, log, raftDriver, random, shop, signer } = core
  const fencingCache = new Map<string, FencingRecord | null>()
  /** The log index at which the last Raft term in this node's last uploaded record began. */
  let publishedIndex = -1
  /** The keys of the records of forked logs in the last listing. */
  let otherKeys = new Set<string>()
  /**
   * The monotonic time at which this node last found a new record of a forked log, such as a cloned host's.
   */
  let foundOtherAtMs = -Infinity

  fence.attachStorage(check)
  hold.requireBackupCheck()

  /**
   * Checks whether another cluster has replaced this one, which takes one listing. If `hold` asks for it,
   * also checks whether the bucket has changes that this node lacks, which takes a few more requests.
   */
  async function check(): Promise<void> {
    if (shop.clusterId() === null) return
    const records = checkFencingFolder()
    await Promise.all([records, hold.check(() => readLaterHistories(core, bucket, records))])
  }

  /**
   * Lists the bucket's `fencing/` folder, and acts on it:
   * - Stops this node if a fencing record says that another cluster has replaced this one.
   * - Uploads this cluster's own fencing record if it is missing.
   * - Replies to probes, with which `souk restore` and `souk recover` ask whether the shop is still running.
   *
   * Returns this cluster's signed history records (lists of Raft terms), which are in the same folder.
   */
  async function checkFencingFolder(): Promise<Stored<'history'>[]> {
    const { origin, cluster } = getId(core)
    const objects = await take(bucket.list(formatFencingPrefix(origin)), listedMax)
    const fencing = await readFencingRecords(bucket, origin, fencingCache, objects)
    for (const record of fencing) fence.observe(record)
    if (raftDriver.isStopped) return []
    const own = fence.createRecord()
    // If this cluster has replaced others, keep the record that says so in the bucket. Ignore a failed upload
    // here, because the backup tasks already report a bucket that can't be written.
    if (own !== null && !fencing.some((one) => one.cluster === cluster && fence.isAuthentic(one)))
      await putFencingRecord(bucket, origin, own, random).catch(ignoreExpected)
    if (log.isPrimary()) await replyToProbes(bucket, objects).catch(ignoreExpected)

    const { timelines } = await parseListing(bucket, objects.filter(isSignedBy(core)))
    const records = timelines.find((timeline) => timeline.cluster === cluster)?.history ?? []
    // Compare the keys, and not their number. A clone's record can appear just as another record stops
    // counting, for example because this node has applied its own log again after a power failure.
    const others = records.filter(({ stamp }) => !belongsTo(shop.generations(), stamp))
    if (others.some(({ key }) => !otherKeys.has(key))) foundOtherAtMs = clock.monotonicMs()
    otherKeys = new Set(others.map((stored) => stored.key))
    return records
  }

  return {
    get foundOtherAtMs() {
      return foundOtherAtMs
    },

    start(): void {
      every(clock, retryIntervalMs, () => {
        if (hold.isCheckDue()) void fence.permit()
      })
    },

    /**
     * Commits a `recordFork` command for each forked log (such as a cloned host's) that this shop has newly
     * found in the bucket. See that command for the reason.
     * @throws `no-primary`
     */
    async recordForks(others: readonly History[]): Promise<void> {
      for (const other of others) {
        // Don't write to the log if this node, and not the other fork, may be the outdated one. A new log
        // entry would hide that this node is outdated. It may be outdated in three cases: it has not yet
        // compared its data with the bucket, `hold` forbids it to be primary, or the other fork has objects
        // dated in the future. The last case suggests that this node was resumed from a VM snapshot, so that
        // its clock is behind.
        const isInFuture = findSpan(other).endMs > clock.wallMs() + clockStepMsMax
        if (isInFuture || hold.isCheckDue() || !hold.mayLead()) return
        if (!shop.otherHistories.list().some(({ id }) => id === other.name))
          await log.submit(recordFork, { history: other.name }, { waitLocal: true })
      }
    },

    /**
     * Uploads the history record, which lists the generations (the random ids of the Raft terms) of this
     * node's log. Readers need it to tell which log an object belongs to, so call this before each other
     * upload. It uploads only once per term, unless `isLost` is set.
     * @throws `storage-failed`
     */
    async publish({ isLost = false } = {}): Promise<void> {
      const generations = shop.generations()
      const index = generations.at(-1)?.index
      if (index === undefined || (index === publishedIndex && !isLost)) return
      // Tasks that run at the same time may each upload a record. The extra copies are harmless.
      const fields = { index, startedAtMs: Math.max(0, clock.wallMs()) }
      const stem = formatStem({ ...getId(core), writtenBy: generations }, 'history', fields)
      const replaces = shop.timelines.current()?.replaces
      const rivals = shop.otherHistories.list()
      const bytes = encodeObject([encodeBlock([{ generations, rivals, replaces }])])
      await bucket.put(createKey(stem, bytes, random, signer), bytes)
      publishedIndex = index
    },
  }
}

/** The object that `createHistoryMonitor` returns. */
export type HistoryMonitor = ReturnType<typeof createHistoryMonitor>

function getId({ shop }: Core<ForkRows>) {
  return { origin: shop.timelines.origin()!, cluster: shop.clusterId()! }
}

/**
 * Returns a filter of a listing for signed keys. Apply it before parsing, because parsing downloads each
 * object that has the wrong size.
 */
function isSignedBy({ signer }: Core) {
  return ({ key }: ListedObject): boolean => isSigned(key, signer)
}

/**
 * Checks whether the bucket has a change with a higher log index than this node's last change. If so,
 * returns each fork of the log with the index of its last change, and otherwise an empty list. Only objects
 * that are signed with the cluster secret count, so somebody who has only the bucket's access key can't
 * make the shop consider itself outdated.
 */
async function readLaterHistories(
  core: Core<ForkRows>,
  bucket: Bucket,
  records: Promise<Stored<'history'>[]>,
): Promise<StoredHistory[]> {
  const { shop } = core
  const { index } = shop.lastChange()
  const signed = await listChangesAfter(bucket, getId(core), index, isSignedBy(core))
  if (findLastChange(signed) <= index) return []
  const history = await records
  const histories = await splitHistories(bucket, { ...signed, history })
  const own = shop.generations()
  const all = [own, ...histories.flatMap(({ generations, record }) => (record === null ? [] : [generations]))]
  const isUnknown = (stamp: Stamp): boolean =>
    !all.some((generations) => belongsTo(generations, stamp)) &&
    !shop.otherHistories.list().some(({ id }) => id === stamp.generation)
  // A record may be listed but unreadable, for example because the bucket has archived it. Its signed key
  // still shows where its Raft term began. If that was after this node's last change, assume that the objects
  // of unknown terms continue this node's log. Otherwise the unreadable record would hide their changes.
  const hasLaterTerm = history.some(({ stamp }) => stamp !== null && stamp.index > index && isUnknown(stamp))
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
