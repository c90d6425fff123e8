import { setImmediate as nextTurn } from 'node:timers/promises'

/** A file of an archive. */
export type ZipEntry = {
  readonly name: string
  readonly input: string | Uint8Array | AsyncIterable<string>
}

/** The most entries that the end record of a ZIP archive can count without the ZIP64 extension. */
const classicEntriesMax = 0xffff
const zip64EndLength = 76
const chunkLengthMin = 64 * 1024

/** Returns the ZIP64 end record and its locator for a classic end record (APPNOTE.TXT, 4.3.14 to 4.3.16). */
function toZip64End(end: Buffer, entries: number): Buffer {
  const size = end.readUInt32LE(12)
  const offset = end.readUInt32LE(16)
  const record = Buffer.alloc(zip64EndLength)
  record.write('PK\x06\x06', 0)
  record.writeUInt32LE(44, 4)
  record.writeUInt16LE(45, 12)
  record.writeUInt16LE(45, 14)
  for (const [index, value] of [entries, entries, size, offset].entries())
    record.writeBigUInt64LE(BigInt(value), 24 + 8 * index)
  record.write('PK\x06\x07', 56)
  record.writeBigUInt64LE(BigInt(offset + size), 64)
  record.writeUInt32LE(1, 72)
  return record
}

/**
 * Streams an uncompressed ZIP archive. Each entry is requested only after the previous one has been read. If
 * `entries` throws, the stream fails before the central directory is written, so a truncated archive is never
 * readable.
 */
export async function* streamZip(entries: AsyncIterable<ZipEntry>): AsyncGenerator<Uint8Array> {
  const { makeZip } = await import('client-zip')
  let count = 0
  async function* counted() {
    for await (const entry of entries) {
      count += 1
      yield entry
    }
  }
  const pieces: Uint8Array[] = []
  let length = 0
  // Don't cancel the ZIP stream if the reader stops early, because that would throw an error into `entries`.
  // No cleanup is needed: `entries` holds no resources, and pauses when nobody reads.
  for await (const piece of makeZip(counted()).values({ preventCancel: true })) {
    pieces.push(piece)
    length += piece.length
    // Hold back the last two pieces, because they may be the archive's end records, which the code below
    // inspects.
    if (length < chunkLengthMin || pieces.length <= 2) continue
    const chunk = Buffer.concat(pieces.splice(0, pieces.length - 2))
    length -= chunk.length
    yield chunk
    await nextTurn()
  }
  // Insert a ZIP64 end record if there are too many entries for the classic one. client-zip switches to ZIP64
  // for a large archive, but not for a large number of entries: test/findings/client-zip-many-entries.sh.
  if (count >= classicEntriesMax && pieces.at(-2)!.length !== zip64EndLength)
    pieces.splice(-1, 0, toZip64End(Buffer.from(pieces.at(-1)!), count))
  yield Buffer.concat(pieces)
}
