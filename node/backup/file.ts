/**
 * A back-up as one file. It can be written to a stream, and is read from its beginning.
 *
 *     "soukbak1"  then parts: kind (1 byte), length (4 bytes, big-endian), bytes
 *
 * First come the carts, then the copy of `shop.db`, the pictures, and the summary. The last part is the SHA-256 of everything before it.
 */
import { createHash } from 'node:crypto'
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { z } from 'zod'
import { formerMemberSchema } from '../cluster/timelines/timelines-table.ts'
import { Fault } from '../kit/faults.ts'
import { clusterIdSchema, nodeNameSchema } from '../kit/id-schemas.ts'
import { cartCopySchema, shopContentsSchema } from './messages.ts'
import type { CartCopy } from './messages.ts'

const magic = Buffer.from('soukbak1')
const kinds = ['digest', 'carts', 'shop', 'summary', 'picture'] as const
const headerSizeBytes = 5
/** More than a page of carts or a piece of a snapshot has. A damaged length must not take all memory. */
const partSizeBytesMax = 64 * 1024 * 1024

type PartKind = (typeof kinds)[number]
export type Part = { readonly kind: PartKind; readonly bytes: Uint8Array }

const count = z.int().min(0)

/** The summary of a back-up, for people. */
export const summarySchema = shopContentsSchema.extend({
  /** Of the cluster that it was taken from. */
  cluster: clusterIdSchema,
  /** Its members, so that a restored shop notices when they still run. Backups of 0.5 name none. */
  members: z.array(formerMemberSchema).default([]),
  /** By the log time. The orders are of this moment, the carts of this one or a little earlier. */
  atMs: z.number(),
  /** The last entry of the log that is in it. */
  index: count,
  catalogVersion: count,
  /** Shoppers with a cart. */
  carts: count,
  pictures: count.default(0),
  /** Images that are in use, and that no member gave. */
  missingImages: count.default(0),
  /** Their carts have heard of every order that was decided through this entry. */
  settledIndex: count,
  /** Members that did not give their carts. */
  unreached: z.array(nodeNameSchema),
})
export type Summary = z.infer<typeof summarySchema>

export function cartsPart(copies: readonly CartCopy[]): Part {
  return { kind: 'carts', bytes: zstdCompressSync(JSON.stringify(copies)) }
}

export function cartsOf({ bytes }: Part): CartCopy[] {
  const text = zstdDecompressSync(bytes, { maxOutputLength: partSizeBytesMax }).toString()
  return z.array(cartCopySchema).parse(JSON.parse(text))
}

export function summaryPart(summary: Summary): Part {
  return { kind: 'summary', bytes: Buffer.from(JSON.stringify(summary)) }
}

function header({ kind, bytes }: Part): Buffer {
  const head = Buffer.alloc(headerSizeBytes)
  head.writeUInt8(kinds.indexOf(kind))
  head.writeUInt32BE(bytes.byteLength, 1)
  return head
}

/** The bytes of the file. */
export async function* written(parts: AsyncIterable<Part>): AsyncGenerator<Uint8Array> {
  const digest = createHash('sha256').update(magic)
  yield magic
  for await (const part of parts) {
    const head = header(part)
    digest.update(head).update(part.bytes)
    yield head
    yield part.bytes
  }
  const end: Part = { kind: 'digest', bytes: digest.digest() }
  yield Buffer.concat([header(end), end.bytes])
}

function damaged(reason: string): Fault {
  return new Fault('invalid-request', `this is no whole back-up: ${reason}`)
}

/** Reads the parts but the last one, which it compares. When it throws a Fault, forget all that it gave. */
function* partsOf(read: (sizeBytes: number) => Uint8Array): Generator<Part> {
  const digest = createHash('sha256')
  const exactly = (sizeBytes: number): Buffer => {
    const bytes = read(sizeBytes)
    if (bytes.byteLength < sizeBytes) throw damaged('its end is missing')
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  }
  const start = exactly(magic.length)
  if (!start.equals(magic)) throw damaged('it does not begin as one')
  digest.update(start)
  for (;;) {
    const head = exactly(headerSizeBytes)
    const kind = kinds[head.readUInt8()]
    const sizeBytes = head.readUInt32BE(1)
    if (kind === undefined || sizeBytes > partSizeBytesMax) throw damaged('it has a part of no known kind')
    const bytes = exactly(sizeBytes)
    if (kind === 'digest') {
      if (!digest.digest().equals(bytes)) throw damaged('its digest is not that of its contents')
      if (read(1).byteLength > 0) throw damaged('something follows its end')
      return
    }
    digest.update(head).update(bytes)
    yield { kind, bytes }
  }
}

/** Begins to read a file from its start. Gives fewer bytes than asked for only at the end. */
export type OpenFile = () => (sizeBytes: number) => Uint8Array
/** A file that is whole. */
export type Backup = { readonly summary: Summary; readonly parts: () => Generator<Part> }

/** Reads all of the file. Throws Fault when it is damaged or cut off. */
export function checkBackup(open: OpenFile): Backup {
  let last: Part | null = null
  for (const part of partsOf(open())) last = part
  if (last?.kind !== 'summary') throw damaged('it has no summary')
  const summary = summarySchema.parse(JSON.parse(Buffer.from(last.bytes).toString()))
  return { summary, parts: () => partsOf(open()) }
}
