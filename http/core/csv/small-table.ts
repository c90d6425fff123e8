/** Helps the importers that read a whole table into memory and answer within the request. */

import { z } from '@hono/zod-openapi'
import { formatMessage, withValues } from '#util/message.ts'
import type { TableChoice } from './choices.ts'
import { chooseColumns, type ColumnFields } from './columns.ts'
import { nameAmountColumns } from './currencies.ts'
import { listNotices, openTable, type Table } from './open.ts'
import type { ReadOptions } from './records.ts'
import { describeMissingResult, missingResult, unreadable, type Header, type Row } from './table.ts'

/** What staff have chosen for a file. `columns` has the syntax of `chooseColumns`. */
export type FileChoice = TableChoice & { readonly columns?: string | undefined }

/** The most ignored columns that are named. */
const ignoredMax = 100

/**
 * Returns all rows below a table's header.
 * @throws `invalid-request` if there are more than `countMax`, a formula has no saved result, or the
 * file is malformed
 */
export async function readAllRows({ rows }: Table, countMax: number): Promise<Row[]> {
  const all: Row[] = []
  for await (const row of rows) {
    const unsaved = row.cells.indexOf(missingResult)
    if (unsaved >= 0)
      throw unreadable(describeMissingResult(unsaved), { line: row.line, column: unsaved + 1 })
    if (all.push(row) > countMax)
      throw unreadable(withValues('it has more than {count} rows; split it', { count: countMax }))
  }
  return all
}

/** Returns the columns that are not imported, and have a title or a value in one of the `rows`. */
export function listIgnored(header: Header, rows: readonly Row[]): string[] {
  const columns = new Set(header.titles.keys().filter((column) => header.titles[column] !== ''))
  for (const row of rows) for (const column of row.cells.keys()) if (row.isFilled(column)) columns.add(column)
  const ignored = columns.values().filter((column) => !header.isKept(column))
  return Array.from(ignored.take(ignoredMax), (column) => header.describe(column))
}

/** The fields in which an endpoint reports how it has read a file. */
export const readingFields = {
  ignoredColumns: z.array(z.string()).describe(`The first ${ignoredMax} columns that were not read`),
  notices: z
    .array(z.string())
    .describe('What to check about the file as a whole, such as a guessed encoding'),
}

/** Returns the values of `readingFields`. */
export function formatReading(table: Table, ignoredColumns: string[]) {
  return { ignoredColumns, notices: listNotices(table, true).map((notice) => formatMessage(notice)) }
}

/**
 * Opens a table that has the given fields, and applies the choice of their columns.
 * @param options `titles` are those of further columns, which help to find the header. `amountTitles` may
 * have a currency in the file, as in `Balance (PLN)`.
 */
export async function openFields(
  bytes: Buffer,
  fields: ColumnFields,
  {
    amountTitles = [],
    ...options
  }: FileChoice & Partial<ReadOptions> & { readonly amountTitles?: readonly string[] },
): Promise<Table> {
  const titles = [...Object.values(fields).flatMap((field) => field.titles), ...(options.titles ?? [])]
  const table = await openTable(bytes, { ...options, titles })
  const named = nameAmountColumns(table.header, amountTitles)
  return { ...table, header: chooseColumns(named, fields, options.columns) }
}
