import type { Core } from '#node/core/core.ts'
import type { CatalogReplicator } from '#node/shop/catalog/replicator.ts'
import type { CatalogRows } from '#node/shop/catalog/rows.ts'
import { Emitter } from '#util/emitter.ts'
import type { ImageName } from '#util/image.ts'
import { yieldToEventLoop } from '#util/timing.ts'
import { imagesPerPageMax } from './messages.ts'
import type { StoredImage, ImageStorage } from './storage.ts'

/** What this module's services depend on. */
export type ImageContext = Core<CatalogRows> & {
  readonly imageStorage: ImageStorage
  readonly catalogReplicator: CatalogReplicator
}

/** Images that `checkFiles` looks up in the directory listing before it yields to the event loop. */
const checksPerTick = 2_000

/** A page of a member's image list. `cursor` selects the next page. */
export type ImagePage = { images: StoredImage[]; cursor: string; isLast: boolean }

/**
 * Tracks the images on this node's disk. All writes and deletions go through it. Images are listed in arrival
 * order, so peers can page through them incrementally.
 */
export class ImageInventory {
  readonly #context: ImageContext
  readonly #neededAtMs = new Map<ImageName, number>()
  readonly #arrivals: ImageName[] = []
  #loading: Promise<void> | null = null
  #checking: Promise<void> | null = null
  /** Emitted when a new image is stored. */
  readonly added = new Emitter<[name: ImageName]>()
  /** Emitted when an image's file is found to be missing or corrupt. */
  readonly lost = new Emitter<[image: StoredImage]>()

  constructor(context: ImageContext) {
    this.#context = context
  }

  /**
   * Reads the list of images from disk, on the first call only. After a disk error, the next call tries
   * again.
   */
  async load(): Promise<void> {
    this.#loading ??= this.#read().catch((error: unknown) => {
      this.#loading = null
      throw error
    })
    await this.#loading
  }

  async #read(): Promise<void> {
    for await (const { name, neededAtMs } of this.#context.imageStorage.list()) this.#add(name, neededAtMs)
  }

  #add(name: ImageName, neededAtMs: number): void {
    const isNew = !this.has(name)
    this.#neededAtMs.set(name, neededAtMs)
    if (!isNew) return
    this.#arrivals.push(name)
    this.added.emit(name)
  }

  get count(): number {
    return this.#neededAtMs.size
  }

  has(name: ImageName): boolean {
    return this.#neededAtMs.has(name)
  }

  /** Iterates over all images, including those added during the iteration. */
  *all(): Generator<StoredImage> {
    for (const [name, neededAtMs] of this.#neededAtMs) yield { name, neededAtMs }
  }

  /** Returns the cursor after the newest image, or null if none has arrived. */
  cursor(): string | null {
    return this.#arrivals.length === 0 ? null : `${this.#context.incarnationId}:${this.#arrivals.length}`
  }

  /**
   * Returns the images that arrived after `cursor`. A cursor from before this node's restart starts at the
   * beginning.
   */
  page(cursor: string | null): ImagePage {
    const prefix = `${this.#context.incarnationId}:`
    const start = cursor?.startsWith(prefix) ? Number(cursor.slice(prefix.length)) || 0 : 0
    const end = Math.min(this.#arrivals.length, start + imagesPerPageMax)
    const images = this.#arrivals.slice(start, end).flatMap((name) => {
      const neededAtMs = this.#neededAtMs.get(name)
      return neededAtMs === undefined ? [] : [{ name, neededAtMs }]
    })
    return { images, cursor: `${prefix}${end}`, isLast: end === this.#arrivals.length }
  }

  /**
   * Stores an image durably.
   * @throws SoukError `disk-full`.
   */
  async write(name: ImageName, file: Uint8Array, neededAtMs: number): Promise<void> {
    await this.#context.imageStorage.write(name, file, neededAtMs)
    this.#add(name, neededAtMs)
  }

  /** Registers an intact file that was found on disk, for example after a transient read error. */
  adopt(name: ImageName): void {
    if (!this.has(name)) this.#add(name, this.#context.clusterTime.nowMs())
  }

  async markNeeded(name: ImageName, atMs: number): Promise<void> {
    await this.#context.imageStorage.markNeeded(name, atMs)
    if (this.has(name)) this.#add(name, atMs)
  }

  async delete(name: ImageName): Promise<void> {
    this.#neededAtMs.delete(name)
    await this.#context.imageStorage.delete(name)
  }

  /** Unregisters an image whose file is missing or corrupt, and emits `lost`. */
  discard(name: ImageName): void {
    const neededAtMs = this.#neededAtMs.get(name)
    if (neededAtMs === undefined) return
    this.#neededAtMs.delete(name)
    this.lost.emit({ name, neededAtMs })
  }

  /** Discards images whose files were deleted externally. Concurrent calls share one check. */
  async checkFiles(): Promise<void> {
    this.#checking ??= this.#check().finally(() => (this.#checking = null))
    await this.#checking
  }

  async #check(): Promise<void> {
    const { clock, logger, imageStorage } = this.#context
    await this.load()
    // Check only the images stored so far, because the directory scan may miss those that arrive during it.
    const arrived = this.#arrivals.length
    const present = new Set<string>()
    for await (const name of imageStorage.names()) present.add(name)
    let count = 0
    for (let start = 0; start < arrived; start += checksPerTick) {
      if (start > 0) await yieldToEventLoop(clock)
      const names = this.#arrivals.slice(start, Math.min(arrived, start + checksPerTick))
      const gone = names.filter((name) => this.has(name) && !present.has(name))
      for (const name of gone) this.discard(name)
      count += gone.length
    }
    if (count > 0) logger.warn({ count }, 'image files are missing; fetching them again')
  }
}
