/** Writes tax rates as the lines of a table, and converts the cells of a line to a rate. */

import { stringify } from 'csv-stringify/sync'
import { parseBoolean } from '#http/core/csv/cells.ts'
import { describeDoubt, getNumberText } from '#http/core/csv/numbers.ts'
import type { Table } from '#http/core/csv/open.ts'
import { isErrorValue } from '#http/core/csv/values-in-text.ts'
import { formatDecimal } from '#http/core/ui/forms/numbers.ts'
import { readCode, readTaxClass } from '#http/core/values/codes.ts'
import { toLocalDay } from '#http/core/values/dates.ts'
import { isRefusal, type Refusal } from '#http/core/values/numbers.ts'
import { readQuantity } from '#http/core/values/quantities.ts'
import { readPercent, type Percent } from '#http/core/values/rates.ts'
import type { Exemption } from '#node/shop/quotes/exemption.ts'
import type { TaxPart, TaxRate } from '#node/shop/quotes/tax-rate.ts'
import type { FieldError } from '#util/field-errors.ts'
import { withValues, type Message } from '#util/message.ts'
import { percentExpected } from '#util/money.ts'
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
    // Without its percent sign, a rate below 1 could be taken for a fraction.
    const percent = formatDecimal(rate.rate, locale) + (rate.rate.startsWith('0.') ? '%' : '')
    const cells = [country, region, postalPrefix, taxClass, percent, shipping]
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
    const read = readPercent({ text: percent })
    return {
      name,
      rate: isRefusal(read) ? percent : read.percent,
      ...(skip !== undefined && { skipsShipping: true }),
    }
  })
}

/** The reader of a table's dates, and what the readers of other cells need to know of the shop. */
export type Readers = Pick<Table, 'dates'> & {
  readonly timeZone: string
  /** The classes that the shop's rates have. */
  readonly taxClasses: readonly string[]
}

/** Reads the cell of a line's rate. */
export function readRateCell({ row, columns, rateUnit }: Line): Percent | Refusal {
  return readPercent({ text: getNumberText(row, columns?.rate), titleUnit: rateUnit })
}

/** Returns a line's priority, which is 1 for an empty cell, or null if the cell is no whole number. */
function readPriority({ row, columns }: Line): number | null {
  if (!row.isFilled(columns?.priority)) return 1
  const read = readQuantity({ text: getNumberText(row, columns?.priority), settle: () => 'decimals' }, false)
  return isRefusal(read) ? null : read.quantity
}

/** The highest tax that a fraction is taken to stand for. Hungary's VAT is 27%. */
const fractionMax = 0.3

/**
 * Asks whether a rate below 1 without a percent sign is a fraction, because scripts and formulas write 19% as
 * 0.19. Other rates than a country's standard one may really be that low. Such a rate passes if no tax is as high
 * as its fraction, or if it is a district's, and the title or the table `hasPercentages`.
 */
function checkFraction(line: Line, rate: TaxRate, priority: number, hasPercentages: boolean): Message | null {
  const read = readRateCell(line)
  if (isRefusal(read) || read.hasPercentSign || !read.percent.startsWith('0.')) return null
  const isOfDistrict = Boolean(rate.postalPrefix) || Boolean(rate.city) || priority !== 1
  const isStandard = !isOfDistrict && !rate.region && !rate.taxClass
  if (!isStandard && Number(read.percent) > fractionMax) return null
  if (isOfDistrict && (hasPercentages || line.rateUnit === '%')) return null
  const values = { small: read.percent, large: String(Math.round(Number(read.percent) * 1e6) / 1e4) }
  return withValues('can mean {small}% or {large}%; write it with a percent sign', values)
}

/** Reads a rule for shipping, or a yes or no. In WooCommerce's column, an empty cell means no. */
function readShipping(cell: string, { columns, isWooCommerce }: Line): TaxRate['shipping'] {
  const isTaxed = cell === '' ? !isWooCommerce || columns?.shipping === undefined : parseBoolean(cell)
  if (isTaxed === undefined) return cell.toLowerCase() as TaxRate['shipping']
  return isTaxed ? 'goods' : 'untaxed'
}

/**
 * Converts a line to a tax rate, without validating it. Returns an error for a cell that has no one meaning.
 * @param hasPercentages Whether the table has a rate of 1 or more without a percent sign.
 */
export function readRate(line: Line, readers: Readers, hasPercentages: boolean): Row | FieldError {
  const { row, columns, isWooCommerce } = line
  const text = (field: Field): string => row.text(columns?.[field])?.replace(/[\t\r\n]+/g, ' ') ?? ''
  const place = (field: Field): string => (text(field) === '*' ? '' : text(field))
  const [failed] = Object.entries(columns ?? {}).find(([, at]) => isErrorValue(row.cell(at) ?? '')) ?? []
  if (failed !== undefined) return { path: failed, message: 'is the error value of a formula' }
  const unclear = (['deductsHomeTax', 'compound'] as const).find(
    (field) => parseBoolean(text(field) || 'no') === undefined,
  )
  if (unclear !== undefined) return { path: unclear, message: 'must be yes or no' }
  const priority = readPriority(line)
  if (priority === null) return { path: 'priority', message: 'must be a whole number' }
  const date = readers.dates.read(row, columns?.firstDay)
  if (date !== null && 'ambiguity' in date) return { path: 'firstDay', message: date.ambiguity }
  if (date === null && text('firstDay') !== '')
    return { path: 'firstDay', message: 'must be a date, such as 2027-01-31' }
  const read = readRateCell(line)
  if (isRefusal(read)) return { path: 'rate', message: describeDoubt(read, text('rate')) ?? percentExpected }
  const { percent } = read
  const name = text('name')
  const exemption = { reason: text('exemption') || 'other', note: text('note') } as Exemption
  const rate: TaxRate = {
    country: text('country'),
    region: place('region'),
    postalPrefix: readCode(place('postalPrefix')) ?? text('postalPrefix'),
    city: place('city'),
    taxClass: readTaxClass(text('taxClass'), readers.taxClasses),
    rate: percent,
    shipping: readShipping(text('shipping'), line),
    ...(name !== '' && { parts: isWooCommerce ? [{ name, rate: percent }] : parseParts(name, percent) }),
    ...(text('exemption') + text('note') !== '' && { exemption }),
    deductsHomeTax: parseBoolean(text('deductsHomeTax')) === true,
    firstDay: date === null ? '' : toLocalDay(date, readers.timeZone),
  }
  const doubt = checkFraction(line, rate, priority, hasPercentages)
  if (doubt !== null) return { path: 'rate', message: doubt }
  const isCompound = parseBoolean(text('compound')) === true
  return { line: row.line, rate, ...(isWooCommerce && { priority, isCompound }) }
}
