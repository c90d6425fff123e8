/** The data of a log entry: what one command has written. Every later release must be able to read it. */

import { constants, crc32, zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { z } from 'zod'
import type { LogEntry } from '#node/core/raft/types.ts'
import {
  changeTooLarge,
  changesetLengthMax,
  changesetSchema,
  type Changeset,
} from '#node/core/sqlite/changesets.ts'
import { describeOldRelease } from '#node/core/sqlite/format.ts'
import { InvariantError } from '#util/errors.ts'
import { compiled, text } from '#util/id-schemas.ts'
import { tryParseJson } from '#util/json.ts'

/** The format of an entry's data. Version 1 holds the command itself, and is refused. */
const entryVersion = 2
/**
 * An entry's rows are compressed if their JSON has more characters than this. Compression pays off because an
 * import repeats each text in several tables.
 */
const plainLengthMax = 32 * 1024
/** The most characters of compressed rows. It is half of a frame of the peer protocol. */
const compressedLengthMax = 4 * 1024 * 1024
const decompressedSizeBytesMax = 2 * changesetLengthMax
const zstdOptions = { params: { [constants.ZSTD_c_compressionLevel]: 1 } }
/**
 * Options for very large entries. They are slower, but also find a text that is repeated megabytes later in
 * another table.
 */
const longZstdOptions = {
  params: { ...zstdOptions.params, [constants.ZSTD_c_enableLongDistanceMatching]: 1 },
}

/** Validates the data of a log entry of the kind `command`. */
export const entryDataSchema = z.object({
  v: z.literal(entryVersion),
  /**
   * The log position for which the rows were computed. The rows must not be applied at any other position.
   */
  index: z.int(),
  term: z.int(),
  /**
   * The checksum of the log before this entry. It detects an entry from a forked copy of the log, such as on
   * a cloned host, that has the same index and term.
   */
  previousChecksum: z.int(),
  /** The id, kind and time of the command. */
  id: text(),
  kind: text(),
  atMs: z.number(),
  /**
   * Marks routine entries that even an idle shop writes. A backup that lacks only these entries has lost no
   * data.
   */
  isHousekeeping: z.literal(true).optional(),
  effect: z.object({ type: text(), data: z.unknown().optional() }).optional(),
  /** The changeset, or its JSON as zstd in base64. */
  rows: z.union([changesetSchema, text()]),
})
/** The data of a log entry of the kind `command`. */
export type EntryData = z.infer<typeof entryDataSchema>

/**
 * Serializes a command's header and changed rows as the data of a log entry. `isLarge` is true if the rows
 * were large enough to be compressed.
 * @throws `too-large`
 */
export function encodeEntry(
  header: Omit<EntryData, 'v' | 'rows'>,
  changeset: Changeset,
): { data: string; isLarge: boolean } {
  const json = JSON.stringify(changeset)
  const isLarge = json.length > plainLengthMax
  const head = JSON.stringify({ v: entryVersion, ...header }).slice(0, -1)
  return { data: `${head},"rows":${isLarge ? `"${compress(json)}"` : json}}`, isLarge }
}

function compress(json: string): string {
  const bytes = Buffer.from(json)
  if (bytes.length > decompressedSizeBytesMax) throw changeTooLarge()
  const options = bytes.length > compressedLengthMax / 2 ? longZstdOptions : zstdOptions
  const compressed = zstdCompressSync(bytes, options).toString('base64')
  if (compressed.length > compressedLengthMax) throw changeTooLarge()
  return compressed
}

/**
 * Parses the data of a log entry of the kind `command`.
 * @throws InvariantError if it has another format, or was computed for another position in the log.
 */
export function decodeEntry({ index, term, data }: LogEntry): EntryData {
  if (data.startsWith('{"v":1,')) throw new InvariantError(describeOldRelease())
  const entry = compiled(entryDataSchema).safeParse(tryParseJson(data)).data
  if (entry === undefined)
    throw new InvariantError('it has a format that this release does not read; run a newer release')
  if (entry.index !== index || entry.term !== term)
    throw new InvariantError(`its rows were computed for entry ${entry.index} of term ${entry.term}`)
  return entry
}

/**
 * Returns the log's running checksum after adding one entry's data. The checksum starts at 0, and covers only
 * command entries.
 */
export function extendChecksum(previousChecksum: number, data: string): number {
  return crc32(data, previousChecksum)
}

/**
 * Returns whether an entry is large (its rows are compressed). Storing one is enough work for one turn of the
 * event loop.
 */
export function isLargeEntry({ rows }: EntryData): boolean {
  return typeof rows === 'string'
}

/** Returns the rows of an entry. It throws if they are malformed. */
export function readChangeset({ rows }: EntryData): Changeset {
  if (typeof rows !== 'string') return rows
  const json = zstdDecompressSync(Buffer.from(rows, 'base64'), { maxOutputLength: decompressedSizeBytesMax })
  return compiled(changesetSchema).parse(JSON.parse(json.toString()))
}
