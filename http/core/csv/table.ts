import { findTitleUnit } from '#http/core/values/units.ts'
import { SoukError } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { groupDigits } from '#util/format-count.ts'
import { isCleanText } from '#util/ids.ts'
import { formatMessage, nested, withValues, type Message } from '#util/message.ts'
import { quote, unescapeText } from './cells.ts'
import { isErrorValue } from './values-in-text.ts'

/** The 0-based position of a column, or undefined if the file lacks it. */
export type Column = number | undefined

/** Titles that a column may have, in order of preference. A list among them stands for its items. */
type Titles = readonly (string | readonly string[])[]

/** The exact values of a row's cells that are numbers in a workbook, by column. See `Row.value`. */
export type CellValues = { [column: number]: string }

/** The text of a workbook's cell whose formula has no saved result. It must not pass for an empty cell. */
export const missingResult = '#NO RESULT!'

/** Returns the message for a `missingResult` in a 0-based column. */
export function describeMissingResult(column: number): Message {
  return withValues(
    'the formula in column {column} has no saved result; open the workbook in a spreadsheet program, recalculate it and save it',
    { column: column + 1 },
  )
}

/** Returns the error for a file that can't be imported at all. `column` is 1-based. */
export function unreadable(why: Message, at?: { line: number; column: number; title?: string }): SoukError {
  const describe = (reason: Message) =>
    withValues("the file can't be imported: {reason}", { reason: nested(reason) })
  if (at === undefined) return invalidRequest(describe(why))
  const { line, column, title = '' } = at
  const located = withValues('line {line}, column {column}: {reason}', {
    line,
    column: title === '' ? column : `${column} (${quote(title)})`,
    reason: nested(why),
  })
  return new SoukError('invalid-request', describe(located), { line, column })
}

/** An error in one line. The import skips the product that the line belongs to, and continues. */
export class LineError extends Error {
  readonly line: number
  readonly reason: Message
  constructor(line: number, reason: Message) {
    super(formatMessage(reason))
    this.line = line
    this.reason = reason
  }
}

/**
 * Reduces a column title to lowercase letters and digits without accents, so that `Variant SKU` and
 * `variant_sku` compare equal.
 */
export function normalizeTitle(title: string): string {
  return title
    .slice(0, 200)
    .replace('ï»¿', '')
    .normalize('NFKD')
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]/gu, '')
}

/**
 * The header row of a table. It records which columns the importer reads (see `keep`), so that the other
 * columns can be reported as ignored.
 */
export class Header {
  readonly titles: readonly string[]
  readonly line: number
  /** The titles by which columns are looked up. They may differ from those in the file. */
  readonly names: readonly string[]
  readonly #columns: Map<string, readonly number[]>
  readonly #importedColumns = new Set<Column>()
  readonly #values: CellValues | undefined
  readonly #units = new Map<number, string | undefined>()

  constructor(titles: readonly string[], line: number, names = titles, values?: CellValues) {
    this.#values = values
    this.titles = titles.map((title) => title.trim())
    this.names = names.map((name) => name.trim())
    this.line = line
    this.#columns = Map.groupBy(names.keys(), (column) => normalizeTitle(names[column] ?? ''))
  }

  /**
   * Returns a copy of the header with remapped columns. For each pair in `chosen`, looking up `titles` finds
   * `column`, or nothing if `column` is undefined. A remapped column is no longer found under its own title.
   */
  withColumns(chosen: readonly (readonly [titles: readonly string[], column: Column])[]): Header {
    const changed = chosen.filter(
      ([titles, column]) => this.find(titles) !== column || this.#findAll(titles).length > 1,
    )
    const names = this.names.map((name, at) => (changed.some(([, column]) => column === at) ? '' : name))
    const header = new Header(this.titles, this.line, names, this.#values)
    for (const [titles] of changed) for (const title of titles) header.#columns.delete(normalizeTitle(title))
    for (const [titles, column] of chosen)
      if (column !== undefined && header.find(titles) !== column)
        header.#columns.set(normalizeTitle(titles[0] ?? ''), [column])
    return header
  }

  /** Returns the column with the first of these titles that the file has. */
  find(...titles: Titles): Column {
    return this.#findAll(titles)[0]
  }

  has(...titles: Titles): boolean {
    return this.#findAll(titles).length > 0
  }

  /**
   * Like `find`, but also marks the column as imported.
   * @throws `invalid-request` if the file has the column twice
   */
  keep(...titles: Titles): Column {
    const [first, second] = this.#findAll(titles)
    if (second === undefined) return this.keepAt(first)
    const at = { line: this.line, column: second + 1, title: this.titles[second] ?? '' }
    throw unreadable('the file has this column twice; delete one of them', at)
  }

  /** Like `keep`, but a second column with the same title is only reported as ignored. */
  keepFirst(...titles: Titles): Column {
    return this.keepAt(this.#findAll(titles)[0])
  }

  /** Marks a column as imported, and returns it. */
  keepAt(column: Column): Column {
    this.#importedColumns.add(column)
    return column
  }

  #findAll(titles: Titles): readonly number[] {
    return (
      titles
        .flat()
        .map((title) => this.#columns.get(normalizeTitle(title)))
        .find(Boolean) ?? []
    )
  }

  /** Returns the header's cells as a data row. Use it when the file turns out to have no header line. */
  toRow(): Row {
    return new Row(this.line, this.titles, this.#values)
  }

  isKept(column: number): boolean {
    return this.#importedColumns.has(column)
  }

  /** Returns the titles of the columns that are not marked as imported. */
  listIgnored(): string[] {
    return this.titles.flatMap((title, column) =>
      title && !this.isKept(column) ? this.describe(column) : [],
    )
  }

  /** Returns the unit or the sign in a column's own title, such as the `kg` of `Weight (kg)`. */
  findUnit(column: Column): string | undefined {
    if (column === undefined) return undefined
    return this.#units.getOrInsertComputed(column, () => findTitleUnit(this.titles[column] ?? ''))
  }

  /** Returns a column's title for a report. */
  describe(column: Column = 0): string {
    return this.titles[column]?.slice(0, 100).toWellFormed() || `column ${column + 1}`
  }
}

/** The arguments from which a `Row` is constructed. */
export type RowArguments = ConstructorParameters<typeof Row>

/** One record of a CSV file, or one row of a sheet. A workbook's cells are as they are displayed. */
export class Row {
  /** The line on which the record begins, counted from 1. */
  readonly line: number
  readonly cells: readonly string[]
  readonly values: CellValues | undefined

  constructor(line: number, cells: readonly string[], values?: CellValues) {
    this.line = line
    this.cells = cells
    this.values = values
  }

  /**
   * Returns the number in a workbook's cell, unrounded and with a decimal point, such as `1299.5` or `8.81%`.
   * It is undefined for text, and in a CSV file.
   */
  value(column: Column): string | undefined {
    return column === undefined ? undefined : this.values?.[column]
  }

  /** Returns a cell as it is in the file, or undefined if there is none. */
  cell(column: Column): string | undefined {
    return column === undefined ? undefined : this.cells[column]
  }

  /** Returns a cell's text with its white space, or undefined if there is no such cell. */
  verbatim(column: Column): string | undefined {
    const cell = this.cell(column)
    return cell && unescapeText(cell)
  }

  /** Returns a cell's trimmed text, or undefined if there is no such cell. */
  text(column: Column): string | undefined {
    return this.verbatim(column)?.trim()
  }

  /** Like `text`, but a missing cell is empty. */
  textOrEmpty(column: Column): string {
    return this.text(column) ?? ''
  }

  isFilled(column: Column): boolean {
    return Boolean(this.cell(column)?.trim())
  }

  /** Returns the row in the form in which it is stored as JSON. */
  toArguments(): RowArguments {
    const { line, cells, values } = this
    return values ? [line, cells, values] : [line, cells]
  }

  /** Returns the error that rejects this row. */
  toError(reason: Message): LineError {
    return new LineError(this.line, reason)
  }
}

/**
 * Returns why a row is malformed, or null if it is fine. Missing cells or extra empty cells at the end of a
 * row are accepted, because spreadsheet programs produce both. A short last row without a line break counts
 * as cut off. A formula needs a saved result only in a column that is imported.
 */
export function checkRow(
  file: { readonly header: Header; readonly isUnterminated: (line: number) => boolean },
  { line, cells }: Row,
): Message | null {
  const width = file.header.titles.length
  const isCutOff = cells.length < width && file.isUnterminated(line)
  if (isCutOff || (cells.length > width && cells.slice(width).some((cell) => cell.trim() !== '')))
    return cells.length === 1
      ? withValues('the line has 1 field, the header has {width}', { width })
      : withValues('the line has {count} fields, the header has {width}', {
          count: groupDigits(cells.length),
          width,
        })
  const unsaved = cells.findIndex((cell, column) => cell === missingResult && file.header.isKept(column))
  if (unsaved >= 0) return describeMissingResult(unsaved)
  return cells.every(isCleanText) ? null : 'the line contains a NUL character'
}

/**
 * Checks the columns of a row that are imported, except those of which staff are already told.
 * @throws LineError if a cell has a formula's error value, such as #N/A
 */
export function checkErrorValues(
  header: Header,
  { line, cells }: Row,
  isReported?: (column: number) => boolean,
): void {
  const column = cells.findIndex((cell, at) => isErrorValue(cell) && header.isKept(at) && !isReported?.(at))
  if (column < 0) return
  const values = { column: quote(header.describe(column)), value: cells[column]!.trim() }
  throw new LineError(
    line,
    withValues('{column} has the error value {value}; correct the formula, or enter a value', values),
  )
}
