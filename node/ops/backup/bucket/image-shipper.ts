import { mapConcurrently } from '#util/concurrency.ts'
import { imageNameSchema, type ImageName } from '#util/image.ts'
import { TimeSlice, yieldToEventLoop } from '#util/timing.ts'
import { getTimelineId, upload, visitItems, type BucketContext } from './context.ts'
import { formatImageStem, type StoredImage, type StoredObject } from './keys.ts'
import { encodeBlock, encodeObject } from './objects.ts'
import { concurrentRequestsMax } from './port.ts'

const namesPerTurn = 2_000

/** Uploads each image once, when it arrives at this node, which is usually before a product refers to it. */
export function createImageShipper(context: BucketContext) {
  const { clock, imageInventory } = context
  /** The images in the bucket, each with the monotonic time at which it was last known to be there. */
  const seenTimesMs = new Map<ImageName, number>()
  let cursor: string | null = null
  let isRescanDue = false

  return {
    /**
     * Updates the set of images known to be in the bucket from a listing that began at the monotonic time
     * `listedAtMs`. Images that have disappeared from the bucket are uploaded again.
     */
    async adopt(images: readonly StoredImage[], listedAtMs: number): Promise<void> {
      const slice = new TimeSlice(clock, namesPerTurn)
      for (const image of images) {
        if (image.isWhole) seenTimesMs.set(image.name, listedAtMs)
        await slice.step()
      }
      for (const [name, seenAtMs] of seenTimesMs) {
        if (seenAtMs < listedAtMs) isRescanDue = seenTimesMs.delete(name)
        await slice.step()
      }
    },

    /** Uploads the images that the bucket lacks. */
    async ship(): Promise<void> {
      const { images, peers, tasks } = context
      await imageInventory.load()
      if (isRescanDue) cursor = null
      isRescanDue = false
      if (cursor === imageInventory.cursor()) return
      using _timing = tasks.timeUpload('images')
      while (cursor !== imageInventory.cursor()) {
        const page = imageInventory.page(cursor)
        const readAtMs = clock.monotonicMs()
        await mapConcurrently(
          new Set(page.images.map((image) => image.name)),
          concurrentRequestsMax,
          async (name) => {
            // Skip an image that is already in the bucket, or that no member has. If a missing image returns,
            // the inventory lists it again, and it is uploaded then.
            const file = seenTimesMs.has(name) ? null : await images.file(name)
            if (file === null) return
            await upload(context, formatImageStem(getTimelineId(context).origin, name), file)
            seenTimesMs.set(name, clock.monotonicMs())
          },
        )
        cursor = page.cursor
        if (page.isLast) tasks.setWaitingSince('images', readAtMs)
        await yieldToEventLoop(clock)
        if (!peers.isWriter('images')) return
      }
    },

    encodeManifest: () => encodeManifest(context),

    /**
     * Returns the images that may be deleted from the bucket. Each full backup has a manifest that lists its
     * images. An image may be deleted if an `expired` manifest lists it, no `kept` manifest lists it, and
     * this node doesn't have it. An image that no manifest lists is never returned, because it may be too new
     * for this node to know.
     */
    async findUnused(
      expired: readonly StoredObject[],
      kept: readonly StoredObject[],
    ): Promise<Set<ImageName>> {
      await imageInventory.load()
      const unused = new Set<ImageName>()
      const read = (key: string, visit: (name: ImageName) => unknown) =>
        visitItems(context, key, imageNameSchema, visit)
      for (const { key } of expired) await read(key, (name) => imageInventory.has(name) || unused.add(name))
      for (const { key } of kept)
        if (unused.size > 0 && !(await read(key, (name) => unused.delete(name)))) unused.clear()
      for (const name of unused) seenTimesMs.delete(name)
      return unused
    },
  }
}

/** The object that `createImageShipper` returns. */
export type ImageShipper = ReturnType<typeof createImageShipper>

/**
 * Returns the manifest of a full backup: the names of the shop's images, including those that wait for
 * their upload.
 */
async function encodeManifest({ clock, imageInventory }: BucketContext): Promise<Buffer> {
  await imageInventory.load()
  const blocks: Buffer[] = []
  const names: ImageName[] = []
  for (const { name } of imageInventory.all()) {
    names.push(name)
    if (names.length < namesPerTurn) continue
    blocks.push(encodeBlock(names.splice(0)))
    await yieldToEventLoop(clock)
  }
  return encodeObject([...blocks, encodeBlock(names)])
}
