import { isRefused, type Bucket, type ListedObject } from '../../ops/backup/bucket/port.ts'
import type { ObjectVersion, S3Bucket } from './s3-bucket.ts'

/**
 * Reads a bucket as it was before objects were deleted or overwritten, as far as its versioning has kept
 * them. Souk never uses a key twice, so the oldest version of an object is the one that it wrote.
 */
export class VersionedBucket implements Bucket {
  readonly url: string
  readonly #bucket: S3Bucket
  /** The ids of the original versions that a plain request does not return, by key. */
  readonly #hidden = new Map<string, string>()
  /** Whether the server or the key has refused to list versions. */
  isRefused = false

  constructor(bucket: S3Bucket) {
    this.url = bucket.url
    this.#bucket = bucket
  }

  async *list(prefix: string): AsyncGenerator<ListedObject> {
    const originals = new Map<string, ObjectVersion>()
    try {
      for await (const version of this.#bucket.listVersions(prefix)) originals.set(version.key, version)
    } catch (error) {
      if (!isRefused(error)) throw error
      this.isRefused = true
    }
    for (const { key, sizeBytes, versionId, isLatest } of originals.values()) {
      if (!isLatest) this.#hidden.set(key, versionId)
      yield { key, sizeBytes }
    }
    // Some servers list no versions of a bucket without versioning.
    for await (const object of this.#bucket.list(prefix)) if (!originals.has(object.key)) yield object
  }

  get(key: string): Promise<Uint8Array | null> {
    return this.#bucket.get(key, this.#hidden.get(key))
  }

  put(key: string, bytes: Uint8Array): Promise<void> {
    return this.#bucket.put(key, bytes)
  }

  delete(key: string): Promise<void> {
    return this.#bucket.delete(key)
  }
}
