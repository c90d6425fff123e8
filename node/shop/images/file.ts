/**
 * An image file holds the header length (4 bytes, big-endian), a JSON header, then every resolution. The
 * header lists each resolution's SHA-256, and the image's name is the header's hash, so partial reads can be
 * verified.
 */

import { hash } from 'node:crypto'
import { sumBy } from 'es-toolkit/math'
import { z } from 'zod'
import { text } from '#util/id-schemas.ts'
import { imageSizeBytesMax, type ImageName, type ImageSize } from '#util/image.ts'
import { tryParseJson } from '#util/json.ts'

const lengthSizeBytes = 4
/** Maximum size of an image file's JSON header, which takes about 90 bytes per resolution. */
const headerSizeBytesMax = 1_020
/**
 * A generous estimate of how many bytes of an image file must be read per pixel of the wanted resolution. It
 * assumes a square photo, and includes the smaller resolutions, which come first in the file.
 */
const bytesPerPixelGuess = 0.3
/**
 * Upper limit on the first, estimated read of an image file. Beyond this size, a second read costs less than
 * reading bytes that may not be needed.
 */
const firstReadSizeBytesMax = 128 * 1024

const headerSchema = z
  .array(
    z.object({
      width: z.int().min(1),
      height: z.int().min(1),
      sizeBytes: z.int().min(1),
      hash: text().length(64),
    }),
  )
  .min(1)
type Header = z.infer<typeof headerSchema>

/** Reads a byte range, which is shorter at the end of the file. Returns null if the file does not exist. */
export type ReadRange = (start: number, sizeBytes: number) => Promise<Uint8Array | null>

function sha256Hex(bytes: Uint8Array): string {
  return hash('sha256', bytes)
}

/** Returns the content-addressed name of an image file, or null if the file is invalid. */
export function computeImageName(file: Uint8Array): ImageName | null {
  if (file.byteLength < lengthSizeBytes) return null
  const endsAt = lengthSizeBytes + new DataView(file.buffer, file.byteOffset).getUint32(0)
  const name = hashHeader(file.subarray(lengthSizeBytes, endsAt))
  return isValidImageFile(name, file) ? name : null
}

function hashHeader(header: Uint8Array): ImageName {
  return sha256Hex(header).slice(0, 32) as ImageName
}

/** Encodes an image's resolutions, smallest first, as one file. The output is deterministic. */
export function encodeImageFile(sizes: readonly ImageSize[]): { name: ImageName; file: Uint8Array } {
  const parts: Header = sizes.map(({ width, height, bytes }) => ({
    width,
    height,
    sizeBytes: bytes.byteLength,
    hash: sha256Hex(bytes),
  }))
  const header = Buffer.from(JSON.stringify(parts))
  const length = Buffer.alloc(lengthSizeBytes)
  length.writeUInt32BE(header.byteLength)
  const file = Buffer.concat([length, header, ...sizes.map((size) => size.bytes)])
  return { name: hashHeader(header), file }
}

/** Parses the header. Returns null if it is malformed or does not hash to `name`. */
function readHeader(name: ImageName, start: Uint8Array): { head: Header; endsAt: number } | null {
  if (start.byteLength < lengthSizeBytes) return null
  const endsAt = lengthSizeBytes + new DataView(start.buffer, start.byteOffset).getUint32(0)
  const head = start.subarray(lengthSizeBytes, endsAt)
  if (endsAt > start.byteLength || hashHeader(head) !== name) return null
  // A matching hash does not imply valid JSON: a peer can name arbitrary bytes by their hash.
  const parsed = headerSchema.safeParse(tryParseJson(Buffer.from(head).toString()))
  return parsed.success ? { head: parsed.data, endsAt } : null
}

/**
 * Reads the smallest resolution at least `width` wide, else the largest. Returns null if missing or corrupt.
 */
export async function readSize(name: ImageName, width: number, read: ReadRange): Promise<ImageSize | null> {
  // Read the header together with an estimate of the bytes up to the wanted resolution. Resolutions are
  // stored smallest first, so this one read is usually enough.
  const guessBytes = Math.min(Math.floor(width * width * bytesPerPixelGuess), firstReadSizeBytesMax)
  const start = await read(0, lengthSizeBytes + headerSizeBytesMax + guessBytes)
  const found = start && readHeader(name, start)
  if (start === null || found === null) return null
  const { head, endsAt } = found
  const wide = head.findIndex((part) => part.width >= width)
  const index = wide === -1 ? head.length - 1 : wide
  const part = head[index]!
  const from = endsAt + sumBy(head.slice(0, index), ({ sizeBytes }) => sizeBytes)
  const to = from + part.sizeBytes
  const bytes = to <= start.byteLength ? start.subarray(from, to) : await read(from, part.sizeBytes)
  return bytes === null || sha256Hex(bytes) !== part.hash ? null : { ...part, bytes }
}

/** Returns true if `file` is exactly the image `name`, with all hashes intact. */
export function isValidImageFile(name: ImageName, file: Uint8Array): boolean {
  if (file.byteLength > imageSizeBytesMax) return false
  const found = readHeader(name, file)
  if (found === null) return false
  let { endsAt } = found
  for (const part of found.head) {
    if (sha256Hex(file.subarray(endsAt, endsAt + part.sizeBytes)) !== part.hash) return false
    endsAt += part.sizeBytes
  }
  return endsAt === file.byteLength
}
