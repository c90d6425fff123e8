/** Keeps fencing records in the bucket, where the hosts of a replaced cluster find them. */

import { fencingRecordSchema, type FencingRecord } from '../../../core/network/handshake.ts'
import type { Core } from '../../../core/wiring.ts'
import { mapConcurrently } from '../../../util/concurrency.ts'
import { SoukError } from '../../../util/errors.ts'
import type { ClusterId } from '../../../util/ids.ts'
import { tryParseJson } from '../../../util/json.ts'
import { createKey, formatFencingPrefix } from './keys.ts'
import { concurrentRequestsMax, type Bucket } from './port.ts'

/** Each restore, recovery and change of the secret adds a record, and nothing deletes one. */
const recordsMax = 1_000
const recordSizeBytesMax = 8 * 1024

/** A shop's fencing records by key. Null stands for an object that is no valid record. */
export type StoredRecords = ReadonlyMap<string, FencingRecord | null>

/** Returns the fencing records of a shop, whoever signed them. It downloads only those not in `known`. */
export async function readFencingRecords(
  bucket: Bucket,
  origin: ClusterId,
  known: StoredRecords = new Map(),
): Promise<StoredRecords> {
  const keys: string[] = []
  for await (const { key, sizeBytes } of bucket.list(formatFencingPrefix(origin)))
    if (sizeBytes <= recordSizeBytesMax && keys.push(key) === recordsMax) break
  const records = new Map<string, FencingRecord | null>()
  await mapConcurrently(keys, concurrentRequestsMax, async (key) => {
    if (known.has(key)) return void records.set(key, known.get(key)!)
    const bytes = await bucket.get(key)
    if (bytes === null) return
    records.set(key, fencingRecordSchema.safeParse(tryParseJson(Buffer.from(bytes).toString())).data ?? null)
  })
  return records
}

/** Returns the valid records among stored ones. */
export function listRecords(stored: StoredRecords): FencingRecord[] {
  return [...stored.values()].filter((record) => record !== null)
}

/** Makes the node check the bucket for its successor's fencing record, and keep its own record there. */
export function watchBucket({ fence, random, stores }: Core, bucket: Bucket): void {
  let known: StoredRecords = new Map()
  fence.checkStorage = async () => {
    const origin = stores.shop.timelines.origin()
    if (origin === null) return
    known = await readFencingRecords(bucket, origin, known)
    const records = listRecords(known)
    for (const record of records) fence.observe(record)
    const own = fence.createRecord()
    if (own === null || records.some((one) => one.cluster === own.cluster && fence.isAuthentic(one))) return
    const bytes = Buffer.from(JSON.stringify(own))
    await bucket.put(createKey(formatFencingPrefix(origin) + own.cluster, bytes, random), bytes)
  }
}

/** Returns the bucket with writes that fail once the cluster has been replaced. */
export function guardBucket({ fence }: Core, bucket: Bucket): Bucket {
  const checkPermit = async (): Promise<void> => {
    if ((await fence.permit()) !== null) throw new SoukError('conflict', 'this cluster is not the live shop')
  }
  return {
    url: bucket.url,
    get: (key) => bucket.get(key),
    list: (prefix) => bucket.list(prefix),
    put: (key, bytes) => checkPermit().then(() => bucket.put(key, bytes)),
    delete: (key) => checkPermit().then(() => bucket.delete(key)),
  }
}
