/**
 * Lets staff map the columns of a CSV file to import fields when Souk does not recognize the column titles.
 * The preview page and the API use the same syntax for the mapping, such as `order=Bestelnummer,tracking=3`.
 */

import { z } from '@hono/zod-openapi'
import { mapValues } from 'es-toolkit/object'
import { invalidField } from '#util/field-errors.ts'
import { withValues } from '#util/message.ts'
import { truncate } from '#util/unicode.ts'
import { quote } from './cells.ts'
import { normalizeTitle, type Column, type Header } from './table.ts'

/**
 * A field that an import can read from a column. `label` is its name in the admin, and `titles` are the
 * column titles that are recognized automatically.
 */
type ColumnField = { readonly label: string; readonly titles: readonly string[] }
/** The fields of one kind of file, by their names in the API. */
export type ColumnFields = Readonly<Record<string, ColumnField>>

/** A file's column titles, and the 1-based column number of each field that has a column. */
export type ColumnMap = { readonly titles: string[]; readonly fields: { [name: string]: number } }

/** The most columns that the import preview offers for mapping. */
const offeredMax = 300

/**
 * Returns the schema of the `columns` parameter. `names` lists the valid field names, for the API
 * documentation.
 */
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

/** Parses a mapping such as `sku=Nr,price=3` into a map from field name to column title or number. */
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
 * Applies the column mapping in `text`. In the returned header, looking up a mapped field by its usual titles
 * finds the chosen column.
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

/** Returns the column in which each field is found, with the header's titles. */
export function mapColumns(header: Header, fields: ColumnFields): ColumnMap {
  const found = Object.entries(fields).flatMap(([name, { titles }]) => {
    const column = header.find(titles)
    return column === undefined ? [] : [[name, column + 1] as const]
  })
  const titles = header.titles.slice(0, offeredMax).map((title) => truncate(title, 60))
  return { titles, fields: Object.fromEntries(found) }
}

/** Defines the fields that staff can choose columns for, in the order of `labels`. */
export function labelFields<Name extends string>(
  titles: Record<NoInfer<Name>, readonly string[]>,
  labels: Record<Name, string>,
): ColumnFields {
  return mapValues(labels, (label, name) => ({ label, titles: titles[name as Name] }))
}
