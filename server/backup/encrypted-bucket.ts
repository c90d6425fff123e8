import { buffer } from 'node:stream/consumers'
import { isFencingKey, plainSuffix } from '#node/ops/backup/bucket/keys.ts'
import type { Bucket, ListedObject, ListOptions } from '#node/ops/backup/bucket/port.ts'
import { hasErrorCode } from '#util/errors.ts'
import { toPlainSize, type BackupKey } from './backup-key.ts'

/**
 * Encrypts each object, and stores it as `KEY.KEYID.age`. Objects that aren't encrypted with this key are
 * listed with a suffix. They can be deleted but not read, because anybody with the bucket's access key could
 * have written them. Fencing records, which tell a replaced cluster to stop, are not encrypted.
 * Without a key, this returns the bucket unchanged.
 */
export function encryptBucket(bucket: Bucket, backupKey: BackupKey | null): Bucket {
  if (backupKey === null) return bucket
  const suffix = `.${backupKey.id}.age`

  return {
    url: bucket.url,

    async put(key: string, bytes: Uint8Array): Promise<void> {
      if (isFencingKey(key)) return await bucket.put(key, bytes)
      await bucket.put(key + suffix, await buffer(backupKey.encrypt([bytes])))
    },

    /**
     * Downloads and decrypts an object. If it can't be decrypted, returns an empty array, which then fails the
     * caller's checksum test.
     */
    async get(key: string, versionId?: string): Promise<Uint8Array | null> {
      if (isFencingKey(key)) return await bucket.get(key, versionId)
      const stored = await bucket.get(key + suffix, versionId)
      if (stored === null) return null
      return await buffer(backupKey.decrypt([stored])).catch((error: unknown) => {
        if (hasErrorCode(error, 'invalid-request')) return new Uint8Array()
        throw error
      })
    },

    async *list(prefix: string, options?: ListOptions): AsyncGenerator<ListedObject> {
      for await (const object of bucket.list(prefix, options)) {
        const { key, sizeBytes } = object
        if (key.endsWith(suffix))
          yield { ...object, key: key.slice(0, -suffix.length), sizeBytes: toPlainSize(sizeBytes) }
        else yield isFencingKey(key) || key.endsWith('.age') ? object : { ...object, key: key + plainSuffix }
      }
    },

    async delete(key: string): Promise<void> {
      if (key.endsWith(plainSuffix)) return await bucket.delete(key.slice(0, -plainSuffix.length))
      await bucket.delete(isFencingKey(key) || key.endsWith('.age') ? key : key + suffix)
    },
  }
}
