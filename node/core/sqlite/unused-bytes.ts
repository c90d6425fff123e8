/**
 * Overwrites the bytes of b-tree pages that hold no row, by the documented format
 * (https://sqlite.org/fileformat2.html, section 1.6). `secure_delete` is not enough: when SQLite rebuilds a
 * page, old copies of its rows stay in the page's unallocated space
 * (test/findings/sqlite-secure-delete-leftovers.sh).
 */

import { readSync, writeSync } from 'node:fs'

const fileHeaderSizeBytes = 100
const freeblockHeaderSizeBytes = 4
const pageNumberSizeBytes = 4
const cellSizeBytesMin = 4

type PageType = { readonly isLeaf: boolean; readonly isTable: boolean }
const pageTypes = new Map<number, PageType>([
  [2, { isLeaf: false, isTable: false }],
  [5, { isLeaf: false, isTable: true }],
  [10, { isLeaf: true, isTable: false }],
  [13, { isLeaf: true, isTable: true }],
])

type Range = readonly [start: number, end: number]

/** What the header of a b-tree page says, in offsets from the start of the page. */
type Layout = PageType & {
  readonly cellPointers: Range
  readonly contentStart: number
  readonly freeblocks: readonly Range[]
  readonly fragmentedBytes: number
}

/**
 * Parses a b-tree page header. Returns null if the page is not a b-tree page, or the header points outside
 * the page.
 */
function parseLayout(page: Buffer, headerAt: number): Layout | null {
  const type = pageTypes.get(page.readUInt8(headerAt))
  if (type === undefined) return null
  const pointersStart = headerAt + (type.isLeaf ? 8 : 12)
  const cellPointers = [pointersStart, pointersStart + 2 * page.readUInt16BE(headerAt + 3)] as const
  const contentStart = page.readUInt16BE(headerAt + 5) || 0x10000
  const freeblocks: Range[] = []
  let end = contentStart
  for (let start = page.readUInt16BE(headerAt + 1); start !== 0; start = page.readUInt16BE(start)) {
    if (start < end || start + freeblockHeaderSizeBytes > page.length) return null
    end = start + page.readUInt16BE(start + 2)
    if (end < start + freeblockHeaderSizeBytes) return null
    freeblocks.push([start, end])
  }
  if (cellPointers[1] > contentStart || end > page.length) return null
  return { ...type, cellPointers, contentStart, freeblocks, fragmentedBytes: page.readUInt8(headerAt + 7) }
}

function readVarint(page: Buffer, start: number): { value: number; end: number } {
  let value = 0
  for (let at = start; ; at += 1) {
    const byte = page[at] ?? 0
    if (at === start + 8) return { value: value * 256 + byte, end: at + 1 }
    value = value * 128 + (byte % 128)
    if (byte < 128) return { value, end: at + 1 }
  }
}

/** Returns where the cell at `start` ends. A large payload continues in overflow pages. */
function findCellEnd(page: Buffer, { isLeaf, isTable }: PageType, start: number): number {
  const first = readVarint(page, isLeaf ? start : start + pageNumberSizeBytes)
  if (isTable && !isLeaf) return first.end
  const payloadStart = isTable ? readVarint(page, first.end).end : first.end
  const localMax = isTable ? page.length - 35 : Math.floor(((page.length - 12) * 64) / 255) - 23
  if (first.value <= localMax) return Math.max(payloadStart + first.value, start + cellSizeBytesMin)
  const localMin = Math.floor(((page.length - 12) * 32) / 255) - 23
  const local = localMin + ((first.value - localMin) % (page.length - pageNumberSizeBytes))
  return payloadStart + (local <= localMax ? local : localMin) + pageNumberSizeBytes
}

/**
 * Checks that cells, freeblocks and fragments cover the content area exactly once, as SQLite's integrity
 * check does.
 */
function isConsistent(page: Buffer, layout: Layout): boolean {
  const ends = new Map(layout.freeblocks)
  for (let at = layout.cellPointers[0]; at < layout.cellPointers[1]; at += 2) {
    const start = page.readUInt16BE(at)
    if (ends.has(start)) return false
    ends.set(start, findCellEnd(page, layout, start))
  }
  let at = layout.contentStart
  let fragmentedBytes = 0
  while (at < page.length) {
    const end = ends.get(at)
    if (!ends.delete(at)) fragmentedBytes += 1
    at = end ?? at + 1
  }
  return at === page.length && ends.size === 0 && fragmentedBytes === layout.fragmentedBytes
}

/** An open database file with an empty WAL. No other writer may touch it during `zeroUnusedBytes`. */
export type DatabaseFile = { readonly descriptor: number; readonly pageSizeBytes: number }

/**
 * Sets the unallocated space and the freeblocks of the given pages to zero. No byte that SQLite reads
 * changes, so a torn write does no harm. A page that is not a consistent b-tree page stays as it is: damage
 * is left to the integrity check.
 *
 * @returns whether anything was written.
 */
export function zeroUnusedBytes(file: DatabaseFile, pageNumbers: readonly number[]): boolean {
  const { descriptor, pageSizeBytes } = file
  const page = Buffer.alloc(pageSizeBytes)
  const zeros = Buffer.alloc(pageSizeBytes)
  let hasWritten = false
  for (const number of pageNumbers) {
    const offset = (number - 1) * pageSizeBytes
    if (readSync(descriptor, page, 0, pageSizeBytes, offset) < pageSizeBytes) continue
    const layout = parseLayout(page, number === 1 ? fileHeaderSizeBytes : 0)
    if (layout === null) continue
    const unused: Range[] = [
      [layout.cellPointers[1], layout.contentStart],
      ...layout.freeblocks.map(([start, end]): Range => [start + freeblockHeaderSizeBytes, end]),
    ]
    const dirty = unused.filter(([start, end]) => page.compare(zeros, start, end, start, end) !== 0)
    if (dirty.length === 0 || !isConsistent(page, layout)) continue
    for (const [start, end] of dirty) writeSync(descriptor, zeros, 0, end - start, offset + start)
    hasWritten = true
  }
  return hasWritten
}
