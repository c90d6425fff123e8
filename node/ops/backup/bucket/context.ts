import type { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import type { BackupService } from '#node/ops/backup/backups.ts'
import type { BackupDamage } from '#node/ops/backup/damage.ts'
import type { HistoryMonitor } from '#node/ops/backup/history/monitor.ts'
import type { AccountRows } from '#node/shop/accounts/accounts-table.ts'
import type { ImageService } from '#node/shop/images/images.ts'
import type { ImageInventory } from '#node/shop/images/inventory.ts'
import type { ImageMaintenance } from '#node/shop/images/maintenance.ts'
import { ignoreExpected } from '#util/errors.ts'
import type { LogIndex } from '#util/ids.ts'
import { TimeSlice, pause } from '#util/timing.ts'
import { createKey, matchesKey, type WriterId } from './keys.ts'
import { decodeObject } from './objects.ts'
import type { BucketPeers } from './peers.ts'
import { ignoreRefused, type BucketSettings } from './port.ts'
import type { BucketProgress } from './progress.ts'
import type { TaskStates } from './tasks.ts'

/**
 * Delays before the retries of an upload. Even healthy servers fail a request now and then, and that must not
 * restart a backup of thousands of parts.
 */
const retryDelaysMs = [200, 1_000]
const itemsPerTurn = 2_000

/** The dependencies of the tasks that write to the bucket. */
export type BucketContext = Core<AccountRows> &
  BucketSettings & {
    readonly progress: BucketProgress
    readonly peers: BucketPeers
    readonly tasks: TaskStates
    readonly backups: Pick<BackupService, 'catchUp' | 'takeBase'>
    readonly backupDamage: BackupDamage
    readonly images: Pick<ImageService, 'file'>
    readonly imageInventory: ImageInventory
    readonly imageMaintenance: Pick<ImageMaintenance, 'listReferenced'>
    readonly historyMonitor: HistoryMonitor
  }

/**
 * Returns what this node puts into the keys of the objects that it uploads: the id of the shop's first
 * cluster, the current cluster's id, and the log's generations (the random ids of its Raft terms). Call it
 * only after the node has applied the start of its log.
 */
export function getTimelineId({ shop }: BucketContext): WriterId {
  return { origin: shop.timelines.origin()!, cluster: shop.clusterId()!, writtenBy: shop.generations() }
}

/** Stores an object under a new key that begins with `stem`, and returns the key. */
export async function upload(context: BucketContext, stem: string, bytes: Uint8Array): Promise<string> {
  for (const delayMs of retryDelaysMs) {
    const key = await uploadOnce(context, stem, bytes).catch(ignoreExpected)
    if (key !== null) return key
    await pause(context.clock, delayMs)
  }
  return await uploadOnce(context, stem, bytes)
}

async function uploadOnce(context: BucketContext, stem: string, bytes: Uint8Array): Promise<string> {
  const key = createKey(stem, bytes, context.random, context.signer)
  await context.bucket.put(key, bytes)
  context.metrics.add('backup_uploaded_bytes_total', bytes.byteLength)
  return key
}

/**
 * Returns the index through which the log should be uploaded, which is that of the last applied change to the
 * shop. Housekeeping entries, which even an idle shop writes, don't count as changes. They are uploaded
 * together with the next change.
 */
export function findEndIndex({ log, shop }: Core['stores']): LogIndex {
  const { index, term } = shop.applied()
  // Return 0 unless the log contains the applied entry. Just after a snapshot is installed, the log may still
  // hold entries that were never committed.
  return log.termAt(index) === term ? shop.lastChange().index : 0
}

/**
 * Downloads an object and calls `visit` with each of its items, without blocking the event loop. Returns
 * false if the object is missing, unreadable or damaged.
 */
export async function visitItems<Item>(
  { bucket, clock }: BucketContext,
  key: string,
  schema: z.ZodType<Item>,
  visit: (item: Item) => unknown,
): Promise<boolean> {
  const bytes = await bucket.get(key).catch(ignoreRefused)
  if (bytes === null || !matchesKey(key, bytes)) return false
  const slice = new TimeSlice(clock, itemsPerTurn)
  for (const item of decodeObject(bytes, schema)) {
    visit(item)
    await slice.step()
  }
  return true
}
