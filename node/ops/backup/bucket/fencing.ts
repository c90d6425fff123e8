/** Keeps fencing records in the bucket, where the hosts of a replaced cluster find them. */

import { fencingRecordSchema, type FencingRecord } from '../../../core/network/handshake.ts'
import type { Core } from '../../../core/wiring.ts'
import type { Random } from '../../../util/clock.ts'
import { mapConcurrently } from '../../../util/concurrency.ts'
import { SoukError } from '../../../util/errors.ts'
import type { ClusterId } from '../../../util/ids.ts'
import { tryParseJson } from '../../../util/json.ts'
import { createKey, formatFencingPrefix } from './keys.ts'
import { concurrentRequestsMax, type Bucket, type ListedObject } from './port.ts'

/** Each restore, recovery and change of the secret adds a record, and nothing deletes one. */
const recordsMax = 1_000
const recordSizeBytesMax = 8 * 1024
const recordPattern = /\/fencing\/(?!probe-)[^/]+$/
/** With a key that can't delete, each election leaves a history record until a lifecycle rule expires it. */
const listedMax = 20_000

/** A shop's fencing records by key. Null stands for an object that is no valid record. */
export type StoredRecords = ReadonlyMap<string, FencingRecord | null>

/** Returns the fencing records of a shop, whoever signed them. It downloads only those not in `known`. */
export async function readFencingRecords(
  bucket: Bucket,
  origin: ClusterId,
  known: StoredRecords = new Map(),
  objects: AsyncIterable<ListedObject> | Iterable<ListedObject> = bucket.list(formatFencingPrefix(origin)),
): Promise<StoredRecords> {
  const listed: ListedObject[] = []
  for await (const object of objects) {
    const isRecord = recordPattern.test(object.key) && object.sizeBytes <= recordSizeBytesMax
    if (isRecord && listed.push(object) === recordsMax) break
  }
  const records = new Map<string, FencingRecord | null>()
  await mapConcurrently(listed, concurrentRequestsMax, async ({ key, versionId }) => {
    if (known.has(key)) return void records.set(key, known.get(key)!)
    const bytes = await bucket.get(key, versionId)
    if (bytes === null) return
    records.set(key, fencingRecordSchema.safeParse(tryParseJson(Buffer.from(bytes).toString())).data ?? null)
  })
  return records
}

/** Returns the valid records among stored ones. */
export function listRecords(stored: StoredRecords): FencingRecord[] {
  return [...stored.values()].filter((record) => record !== null)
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

/** Checks the bucket for the fencing record of a successor, and keeps this cluster's own record there. */
export class FencingExchange {
  readonly #core: Core
  readonly #bucket: Bucket
  #known: StoredRecords = new Map()

  constructor(core: Core, bucket: Bucket) {
    this.#core = core
    this.#bucket = bucket
  }

  /**
   * Returns the listing that it has used, which also has history records and probes.
   * @throws `storage-failed`
   */
  async check(): Promise<ListedObject[]> {
    const { fence, random, stores } = this.#core
    const origin = stores.shop.timelines.origin()!
    const objects: ListedObject[] = []
    for await (const object of this.#bucket.list(formatFencingPrefix(origin)))
      if (!object.isDeleted && objects.push(object) === listedMax) break
    this.#known = await readFencingRecords(this.#bucket, origin, this.#known, objects)
    const records = listRecords(this.#known)
    for (const record of records) fence.observe(record)
    const own = fence.createRecord()
    if (own !== null && !records.some((one) => one.cluster === own.cluster && fence.isAuthentic(one)))
      await putFencingRecord(this.#bucket, origin, own, random)
    return objects
  }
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
