/**
 * Adds what only the bucket has to the node from which `souk recover` makes a new cluster. No other code
 * brings a node up to date from the bucket.
 */

import type { FencingSigner } from '#node/core/cluster/timelines/fencing.ts'
import type { ClusterIndexes } from '#node/core/cluster/timelines/timeline.ts'
import { isDamaged } from '#node/core/log/checksums.ts'
import type { LogStore } from '#node/core/log/store.ts'
import type { LogEntry } from '#node/core/raft/types.ts'
import { decodeEntry } from '#node/core/state/entry.ts'
import type { ShopStores } from '#node/modules.ts'
import { readFencingRecords } from '#node/ops/backup/bucket/fencing.ts'
import { isSigned, type Stored, type StoredImage } from '#node/ops/backup/bucket/keys.ts'
import { extendLog, listBucket } from '#node/ops/backup/bucket/listing.ts'
import { concurrentRequestsMax, type Bucket } from '#node/ops/backup/bucket/port.ts'
import {
  BucketReader,
  dateHistories,
  describeTimeline,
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
import { hasOwnChanges, listHistories, type History } from '#node/ops/backup/history/histories.ts'
import { mapConcurrently } from '#util/concurrency.ts'
import { findForkIndex } from '#util/generations.ts'
import type { ClusterId, LogIndex } from '#util/ids.ts'
import type { ImageName } from '#util/image.ts'
import { downloadBackup, type ReplayPorts } from './bucket-replay.ts'
import { snapshotChunks } from './restore.ts'

/** A surviving node, as far as a comparison with its backup needs it. */
export type SurvivorPosition = {
  readonly shop: ShopStores['shop']
  readonly cluster: ClusterId
  /** The last entry of its log that is known to be committed, or null if it does not store the log. */
  readonly committedIndex: LogIndex | null
  /** The cluster secret, or null if the command has none. */
  readonly signer: FencingSigner | null
}

/** What catching up depends on. */
export type CatchUpPorts = Pick<ReplayPorts, 'createFile'> & {
  readonly images: { has(name: ImageName): boolean; store(name: ImageName, file: Uint8Array): void }
}

/** An object that can't be read, and the last committed entry before it. */
type LogDamage = { readonly description: string; readonly reachIndex: LogIndex }

/** What the shop's backup has that a survivor lacks. */
export type BackupComparison = {
  /** The last committed entry that the survivor has after `catchUp`. */
  readonly reachIndex: LogIndex
  /** The other clusters of the shop that the backup knows. */
  readonly clusters: ClusterIndexes
  /** One line for each history that has changes which `catchUp` can't add. */
  readonly lacks: readonly string[]
  /**
   * Stores the missing images, and the entries through `reachIndex`. Resolves with the damage that ends the
   * entries early, or null. The carts stay those of the survivor.
   */
  catchUp?(stores: ShopStores, ports: CatchUpPorts): Promise<LogDamage | null>
}

/** How a survivor gets to the end of the history that continues it. */
type Plan = {
  readonly history: History
  /** The last committed entry that the survivor shares with the history. */
  readonly sharedIndex: LogIndex
  /** The full backup that must replace the survivor's rows before the segments can follow, or null. */
  readonly backup: Stored<'full'> | null
  readonly reachIndex: LogIndex
}

/**
 * Chooses how the survivor catches up: from segments alone if possible, or else from the newest full backup
 * and its segments. A survivor that is older than the backup needs the backup, because earlier segments are
 * not listed. A survivor also needs the backup if it has applied entries that the history lacks, such as the
 * no-op of an election while the bucket was down.
 */
function planCatchUp(history: History, { shop, signer }: SurvivorPosition, committedIndex: LogIndex): Plan {
  const forkIndex = findForkIndex(shop.generations(), history.generations)
  const hasForked = forkIndex < shop.applied().index
  const sharedIndex = hasForked ? forkIndex : committedIndex
  const byLog = hasForked ? sharedIndex : findReach(history, { index: sharedIndex, atMs: 0 }).index
  const backup = listCompleteBackups(history).at(-1)
  // Never replace the survivor's rows with a backup that somebody without the secret may have planted.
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
  // Compare the data too, because two histories can have the same term at the same index.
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

/** Where the entries that are added to a survivor begin. */
type LogStart = {
  readonly afterIndex: LogIndex
  /** The survivor has the entries through this index already, so the bucket may lack them. */
  readonly knownIndex?: LogIndex
  /** The checksum of the survivor's log through `afterIndex`, which the next command must continue. */
  readonly checksum?: number
}

/** Passes the history's entries to `store`. Returns the damage that ends the entries early, or null. */
async function copyEntries(
  reader: BucketReader,
  { history, reachIndex }: Plan,
  { afterIndex, knownIndex = afterIndex, checksum }: LogStart,
  store: (entries: readonly LogEntry[]) => void,
): Promise<LogDamage | null> {
  // The bucket has nothing more, or the survivor has applied other entries, which the segments don't
  // continue.
  if (reachIndex <= afterIndex) return null
  let index = afterIndex
  let description = 'the bucket has changed'
  const needed = history.log.filter(({ from, through }) => through > index && from <= reachIndex)
  for await (const { from, through, entries } of readSegments(reader, needed)) {
    if (typeof entries === 'string') description = entries
    else if (from <= Math.max(index, knownIndex) + 1 && through > index) {
      const fresh = entries.slice(Math.max(0, index + 1 - from))
      // A process that has resumed from memory makes changes of its own without beginning a generation. Only
      // the checksum shows that the bucket's entries were computed on other rows.
      const command = fresh.find(({ kind }) => kind === 'command')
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
    // A backup that is older than the survivor's rows may replace them only if intact segments lead beyond
    // them.
    const damage = await copyEntries(reader, plan, { afterIndex: backup.index }, () => undefined)
    if (damage !== null && damage.reachIndex <= sharedIndex) return { ...damage, reachIndex: sharedIndex }
    await installBackup(stores, full.backup)
  }
  const { index, term, config } = shop.applied()
  // An earlier attempt may have been interrupted between installing the backup and emptying the log.
  if (!log.covers({ index, term })) log.rewindTo(index, term, config)
  // Start at the applied index, so that entries which the survivor only infers to be committed are compared
  // too.
  const start = { afterIndex: index, knownIndex: backup ? index : sharedIndex, checksum: shop.logChecksum() }
  return await copyEntries(reader, plan, start, (entries) => appendCommitted(log, entries))
}

async function copyImages(reader: BucketReader, all: readonly StoredImage[], { images }: CatchUpPorts) {
  const missing = Map.groupBy(
    all.filter(({ name }) => !images.has(name)),
    ({ name }) => name,
  )
  await mapConcurrently(missing, concurrentRequestsMax, async ([name, copies]) => {
    // Skip a damaged image. The status names an image that is in use and that no member has.
    const file = await reader.read(copies)
    if (typeof file !== 'string') images.store(name, file)
  })
}

/**
 * Compares a survivor with the bucket. It changes neither.
 * @throws `storage-failed`
 */
export async function compareWithBucket(
  bucket: Bucket,
  survivor: SurvivorPosition,
): Promise<BackupComparison> {
  const { shop, cluster, committedIndex } = survivor
  const origin = shop.timelines.origin()!
  const generations = shop.generations()
  // The entries after the last change are no-ops and housekeeping, and can be given up.
  const changedIndex = shop.lastChange().index
  const listing = await listBucket(bucket, { withDeleted: true })
  const records = await readFencingRecords(bucket, origin)
  const timelines = listing.timelines.filter((timeline) => timeline.origin === origin)
  // The listing of the log starts at the cluster's newest backup, which may be incomplete or another
  // history's.
  const histories = await mapConcurrently(await listHistories(bucket, timelines), 1, (one) =>
    extendLog(bucket, one, listCompleteBackups(one).at(-1)?.index ?? changedIndex),
  )
  const related = dateHistories(histories, records).kept
  const continuations = related.filter(
    (one) => one.cluster === cluster && changedIndex <= findForkIndex(generations, one.generations),
  )
  // If two histories continue the survivor, only the operator can choose, with `souk restore --cluster`.
  const own = continuations.length === 1 ? continuations[0] : undefined
  const plan =
    own === undefined || committedIndex === null ? null : planCatchUp(own, survivor, committedIndex)
  const reachIndex = plan?.reachIndex ?? committedIndex ?? 0
  // What the earlier clusters have is no reason to restore the backup instead.
  const earlier = Object.keys(shop.timelines.current()?.replaces ?? {}).map((one) => [one, Infinity])
  const covered = { ...Object.fromEntries(earlier), [cluster]: reachIndex } as ClusterIndexes
  const isLacked = (one: (typeof related)[number]): boolean =>
    one.cluster !== cluster || one === own
      ? isAbandoned(one, covered)
      : hasOwnChanges(one, own?.generations ?? generations) ||
        (continuations.includes(one) && findLastChange(one) > reachIndex)
  return {
    reachIndex,
    clusters: listClusters(histories, records),
    lacks: related.filter(isLacked).map((timeline) => describeTimeline(timeline, records)),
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
