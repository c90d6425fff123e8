/** Knows which images are on this node's disk, and lists them for peers. All writes and deletions go through it. */
import { Signal } from '../kit/signal.ts'
import { nextTurn } from '../kit/waits.ts'
import type { PictureContext } from './context.ts'
import type { KeptPicture } from './disk.ts'
import { imagesPerPageMax } from './messages.ts'
import type { PictureName } from './picture.ts'

/** Images that `checkFiles` compares in one turn of the event loop. */
const checksPerTurn = 2_000

/** A part of the list of a member's images. `cursor` continues after it. */
export type ImagePage = { images: KeptPicture[]; cursor: string; isLast: boolean }

/** The images on the disk, in the order in which they arrived since the node started. So a peer lists each image once. */
export class ImageInventory {
  readonly #context: PictureContext
  readonly #neededAtMs = new Map<PictureName, number>()
  readonly #arrivals: PictureName[] = []
  #loading: Promise<void> | null = null
  #checking: Promise<void> | null = null
  /** An image that was not on the disk is there now. */
  readonly added = new Signal<[name: PictureName]>()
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
    const isNew = !this.has(name)
    this.#neededAtMs.set(name, neededAtMs)
    if (!isNew) return
    this.#arrivals.push(name)
    this.added.tell(name)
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

  /** Discards the images whose files somebody has deleted. Concurrent calls share one check. */
  async checkFiles(): Promise<void> {
    this.#checking ??= this.#check().finally(() => (this.#checking = null))
    await this.#checking
  }

  async #check(): Promise<void> {
    const { clock, logger, pictureDisk } = this.#context
    await this.load()
    // An image that arrives while the directory is read may be absent from the result.
    const arrived = this.#arrivals.length
    const present = new Set<string>()
    for await (const name of pictureDisk.names()) present.add(name)
    let count = 0
    for (let start = 0; start < arrived; start += checksPerTurn) {
      if (start > 0) await nextTurn(clock)
      const names = this.#arrivals.slice(start, Math.min(arrived, start + checksPerTurn))
      const gone = names.filter((name) => this.has(name) && !present.has(name))
      for (const name of gone) this.discard(name)
      count += gone.length
    }
    if (count > 0) logger.warn({ count }, 'image files are missing; fetching them again')
  }
}
