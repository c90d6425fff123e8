/** Finds out which cell of a tax table holds which field: by the columns' titles, or else by their order. */

import { chooseColumns, parseChoices, type ColumnFields } from '#http/core/csv/columns.ts'
import type { DateReader } from '#http/core/csv/dates.ts'
import { Header, normalizeTitle, type Row } from '#http/core/csv/table.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'

const define = (label: string, titles: string) => ({ label, titles: titles.split('|') })

/** The fields of a tax table, with their column titles in order of preference. */
export const taxFields = {
  country: define(
    msg('Country'),
    'Country code|Ländercode|Code pays|Código de país|Codice paese|Landcode|Country|Land|Pays|País|Paese',
  ),
  region: define(
    msg('Region'),
    'State code|Province code|Region|State|Province|State / Province|Bundesland|Provincia|Provincie',
  ),
  postalPrefix: define(
    msg('Postal code'),
    'Postal code|Postcode / ZIP|Postcode|ZIP|ZIP code|ZIP / Postal code|PLZ|Postleitzahl|Code postal|' +
      'Código postal|CAP',
  ),
  city: define(msg('City'), 'City|Town|Stadt|Ort|Ville|Ciudad|Città|Plaats'),
  taxClass: define(
    msg('Tax class'),
    'Tax class|Class|Steuerklasse|Classe de TVA|Clase de impuesto|Classe di imposta|Belastingklasse',
  ),
  rate: define(
    msg('Rate'),
    'Rate|Tax rate|VAT rate|Standard rate|Percent|Steuersatz|MwSt-Satz|USt-Satz|Satz|Taux|Taux de TVA|' +
      'Tarifa|Aliquota|Tarief|VAT|MwSt|USt',
  ),
  name: define(msg('Tax name'), 'Tax name|Steuername|Steuerbezeichnung|Nom de la taxe'),
  shipping: define(msg('Shipping'), 'Shipping|Versand'),
  firstDay: define(
    msg('First day'),
    'First day|Valid from|Start date|Effective date|Effective from|Erster Tag|Gültig ab',
  ),
  priority: define(msg('Priority'), 'Priority|Priorität'),
  compound: define(msg('Compound tax'), 'Compound|Zusammengesetzt'),
  exemption: define(msg('Reason for no tax'), 'Reason for no tax'),
  note: define(msg('Note on invoices'), 'Note on invoices'),
  deductsHomeTax: define(msg('Deduct own tax'), 'Deduct own tax'),
} satisfies ColumnFields
/** The name of a field of a tax table. */
export type Field = keyof typeof taxFields
const fields = Object.keys(taxFields) as Field[]

/** The order of Souk's columns. Those after the rate are optional. */
const soukOrder =
  'country region postalPrefix taxClass rate shipping name city exemption note deductsHomeTax firstDay'.split(
    ' ',
  ) as readonly Field[]
const wooOrder = 'country region postalPrefix city rate name priority compound shipping taxClass'.split(
  ' ',
) as readonly Field[]
const requiredColumnCount = 5

/** A row of a tax table, and the column of each field that has one. */
export type Line = {
  readonly row: Row
  /** Null if the row has too few cells or too many. */
  readonly columns: Columns | null
  /** Whether the row follows WooCommerce's rules: it may list places, and its priorities are added up. */
  readonly isWooCommerce: boolean
  /** The unit in the title of the rate's column, such as `%`. */
  readonly rateUnit?: string | undefined
}
type Columns = { readonly [field in Field]?: number }

/** Recognizes a row of WooCommerce by the numbers in its columns "priority", "compound" and "shipping". */
function isWooCommerceRow({ cells }: Row): boolean {
  const [name = '', ...numbers] = cells.slice(5, 9).map((cell) => cell.trim().replace(/[.,]0+$/, ''))
  return /^\d{1,9},[01]?,[01]?$/.test(numbers.join()) && !/^(?:goods|taxed|untaxed)$/.test(name)
}

/** Returns whether a row is a rate and not a header. A rate has a number. */
export function hasNumber(cells: readonly string[]): boolean {
  return cells.some((cell) => /^\s*\d[\d.,]*\s*%?\s*$/.test(cell))
}

/**
 * Returns the header with the `chosen` columns. WooCommerce writes its titles in the language of its shop.
 * So if the `first` row is one of WooCommerce, and no known title is out of place, the columns get
 * WooCommerce's meanings whatever their titles are.
 * @throws `invalid-request` for an unknown field or column
 */
export function nameColumns(given: Header, first: Row | undefined, chosen = ''): Header {
  const { titles, line } = given
  const isUntitled = hasNumber(titles)
  const isInPlace = (field: Field): boolean => {
    const column = given.find(...taxFields[field].titles)
    return column === undefined || (wooOrder[column] ?? field) === field
  }
  const isWoo =
    first !== undefined && isWooCommerceRow(first) && titles.length >= 9 && fields.every(isInPlace)
  const toName = (title: string, at: number): string => {
    // In a table without titles, a cell such as the tax name "VAT" names no column.
    if (isUntitled) return ''
    return isWoo && wooOrder[at] ? taxFields[wooOrder[at]].titles[0]! : title
  }
  const header = new Header(titles, line, titles.map(toName))
  // A form without any chosen column leaves the decision to the titles, or to the order of the columns.
  return parseChoices(chosen).values().some(Boolean) ? chooseColumns(header, taxFields, chosen) : header
}

/** Returns whether a header has the columns that every tax table needs. */
export function isComplete(header: Header): boolean {
  return header.has(taxFields.country.titles) && header.has(taxFields.rate.titles)
}

const countCells = (cells: readonly string[]): number => cells.findLastIndex((cell) => cell.trim() !== '') + 1
const toColumns = (order: readonly Field[]): Columns =>
  Object.fromEntries(order.map((field, at) => [field, at]))
const soukColumns = toColumns(soukOrder)
const wooColumns = toColumns([...wooOrder, 'firstDay'])

/** Finds the columns of a row in a table without titles. A date in its last cell is the rate's first day. */
export function readUntitled(row: Row, dates: DateReader): Line {
  const isWooCommerce = isWooCommerceRow(row)
  const count = countCells(row.cells)
  const hasDay = count > requiredColumnCount && dates.read(row, count - 1) !== null
  const order = isWooCommerce ? wooOrder : soukOrder
  const usual = isWooCommerce ? wooColumns : soukColumns
  const columns = hasDay ? { ...toColumns(order.slice(0, count - 1)), firstDay: count - 1 } : usual
  // In `DE,,,,5,1`, the last cell is the rest of the rate 5,1, and does not say that shipping is taxed.
  const isSplit = !isWooCommerce && /^\d/.test(row.textOrEmpty(columns.shipping))
  const fits = row.cells.length >= requiredColumnCount && count <= usual.firstDay! + 1 && !isSplit
  return { row, columns: fits ? columns : null, isWooCommerce }
}

/**
 * Marks a header's columns as imported, and returns the function that finds the columns of a row below it. A
 * date after the last titled column is the rate's first day.
 * @throws `invalid-request` if the header has a column twice
 */
export function openTitled(header: Header): typeof readUntitled {
  const found = fields.map((field) => [field, header.keep(taxFields[field].titles)] as const)
  const columns: Columns = Object.fromEntries(found)
  const isWooCommerce =
    (columns.priority ?? columns.compound) !== undefined ||
    header.names.some((name) => normalizeTitle(name) === 'postcodezip')
  const width = Math.max(countCells(header.titles), ...found.map(([, column = 0]) => column + 1))
  const rateUnit = header.findUnit(columns.rate)
  return (row, dates) => {
    const count = countCells(row.cells)
    if (count === width + 1 && columns.firstDay === undefined && dates.read(row, width) !== null) {
      header.keepAt(width)
      return { row, columns: { ...columns, firstDay: width }, isWooCommerce, rateUnit }
    }
    return {
      row,
      columns: count > Math.max(width, header.titles.length) ? null : columns,
      isWooCommerce,
      rateUnit,
    }
  }
}
