import { getTrustedMs } from '#node/core/log/calendar.ts'
import type { SnapshotMetadata } from '#node/core/state/snapshots/copy.ts'
import { mapConcurrently } from '#util/concurrency.ts'
import { SoukError, ignoreExpected } from '#util/errors.ts'
import { joinPieces } from '#util/join-pieces.ts'
import { getTimelineId, upload, type BucketContext } from './context.ts'
import { CartListEncoder } from './differential.ts'
import type { ImageShipper } from './image-shipper.ts'
import { formatStem } from './keys.ts'
import { concurrentRequestsMax } from './port.ts'
import { uploadMsMax } from './retention.ts'

/** Hashing a part of this size takes about 10 ms. */
const partSizeBytesMin = 2 * 1024 * 1024

/**
 * Uploads a full backup: first the parts of a backup file without images, then the manifest, which marks the
 * backup as complete.
 */
export async function uploadFullBackup(context: BucketContext, imageShipper: ImageShipper): Promise<void> {
  const { backups, bucket, clock, clusterTime, logger, metrics, raftDriver, random } = context
  let id = getTimelineId(context)
  const beganMs = clock.monotonicMs()
  const start = {
    index: raftDriver.appliedIndex,
    atMs: getTrustedMs(clusterTime),
    upload: Buffer.from(random.bytes(6)).readUIntBE(0, 6),
  }
  const snapshot = Promise.withResolvers<SnapshotMetadata>()
  const cartList = new CartListEncoder(() => true)
  const file = backups.takeBase({ onCarts: (batch) => cartList.add(batch), onSnapshot: snapshot.resolve })
  const keys: string[] = []
  let sizeBytes = 0
  try {
    for await (const bytes of joinPieces(file, partSizeBytesMin)) {
      keys.push(await upload(context, formatStem(id, 'part', { ...start, number: keys.length }), bytes))
      sizeBytes += bytes.byteLength
      if (clock.monotonicMs() - beganMs > uploadMsMax)
        throw new SoukError('too-slow', 'the bucket is too slow for a full backup')
    }
  } catch (error) {
    // Delete the parts uploaded so far, because they may be the reason that the bucket is full. If the
    // deletion fails too, retention deletes them later.
    await mapConcurrently(keys, concurrentRequestsMax, (key) => bucket.delete(key)).catch(ignoreExpected)
    throw error
  }
  const { applied, stats } = await snapshot.promise
  const { changedIndex = 0, changedAtMs = 0, erasedIndex = 0 } = stats
  const fields = {
    ...start,
    index: applied.index,
    parts: keys.length,
    changedIndex,
    changedAtMs,
    erasedIndex,
  }
  // Read the ids for the object keys again. They include a random id of the current Raft term, and an
  // election may have begun a new term during the upload.
  id = getTimelineId(context)
  await upload(context, formatStem(id, 'full', fields), await imageShipper.encodeManifest())
  // Upload the digests of this backup's carts, which later differential backups use to find the changed
  // carts. If this upload fails, the full backup is still valid, but the next backup has to be a full one
  // too.
  await upload(context, formatStem(id, 'carts', { ...fields, number: 0 }), cartList.finish())
  metrics.add('backups_taken_total')
  logger.info({ sizeBytes, tookMs: Math.round(clock.monotonicMs() - beganMs) }, 'took a backup')
}
