/** Knows which images are on this node's disk, and lists them for peers. All writes and deletions go through it. */
import { Signal } from '../kit/signal.ts'
import type { PictureContext } from './context.ts'
import type { KeptPicture } from './disk.ts'
import { imagesPerPageMax } from './messages.ts'
import type { PictureName } from './picture.ts'

/** A part of the list of a member's images. `cursor` continues after it. */
export type ImagePage = { images: KeptPicture[]; cursor: string; isLast: boolean }

/** The images on the disk, in the order in which they arrived since the node started. So a peer lists each image once. */
export class ImageInventory {
  readonly #context: PictureContext
  readonly #neededAtMs = new Map<PictureName, number>()
  readonly #arrivals: PictureName[] = []
  #loading: Promise<void> | null = null
  /** The file of an image turned out to be missing or damaged. */
  readonly lost = new Signal<[image: KeptPicture]>()

  constructor(context: PictureContext) {
    this.#context = context
  }

  /** Reads the directory, once. Rejects if the disk fails; the next call tries again. */
  async load(): Promise<void> {
    this.#loading ??= this.#read().catch((error: unknown) => {
      this.#loading = null
      throw error
    })
    await this.#loading
  }

  async #read(): Promise<void> {
    for await (const { name, neededAtMs } of this.#context.pictureDisk.list()) this.#add(name, neededAtMs)
  }

  #add(name: PictureName, neededAtMs: number): void {
    if (!this.#neededAtMs.has(name)) this.#arrivals.push(name)
    this.#neededAtMs.set(name, neededAtMs)
  }

  get count(): number {
    return this.#neededAtMs.size
  }

  has(name: PictureName): boolean {
    return this.#neededAtMs.has(name)
  }

  /** Iterates over the images, including those that arrive meanwhile. */
  *all(): Generator<KeptPicture> {
    for (const [name, neededAtMs] of this.#neededAtMs) yield { name, neededAtMs }
  }

  /** Returns the cursor after the newest image; null if there has been none. */
  cursor(): string | null {
    return this.#arrivals.length === 0 ? null : `${this.#context.life}:${this.#arrivals.length}`
  }

  /** Returns the images that arrived after `cursor`. A cursor from before this node's start lists from the beginning. */
  page(cursor: string | null): ImagePage {
    const prefix = `${this.#context.life}:`
    const start = cursor?.startsWith(prefix) === true ? Number(cursor.slice(prefix.length)) || 0 : 0
    const end = Math.min(this.#arrivals.length, start + imagesPerPageMax)
    const images = this.#arrivals.slice(start, end).flatMap((name) => {
      const neededAtMs = this.#neededAtMs.get(name)
      return neededAtMs === undefined ? [] : [{ name, neededAtMs }]
    })
    return { images, cursor: `${prefix}${end}`, isLast: end === this.#arrivals.length }
  }

  /** Stores an image durably. @throws Fault `disk-full`. */
  async write(name: PictureName, file: Uint8Array, neededAtMs: number): Promise<void> {
    await this.#context.pictureDisk.write(name, file, neededAtMs)
    this.#add(name, neededAtMs)
  }

  /** Counts an intact file that was found on the disk, for example after a transient read error. */
  adopt(name: PictureName): void {
    if (!this.has(name)) this.#add(name, this.#context.logTime.nowMs())
  }

  async markNeeded(name: PictureName, atMs: number): Promise<void> {
    await this.#context.pictureDisk.markNeeded(name, atMs)
    if (this.has(name)) this.#add(name, atMs)
  }

  async delete(name: PictureName): Promise<void> {
    this.#neededAtMs.delete(name)
    await this.#context.pictureDisk.delete(name)
  }

  /** Stops counting an image whose file is missing or damaged, and emits `lost`. */
  discard(name: PictureName): void {
    const neededAtMs = this.#neededAtMs.get(name)
    if (neededAtMs === undefined) return
    this.#neededAtMs.delete(name)
    this.lost.tell({ name, neededAtMs })
  }

  /** Discards the images whose files somebody has deleted. */
  async checkFiles(): Promise<void> {
    await this.load()
    // An image that arrives while the directory is read may be absent from the result.
    const arrived = this.#arrivals.length
    const present = await this.#context.pictureDisk.names()
    const recent = new Set(this.#arrivals.slice(arrived))
    const gone = [...this.#neededAtMs.keys()].filter((name) => !present.has(name) && !recent.has(name))
    if (gone.length > 0)
      this.#context.logger.warn({ count: gone.length }, 'image files are missing; fetching them again')
    for (const name of gone) this.discard(name)
  }
}
