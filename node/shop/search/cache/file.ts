/**
 * The format of a cache file: the size and the CRC-32 of a manifest, the manifest as JSON, and the blocks
 * that it lists. A typed array is one block of its own bytes, so it is read into its final place. Strings are
 * blocks of JSON.
 */

import { crc32 } from 'node:zlib'
import { z } from 'zod'
import type { Clock } from '#util/clock.ts'
import { text } from '#util/id-schemas.ts'
import { TimeSlice } from '#util/timing.ts'
import type { Part } from './parts.ts'

/** A node's cache files. It is injected so that the simulator can replace it. */
export interface CacheStorage {
  /** Identifies the running code of the search. A file that was written with another hash is ignored. */
  readonly sourceHash: string
  /**
   * Fills `buffers` with the bytes from `start` on. Resolves to false if the file is missing or too short.
   */
  read(name: string, start: number, buffers: readonly Uint8Array[]): Promise<boolean>
  /** Replaces a file atomically. Calls must not overlap. */
  write(name: string, buffers: readonly Uint8Array[]): Promise<void>
}

const headerSizeBytes = 8
/** Maximum size of a cache file's manifest. It is enough to list the blocks of a hundred million products. */
const manifestSizeBytesMax = 8 * 1024 * 1024
/** A block of strings ends after this many characters. */
const blockLength = 256 * 1024
/** The bytes that one step adds to the checksum. */
const stepSizeBytes = 1024 * 1024

const arrayTypes = { Uint8Array, Uint16Array, Int32Array, Float64Array }
const manifestSchema = z.object({
  key: text(),
  checksum: z.number(),
  /** The type of each part, and the sizes of its blocks in bytes. */
  parts: z.array(
    z.tuple([
      z.enum(['Uint8Array', 'Uint16Array', 'Int32Array', 'Float64Array', 'Array']),
      z.array(z.number()),
    ]),
  ),
})

async function computeChecksum(slice: TimeSlice, blocks: readonly Uint8Array[]): Promise<number> {
  let checksum = 0
  for (const block of blocks)
    for (let start = 0; start < block.length; start += stepSizeBytes) {
      await slice.step()
      checksum = crc32(block.subarray(start, start + stepSizeBytes), checksum)
    }
  return checksum
}

async function encodePart(slice: TimeSlice, part: Part): Promise<Uint8Array[]> {
  if (!Array.isArray(part)) return [new Uint8Array(part.buffer, part.byteOffset, part.byteLength)]
  const blocks: Uint8Array[] = []
  for (let start = 0, end = 0; start < part.length; start = end) {
    await slice.step()
    for (let length = 0; length < blockLength && end < part.length; end += 1) length += part[end]!.length + 3
    blocks.push(Buffer.from(JSON.stringify(part.slice(start, end))))
  }
  return blocks
}

/**
 * Parses blocks of JSON into strings. It removes each block from `blocks` as it goes, so that the block's
 * memory can be freed.
 */
async function decodeTexts(slice: TimeSlice, blocks: Buffer[]): Promise<string[]> {
  const texts: string[] = []
  for (let block; (block = blocks.shift()) !== undefined;) {
    await slice.step()
    for (const text of JSON.parse(block.toString()) as string[]) texts.push(text)
  }
  return texts
}

/**
 * Encodes the parts as the contents of a cache file. `key` identifies everything that the content depends on,
 * such as the code and the runtime. A reader with a different key ignores the file.
 */
export async function encodeFile(clock: Clock, key: string, parts: readonly Part[]): Promise<Uint8Array[]> {
  const slice = new TimeSlice(clock)
  const encoded: Uint8Array[][] = []
  for (const part of parts) encoded.push(await encodePart(slice, part))
  const manifest = Buffer.from(
    JSON.stringify({
      key,
      checksum: await computeChecksum(slice, encoded.flat()),
      parts: parts.map((part, at) => [part.constructor.name, encoded[at]!.map(({ length }) => length)]),
    }),
  )
  const header = Buffer.alloc(headerSizeBytes)
  header.writeUInt32BE(manifest.length, 0)
  header.writeUInt32BE(crc32(manifest), 4)
  return [header, manifest, ...encoded.flat()]
}

/**
 * Returns the parts of a file, or why it can't be used. `outdated` means that it was written with another
 * key.
 */
export async function readFile(
  clock: Clock,
  read: (start: number, buffers: readonly Uint8Array[]) => Promise<boolean>,
  key: string,
): Promise<Part[] | 'missing' | 'outdated' | 'damaged'> {
  const header = Buffer.alloc(headerSizeBytes)
  if (!(await read(0, [header]))) return 'missing'
  if (header.readUInt32BE(0) > manifestSizeBytesMax) return 'damaged'
  const text = Buffer.alloc(header.readUInt32BE(0))
  const isRead = text.length > 0 && (await read(headerSizeBytes, [text]))
  if (!isRead || crc32(text) !== header.readUInt32BE(4)) return 'damaged'
  const { data: manifest } = manifestSchema.safeParse(JSON.parse(text.toString()))
  if (manifest?.key !== key) return 'outdated'
  const blocks = manifest.parts.map(([, sizes]) => sizes.map((size) => Buffer.allocUnsafeSlow(size)))
  if (!(await read(headerSizeBytes + text.length, blocks.flat()))) return 'damaged'
  const slice = new TimeSlice(clock)
  if ((await computeChecksum(slice, blocks.flat())) !== manifest.checksum) return 'damaged'
  const parts: Part[] = []
  for (const [at, [type]] of manifest.parts.entries())
    parts.push(
      type === 'Array' ? await decodeTexts(slice, blocks[at]!) : new arrayTypes[type](blocks[at]![0]!.buffer),
    )
  return parts
}
