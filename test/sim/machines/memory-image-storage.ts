import type { StoredImage, ImageStorage } from '#node/shop/images/storage.ts'
import type { ImageName } from '#util/image.ts'

/** In-memory image storage of a simulated host, which survives restarts. */
export class MemoryImageStorage implements ImageStorage {
  readonly files = new Map<ImageName, { file: Uint8Array; neededAtMs: number }>()
  /** Resolves when a write is done. Replace it to simulate a slow disk. */
  writing: () => Promise<void> = () => Promise.resolve()

  async read(name: ImageName, start: number, sizeBytes: number): Promise<Uint8Array | null> {
    return this.files.get(name)?.file.slice(start, start + sizeBytes) ?? null
  }

  async write(name: ImageName, file: Uint8Array, neededAtMs: number): Promise<void> {
    await this.writing()
    this.files.set(name, { file: file.slice(), neededAtMs })
  }

  async *list(): AsyncGenerator<StoredImage> {
    yield* Array.from(this.files, ([name, { neededAtMs }]) => ({ name, neededAtMs }))
  }

  async *names(): AsyncGenerator<string> {
    yield* this.files.keys()
  }

  async markNeeded(name: ImageName, atMs: number): Promise<void> {
    const stored = this.files.get(name)
    if (stored !== undefined) stored.neededAtMs = atMs
  }

  async delete(name: ImageName): Promise<void> {
    this.files.delete(name)
  }
}
