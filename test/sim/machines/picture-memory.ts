import type { KeptPicture, PictureDisk } from '../../../node/pictures/disk.ts'
import type { PictureName } from '../../../node/pictures/picture.ts'

/** The pictures of a simulated machine. They outlive its processes. */
export class PictureMemory implements PictureDisk {
  readonly files = new Map<PictureName, { file: Uint8Array; neededAtMs: number }>()
  /** Resolves when a write is done. Replace it to simulate a slow disk. */
  writing: () => Promise<void> = () => Promise.resolve()

  async read(name: PictureName, start: number, sizeBytes: number): Promise<Uint8Array | null> {
    return this.files.get(name)?.file.slice(start, start + sizeBytes) ?? null
  }

  async write(name: PictureName, file: Uint8Array, neededAtMs: number): Promise<void> {
    await this.writing()
    this.files.set(name, { file: file.slice(), neededAtMs })
  }

  async *list(): AsyncGenerator<KeptPicture> {
    yield* Array.from(this.files, ([name, { neededAtMs }]) => ({ name, neededAtMs }))
  }

  async *names(): AsyncGenerator<string> {
    yield* this.files.keys()
  }

  async markNeeded(name: PictureName, atMs: number): Promise<void> {
    const kept = this.files.get(name)
    if (kept !== undefined) kept.neededAtMs = atMs
  }

  async delete(name: PictureName): Promise<void> {
    this.files.delete(name)
  }
}
