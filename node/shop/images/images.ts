import { ascending } from '#util/comparators.ts'
import { SoukError, requireFound, rethrowUnexpected } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'
import { imageSizeBytesMax, type ImageName, type ImageSize } from '#util/image.ts'
import { withValues } from '#util/message.ts'
import { noPrimary, overloaded } from '#util/timing.ts'
import { isValidImageFile, encodeImageFile, readSize } from './file.ts'
import type { ImageContext, ImageInventory } from './inventory.ts'
import { imageStoreRpc } from './messages.ts'
import { createImageTransfers, type ImageTransfers } from './transfers.ts'

/**
 * After this time, an upload or a fetch stops trying further members. A transfer that is still making
 * progress continues.
 */
const operationTimeoutMs = 15_000
/**
 * An upload is copied to at least this many nodes, even with `--cart-acks 1`. A member that is removed does
 * not push its images to others, so a single copy could be lost.
 */
export const replicasMin = 2
/**
 * Maximum concurrent fetches from peers for images that visitors request. Each takes about 10 MB of memory,
 * and anyone can trigger one by requesting an unknown name.
 */
const fetchesMax = 16

/** The result of an upload. `acks` is the number of durable copies, and `wanted` is `--cart-acks`. */
export type ImageUploadResult = { readonly name: ImageName; readonly acks: number; readonly wanted: number }

/** The result of a fetch. `isAbsent` means that every live member reported having no intact copy. */
export type FetchResult = { readonly file: Uint8Array | null; readonly isAbsent: boolean }

/**
 * Stores, replicates and serves images. An image that is missing locally is fetched from a peer on demand.
 */
export class ImageService {
  readonly #context: ImageContext
  readonly #inventory: ImageInventory
  readonly #transfers: ImageTransfers
  /** In-flight fetches, so that concurrent requests for one image share a transfer. */
  readonly #fetches = new Map<ImageName, Promise<FetchResult>>()
  readonly #onDemandFetches = new Set<ImageName>()

  constructor(context: ImageContext, inventory: ImageInventory) {
    this.#context = context
    this.#inventory = inventory
    this.#transfers = createImageTransfers(context, (name) => this.readLocal(name))
    context.rpc.handle(imageStoreRpc, async (from, { name }) => {
      const nowMs = context.clusterTime.nowMs()
      const own = await this.readLocal(name)
      const file = requireFound(
        own ?? (await this.fetch(name, nowMs, from)).file,
        'the image could not be downloaded',
      )
      // Write the file in two cases. If this node already had the image, writing it again postpones its
      // garbage collection. If `fetch` failed to store the image, `fetch` only logged the error, so write
      // again to report the error to the uploader.
      if (own !== null || !inventory.has(name)) await inventory.write(name, file, nowMs)
      return {}
    })
  }

  /**
   * Stores an image (sizes smallest first) and replicates it to `--cart-acks` nodes, at least two. It
   * succeeds with fewer copies if the other members are down or full.
   * @throws SoukError `too-large`, `disk-full`, or `no-primary` if this node may have been removed from the
   * cluster.
   */
  async add(sizes: readonly ImageSize[]): Promise<ImageUploadResult> {
    const { clusterTime, members, selfId } = this.#context
    if (members.isRemoved(selfId)) throw noPrimary('this node was removed from the cluster')
    const { name, file } = encodeImageFile(sizes)
    if (file.byteLength > imageSizeBytesMax)
      throw new SoukError(
        'too-large',
        withValues('the resized image must not exceed {count} bytes', { count: imageSizeBytesMax }),
      )
    await this.#inventory.write(name, file, clusterTime.nowMs())
    return { name, ...(await this.#replicate(name)) }
  }

  async #replicate(name: ImageName): Promise<Omit<ImageUploadResult, 'name'>> {
    const { clock, logger, members, failureDetector, selfId, nodeConfig } = this.#context
    const wanted = nodeConfig.cartAcks
    const endMs = clock.monotonicMs() + operationTimeoutMs
    const others = this.#rankPeers()
    const failed: MemberId[] = []
    let acks = 1
    // Send to one member at a time, to stop once there are enough copies. Anti-entropy reaches the others
    // later.
    while (acks < Math.max(replicasMin, wanted) && others.length > 0 && clock.monotonicMs() < endMs) {
      const member = others.shift() as MemberId
      try {
        await this.#transfers.push(member, name)
        acks += 1
      } catch (error) {
        rethrowUnexpected(error)
        if (error.code !== 'disk-full') failed.push(member)
        logger.debug({ member, reason: error.message }, 'failed to replicate a new image to a member')
      }
    }
    // Fail if this node has the only copy and may have been removed from the cluster. No peer would ever
    // fetch the image from a removed node. This node may not know of its removal yet, so a refusal by a live
    // peer counts as a sign of it.
    if (acks === 1 && (members.isRemoved(selfId) || failed.some((member) => failureDetector.alive(member))))
      throw noPrimary('no other member accepted the image; upload it again')
    if (acks < Math.min(wanted, members.list().length))
      logger.warn(
        { image: name, acks, wanted },
        'a new image has too few copies; the other members will fetch it when they can',
      )
    return { acks, wanted }
  }

  /**
   * Returns the smallest resolution at least `width` wide, or else the largest. Returns null if no member has
   * the image.
   */
  async size(name: ImageName, width: number): Promise<ImageSize | null> {
    const { imageStorage } = this.#context
    const own = await readSize(name, width, (start, sizeBytes) => imageStorage.read(name, start, sizeBytes))
    if (own !== null) return own
    const fetches = this.#onDemandFetches
    if (fetches.size >= fetchesMax && !fetches.has(name))
      throw overloaded('too many images are being fetched')
    fetches.add(name)
    const file = await this.file(name).finally(() => fetches.delete(name))
    if (file === null) return null
    return await readSize(name, width, async (start, sizeBytes) => file.subarray(start, start + sizeBytes))
  }

  /** Returns the image file from the local disk or a peer, or null if no member provides it. */
  async file(name: ImageName): Promise<Uint8Array | null> {
    return (await this.readLocal(name)) ?? (await this.fetch(name, this.#context.clusterTime.nowMs())).file
  }

  /**
   * Reads and verifies the local file. If it is missing, corrupt or unreadable, schedules a new fetch and
   * returns null.
   */
  async readLocal(name: ImageName): Promise<Uint8Array | null> {
    const { logger, imageStorage } = this.#context
    const wasKnown = this.#inventory.has(name)
    let reason: string
    try {
      const file = await imageStorage.read(name, 0, imageSizeBytesMax)
      if (file !== null && isValidImageFile(name, file)) return file
      reason = file === null ? 'missing' : 'damaged'
    } catch (error) {
      reason = String(error)
    }
    if (!wasKnown) return null
    logger.warn({ image: name, reason }, 'an image file is unusable; fetching it again')
    this.#inventory.discard(name)
    return null
  }

  /** Fetches an image from `source` or else any live member, and stores it if there is disk space. */
  async fetch(name: ImageName, neededAtMs: number, source?: MemberId): Promise<FetchResult> {
    return await this.#fetches.getOrInsertComputed(name, () =>
      this.#fetchFromPeers(name, neededAtMs, source).finally(() => this.#fetches.delete(name)),
    )
  }

  async #fetchFromPeers(name: ImageName, neededAtMs: number, source?: MemberId): Promise<FetchResult> {
    const { clock, logger } = this.#context
    const endMs = clock.monotonicMs() + operationTimeoutMs
    const denied = new Set<MemberId>()
    for (const member of source === undefined ? this.#rankPeers() : [source]) {
      if (clock.monotonicMs() > endMs) break
      const file = await this.#transfers.download(member, name)
      if (file === 'absent') denied.add(member)
      if (typeof file === 'string') continue
      // The image can still be served if the local disk is full.
      await this.#inventory.write(name, file, neededAtMs).catch((error: unknown) => {
        logger.warn({ image: name, reason: String(error) }, 'failed to store a fetched image')
      })
      return { file, isAbsent: false }
    }
    return { file: null, isAbsent: this.#rankPeers().every((member) => denied.has(member)) }
  }

  /** Returns the live peers in random order, those in other zones first and slow ones last. */
  #rankPeers(): MemberId[] {
    const { members, failureDetector, random, selfId } = this.#context
    const zone = members.get(selfId)?.zone
    const getGroup = (id: MemberId): number =>
      failureDetector.isSlow(id) ? 2 : Number(members.get(id)?.zone === zone)
    const ranked = failureDetector.livePeers().map((id) => ({ id, rank: random.next() + getGroup(id) }))
    return ranked.toSorted(ascending(({ rank }) => rank)).map(({ id }) => id)
  }
}
