/**
 * The wire format of snapshots: the magic `soukcop1`, then per block a 4-byte big-endian length and a zstd
 * frame of at most 1 MiB of data, then a zero length. Catalogs compress to about a fifth.
 */

import { constants, zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { SoukError, conflict } from '#util/errors.ts'
import { asBuffer } from '#util/streams.ts'

const magic = Buffer.from('soukcop1')
/**
 * The uncompressed size of a block. It is below `MALLOC_MMAP_THRESHOLD_`. At or above that threshold, the
 * kernel would have to map and clear new pages for each block.
 */
export const blockSizeBytes = 512 * 1024
/** The largest block that the format allows. It bounds decompression, against zip bombs. */
const blockSizeBytesMax = 1024 * 1024
const lengthSizeBytes = 4
/** Level 1 compresses about 400 MB/s, and higher levels gain little. The checksum detects corruption. */
const zstdOptions = {
  // Make zlib's output chunk as large as a block, so that it needn't join several chunks into one frame. The
  // chunk's unused pages cost no physical memory.
  chunkSize: blockSizeBytes,
  params: { [constants.ZSTD_c_compressionLevel]: 1, [constants.ZSTD_c_checksumFlag]: 1 },
}

/** Creates the `conflict` error for a rejected snapshot. */
export function snapshotRejected(reason: string): SoukError {
  return conflict(`the snapshot is rejected: ${reason}`)
}

function length(sizeBytes: number): Buffer {
  const bytes = Buffer.alloc(lengthSizeBytes)
  bytes.writeUInt32BE(sizeBytes)
  return bytes
}

/**
 * Compresses blocks of at most `blockSizeBytes` into the snapshot format. Parts of a snapshot can be
 * compressed separately and then concatenated, if each says whether it is the first and the last.
 */
export function* compressBlocks(
  blocks: Iterable<Uint8Array>,
  { isFirst = true, isLast = true } = {},
): Generator<Uint8Array> {
  if (isFirst) yield magic
  for (const block of blocks) {
    const frame = zstdCompressSync(block, { ...zstdOptions, pledgedSrcSize: block.byteLength })
    yield length(frame.length)
    yield frame
  }
  if (isLast) yield length(0)
}

function decompressFrame(frame: Uint8Array): Buffer {
  try {
    // Make the output chunk one byte larger than a block. Then zlib neither allocates a second chunk nor
    // copies the result.
    return zstdDecompressSync(frame, { chunkSize: blockSizeBytes + 1, maxOutputLength: blockSizeBytesMax })
  } catch (error) {
    throw snapshotRejected(`a block can't be decompressed (${String(error)})`)
  }
}

/**
 * Decompresses a snapshot into blocks. `read` may return fewer bytes than requested only at the end.
 * @throws `conflict` if the input is truncated or corrupt.
 */
export function* decompressBlocks(read: (sizeBytes: number) => Uint8Array): Generator<Uint8Array> {
  const exactly = (sizeBytes: number): Buffer => {
    const bytes = read(sizeBytes)
    if (bytes.byteLength < sizeBytes) throw snapshotRejected('it is truncated')
    return asBuffer(bytes)
  }
  if (!exactly(magic.length).equals(magic)) throw snapshotRejected('it has an unknown format')
  for (;;) {
    const sizeBytes = exactly(lengthSizeBytes).readUInt32BE(0)
    if (sizeBytes === 0) return
    // Reject an impossible length: even an incompressible block never compresses to twice its size.
    if (sizeBytes > 2 * blockSizeBytesMax) throw snapshotRejected('it has a block of impossible size')
    yield decompressFrame(exactly(sizeBytes))
  }
}

/** Splits a buffer into blocks of `blockSizeBytes`. */
export function* splitIntoBlocks(bytes: Uint8Array): Generator<Uint8Array> {
  for (let offset = 0; offset < bytes.byteLength; offset += blockSizeBytes)
    yield bytes.subarray(offset, offset + blockSizeBytes)
}

/** Adapts arbitrarily sized chunks to the `read` function of `decompressBlocks`. */
export function createChunkReader(pieces: Iterable<Uint8Array>): (sizeBytes: number) => Uint8Array {
  const iterator = pieces[Symbol.iterator]()
  let rest: Uint8Array = new Uint8Array(0)
  return (sizeBytes) => {
    const taken: Uint8Array[] = []
    for (let missing = sizeBytes; missing > 0; missing -= taken.at(-1)?.byteLength ?? 0) {
      while (rest.byteLength === 0) {
        const next = iterator.next()
        if (next.done) return Buffer.concat(taken)
        rest = next.value
      }
      taken.push(rest.subarray(0, missing))
      rest = rest.subarray(missing)
    }
    return taken.length === 1 ? (taken[0] as Uint8Array) : Buffer.concat(taken)
  }
}
