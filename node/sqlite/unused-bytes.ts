/**
 * Overwrites the bytes of a database file that hold no row, by the documented format (https://sqlite.org/fileformat2.html,
 * sections 1.5 and 1.6). `secure_delete` is not enough: when SQLite rebuilds a page, old copies of its rows stay in the page's
 * unallocated space (findings/sqlite-secure-delete-leftovers.sh).
 */
import { readSync, writeSync } from 'node:fs'
import { assert } from '../kit/faults.ts'

const fileHeaderSizeBytes = 100
/** The size of the header of each type of b-tree page. */
const headerSizeBytesByType = new Map([
  [2, 12],
  [5, 12],
  [10, 8],
  [13, 8],
])
/** An overflow page begins with a page number. Below this, its first byte is no type of b-tree page. */
const pagesMax = 2 ** 25

type Range = readonly [start: number, end: number]

/** An open database file whose write-ahead log is empty. Nobody else may write to it until the call returns. */
export type DatabaseFile = {
  readonly descriptor: number
  readonly pageSizeBytes: number
  readonly pageCount: number
}

function readPages({ descriptor, pageSizeBytes }: DatabaseFile, first: number, count: number): Buffer {
  const bytes = Buffer.alloc(count * pageSizeBytes)
  readSync(descriptor, bytes, 0, bytes.length, (first - 1) * pageSizeBytes)
  return bytes
}

/** Returns where the unused bytes begin in each free page from `first` through `last`. */
function findFreePages(file: DatabaseFile, first: number, last: number): Map<number, number> {
  const free = new Map<number, number>()
  const trunks = new Set<number>()
  let trunk = readPages(file, 1, 1).readUInt32BE(32)
  while (trunk !== 0) {
    const page = readPages(file, trunk, 1)
    const end = 8 + 4 * page.readUInt32BE(4)
    assert(!trunks.has(trunk) && end <= page.length, 'the list of free pages is well formed')
    trunks.add(trunk)
    free.set(trunk, end)
    for (let at = 8; at < end; at += 4) {
      const leaf = page.readUInt32BE(at)
      if (leaf >= first && leaf <= last) free.set(leaf, 0)
    }
    trunk = page.readUInt32BE(0)
  }
  return free
}

/** Returns the unallocated space and the freeblocks of a b-tree page; nothing for any other page. */
function findUnusedRanges(page: Buffer, headerAt: number): Range[] {
  const headerSizeBytes = headerSizeBytesByType.get(page.readUInt8(headerAt))
  if (headerSizeBytes === undefined) return []
  const pointersEnd = headerAt + headerSizeBytes + 2 * page.readUInt16BE(headerAt + 3)
  let end = page.readUInt16BE(headerAt + 5) || 0x10000
  const ranges: Range[] = [[pointersEnd, end]]
  for (let block = page.readUInt16BE(headerAt + 1); block !== 0; block = page.readUInt16BE(block)) {
    assert(block >= end, 'the freeblocks of a page are in order')
    end = block + Math.max(4, page.readUInt16BE(block + 2))
    ranges.push([block + 4, end])
  }
  return ranges
}

/**
 * Sets the unused bytes of the pages from `first` through `last` to zero. No byte that SQLite reads changes, so a torn write
 * does no harm.
 *
 * @returns whether anything was written.
 * @throws InvariantError if a page is damaged. That page stays as it is.
 */
export function zeroUnusedBytes(file: DatabaseFile, first: number, last: number): boolean {
  const { descriptor, pageSizeBytes, pageCount } = file
  assert(pageCount < pagesMax, 'overflow pages can be told from b-tree pages')
  const free = findFreePages(file, first, last)
  const bytes = readPages(file, first, last - first + 1)
  const zeros = Buffer.alloc(pageSizeBytes)
  let hasWritten = false
  for (let number = first; number <= last; number += 1) {
    const page = bytes.subarray((number - first) * pageSizeBytes).subarray(0, pageSizeBytes)
    const freeFrom = free.get(number)
    const ranges: Range[] =
      freeFrom === undefined
        ? findUnusedRanges(page, number === 1 ? fileHeaderSizeBytes : 0)
        : [[freeFrom, pageSizeBytes]]
    const isWellFormed = ranges.every(([start, end]) => start <= end && end <= pageSizeBytes)
    assert(isWellFormed, 'the unused bytes of a page lie within it')
    for (const [start, end] of ranges) {
      if (page.compare(zeros, 0, end - start, start, end) === 0) continue
      writeSync(descriptor, zeros, 0, end - start, (number - 1) * pageSizeBytes + start)
      hasWritten = true
    }
  }
  return hasWritten
}
