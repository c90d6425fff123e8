/**
 * The format of log segments, manifests and erasure lists in the bucket: the format version (1 byte), then
 * JSON arrays in zstd blocks.
 */

import { crc32, zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { z } from 'zod'
import type { LogEntry } from '#node/core/raft/types.ts'
import { checkBackupVersion, formatVersion } from '#node/core/sqlite/format.ts'
import type { AccountRows } from '#node/shop/accounts/accounts-table.ts'
import { orderIdSchema, text, userIdSchema } from '#util/id-schemas.ts'
import type { LogIndex } from '#util/ids.ts'
import { asBuffer } from '#util/streams.ts'

/**
 * The oldest format, whose objects have the same layout. A shop that began with that format may still have
 * them in its bucket. A restore then reads their erasure lists, and retention reads their manifests.
 */
const firstFormatVersion = 109
const lengthSizeBytes = 4
const blockSizeBytesMax = 64 * 1024 * 1024
/** The most erasures in one page. With up to 200 guests and orders per erasure, a page has at most 1.5 MB. */
const erasuresPerPageMax = 100

/** Validates an item of a segment. */
export const entrySchema = z.object({
  index: z.int(),
  term: z.int(),
  kind: z.enum(['command', 'config', 'noop']),
  data: text(),
})

/** Validates an item of an erasure list. */
export const erasureSchema = z.object({ index: z.int(), ids: z.array(userIdSchema.or(orderIdSchema)) })
/** The random ids of the accounts, guests and orders that one log entry erased. */
export type Erasure = z.infer<typeof erasureSchema>

/**
 * Compresses items into one block. An object has several, so that no turn of the event loop compresses all of
 * it.
 */
export function encodeBlock(items: readonly unknown[]): Buffer {
  const block = Buffer.concat([Buffer.alloc(lengthSizeBytes), zstdCompressSync(JSON.stringify(items))])
  block.writeUInt32BE(block.byteLength - lengthSizeBytes)
  return block
}

/** Joins blocks into an object. */
export function encodeObject(blocks: readonly Uint8Array[]): Buffer {
  return Buffer.concat([Buffer.of(formatVersion), ...blocks])
}

/**
 * Yields the items of an object whose checksum the caller has verified. No block may decompress to more than
 * `sizeBytesMax`.
 * @throws `invalid-request` if the object has another format.
 */
export function* decodeObject<Item>(
  object: Uint8Array,
  schema: z.ZodType<Item>,
  sizeBytesMax = blockSizeBytesMax,
): Generator<Item> {
  const bytes = asBuffer(object)
  if (bytes[0] !== firstFormatVersion) checkBackupVersion(bytes.readUInt8())
  for (let offset = 1; offset < bytes.byteLength;) {
    const start = offset + lengthSizeBytes
    offset = start + bytes.readUInt32BE(offset)
    const json = zstdDecompressSync(bytes.subarray(start, offset), { maxOutputLength: sizeBytesMax })
    for (const item of JSON.parse(json.toString()) as unknown[]) yield schema.parse(item)
  }
}

/** Returns a checksum that tells an entry from another one with the same index. */
export function computeEntryCrc({ term, data }: LogEntry): number {
  return crc32(data, crc32(String(term)))
}

/** Yields the erasures after a log index, in pages. An erasure's list of ids may be empty. */
export function* readErasures(tables: AccountRows, afterIndex: LogIndex): Generator<Erasure[]> {
  for (let after = afterIndex; ;) {
    const rows = tables.erasures.since(after, erasuresPerPageMax)
    if (rows.length === 0) return
    after = rows.at(-1)!.index
    yield rows.map(({ index, guests, orders }) => ({
      index,
      ids: [...tables.accounts.listErasedAt(index), ...guests, ...orders],
    }))
  }
}
