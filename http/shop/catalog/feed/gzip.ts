/**
 * Joins separately compressed texts into a single gzip member (RFC 1952), as pigz does. Concatenating whole
 * gzip members would be simpler, but some clients read only the first.
 */

import { constants, crc32, deflateRawSync, inflateRawSync } from 'node:zlib'

/**
 * A compressed text: deflate blocks that end on a byte boundary and do not end the stream, so chunks can be
 * concatenated.
 */
export type Chunk = {
  readonly deflated: Uint8Array
  /** The size of the text. */
  readonly sizeBytes: number
  /**
   * The CRC-32 of the text, XORed with the CRC-32 of the same number of zero bytes. Because a CRC is linear,
   * `joinGzip` can use it to extend a running CRC without having the text.
   */
  readonly crcDelta: number
}

const options = { level: 3, finishFlush: constants.Z_SYNC_FLUSH }
/**
 * The gzip header: the magic number and the compression method (deflate), with no flags, no timestamp and an
 * unknown operating system.
 */
const header = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff)
const emptyFinalBlock = Uint8Array.of(3, 0)
/**
 * How many chunks are joined into one socket write. A chunk has only a few kilobytes, and copying them is
 * cheaper than writing each.
 */
const chunksPerWrite = 16
const zeros = new Uint8Array(32 * 1024)

function extendByZeros(crc: number, sizeBytes: number): number {
  let extended = crc
  for (let left = sizeBytes; left > 0; left -= zeros.length)
    extended = crc32(zeros.subarray(0, left), extended)
  return extended
}

/** Compresses a text. 100 kB take about a millisecond. */
export function toChunk(text: string): Chunk {
  const bytes = Buffer.from(text)
  return {
    // Copy the bytes. zlib returns a view of a larger buffer, which would otherwise stay in memory as long as
    // the chunk.
    deflated: new Uint8Array(deflateRawSync(bytes, options)),
    sizeBytes: bytes.length,
    crcDelta: crc32(bytes) ^ extendByZeros(0, bytes.length),
  }
}

/** Returns a chunk's text in UTF-8. */
export function inflateChunk({ deflated, sizeBytes }: Chunk): Uint8Array {
  return inflateRawSync(deflated, { ...options, chunkSize: sizeBytes + constants.Z_MIN_CHUNK })
}

/** Yields the texts of the chunks as a gzip file. */
export async function* joinGzip(chunks: AsyncIterable<Chunk>): AsyncGenerator<Uint8Array> {
  let crc = 0
  let totalBytes = 0
  const unsent: Uint8Array[] = [header]
  for await (const { deflated, sizeBytes, crcDelta } of chunks) {
    crc = (extendByZeros(crc, sizeBytes) ^ crcDelta) >>> 0
    totalBytes += sizeBytes
    if (unsent.push(deflated) >= chunksPerWrite) yield Buffer.concat(unsent.splice(0))
  }
  const trailer = Buffer.alloc(8)
  trailer.writeUInt32LE(crc)
  trailer.writeUInt32LE(totalBytes >>> 0, 4)
  yield Buffer.concat([...unsent, emptyFinalBlock, trailer])
}
