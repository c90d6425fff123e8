/** Finds objects in a bucket. The node and all commands read the bucket through this module. */

import type { LogIndex } from '../../../util/ids.ts'
import {
  createEmptyTimeline,
  formatFolder,
  formatIndex,
  mapObjects,
  parseObject,
  root,
  type Listing,
  type StoredImage,
  type StoredTimeline,
  type TimelineId,
} from './keys.ts'
import type { Bucket, ListedObject } from './port.ts'

/**
 * Sorts listed objects into timelines and images. Objects with other keys are not Souk's, and are ignored.
 * @throws `storage-failed`
 */
export async function parseListing(
  bucket: Bucket,
  objects: AsyncIterable<ListedObject> | Iterable<ListedObject>,
): Promise<Listing> {
  const timelines = new Map<string, StoredTimeline>()
  const images: StoredImage[] = []
  for await (const listed of objects) {
    const parsed = await parseObject(bucket, listed)
    if (parsed === null) continue
    if (parsed.kind === 'image') images.push(parsed.object)
    else {
      const { id, kind, object } = parsed
      timelines
        .getOrInsertComputed(id.origin + id.cluster, () => createEmptyTimeline(id))
        [kind].push(object as never)
    }
  }
  const sort = (timeline: StoredTimeline): StoredTimeline =>
    mapObjects(timeline, (list) =>
      [...new Map(list.map((one) => [one.key, one])).values()].sort((one, other) =>
        one.key < other.key ? -1 : 1,
      ),
    )
  return { timelines: [...timelines.values()].map(sort), images }
}

/**
 * Lists the bucket. Deleted objects are left out, unless `withDeleted` is set.
 * @throws `storage-failed`
 */
export async function listBucket(bucket: Bucket, { withDeleted = false } = {}): Promise<Listing> {
  const objects = await Array.fromAsync(bucket.list(root))
  return await parseListing(
    bucket,
    objects.filter(({ isDeleted }) => withDeleted || !isDeleted),
  )
}

/** Returns the first objects of a listing, without requesting its other pages. */
async function take(objects: AsyncIterable<ListedObject>, count: number): Promise<ListedObject[]> {
  const taken: ListedObject[] = []
  for await (const object of objects) if (taken.push(object) === count) break
  return taken
}

/**
 * Lists the objects that show whether a timeline has a change after `index`: the manifests from `index` on,
 * and the segments around `index + 1`. The result includes deleted objects, and may include other manifests
 * and segments. The requests run in parallel, and their number does not depend on the length of the log.
 * @throws `storage-failed`
 */
export async function listChangesAfter(
  bucket: Bucket,
  id: TimelineId,
  index: LogIndex,
): Promise<StoredTimeline> {
  const [full, log] = [formatFolder(id, 'full'), formatFolder(id, 'log')]
  const next = log + formatIndex(index + 1)
  // The segment with the next entry may begin earlier. Every server can list a block of 1,000 indexes by its
  // prefix, also a server that ignores `after`.
  const after = log + formatIndex(Math.max(1, index - 999))
  const blocks = new Set([after.slice(0, -3), next.slice(0, -3)])
  const lists = await Promise.all([
    Array.fromAsync(bucket.list(full, { after: full + formatIndex(index) })),
    // This finds the segments that follow a gap, or a segment that is longer than a block.
    take(bucket.list(log, { after: next }), 100),
    ...blocks.values().map((block) => take(bucket.list(block, { after }), 2_000)),
  ])
  return (await parseListing(bucket, lists.flat())).timelines[0] ?? createEmptyTimeline(id)
}
