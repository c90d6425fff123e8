import type { Backlog } from '#node/core/cluster/backlog.ts'
import { conflict, rethrowUnexpected } from '#util/errors.ts'
import type { CatalogVersion, MemberId } from '#util/ids.ts'
import { findImageNames, type ImageName } from '#util/image.ts'
import { CoalescedTask, Watermark, every, repeatingTask, yieldToEventLoop } from '#util/timing.ts'
import { nextWindow, type Transfer } from './fetch-window.ts'
import type { ImageService } from './images.ts'
import type { ImageContext, ImageInventory } from './inventory.ts'
import { unreferencedRetentionMs } from './maintenance.ts'
import { imageListRpc, imagesHeartbeat } from './messages.ts'
import { findReferences } from './references.ts'
import type { StoredImage } from './storage.ts'

/** Interval at which image replication retries failed requests and disk writes. */
const retryIntervalMs = 2_000
/**
 * How often to ask again for images that no live member had, because an operator may have restored the file.
 */
const retryAbsentIntervalMs = 600_000
const listOptions = { timeoutMs: 2_000, lane: 'bulk' } as const
/**
 * When a member is being removed, this node compares image lists with it. This is how long it then waits for
 * the missing images to be fetched. Must be shorter than the timeout of the request that asks for the
 * comparison.
 */
const catchUpTimeoutMs = 1_000
const checkFilesIntervalMs = 30_000
/**
 * Minimum interval between two reviews of missing images. A review checks whether the shop still refers to
 * images that no member has, and scans the whole catalog to do so.
 */
const reviewIntervalMs = 5_000
const productsLoggedMax = 20

/**
 * Progress in reading a peer's image list. `cursor` is how far the list has been read. `announced` is where
 * the list ended, according to the peer's heartbeat, at the start of the last read that reached the end.
 */
type Listing = { readonly cursor: string | null; readonly announced: string | undefined }

/**
 * Anti-entropy for images: fetches every image that a peer lists or the shop references, and reports the
 * backlog.
 */
export class ImageSync {
  readonly #context: ImageContext
  readonly #inventory: ImageInventory
  readonly #images: ImageService
  readonly #rounds: CoalescedTask
  readonly #listings = new Map<MemberId, Listing>()
  /**
   * The images to fetch. If an image is queued again while it is being fetched, a "not found" result does not
   * remove it from the queue.
   */
  readonly #wanted = new Map<ImageName, StoredImage>()
  /** Images that every live member has reported missing. */
  readonly #absent = new Map<ImageName, StoredImage>()
  /**
   * The last catalog version that was searched for image references. Null if the whole catalog must be
   * searched.
   */
  #scanned: CatalogVersion | null = null
  /** Counts installed snapshots, so that a running catalog scan can detect that the catalog was replaced. */
  #replacements = 0
  /**
   * The catalog version at which the missing images (`#absent`) were last checked for references. Null if
   * more have gone missing since.
   */
  #reviewed: CatalogVersion | null = null
  #reviewedAtMs = -Infinity
  /** Counts the image sync rounds that ended with nothing left to fetch. */
  #completeRounds = 0
  readonly #caughtUp: Watermark
  #loggedCount = 0
  #window = 1
  #isReportedBehind = false

  constructor(context: ImageContext, inventory: ImageInventory, images: ImageService) {
    this.#context = context
    this.#inventory = inventory
    this.#images = images
    this.#rounds = new CoalescedTask(context.clock, () => this.#runRound())
    this.#caughtUp = new Watermark(context.clock, () => this.#completeRounds)
    context.fields.provide(imagesHeartbeat, () => {
      this.#isReportedBehind = this.#isBehind()
      const imageCursor = inventory.cursor()
      return imageCursor === null ? {} : { imageCursor }
    })
    const data = { kind: 'images', label: 'images', handOff: 'pull' } as const
    context.replication.register(data, {
      backlog: () => this.#backlog(),
      compareWith: (member) => this.#compareWith(member),
    })
    context.rpc.handle(imageListRpc, async (_from, { after }) => {
      await inventory.load()
      return inventory.page(after)
    })
  }

  start(): void {
    const { catalogReplicator, clock, members, failureDetector, shop } = this.#context
    const wake = (): void => {
      if (this.#isBehind() || this.#isReviewDue()) this.#rounds.schedule()
    }
    shop.replaced.on(() => {
      this.#scanned = null
      this.#replacements += 1
      wake()
    })
    this.#inventory.lost.on((image) => {
      this.#want(image)
      wake()
    })
    this.#inventory.added.on((name) => this.#absent.delete(name))
    failureDetector.changed.on((_member, isAlive) => {
      if (isAlive) this.#retryAbsent()
      wake()
    })
    members.changed.on(() => {
      for (const id of this.#listings.keys()) if (members.get(id) === null) this.#listings.delete(id)
      this.#retryAbsent()
      wake()
    })
    catalogReplicator.changed.on(() => {
      // Scan the new catalog version for images at once. This node reports that it is behind while a version
      // is unscanned, which would be misleading for a change that adds no images.
      if (this.#scanned === catalogReplicator.state().version - 1) this.#scanVersion(this.#scanned + 1)
      wake()
    })
    failureDetector.received.on((_message, from) => {
      if (this.#hasNewImages(from) || (this.#isReportedBehind && !this.#isBehind())) this.#rounds.schedule()
    })
    every(clock, retryIntervalMs, wake)
    every(clock, retryAbsentIntervalMs, () => this.#retryAbsent())
    const checkFiles = (): Promise<void> => this.#inventory.checkFiles()
    repeatingTask(this.#context, checkFilesIntervalMs, checkFiles, 'failed to read the image directory')
    wake()
  }

  /** Returns all images on this node or any live member, referenced or not, for a backup. */
  async listAll(): Promise<Set<ImageName>> {
    await this.#inventory.load()
    await this.#listPeers(this.#context.failureDetector.livePeers())
    const names = new Set(this.#wanted.keys())
    for (const { name } of this.#inventory.all()) names.add(name)
    return names
  }

  #backlog(): Omit<Backlog, 'kind'> {
    const isReviewed = this.#reviewed !== null
    const pending = this.#wanted.size + (isReviewed ? 0 : this.#absent.size)
    const total = this.#inventory.count + this.#wanted.size + this.#absent.size
    return { pending, total, unavailable: isReviewed ? this.#absent.size : 0, isBehind: this.#isBehind() }
  }

  #isBehind(): boolean {
    const { catalogReplicator, failureDetector } = this.#context
    return (
      this.#scanned !== catalogReplicator.state().version ||
      this.#wanted.size > 0 ||
      (this.#absent.size > 0 && this.#reviewed === null) ||
      failureDetector.livePeers().some((id) => failureDetector.get(id) === null || this.#hasNewImages(id))
    )
  }

  #hasNewImages(member: MemberId): boolean {
    const announced = imagesHeartbeat.read(this.#context.failureDetector.get(member) ?? {}).imageCursor
    const listing = this.#listings.get(member)
    return announced !== undefined && announced !== listing?.announced && announced !== listing?.cursor
  }

  #want(image: StoredImage): void {
    this.#absent.delete(image.name)
    if (!this.#inventory.has(image.name)) this.#wanted.set(image.name, { ...image })
  }

  #retryAbsent(): void {
    for (const image of this.#absent.values()) this.#want(image)
  }

  async #compareWith(member: MemberId): Promise<void> {
    if (!this.#context.failureDetector.alive(member)) throw conflict('the member is unreachable')
    await this.#inventory.checkFiles()
    await this.#list(member)
    // Wait for the newly listed images to be fetched. Otherwise, under steady uploads, this node would always
    // report a backlog after a comparison.
    this.#rounds.schedule()
    await this.#caughtUp.reached(this.#completeRounds + 1, catchUpTimeoutMs)
  }

  async #runRound(): Promise<void> {
    const { clock, logger, failureDetector } = this.#context
    try {
      await this.#inventory.load()
      await this.#listPeers(failureDetector.livePeers().filter((id) => this.#hasNewImages(id)))
      await this.#scanCatalog()
      if (await this.#fetchWindow()) return this.#rounds.schedule()
      if (this.#isReviewDue()) await this.#review()
      if (clock.isStopped || this.#isBehind()) return
      this.#completeRounds += 1
      this.#caughtUp.notify()
      if (this.#isReportedBehind) failureDetector.announce()
    } catch (error) {
      if (!clock.isStopped) logger.error({ error: String(error) }, 'failed to synchronize images')
    }
  }

  async #listPeers(peers: readonly MemberId[]): Promise<void> {
    const lists = peers.map((member) =>
      this.#list(member).catch((error: unknown) => {
        rethrowUnexpected(error)
        this.#context.logger.debug({ member, reason: error.message }, 'failed to list the images of a member')
      }),
    )
    await Promise.all(lists)
  }

  async #list(member: MemberId): Promise<void> {
    const { clusterTime, rpc, failureDetector } = this.#context
    const announced = imagesHeartbeat.read(failureDetector.get(member) ?? {}).imageCursor
    for (let isLast = false; !isLast;) {
      const before = this.#listings.get(member)
      const request = { after: before?.cursor ?? null }
      const page = await rpc.request(member, imageListRpc, request, listOptions)
      // Skip images that have been unreferenced for longer than the retention period. Otherwise this node
      // would fetch an image that it has garbage-collected from a peer that still has it.
      const expiredBeforeMs = clusterTime.persistedMs() - unreferencedRetentionMs
      for (const image of page.images)
        if (image.neededAtMs >= expiredBeforeMs || this.#absent.has(image.name)) this.#want(image)
      isLast = page.isLast
      this.#listings.set(member, { cursor: page.cursor, announced: isLast ? announced : before?.announced })
    }
  }

  /**
   * Queues the images that one catalog version references. Falls back to a full scan if the version is not
   * retained.
   */
  #scanVersion(version: CatalogVersion): void {
    const { clusterTime, shop } = this.#context
    const text = shop.versions.text(version)
    for (const name of findImageNames(text ?? '')) this.#want({ name, neededAtMs: clusterTime.nowMs() })
    this.#scanned = text === null ? null : version
  }

  async #scanCatalog(): Promise<void> {
    const { catalogReplicator, clock, clusterTime } = this.#context
    while (this.#scanned !== null && this.#scanned < catalogReplicator.state().version) {
      this.#scanVersion(this.#scanned + 1)
      await yieldToEventLoop(clock)
    }
    const { version } = catalogReplicator.state()
    if (this.#scanned === version) return
    const replacements = this.#replacements
    for await (const { name } of findReferences(this.#context))
      this.#want({ name, neededAtMs: clusterTime.nowMs() })
    if (replacements === this.#replacements) this.#scanned = version
  }

  /**
   * Fetches the next batch of queued images concurrently. Returns true if at least one was stored or found
   * missing on every live member.
   */
  async #fetchWindow(): Promise<boolean> {
    const { clock } = this.#context
    const images = [...this.#wanted.values().take(this.#window)]
    if (images.length === 0) return false
    const startedAtMs = clock.monotonicMs()
    const attempts = images.map(async (image): Promise<Transfer[]> => {
      const sizeBytes = await this.#fetch(image)
      return sizeBytes === null ? [] : [{ sizeBytes, durationMs: clock.monotonicMs() - startedAtMs }]
    })
    const transfers = (await Promise.all(attempts)).flat()
    this.#window = nextWindow(transfers)
    return transfers.length > 0
  }

  /**
   * Fetches a queued image and returns the bytes transferred. On failure, queues it again and returns null.
   */
  async #fetch(image: StoredImage): Promise<number | null> {
    const { name, neededAtMs } = image
    if (!this.#inventory.has(name) && (await this.#images.readLocal(name)) !== null)
      this.#inventory.adopt(name)
    const result = this.#inventory.has(name) ? null : await this.#images.fetch(name, neededAtMs)
    const latest = this.#wanted.get(name) ?? image
    this.#wanted.delete(name)
    if (this.#inventory.has(name)) return result?.file?.byteLength ?? 0
    if (result?.isAbsent && latest === image) {
      this.#absent.set(name, image)
      this.#reviewed = null
      return 0
    }
    this.#wanted.set(name, latest)
    return result?.isAbsent ? 0 : null
  }

  #isReviewDue(): boolean {
    const { catalogReplicator, clock } = this.#context
    if (this.#absent.size === 0) return false
    if (this.#reviewed === null) return true
    const hasChanged = this.#reviewed !== catalogReplicator.state().version
    return hasChanged && clock.monotonicMs() - this.#reviewedAtMs >= reviewIntervalMs
  }

  /**
   * Reviews the images that no live member has. If all members are up, forgets the unreferenced ones and logs
   * a warning about the rest.
   */
  async #review(): Promise<void> {
    const { catalogReplicator, clock, failureDetector, logger, members } = this.#context
    const { version } = catalogReplicator.state()
    const referenced = new Set<ImageName>()
    const products = new Set<string>()
    for await (const { name, readOwner } of findReferences(this.#context)) {
      if (!this.#absent.has(name)) continue
      referenced.add(name)
      if (products.size < productsLoggedMax) products.add(readOwner())
    }
    const areAllAlive = failureDetector.livePeers().length >= members.list().length - 1
    for (const name of this.#absent.keys())
      if (areAllAlive && !referenced.has(name)) this.#absent.delete(name)
    this.#reviewed = version
    this.#reviewedAtMs = clock.monotonicMs()
    if (areAllAlive && referenced.size > 0 && referenced.size !== this.#loggedCount)
      logger.warn(
        { images: referenced.size, products: [...products] },
        'some referenced images are missing from all members; upload them again or remove them',
      )
    if (areAllAlive) this.#loggedCount = referenced.size
  }
}
