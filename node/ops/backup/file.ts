/**
 * The backup file format, written and read sequentially.
 *
 * "soukbak", the format version (1 byte), then parts: kind (1 byte), length (4 bytes, big-endian), bytes
 *
 * The order is carts, the snapshot of `shop.db`, images, summary. The last part is the SHA-256 of all
 * preceding bytes.
 */

import { createHash, type Hash } from 'node:crypto'
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { z } from 'zod'
import { formerMemberSchema } from '#node/core/cluster/timelines/timelines-table.ts'
import { checkBackupVersion, formatVersion } from '#node/core/sqlite/format.ts'
import { SoukError } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { clusterIdSchema, nodeNameSchema } from '#util/id-schemas.ts'
import { asBuffer } from '#util/streams.ts'
import { cartCopySchema, shopContentsSchema, type CartCopy } from './messages.ts'

const magic = Buffer.from('soukbak')
const fileHeader = Buffer.of(...magic, formatVersion)
const kinds = ['digest', 'carts', 'shop', 'summary', 'image'] as const
const headerSizeBytes = 5
/**
 * Maximum size of one section of a backup file. Valid sections are much smaller. The limit keeps a corrupt
 * length field from exhausting memory.
 */
const partSizeBytesMax = 64 * 1024 * 1024

type PartKind = (typeof kinds)[number]
/** One length-prefixed section of a backup file. */
export type Part = { readonly kind: PartKind; readonly bytes: Uint8Array }

const count = z.int().min(0)

/** Describes what a backup contains. */
export const summarySchema = shopContentsSchema.extend({
  /** The id of the source cluster. */
  cluster: clusterIdSchema,
  /** The source cluster's members, so that a restored shop can detect if they still run. */
  members: z.array(formerMemberSchema),
  /** Cluster time of the database snapshot. The carts were read slightly earlier. */
  atMs: z.number(),
  /** Index of the last log entry included. */
  index: count,
  catalogVersion: count,
  /** Number of users with a cart. */
  carts: count,
  images: count,
  /** Number of referenced images that no member could provide. */
  missingImages: count,
  /** Members whose carts could not be fetched. */
  unreached: z.array(nodeNameSchema),
})
/** Describes what a backup contains. */
export type Summary = z.infer<typeof summarySchema>

/** Encodes carts as a part of zstd-compressed JSON. */
export function encodeCartsPart(copies: readonly CartCopy[]): Part {
  return { kind: 'carts', bytes: zstdCompressSync(JSON.stringify(copies)) }
}

/** Decodes and validates a part of kind `carts`. */
export function decodeCartsPart({ bytes }: Part): CartCopy[] {
  const text = zstdDecompressSync(bytes, { maxOutputLength: partSizeBytesMax }).toString()
  return z.array(cartCopySchema).parse(JSON.parse(text))
}

/** Encodes the summary as a JSON part. */
export function encodeSummaryPart(summary: Summary): Part {
  return { kind: 'summary', bytes: Buffer.from(JSON.stringify(summary)) }
}

function encodeHeader({ kind, bytes }: Part): Buffer {
  const head = Buffer.alloc(headerSizeBytes)
  head.writeUInt8(kinds.indexOf(kind))
  head.writeUInt32BE(bytes.byteLength, 1)
  return head
}

function encodeDigestPart(digest: Hash): Buffer {
  const end: Part = { kind: 'digest', bytes: digest.digest() }
  return Buffer.concat([encodeHeader(end), end.bytes])
}

/** Yields the bytes of a backup file: its header, the given parts, and the checksum. */
export async function* encodeBackup(parts: AsyncIterable<Part>): AsyncGenerator<Uint8Array> {
  const digest = createHash('sha256').update(fileHeader)
  yield fileHeader
  for await (const part of parts) {
    const head = encodeHeader(part)
    digest.update(head).update(part.bytes)
    yield head
    yield part.bytes
  }
  yield encodeDigestPart(digest)
}

/** Returns whether `start`, the first bytes of a file, are those of a backup of any release. */
export function startsLikeBackup(start: Uint8Array): boolean {
  return magic.equals(start.subarray(0, magic.length))
}

function corruptBackup(reason: string): SoukError {
  return invalidRequest(`this is not a valid backup: ${reason}`)
}

/**
 * Yields all parts except the checksum, which it verifies last. If it throws, discard everything it yielded.
 */
function* readParts(read: (sizeBytes: number) => Uint8Array): Generator<Part> {
  const digest = createHash('sha256')
  const readExactly = (sizeBytes: number): Buffer => {
    const bytes = read(sizeBytes)
    if (bytes.byteLength < sizeBytes) throw corruptBackup('it is truncated')
    return asBuffer(bytes)
  }
  if (!readExactly(magic.length).equals(magic)) throw corruptBackup('it has the wrong magic number')
  const version = readExactly(1)
  checkBackupVersion(version.readUInt8())
  digest.update(magic).update(version)
  for (;;) {
    const head = readExactly(headerSizeBytes)
    const kind = kinds[head.readUInt8()]
    const sizeBytes = head.readUInt32BE(1)
    if (kind === undefined || sizeBytes > partSizeBytesMax)
      throw corruptBackup('it has an invalid part header')
    const bytes = readExactly(sizeBytes)
    if (kind === 'digest') {
      if (!digest.digest().equals(bytes)) throw corruptBackup('its checksum does not match')
      if (read(1).byteLength > 0) throw corruptBackup('it has trailing data')
      return
    }
    digest.update(head).update(bytes)
    yield { kind, bytes }
  }
}

/** Opens a file at its start and returns a read function, which returns short only at end of file. */
export type OpenFile = () => (sizeBytes: number) => Uint8Array
/** A backup file whose checksum has been verified. */
export type Backup = {
  readonly summary: Summary
  readonly parts: () => Generator<Part>
  /** Yields the carts in batches. All replicas of a cart are in the same batch. */
  readonly carts: () => Iterable<CartCopy[]>
}

/**
 * Reads the whole file and verifies its checksum.
 * @throws `invalid-request` if the file is corrupt, truncated or of another format.
 */
export function verifyBackup(open: OpenFile): Backup {
  let last: Part | null = null
  for (const part of readParts(open())) last = part
  if (last?.kind !== 'summary') throw corruptBackup('it has no summary')
  const summary = summarySchema.parse(JSON.parse(Buffer.from(last.bytes).toString()))
  const parts = (): Generator<Part> => readParts(open())
  const carts = () =>
    parts()
      .filter(({ kind }) => kind === 'carts')
      .map(decodeCartsPart)
  return { summary, parts, carts }
}
