import type { ImageName } from '#util/image.ts'

/** An image on disk, and when it was last known to be referenced. */
export type StoredImage = { readonly name: ImageName; readonly neededAtMs: number }

/** Storage for image files: a directory in production, memory in the simulator. */
export interface ImageStorage {
  /** Reads a byte range, which is shorter at the end of the file. Returns null if the file does not exist. */
  read(name: ImageName, start: number, sizeBytes: number): Promise<Uint8Array | null>
  /**
   * Writes a file atomically and durably.
   * @throws SoukError `disk-full`
   */
  write(name: ImageName, file: Uint8Array, neededAtMs: number): Promise<void>
  /** Yields every image with the time when it was last referenced. */
  list(): AsyncIterable<StoredImage>
  /** Yields the names of all files. Much cheaper than `list`. */
  names(): AsyncIterable<string>
  markNeeded(name: ImageName, atMs: number): Promise<void>
  delete(name: ImageName): Promise<void>
}
