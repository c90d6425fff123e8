/** Writes tax rates as the lines of a table, and converts the cells of a line to a rate. */

import { stringify } from 'csv-stringify/sync'
import { parseBoolean, parseCode } from '#http/core/csv/cells.ts'
import { toNumber } from '#http/core/csv/numbers.ts'
import type { Table } from '#http/core/csv/open.ts'
import { dropZeroDecimals } from '#http/core/csv/small-table.ts'
import { isErrorValue } from '#http/core/csv/values-in-text.ts'
import { formatDecimal, readPercent } from '#http/core/ui/forms/numbers.ts'
import type { Exemption } from '#node/shop/quotes/exemption.ts'
import type { TaxPart, TaxRate } from '#node/shop/quotes/tax-rate.ts'
import type { FieldError } from '#util/field-errors.ts'
import { withValues } from '#util/message.ts'
import { normalizePercent } from '#util/money.ts'
import type { Field, Line } from './columns.ts'
import type { Row } from './woocommerce.ts'

/** Souk's columns, by the field of a rate that each holds. Those after the rate are optional. */
export const columnTitles = {
  country: 'Country',
  region: 'Region',
  postalPrefix: 'Postal code',
  taxClass: 'Tax class',
  rate: 'Rate',
  shipping: 'Shipping',
  parts: 'Tax name',
  city: 'City',
  exemption: 'Reason for no tax',
  note: 'Note on invoices',
  deductsHomeTax: 'Deduct own tax',
  firstDay: 'First day',
} as const
/** The titles that `formatRates` writes. */
export const heads: readonly string[] = Object.values(columnTitles)
const notOnShipping = ' (not on shipping)'

function formatParts(parts: readonly TaxPart[], locale: string): string {
  if (parts.length === 1) return parts[0]!.name
  const format = ({ name, rate, skipsShipping }: TaxPart): string =>
    `${name} ${formatDecimal(rate, locale)}${skipsShipping ? notOnShipping : ''}`
  return parts.map(format).join(' + ')
}

/** Returns the rates in Souk's columns, with the numbers and the delimiter of a locale. */
export function formatRates(rates: readonly TaxRate[], locale: string): string {
  const rows = rates.map((rate) => {
    const { country, region, postalPrefix, taxClass, shipping, parts = [], city, exemption } = rate
    const cells = [country, region, postalPrefix, taxClass, formatDecimal(rate.rate, locale), shipping]
    cells.push(formatParts(parts, locale), city ?? '', exemption?.reason ?? '', exemption?.note ?? '')
    cells.push(rate.deductsHomeTax ? 'yes' : '', rate.firstDay ?? '')
    return cells.slice(0, cells.findLastIndex(Boolean) + 1)
  })
  return stringify([heads, ...rows], { delimiter: formatDecimal('.', locale) === ',' ? ';' : ',' })
}

/**
 * Parses the "Tax name" cell into named taxes. The cell is either one name, such as `VAT`, which gets the
 * whole `rate`, or a sum such as `GST 5 + RST 7`.
 */
function parseParts(cell: string, rate: string): TaxPart[] {
  const matches = cell
    .split(' + ')
    .map((part) => /^(.*\S) ([\d.,]+)%?( \(not on shipping\))?$/.exec(part.trim()))
  if (matches.length === 1 || matches.includes(null)) return [{ name: cell, rate }]
  return matches.map((match) => {
    const [, name = '', percent = '', skip] = match!
    return {
      name,
      rate: normalizePercent(readPercent(percent)),
      ...(skip !== undefined && { skipsShipping: true }),
    }
  })
}

/** The readers of a table's numbers and dates. */
export type Readers = Pick<Table, 'numbers' | 'dates'>

/** Returns a line's percentage. A cell that is none is returned as it is, and validation then rejects it. */
function readPercentCell({ row, columns }: Line, { numbers }: Readers): string {
  const number = numbers.read(row, columns?.rate, 'decimals')
  const isPercent = number !== null && 'whole' in number && !number.isNegative && /^%?$/.test(number.unit)
  return isPercent ? normalizePercent(`${number.whole}.${number.fraction}`) : row.textOrEmpty(columns?.rate)
}

/** Returns a line's priority, which is 1 for an empty cell, or null if the cell is no whole number. */
function readPriority({ row, columns }: Line, { numbers }: Readers): number | null {
  if (!row.isFilled(columns?.priority)) return 1
  const number = numbers.read(row, columns?.priority, 'decimals')
  return number !== null && 'whole' in number && Number.isInteger(toNumber(number)) ? toNumber(number) : null
}

/** Reads a rule for shipping, or a yes or no. In WooCommerce's column, an empty cell means no. */
function readShipping(cell: string, { columns, isWooCommerce }: Line): TaxRate['shipping'] {
  const isTaxed = cell === '' ? !isWooCommerce || columns?.shipping === undefined : parseBoolean(cell)
  if (isTaxed === undefined) return cell.toLowerCase() as TaxRate['shipping']
  return isTaxed ? 'goods' : 'untaxed'
}

/**
 * Converts a line to a tax rate, without validating it. Returns an error for a cell that has no one meaning.
 */
export function readRate(line: Line, readers: Readers): Row | FieldError {
  const { row, columns, isWooCommerce } = line
  const text = (field: Field): string => row.text(columns?.[field])?.replace(/[\t\r\n]+/g, ' ') ?? ''
  const place = (field: Field): string => (text(field) === '*' ? '' : text(field))
  const [failed] = Object.entries(columns ?? {}).find(([, at]) => isErrorValue(row.cell(at) ?? '')) ?? []
  if (failed !== undefined) return { path: failed, message: 'is the error value of a formula' }
  const unclear = (['deductsHomeTax', 'compound'] as const).find(
    (field) => parseBoolean(text(field) || 'no') === undefined,
  )
  if (unclear !== undefined) return { path: unclear, message: 'must be yes or no' }
  const priority = readPriority(line, readers)
  if (priority === null) return { path: 'priority', message: 'must be a whole number' }
  const date = readers.dates.read(row, columns?.firstDay)
  if (date !== null && 'ambiguity' in date) return { path: 'firstDay', message: date.ambiguity }
  const percent = readPercentCell(line, readers)
  const name = text('name')
  const exemption = { reason: text('exemption') || 'other', note: text('note') } as Exemption
  const rate: TaxRate = {
    country: text('country'),
    region: place('region'),
    postalPrefix: dropZeroDecimals(parseCode(place('postalPrefix')) ?? text('postalPrefix')),
    city: place('city'),
    taxClass: text('taxClass'),
    rate: percent,
    shipping: readShipping(text('shipping'), line),
    ...(name !== '' && { parts: isWooCommerce ? [{ name, rate: percent }] : parseParts(name, percent) }),
    ...(text('exemption') + text('note') !== '' && { exemption }),
    deductsHomeTax: parseBoolean(text('deductsHomeTax')) === true,
    firstDay: date?.day ?? text('firstDay'),
  }
  // Scripts and formulas write 19% as 0.19. No country's standard rate is below 1%, unlike that of a
  // district.
  const isStandard =
    ![rate.region, rate.postalPrefix, rate.city, rate.taxClass].some(Boolean) && priority === 1
  if (isStandard && /^0\.\d{1,4}$/.test(percent) && !text('rate').includes('%')) {
    const values = { small: percent, large: String(Math.round(Number(percent) * 10_000) / 100) }
    return {
      path: 'rate',
      message: withValues('can mean {small}% or {large}%; write it with a percent sign', values),
    }
  }
  const isCompound = parseBoolean(text('compound')) === true
  return { line: row.line, rate, ...(isWooCommerce && { priority, isCompound }) }
}
