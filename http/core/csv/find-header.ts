/** Finds a table's header below the titles and notes that people write above it. */

import { normalizeTitle, unreadable, type Header, type Row } from './table.ts'

/** The most lines above a header that are not empty. */
export const linesAboveMax = 30

/** Matches a cell that is data and no title: a number, a date, an email address, a URL or a path. */
const dataCell = /^[\d.,:/ %+-]*\d[ %]*$|\S@\S|^\/|^https?:/

/**
 * Returns the index of the header among the first lines that are not empty. That is the line with the most of
 * the known `titles`, or else the first line of several cells. It is 0 for a table without a header, so that
 * none of its rows is lost.
 */
export function findHeader(lines: readonly (readonly string[])[], titles: readonly string[]): number {
  const known = new Set(titles.map(normalizeTitle).filter(Boolean))
  const filled = lines.map((cells) => cells.map((cell) => cell.trim().slice(0, 200)).filter(Boolean))
  const hasData = (cells: readonly string[]): boolean => cells.some((cell) => dataCell.test(cell))
  let best = { index: -1, count: 0 }
  for (const [index, cells] of filled.entries()) {
    const count = known.intersection(new Set(cells.map(normalizeTitle))).size
    if (count <= best.count) continue
    // A row may have a value that is also a title, such as the option "Title". The lines above such a row are
    // as wide as the row, and the row has other data.
    const isWidest = filled.slice(0, index).every(({ length }) => length < cells.length)
    const isHeader =
      count > 1 ? isWidest || !hasData(cells) : (isWidest || cells.length === 1) && !hasData(cells)
    if (index === 0 || isHeader) best = { index, count }
  }
  const wide = filled.findIndex(({ length }) => length > 1)
  const isBelowTitles = wide > 0 && !hasData(filled[wide]!)
  // A line of one cell above a table is its title, even if it is a known word such as "Stock".
  if (best.count > 1 || (best.count === 1 && !(isBelowTitles && best.index < wide))) return best.index
  return isBelowTitles ? wide : 0
}

/**
 * Returns a function that tells whether a row repeats the header, as on each page of a printed list. Call
 * this after the importer has kept its columns. The function throws `invalid-request` for the header of
 * another table, whose cells would otherwise be read under the first table's titles.
 */
export function createRepeatCheck(header: Header): (row: Row) => boolean {
  const { titles } = header
  const key = titles.findIndex((title, column) => title !== '' && header.isKept(column))
  const known = new Set(titles.filter((title) => title !== ''))
  return (row) => {
    if (!known.has(row.cells[key] ?? '')) return false
    const cells = row.cells.map((cell) => cell.trim())
    const column = titles.findIndex((title, at) => title !== (cells[at] ?? ''))
    if (column === -1) return true
    const isHeader = cells.includes(titles[key]!) && !cells.some((cell) => dataCell.test(cell.slice(0, 200)))
    if (!isHeader || cells.filter((cell) => cell !== '').length < 2) return false
    const at = { line: row.line, column: column + 1 }
    throw unreadable('another table begins here; put each table into a file or a sheet of its own', at)
  }
}
