/**
 * The columns that staff choose for a file whose titles Souk does not know. Every import names its fields,
 * and takes the same text in its preview and in the API: `order=Bestelnummer,tracking=3`.
 */

import { z } from 'zod'
import { invalidField } from '#util/field-errors.ts'
import { withValues } from '#util/message.ts'
import { quote } from './cells.ts'
import { normalizeTitle, type Column, type Header } from './table.ts'

/** What a column can hold. `label` is an admin text, and `titles` are those by which it is found. */
type ColumnField = { readonly label: string; readonly titles: readonly string[] }
/** The fields of one kind of file, by their names in the API. */
export type ColumnFields = { readonly [name: string]: ColumnField }

/** The titles of a file, and the column of each field that has one, counted from 1. */
export type ColumnMap = { readonly titles: string[]; readonly fields: { [name: string]: number } }

/** The most columns that a preview offers. */
const offeredMax = 300

/** Returns the schema of the chosen columns. `names` says which fields there are. */
export function createColumnsSchema(names: string) {
  return z
    .string()
    .max(2_000)
    .optional()
    .describe(
      'Columns that Souk does not find by their titles, as `FIELD=COLUMN,…`. A column is a title, a ' +
        `number from 1, or empty for none. The fields are ${names}`,
    )
}

function findChosen({ titles }: Header, text: string): Column {
  if (text === '') return undefined
  const matches = /^\d+$/.test(text)
    ? [Number(text) - 1]
    : [...titles.keys()].filter((column) => normalizeTitle(titles[column]!) === normalizeTitle(text))
  if (matches.length === 1 && titles[matches[0]!] !== undefined) return matches[0]
  const message = withValues('the file does not have exactly one column {column}', { column: quote(text) })
  throw invalidField('columns', message, message)
}

/** Returns the fields that a text of chosen columns names, each with the title or number of its column. */
export function parseChoices(text = ''): Map<string, string> {
  const entries = text.split(',').filter((entry) => entry.trim() !== '')
  return new Map(
    entries.map((entry) => {
      const [name = '', ...column] = entry.split('=')
      return [name.trim(), column.join('=').trim()]
    }),
  )
}

/**
 * Returns the header in which the titles of each chosen field find its column.
 * @throws `invalid-request` for an unknown field or column
 */
export function chooseColumns(header: Header, fields: ColumnFields, text = ''): Header {
  const chosen = [...parseChoices(text)].map(([name, column]) => {
    if (Object.hasOwn(fields, name)) return [fields[name]!.titles, findChosen(header, column)] as const
    const values = { name: quote(name), names: Object.keys(fields) }
    const message = withValues('{name} is none of the fields {names}', values)
    throw invalidField('columns', message, message)
  })
  return header.withColumns(chosen)
}

/** Returns where a header has each field. */
export function mapColumns(header: Header, fields: ColumnFields): ColumnMap {
  const found = Object.entries(fields).flatMap(([name, { titles }]) => {
    const column = header.find(...titles)
    return column === undefined ? [] : [[name, column + 1] as const]
  })
  const titles = header.titles.slice(0, offeredMax).map((title) => title.slice(0, 60).toWellFormed())
  return { titles, fields: Object.fromEntries(found) }
}
