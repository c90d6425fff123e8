/** Keeps fencing records in the bucket, where the hosts of a replaced cluster find them. */

import type { Core } from '#node/core/core.ts'
import { fencingRecordSchema, type FencingRecord } from '#node/core/network/handshake.ts'
import type { Random } from '#util/clock.ts'
import { mapConcurrently } from '#util/concurrency.ts'
import { SoukError } from '#util/errors.ts'
import type { ClusterId } from '#util/ids.ts'
import { tryParseJson } from '#util/json.ts'
import { createKey, formatFencingPrefix } from './keys.ts'
import { concurrentRequestsMax, type Bucket, type ListedObject } from './port.ts'

/** Each restore, recovery and change of the secret adds a record, and nothing deletes one. */
const recordsMax = 1_000
const recordSizeBytesMax = 8 * 1024
const recordPattern = /\/fencing\/(?!probe-)[^/]+$/

/**
 * Returns the valid fencing records of a shop, whoever signed them. A deleted record counts too, so that the
 * bucket's key can't bring a replaced cluster back. `cache` has the downloads of earlier calls, by key.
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
    const bytes = cache.has(key) ? null : await bucket.get(key, versionId)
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
 * Returns the bucket with writes that fail once the cluster has been replaced. It may still save its last
 * log entries, which a takeover waits for. Each upload first awaits `prepare`.
 */
export function guardBucket({ fence }: Core, bucket: Bucket, prepare: () => Promise<void>): Bucket {
  const checkPermit = async (isLastEntries: boolean): Promise<void> => {
    const refusal = await fence.permit()
    if (refusal === null || (refusal === 'replaced' && isLastEntries && fence.wasLive)) return
    throw new SoukError('conflict', 'this cluster is not the live shop')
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
