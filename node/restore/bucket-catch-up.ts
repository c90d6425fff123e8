/**
 * Brings the survivor (the node from which `souk recover` creates a new cluster) up to date with the log
 * entries and images that only the bucket has. No other code updates a node from the bucket.
 */

import type { FencingSigner } from '#node/core/cluster/timelines/fencing.ts'
import type { ClusterIndexes } from '#node/core/cluster/timelines/timeline.ts'
import { isDamaged } from '#node/core/log/checksums.ts'
import type { LogStore } from '#node/core/log/store.ts'
import type { LogEntry } from '#node/core/raft/types.ts'
import { decodeEntry } from '#node/core/state/entry.ts'
import type { ShopStores } from '#node/modules.ts'
import { readFencingRecords } from '#node/ops/backup/bucket/fencing.ts'
import { filterObjects, isSigned, type Stored, type StoredImage } from '#node/ops/backup/bucket/keys.ts'
import { extendLog, listBucket } from '#node/ops/backup/bucket/listing.ts'
import { concurrentRequestsMax, type Bucket } from '#node/ops/backup/bucket/port.ts'
import {
  BucketReader,
  dateHistories,
  describeHistory,
  listClusters,
  readSegments,
} from '#node/ops/backup/bucket/reader.ts'
import {
  findLastChange,
  findReach,
  isAbandoned,
  listCompleteBackups,
} from '#node/ops/backup/bucket/retention.ts'
import type { Backup } from '#node/ops/backup/file.ts'
import { belongsTo, hasOwnChanges, listHistories, type History } from '#node/ops/backup/history/histories.ts'
import { mapConcurrently } from '#util/concurrency.ts'
import { findForkIndex, type Generations } from '#util/generations.ts'
import type { ClusterId, LogIndex } from '#util/ids.ts'
import type { ImageName } from '#util/image.ts'
import { downloadBackup, type ReplayPorts } from './bucket-replay.ts'
import { snapshotChunks } from './restore.ts'

/**
 * The state of the survivor (the node on which `souk recover` runs) that is needed to compare it with the
 * backup.
 */
export type SurvivorPosition = {
  readonly shop: ShopStores['shop']
  readonly cluster: ClusterId
  /** The last entry of its log that is known to be committed, or null if it does not store the log. */
  readonly committedIndex: LogIndex | null
  /** The last entry of its log, whether or not that entry is committed. */
  readonly lastIndex: LogIndex
  /** The generations (random ids of Raft terms) of its log through `lastIndex`. */
  readonly generations: Generations
  /** The cluster secret, or null if the command has none. */
  readonly signer: FencingSigner | null
}

/** The dependencies of `BackupComparison.catchUp`. */
export type CatchUpPorts = Pick<ReplayPorts, 'createFile'> & {
  readonly images: { has(name: ImageName): boolean; store(name: ImageName, file: Uint8Array): void }
}

/**
 * Describes why the backup's log can't be read further. `reachIndex` is the last committed entry that is
 * available despite the damage.
 */
type LogDamage = { readonly description: string; readonly reachIndex: LogIndex }

/** The result of comparing a surviving node with the shop's backup. */
export type BackupComparison = {
  /** The index of the last committed entry that the surviving node will have after `catchUp`. */
  readonly reachIndex: LogIndex
  /**
   * The backup of the surviving node's own log. `isAhead` is true if that backup has a change which the node
   * lacks, and `changedAtMs` is the time of its last change. It is null if nothing could be compared, as in an
   * empty bucket or with the wrong backup key.
   */
  readonly own: { readonly isAhead: boolean; readonly changedAtMs: number } | null
  /** The shop's other clusters that appear in the backup. */
  readonly clusters: ClusterIndexes
  /**
   * One line for each log in the bucket, such as another cluster's or a cloned host's, with changes that
   * `catchUp` can't add to the surviving node.
   */
  readonly lacks: readonly string[]
  /**
   * Copies the missing images, and the log entries through `reachIndex`, to the surviving node. Resolves to
   * null on success, or to a description of the damaged object that stopped it early. It doesn't change the
   * node's carts.
   */
  catchUp?(stores: ShopStores, ports: CatchUpPorts): Promise<LogDamage | null>
}

/**
 * How `souk recover` brings the surviving node up to date. `history` has the bucket's objects that continue
 * the node's log, and `reachIndex` is the last entry that they can supply.
 */
type Plan = {
  readonly history: History
  /** The index of the last committed entry that the node's log and the bucket's log have in common. */
  readonly sharedIndex: LogIndex
  /**
   * A full backup that must replace the node's `shop.db` before the log segments can be applied, or null if
   * the segments are enough.
   */
  readonly backup: Stored<'full'> | null
  readonly reachIndex: LogIndex
}

/**
 * Chooses how the surviving node catches up with the bucket. It uses only log segments if possible, and
 * otherwise the newest full backup plus the segments after it. The full backup is needed in two cases:
 * - The node's data is older than that backup. The segments before the backup are not listed.
 * - The node has applied entries that the bucket's log lacks, such as the no-op entry of an election while
 *   the bucket was down.
 */
function planCatchUp(history: History, { shop, signer }: SurvivorPosition, committedIndex: LogIndex): Plan {
  const forkIndex = findForkIndex(shop.generations(), history.generations)
  const hasForked = forkIndex < shop.applied().index
  const sharedIndex = hasForked ? forkIndex : committedIndex
  const byLog = hasForked ? sharedIndex : findReach(history, { index: sharedIndex, atMs: 0 }).index
  const backup = listCompleteBackups(history).at(-1)
  // Use the backup only if it is signed with the cluster secret, when the command has the secret. An unsigned
  // backup may have been planted, and must not replace the survivor's rows.
  const isTrusted = backup !== undefined && (signer === null || isSigned(backup.key, signer))
  const byBackup = isTrusted && byLog < findLastChange(history) ? findReach(history, backup).index : 0
  return {
    history,
    sharedIndex,
    backup: byBackup > byLog ? backup! : null,
    reachIndex: Math.max(byLog, byBackup),
  }
}

/** Stores committed entries as a follower does: they replace any that conflict (Raft, section 5.3). */
function appendCommitted(log: LogStore, entries: readonly LogEntry[]): void {
  // Find the first entry that differs from this node's. Compare the data as well as the term, because the log
  // of a cloned host can have different data at the same index and term.
  const first = entries.findIndex(({ index, term, data }) => {
    const [own] = log.entries(index, index, 0)
    return own?.term !== term || (own.data !== data && !isDamaged(own))
  })
  if (first < 0) return
  const append = entries.slice(first)
  const { index } = append[0]!
  const { term } = append.at(-1)!
  log.persist({
    hardState: term > log.hardState().term ? { term, vote: null } : null,
    truncateFrom: index <= log.lastIndex() ? index : null,
    append,
  })
}

/** The position in the surviving node's log after which the bucket's entries are added. */
type LogStart = {
  readonly afterIndex: LogIndex
  /**
   * The node already has the entries through this index, so a gap in the bucket's log before this index is
   * harmless.
   */
  readonly knownIndex?: LogIndex
  /** The checksum of the survivor's log through `afterIndex`, which the next command must continue. */
  readonly checksum?: number
}

/**
 * Downloads the log entries after `afterIndex` from the bucket, and passes them to `store`. Returns null on
 * success, or a description of the damage that stopped it early.
 */
async function copyEntries(
  reader: BucketReader,
  { history, reachIndex }: Plan,
  { afterIndex, knownIndex = afterIndex, checksum }: LogStart,
  store: (entries: readonly LogEntry[]) => void,
): Promise<LogDamage | null> {
  // There may be nothing to copy. Either the bucket has no later entries, or the node's log has forked from
  // the bucket's, so that the bucket's entries don't continue it.
  if (reachIndex <= afterIndex) return null
  let index = afterIndex
  let description = 'the bucket has changed'
  const needed = history.log.filter(({ from, through }) => through > index && from <= reachIndex)
  for await (const { from, through, entries } of readSegments(reader, needed)) {
    if (typeof entries === 'string') description = entries
    else if (from <= Math.max(index, knownIndex) + 1 && through > index) {
      const fresh = entries.slice(Math.max(0, index + 1 - from))
      // Check that the first command from the bucket was computed on top of this node's log, by comparing the
      // logs' checksums. A process that was resumed from a VM snapshot makes changes of its own within the
      // same Raft term, so comparing terms doesn't reveal that its log has forked.
      const command = fresh.find((item) => item.kind === 'command')
      if (
        command &&
        fresh[0]!.index === afterIndex + 1 &&
        checksum &&
        decodeEntry(command).previousChecksum !== checksum
      )
        return { description: 'this node and the bucket have different changes', reachIndex: knownIndex }
      store(fresh)
      index = through
    }
  }
  const reached = Math.max(index, knownIndex)
  return reached < reachIndex ? { description, reachIndex: reached } : null
}

/** Replaces `shop.db` with that of a full backup, as a follower installs a snapshot, and empties the log. */
async function installBackup({ log, shop }: ShopStores, backup: Backup): Promise<void> {
  const sink = shop.receive('full', true)
  try {
    for (const bytes of snapshotChunks(backup)) await sink.write(bytes)
    await sink.install(() => {
      const { index, term, config } = shop.applied()
      shop.flush()
      log.rewindTo(index, term, config)
    })
  } finally {
    await sink.abandon()
  }
}

async function catchUpHistory(
  reader: BucketReader,
  plan: Plan,
  stores: ShopStores,
  ports: CatchUpPorts,
): Promise<LogDamage | null> {
  const { history: timeline, sharedIndex, backup } = plan
  const { log, shop } = stores
  if (backup !== null) {
    const full = await downloadBackup({ reader, timeline }, [backup], ports)
    if (typeof full === 'string') return { description: full, reachIndex: sharedIndex }
    // Before installing the backup, check that the log segments after it are readable. The backup alone may
    // be older than this node's data, so it may replace that data only if the segments lead to a newer state.
    const damage = await copyEntries(reader, plan, { afterIndex: backup.index }, () => undefined)
    if (damage !== null && damage.reachIndex <= sharedIndex) return { ...damage, reachIndex: sharedIndex }
    await installBackup(stores, full.backup)
  }
  const { index, term, config } = shop.applied()
  // Reset the log if it doesn't match `shop.db`. An earlier run of `souk recover` may have been interrupted
  // after installing the backup, but before emptying the log.
  if (!log.covers({ index, term })) log.rewindTo(index, term, config)
  // Copy from the applied index on, although the node's own log may have later entries that it considers
  // committed. The node has only inferred that they are committed, so the bucket's entries replace them if
  // they differ.
  const start = { afterIndex: index, knownIndex: backup ? index : sharedIndex, checksum: shop.logChecksum() }
  return await copyEntries(reader, plan, start, (entries) => appendCommitted(log, entries))
}

async function copyImages(reader: BucketReader, all: readonly StoredImage[], { images }: CatchUpPorts) {
  const missing = Map.groupBy(
    all.filter(({ name }) => !images.has(name)),
    ({ name }) => name,
  )
  await mapConcurrently(missing, concurrentRequestsMax, async ([name, copies]) => {
    // Skip a damaged image. If it is in use and no member has it, the status reports that later.
    const file = await reader.read(copies)
    if (typeof file !== 'string') images.store(name, file)
  })
}

function compareOwn(
  history: History,
  { shop, lastIndex, generations }: SurvivorPosition,
): BackupComparison['own'] {
  // Check the Raft terms as well as the length. A snapshot that has started without its bucket has held
  // elections, so its log can be as long as the bucket's without having the bucket's changes.
  const foreign = filterObjects(history, ({ stamp }) => !belongsTo(generations, stamp))
  const isAhead = findLastChange(history) > lastIndex || findLastChange(foreign) > shop.lastChange().index
  if (!isAhead && listCompleteBackups(history).length === 0) return null
  return {
    isAhead,
    changedAtMs: Math.max(history.log.at(-1)?.atMs ?? 0, history.full.at(-1)?.changedAtMs ?? 0),
  }
}

/**
 * Compares the node on which `souk recover` runs with the bucket. It changes neither.
 * @throws `storage-failed`
 */
export async function compareWithBucket(
  bucket: Bucket,
  survivor: SurvivorPosition,
): Promise<BackupComparison> {
  const { shop, cluster, committedIndex } = survivor
  const origin = shop.timelines.origin()!
  const generations = shop.generations()
  // Compare the logs only up to this node's last change to the shop. The entries after that change are no-ops
  // and housekeeping, which may be discarded.
  const changedIndex = shop.lastChange().index
  const listing = await listBucket(bucket, { withDeleted: true })
  const records = await readFencingRecords(bucket, origin)
  const timelines = listing.timelines.filter((timeline) => timeline.origin === origin)
  // For each fork of the log, list the segments after that fork's newest complete backup. `listBucket` lists
  // them only after the cluster's newest backup, which may be incomplete or belong to another fork.
  const histories = await mapConcurrently(await listHistories(bucket, timelines), 1, (one) =>
    extendLog(bucket, one, listCompleteBackups(one).at(-1)?.index ?? changedIndex),
  )
  const related = dateHistories(histories, records).kept
  const continuations = related.filter(
    (one) => one.cluster === cluster && changedIndex <= findForkIndex(generations, one.generations),
  )
  // After a power cut, `shop.db` may be older than a fork, so that both sides continue it. The node's log then
  // shows which side it was on: only that side has its later terms.
  const findSharedTerm = (one: History): number =>
    survivor.generations.findLastIndex(({ id }) => one.generations.find((generation) => generation.id === id))
  const sharedTerm = Math.max(...continuations.map(findSharedTerm))
  const closest = continuations.filter((one) => findSharedTerm(one) === sharedTerm)
  // Catch up only if exactly one log in the bucket continues this node's log. If there are several, as after
  // a host was cloned, the operator must choose one with `souk restore --cluster`.
  const own = closest.length === 1 ? closest[0] : undefined
  const plan =
    own === undefined || committedIndex === null ? null : planCatchUp(own, survivor, committedIndex)
  const reachIndex = plan?.reachIndex ?? committedIndex ?? 0
  // Ignore the changes of earlier clusters that this cluster has already replaced. This node may lack some of
  // those changes, but that is no reason to advise a restore instead of a recovery.
  const earlier = Object.keys(shop.timelines.current()?.replaces ?? {}).map((one) => [one, Infinity])
  const covered = { ...Object.fromEntries(earlier), [cluster]: reachIndex } as ClusterIndexes
  const isLacked = (one: (typeof related)[number]): boolean =>
    one.cluster !== cluster || one === own
      ? isAbandoned(one, covered)
      : hasOwnChanges(one, own?.generations ?? generations) ||
        (continuations.includes(one) && findLastChange(one) > reachIndex)
  return {
    reachIndex,
    own: plan && compareOwn(plan.history, survivor),
    clusters: listClusters(histories, records),
    lacks: related.filter(isLacked).map((timeline) => describeHistory(timeline, records)),
    async catchUp(stores, ports) {
      const reader = new BucketReader(bucket)
      await copyImages(
        reader,
        listing.images.filter((image) => image.origin === origin),
        ports,
      )
      return plan && (await catchUpHistory(reader, plan, stores, ports))
    },
  }
}
