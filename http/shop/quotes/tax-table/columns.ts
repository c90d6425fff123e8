/** Puts the columns that staff have chosen for a tax table into Souk's order. */

import { Readable } from 'node:stream'
import { stringify } from 'csv-stringify/sync'
import { chooseColumns, parseChoices, type ColumnFields } from '#http/core/csv/columns.ts'
import { readCsv, type CsvFile } from '#http/core/csv/records.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { isSoukError } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { columns } from './lines.ts'

/** The fields for which staff can choose a column. */
export const taxFields = {
  country: { label: msg('Country'), titles: [columns.country] },
  region: { label: msg('Region'), titles: [columns.region] },
  postalPrefix: { label: msg('Postal code'), titles: [columns.postalPrefix] },
  city: { label: msg('City'), titles: [columns.city] },
  taxClass: { label: msg('Tax class'), titles: [columns.taxClass] },
  rate: { label: msg('Rate'), titles: [columns.rate] },
  name: { label: msg('Tax name'), titles: [columns.parts] },
} satisfies ColumnFields

const openTable = (text: string): Promise<CsvFile> =>
  readCsv(() => Readable.from([Buffer.from(text)]), { allowsQuotes: true })

/** Returns the titles of a table's columns, or an empty list if the text is not valid CSV. */
export async function readTitles(text: string): Promise<readonly string[]> {
  try {
    return (await openTable(text)).header.titles
  } catch (error) {
    if (isSoukError(error)) return []
    throw error
  }
}

/**
 * Returns a CSV table with the `chosen` columns rearranged into Souk's order. Each row keeps its line number,
 * so that errors refer to the original file. If no column is chosen, the table is returned unchanged.
 * @throws `invalid-request`
 */
export async function arrangeTable(text: string, chosen = ''): Promise<string> {
  if (!parseChoices(chosen).values().some(Boolean)) return text
  const file = await openTable(text)
  const header = chooseColumns(file.header, taxFields, chosen)
  if (!header.has(columns.country) || !header.has(columns.rate)) {
    const message = 'choose the columns of the country and the rate'
    throw invalidField('columns', message, message)
  }
  const order = Object.values(columns).map((title) => header.find(title))
  const lines: string[] = []
  for await (const row of file.rows) {
    const cells = order.map((column) => row.text(column)?.replaceAll(/\s+/g, ' ') ?? '')
    lines[row.line - 1] = stringify([cells], { eof: false })
  }
  return lines.join('\n')
}
