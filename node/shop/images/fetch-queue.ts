import type { CatalogVersion } from '#util/ids.ts'
import type { ImageName } from '#util/image.ts'
import { nextWindow, type Transfer } from './fetch-window.ts'
import type { ImageService } from './images.ts'
import type { ImageContext, ImageInventory } from './inventory.ts'
import { findReferences } from './references.ts'
import type { StoredImage } from './storage.ts'

/**
 * Minimum interval between two reviews of missing images. A review checks whether the shop still refers to
 * images that no member has, and scans the whole catalog to do so.
 */
const reviewIntervalMs = 5_000
const productsLoggedMax = 20

/** The images that this node lacks, and their download. */
export function createFetchQueue(context: ImageContext, inventory: ImageInventory, images: ImageService) {
  const { clock } = context
  /**
   * The images to fetch. If an image is queued again while it is being fetched, a "not found" result does not
   * remove it from the queue.
   */
  const wanted = new Map<ImageName, StoredImage>()
  /** Images that every live member has reported missing. */
  const absent = new Map<ImageName, StoredImage>()
  let windowSize = 1
  const review = createReview(context, absent)

  function want(image: StoredImage): void {
    absent.delete(image.name)
    if (!inventory.has(image.name)) wanted.set(image.name, { ...image })
  }

  function retryAbsent(): void {
    for (const image of absent.values()) want(image)
  }

  /**
   * Fetches the next batch of queued images concurrently. Returns true if at least one was stored or found
   * missing on every live member.
   */
  async function fetchWindow(): Promise<boolean> {
    const images = [...wanted.values().take(windowSize)]
    if (images.length === 0) return false
    const startedAtMs = clock.monotonicMs()
    const attempts = images.map(async (image): Promise<Transfer[]> => {
      const sizeBytes = await fetchImage(image)
      return sizeBytes === null ? [] : [{ sizeBytes, durationMs: clock.monotonicMs() - startedAtMs }]
    })
    const transfers = (await Promise.all(attempts)).flat()
    windowSize = nextWindow(transfers)
    return transfers.length > 0
  }

  /**
   * Fetches a queued image and returns the bytes transferred. On failure, queues it again and returns null.
   */
  async function fetchImage(image: StoredImage): Promise<number | null> {
    const { name, neededAtMs } = image
    if (!inventory.has(name) && (await images.readLocal(name)) !== null) inventory.adopt(name)
    const result = inventory.has(name) ? null : await images.fetch(name, neededAtMs)
    const latest = wanted.get(name) ?? image
    wanted.delete(name)
    if (inventory.has(name)) return result?.file?.byteLength ?? 0
    if (result?.isAbsent && latest === image) {
      absent.set(name, image)
      review.invalidate()
      return 0
    }
    wanted.set(name, latest)
    return result?.isAbsent ? 0 : null
  }

  return { wanted, absent, review, want, retryAbsent, fetchWindow }
}

/** The object that `createFetchQueue` returns. */
export type FetchQueue = ReturnType<typeof createFetchQueue>

/** Checks whether the images that no live member has (`absent`) are still referenced. */
function createReview(context: ImageContext, absent: Map<ImageName, StoredImage>) {
  const { catalogReplicator, clock, failureDetector, logger, members } = context
  /**
   * The catalog version at which the missing images (`absent`) were last checked for references. Null if
   * more have gone missing since.
   */
  let reviewed: CatalogVersion | null = null
  let reviewedAtMs = -Infinity
  let loggedCount = 0

  function isDue(): boolean {
    if (absent.size === 0) return false
    if (reviewed === null) return true
    const hasChanged = reviewed !== catalogReplicator.state().version
    return hasChanged && clock.monotonicMs() - reviewedAtMs >= reviewIntervalMs
  }

  /**
   * Reviews the images that no live member has. If all members are up, forgets the unreferenced ones and logs
   * a warning about the rest.
   */
  async function run(): Promise<void> {
    const { version } = catalogReplicator.state()
    const referenced = new Set<ImageName>()
    const products = new Set<string>()
    for await (const { name, readOwner } of findReferences(context)) {
      if (!absent.has(name)) continue
      referenced.add(name)
      if (products.size < productsLoggedMax) products.add(readOwner())
    }
    const areAllAlive = failureDetector.livePeers().length >= members.list().length - 1
    for (const name of absent.keys()) if (areAllAlive && !referenced.has(name)) absent.delete(name)
    reviewed = version
    reviewedAtMs = clock.monotonicMs()
    if (areAllAlive && referenced.size > 0 && referenced.size !== loggedCount)
      logger.warn(
        { images: referenced.size, products: [...products] },
        'some referenced images are missing from all members; upload them again or remove them',
      )
    if (areAllAlive) loggedCount = referenced.size
  }

  return {
    isDue,
    run,
    isDone: (): boolean => reviewed !== null,
    invalidate(): void {
      reviewed = null
    },
  }
}
