/** Reads and writes a table of tax rates, line by line, in Souk's columns or in WooCommerce's. */

import { CsvError, parse } from 'csv-parse/sync'
import { stringify } from 'csv-stringify/sync'
import { formatDecimal, readPercent } from '#http/core/ui/forms/numbers.ts'
import type { Exemption } from '#node/shop/quotes/exemption.ts'
import type { TaxPart, TaxRate } from '#node/shop/quotes/tax-rate.ts'
import { normalizePercent } from '#util/money.ts'

/** Souk's columns, by the field that each holds. Those after the rate are optional. */
export const columns = {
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
const heads = Object.values(columns)
const requiredColumnCount = 5
const notOnShipping = ' (not on shipping)'

function formatParts(parts: readonly TaxPart[], locale: string): string {
  if (parts.length === 1) return parts[0]!.name
  const format = ({ name, rate, skipsShipping }: TaxPart): string =>
    `${name} ${formatDecimal(rate, locale)}${skipsShipping === true ? notOnShipping : ''}`
  return parts.map(format).join(' + ')
}

/** Returns the rates in Souk's columns, with the numbers and the delimiter of a locale. */
export function formatRates(rates: readonly TaxRate[], locale: string): string {
  const rows = rates.map((rate) => {
    const { country, region, postalPrefix, taxClass, shipping, parts = [], city, exemption } = rate
    const cells = [country, region, postalPrefix, taxClass, formatDecimal(rate.rate, locale), shipping]
    cells.push(formatParts(parts, locale), city ?? '', exemption?.reason ?? '', exemption?.note ?? '')
    cells.push(rate.deductsHomeTax === true ? 'yes' : '', rate.firstDay ?? '')
    return cells.slice(0, cells.findLastIndex(Boolean) + 1)
  })
  return stringify([heads, ...rows], { delimiter: formatDecimal('.', locale) === ',' ? ';' : ',' })
}

/**
 * Returns the cells of a line, or null if it has too few or too many. The delimiter is detected for each
 * line, because staff may paste rows from a spreadsheet below existing rows that use another delimiter.
 */
export function splitLine(line: string): string[] | null {
  const delimiter = /[\t,;]/.exec(line)?.[0] ?? ','
  try {
    const [cells = []] = line.includes('"')
      ? parse(line, { delimiter, relax_quotes: true })
      : [line.split(delimiter)]
    const isComplete = cells.length >= requiredColumnCount && !cells.slice(heads.length).some(Boolean)
    return isComplete ? cells.map((cell) => cell.trim().replace(/[\t\r]/g, ' ')) : null
  } catch (error) {
    if (error instanceof CsvError) return null
    throw error
  }
}

/**
 * Returns whether a line is the header with the column titles. To work in any language, it checks that the
 * country is longer than a code, and that the rate has no digit.
 */
export function isHead([country = '', , , , rate = '']: readonly string[]): boolean {
  return country.length > 2 && !/\d/.test(rate)
}

/** Reads a percentage with a decimal point or comma. */
export function toPercent(cell: string): string {
  return normalizePercent(readPercent(cell))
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
    return { name, rate: toPercent(percent), ...(skip !== undefined && { skipsShipping: true }) }
  })
}

/** Converts the cells of a line in Souk's columns to a tax rate, without validating it. */
export function readRate(cells: readonly string[]): TaxRate {
  const [country = '', region = '', postalPrefix = '', taxClass = '', percent = '', rule = ''] = cells
  const [names = '', city = '', reason = '', note = '', deducts = '', firstDay = ''] = cells.slice(6)
  const rate = toPercent(percent)
  const exemption = { reason: reason || 'other', note } as Exemption
  return {
    country,
    region,
    postalPrefix,
    city,
    taxClass,
    rate,
    shipping: (rule.toLowerCase() || 'goods') as TaxRate['shipping'],
    ...(names !== '' && { parts: parseParts(names, rate) }),
    ...(reason + note !== '' && { exemption }),
    deductsHomeTax: /^(?:yes|true|1)$/i.test(deducts),
    firstDay,
  }
}
