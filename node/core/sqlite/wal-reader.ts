import { OpenFile } from './files.ts'

const headerSizeBytes = 32
const frameHeaderSizeBytes = 24

/** Follows the frames of a write-ahead log (https://sqlite.org/fileformat2.html, section 4.1). */
export class WriteAheadLogReader {
  readonly #file: OpenFile
  /**
   * The salt in the WAL's header. It changes whenever SQLite starts to overwrite the WAL from its beginning.
   */
  #salt: Buffer = Buffer.alloc(0)
  /** The end of the last commit that was read. */
  #offset = headerSizeBytes

  constructor(path: string) {
    this.#file = new OpenFile(path)
  }

  /**
   * Returns the numbers of the database pages that were written to the WAL since the last call. If the WAL
   * was restarted since then, returns only the pages written after the restart.
   */
  readNewPageNumbers(): number[] {
    const header = this.#file.read(0, headerSizeBytes)
    if (header.length < headerSizeBytes) return []
    const salt = header.subarray(16, 24)
    if (!salt.equals(this.#salt)) this.#offset = headerSizeBytes
    this.#salt = salt
    const frameSizeBytes = frameHeaderSizeBytes + header.readUInt32BE(8)
    const pages: number[] = []
    for (let offset = this.#offset; ; offset += frameSizeBytes) {
      const frame = this.#file.read(offset, frameHeaderSizeBytes)
      if (!frame.subarray(8, 16).equals(salt)) return pages
      pages.push(frame.readUInt32BE(0))
      // Advance the saved offset only past commits. Frames after the last commit were rolled back and will be
      // overwritten, so the next call must read them again.
      const isCommit = frame.readUInt32BE(4) !== 0
      if (isCommit) this.#offset = offset + frameSizeBytes
    }
  }

  close(): void {
    this.#file.close()
  }
}
