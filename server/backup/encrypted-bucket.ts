import { buffer } from 'node:stream/consumers'
import { isFencingKey, plainSuffix } from '#node/ops/backup/bucket/keys.ts'
import type { Bucket, ListedObject, ListOptions } from '#node/ops/backup/bucket/port.ts'
import { hasErrorCode } from '#util/errors.ts'
import { toPlainSize, type BackupKey } from './backup-key.ts'

/** Wraps a bucket so that objects are encrypted with `key`. Without a key, returns the bucket unchanged. */
export function encryptBucket(bucket: Bucket, key: BackupKey | null): Bucket {
  return key === null ? bucket : new EncryptedBucket(bucket, key)
}

/**
 * Encrypts each object, and stores it as `KEY.KEYID.age`. Objects that aren't encrypted with this key are
 * listed with a suffix. They can be deleted but not read, because anybody with the bucket's access key could
 * have written them. Fencing records, which tell a replaced cluster to stop, are not encrypted.
 */
class EncryptedBucket implements Bucket {
  readonly url: string
  readonly #bucket: Bucket
  readonly #key: BackupKey
  readonly #suffix: string

  constructor(bucket: Bucket, key: BackupKey) {
    this.url = bucket.url
    this.#bucket = bucket
    this.#key = key
    this.#suffix = `.${key.id}.age`
  }

  async put(key: string, bytes: Uint8Array): Promise<void> {
    if (isFencingKey(key)) return await this.#bucket.put(key, bytes)
    await this.#bucket.put(key + this.#suffix, await buffer(this.#key.encrypt([bytes])))
  }

  /**
   * Downloads and decrypts an object. If it can't be decrypted, returns an empty array, which then fails the
   * caller's checksum test.
   */
  async get(key: string, versionId?: string): Promise<Uint8Array | null> {
    if (isFencingKey(key)) return await this.#bucket.get(key, versionId)
    const stored = await this.#bucket.get(key + this.#suffix, versionId)
    if (stored === null) return null
    return await buffer(this.#key.decrypt([stored])).catch((error: unknown) => {
      if (hasErrorCode(error, 'invalid-request')) return new Uint8Array()
      throw error
    })
  }

  async *list(prefix: string, options?: ListOptions): AsyncGenerator<ListedObject> {
    for await (const object of this.#bucket.list(prefix, options)) {
      const { key, sizeBytes } = object
      if (key.endsWith(this.#suffix))
        yield { ...object, key: key.slice(0, -this.#suffix.length), sizeBytes: toPlainSize(sizeBytes) }
      else yield isFencingKey(key) || key.endsWith('.age') ? object : { ...object, key: key + plainSuffix }
    }
  }

  async delete(key: string): Promise<void> {
    if (key.endsWith(plainSuffix)) return await this.#bucket.delete(key.slice(0, -plainSuffix.length))
    await this.#bucket.delete(isFencingKey(key) || key.endsWith('.age') ? key : key + this.#suffix)
  }
}
