import type { PictureName } from './picture.ts'

export type KeptPicture = { readonly name: PictureName; readonly neededAtMs: number }

/** Where a node has its pictures: a directory of files, or memory in the simulator. */
export interface PictureDisk {
  /** Gives fewer bytes at the end of the file, and null without a file. */
  read(name: PictureName, start: number, sizeBytes: number): Promise<Uint8Array | null>
  /** The file is there whole or not at all, also after a power cut. Fault `disk-full`. */
  write(name: PictureName, file: Uint8Array, neededAtMs: number): Promise<void>
  /** All of them, with the time when each was needed last. */
  list(): AsyncIterable<KeptPicture>
  /** Yields the names of all files. Much cheaper than `list`. */
  names(): AsyncIterable<string>
  markNeeded(name: PictureName, atMs: number): Promise<void>
  delete(name: PictureName): Promise<void>
}
