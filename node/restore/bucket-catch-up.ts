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
import { isSigned, type Stored, type StoredImage } from '#node/ops/backup/bucket/keys.ts'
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
import { hasOwnChanges, listHistories, type History } from '#node/ops/backup/history/histories.ts'
import { mapConcurrently } from '#util/concurrency.ts'
import { findForkIndex } from '#util/generations.ts'
import type { ClusterId, LogIndex } from '#util/ids.ts'
import type { ImageName } from '#util/image.ts'
import { downloadBackup, type ReplayPorts } from './bucket-replay.ts'
import { snapshotChunks } from './restore.ts'

/** The state of a surviving node that is needed to compare it with the backup. */
export type SurvivorPosition = {
  readonly shop: ShopStores['shop']
  readonly cluster: ClusterId
  /** The last entry of its log that is known to be committed, or null if it does not store the log. */
  readonly committedIndex: LogIndex | null
  /** The cluster secret, or null if the command has none. */
  readonly signer: FencingSigner | null
}

/** The dependencies of `BackupComparison.catchUp`. */
export type CatchUpPorts = Pick<ReplayPorts, 'createFile'> & {
  readonly images: { has(name: ImageName): boolean; store(name: ImageName, file: Uint8Array): void }
}

/** An object that can't be read, and the last committed entry before it. */
type LogDamage = { readonly description: string; readonly reachIndex: LogIndex }

/** The result of comparing a surviving node with the shop's backup. */
export type BackupComparison = {
  /** The last committed entry that the survivor has after `catchUp`. */
  readonly reachIndex: LogIndex
  /** The shop's other clusters that appear in the backup. */
  readonly clusters: ClusterIndexes
  /** One line for each history in the bucket whose changes `catchUp` can't add to the survivor. */
  readonly lacks: readonly string[]
  /**
   * Stores the missing images, and the log entries through `reachIndex`. Resolves to the damage that stopped
   * it early, or to null. The survivor keeps its own carts.
   */
  catchUp?(stores: ShopStores, ports: CatchUpPorts): Promise<LogDamage | null>
}

/** The steps that bring a survivor to the end of the bucket's history that continues its log. */
type Plan = {
  readonly history: History
  /** The last committed entry that the survivor shares with the history. */
  readonly sharedIndex: LogIndex
  /** The full backup that must replace the survivor's rows before the segments can follow, or null. */
  readonly backup: Stored<'full'> | null
  readonly reachIndex: LogIndex
}

/**
 * Chooses how the survivor catches up: from log segments alone if possible, or else from the newest full
 * backup and the segments after it. The full backup is needed if the survivor is older than that backup,
 * because earlier segments are not listed. It is also needed if the survivor has applied entries that the
 * bucket's history lacks, such as the no-op of an election while the bucket was down.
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
  // Find the first entry that differs. Compare the data as well as the term, because after a snapshot or
  // clone, two histories can have the same term at the same index.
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

/**
 * Downloads the history's log entries and passes them to `store`. Returns the damage that stopped it early,
 * or null.
 */
async function copyEntries(
  reader: BucketReader,
  { history, reachIndex }: Plan,
  { afterIndex, knownIndex = afterIndex, checksum }: LogStart,
  store: (entries: readonly LogEntry[]) => void,
): Promise<LogDamage | null> {
  // Copy nothing if the plan ends at or before the start. Either the bucket has no later entries, or the
  // survivor has applied other entries, which the segments don't continue.
  if (reachIndex <= afterIndex) return null
  let index = afterIndex
  let description = 'the bucket has changed'
  const needed = history.log.filter(({ from, through }) => through > index && from <= reachIndex)
  for await (const { from, through, entries } of readSegments(reader, needed)) {
    if (typeof entries === 'string') description = entries
    else if (from <= Math.max(index, knownIndex) + 1 && through > index) {
      const fresh = entries.slice(Math.max(0, index + 1 - from))
      // Check that the bucket's first command continues the survivor's log checksum. A process that resumed
      // from a VM snapshot makes changes of its own without starting a new generation (Raft term), so only
      // the checksum reveals that the two logs have forked.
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
    // Check the segments after the backup before installing it. The backup may be older than the survivor's
    // rows, and must replace them only if intact segments lead beyond them.
    const damage = await copyEntries(reader, plan, { afterIndex: backup.index }, () => undefined)
    if (damage !== null && damage.reachIndex <= sharedIndex) return { ...damage, reachIndex: sharedIndex }
    await installBackup(stores, full.backup)
  }
  const { index, term, config } = shop.applied()
  // Reset the log if it doesn't match the rows. An earlier attempt may have been interrupted between
  // installing the backup and emptying the log.
  if (!log.covers({ index, term })) log.rewindTo(index, term, config)
  // Start at the applied index instead of the committed one. The survivor only infers that the entries in
  // between are committed, so they are compared with the bucket too.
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
  // Compare from the survivor's last real change. The entries after it are no-ops and housekeeping, which may
  // be discarded.
  const changedIndex = shop.lastChange().index
  const listing = await listBucket(bucket, { withDeleted: true })
  const records = await readFencingRecords(bucket, origin)
  const timelines = listing.timelines.filter((timeline) => timeline.origin === origin)
  // List each history's log from its own newest complete backup on. `listBucket` starts at the cluster's
  // newest backup, which may be incomplete or belong to another history.
  const histories = await mapConcurrently(await listHistories(bucket, timelines), 1, (one) =>
    extendLog(bucket, one, listCompleteBackups(one).at(-1)?.index ?? changedIndex),
  )
  const related = dateHistories(histories, records).kept
  const continuations = related.filter(
    (one) => one.cluster === cluster && changedIndex <= findForkIndex(generations, one.generations),
  )
  // Catch up only if exactly one history continues the survivor's log. Between two, the operator must choose,
  // with `souk restore --cluster`.
  const own = continuations.length === 1 ? continuations[0] : undefined
  const plan =
    own === undefined || committedIndex === null ? null : planCatchUp(own, survivor, committedIndex)
  const reachIndex = plan?.reachIndex ?? committedIndex ?? 0
  // Treat all changes of the clusters that this one has replaced as accounted for. They are no reason to
  // restore the backup instead of recovering.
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
