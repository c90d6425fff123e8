import { SoukError } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { sha256 } from './hash.ts'
import { documentIdPattern } from './names.ts'
import { cartDocumentSizeBytesMax } from './types.ts'

/**
 * The envelope around a Yjs update, on disk and on the wire:
 *
 * - byte 0: magic number 0xc5
 * - byte 1: version, 1 = Yjs encoding v1 (explicit, because Yjs reads v2 bytes as an empty v1 document)
 * - byte 2: 0 = full state, 1 = delta
 * - bytes 3–6: how often the cart has been compacted, big-endian
 * - bytes 7–10: size in bytes after the last compaction (0 in a delta)
 * - byte 11: length of the document id, followed by the document id in ASCII
 * - 8 bytes: checksum, the truncated SHA-256 of all other bytes
 * - the rest: the update
 */
export type Frame = {
  readonly kind: 'full' | 'delta'
  readonly compactionCount: number
  readonly documentId: string
  readonly restSizeBytes: number
  readonly update: Uint8Array
}

const magic = 0xc5
const versionYjs1 = 1
const fixedSizeBytes = 12
const checksumSizeBytes = 8
/** How often one cart can be compacted. At one compaction per second, this limit lasts for a century. */
export const compactionCountMax = 0xffff_fffe

/** Creates the error for a document with an invalid part. */
export function invalidDocument(what: string): SoukError {
  return invalidRequest(`not a valid cart document: ${what}`)
}

/** Creates the error for a document that exceeds its size limit. */
export function tooLarge(): SoukError {
  return new SoukError('too-large', `a cart document has at most ${cartDocumentSizeBytesMax} bytes`)
}

function checksum(head: Uint8Array, update: Uint8Array): Buffer {
  return sha256(Buffer.concat([head, update])).subarray(0, checksumSizeBytes)
}

/** Returns the size of a frame with this document id, without its update. */
export function getEnvelopeSizeBytes(documentId: string): number {
  return fixedSizeBytes + documentId.length + checksumSizeBytes
}

/** Encodes a frame with its checksum. */
export function encodeFrame(frame: Frame): Uint8Array {
  const head = Buffer.alloc(fixedSizeBytes + frame.documentId.length)
  head[0] = magic
  head[1] = versionYjs1
  head[2] = frame.kind === 'full' ? 0 : 1
  head.writeUInt32BE(frame.compactionCount, 3)
  head.writeUInt32BE(frame.restSizeBytes, 7)
  head[11] = frame.documentId.length
  head.write(frame.documentId, fixedSizeBytes, 'ascii')
  return new Uint8Array(Buffer.concat([head, checksum(head, frame.update), frame.update]))
}

/** Reads a frame's document id without verifying the checksum. Returns null if the bytes are not a frame. */
export function peekDocumentId(bytes: Uint8Array): string | null {
  if (bytes.length < fixedSizeBytes || bytes[0] !== magic) return null
  const end = fixedSizeBytes + (bytes[fixedSizeBytes - 1] ?? 0)
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1', fixedSizeBytes, end)
}

/**
 * Decodes a frame and verifies its checksum.
 * @throws `too-large`, `invalid-request`
 */
export function decodeFrame(bytes: Uint8Array): Frame {
  if (bytes.byteLength > cartDocumentSizeBytesMax) throw tooLarge()
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  if (buffer.length < fixedSizeBytes || buffer[0] !== magic) throw invalidDocument('no frame')
  if (buffer[1] !== versionYjs1) throw invalidDocument('unknown encoding')
  const kindByte = buffer[2]
  if (kindByte !== 0 && kindByte !== 1) throw invalidDocument('unknown kind')
  const headSizeBytes = fixedSizeBytes + (buffer[11] ?? 0)
  const head = buffer.subarray(0, headSizeBytes)
  const documentId = head.toString('latin1', fixedSizeBytes)
  if (!documentIdPattern.test(documentId)) throw invalidDocument('document id')
  const update = buffer.subarray(headSizeBytes + checksumSizeBytes)
  if (!checksum(head, update).equals(buffer.subarray(headSizeBytes, headSizeBytes + checksumSizeBytes))) {
    throw invalidDocument('damaged')
  }
  const compactionCount = buffer.readUInt32BE(3)
  if (compactionCount > compactionCountMax) throw invalidDocument('compaction count')
  return {
    kind: kindByte === 0 ? 'full' : 'delta',
    compactionCount,
    documentId,
    restSizeBytes: buffer.readUInt32BE(7),
    update: new Uint8Array(update),
  }
}
