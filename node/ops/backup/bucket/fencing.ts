/**
 * Stores fencing records in the bucket. A fencing record is the signed statement that a restored or recovered
 * cluster replaces earlier clusters, whose hosts stop when they find it.
 */

import type { Core } from '#node/core/core.ts'
import { fencingRecordSchema, type FencingRecord } from '#node/core/network/handshake.ts'
import type { Random } from '#util/clock.ts'
import { mapConcurrently } from '#util/concurrency.ts'
import { conflict } from '#util/errors.ts'
import type { ClusterId } from '#util/ids.ts'
import { tryParseJson } from '#util/json.ts'
import { createKey, formatFencingPrefix } from './keys.ts'
import { concurrentRequestsMax, ignoreRefused, type Bucket, type ListedObject } from './port.ts'

/**
 * The most fencing records that are read. Each restore, recovery and change of the secret adds a record, and
 * none is ever deleted.
 */
const recordsMax = 1_000
const recordSizeBytesMax = 8 * 1024
const recordPattern = /\/fencing\/(?!probe-)[^/]+$/

/**
 * Returns the well-formed fencing records of a shop, without checking their signatures. Deleted records are
 * included, so that somebody with the bucket's access key can't revive a replaced cluster by deleting one.
 * `cache` holds the downloads of earlier calls, by key.
 */
export async function readFencingRecords(
  bucket: Bucket,
  origin: ClusterId,
  cache = new Map<string, FencingRecord | null>(),
  objects: AsyncIterable<ListedObject> | Iterable<ListedObject> = bucket.list(formatFencingPrefix(origin)),
): Promise<FencingRecord[]> {
  const listed: ListedObject[] = []
  for await (const object of objects) {
    const isRecord = recordPattern.test(object.key) && object.sizeBytes <= recordSizeBytesMax
    if (isRecord && listed.push(object) === recordsMax) break
  }
  if (cache.size > recordsMax) cache.clear()
  const records = await mapConcurrently(listed, concurrentRequestsMax, async ({ key, versionId }) => {
    const bytes = cache.has(key) ? null : await bucket.get(key, versionId).catch(ignoreRefused)
    if (bytes !== null)
      cache.set(key, fencingRecordSchema.safeParse(tryParseJson(Buffer.from(bytes).toString())).data ?? null)
    return cache.get(key) ?? []
  })
  return records.flat()
}

/** Stores a fencing record. */
export async function putFencingRecord(
  bucket: Bucket,
  origin: ClusterId,
  record: FencingRecord,
  random: Random,
): Promise<void> {
  const bytes = Buffer.from(JSON.stringify(record))
  await bucket.put(createKey(formatFencingPrefix(origin) + record.cluster, bytes, random), bytes)
}

/**
 * Wraps a bucket so that writes and deletions fail unless this cluster is the live shop. There is one
 * exception: a cluster that has just been replaced may still upload log entries, erasures and images, because
 * the command that replaces it waits for its last changes. Each upload first awaits `prepare`.
 */
export function guardBucket({ fence }: Core, bucket: Bucket, prepare: () => Promise<void>): Bucket {
  const checkPermit = async (isLastEntries: boolean): Promise<void> => {
    const refusal = await fence.permit()
    if (refusal === null || (refusal === 'replaced' && isLastEntries && fence.wasLive)) return
    throw conflict('this cluster is not the live shop')
  }
  return {
    url: bucket.url,
    get: (key, versionId) => bucket.get(key, versionId),
    list: (prefix, options) => bucket.list(prefix, options),
    async put(key, bytes) {
      await checkPermit(/\/(log|erased|images)\//.test(key))
      await prepare()
      await bucket.put(key, bytes)
    },
    delete: (key) => checkPermit(false).then(() => bucket.delete(key)),
  }
}
