/**
 * Parses and validates a table of tax rates. It yields to the event loop regularly, so that a large table
 * doesn't block other requests.
 */

import { setImmediate } from 'node:timers/promises'
import { t } from '#http/core/ui/i18n/admin.ts'
import { translateMessage } from '#http/core/ui/i18n/errors.ts'
import { isRefusal } from '#http/core/values/numbers.ts'
import { checkTaxPlace, withRegionCode } from '#http/shop/addresses/tax-places.ts'
import { taxRateSchema, toTaxRateKey, type TaxRate } from '#node/shop/quotes/tax-rate.ts'
import { checkTaxRate, normalizeTaxRate } from '#node/shop/quotes/validation.ts'
import { invalidField, toFieldErrors, type FieldError } from '#util/field-errors.ts'
import type { Line } from './columns.ts'
import { columnTitles, readRate, readRateCell, type Readers } from './lines.ts'
import { expandPlaces, PriorityIndex, rowsPerPlaceMax, type Row } from './woocommerce.ts'

/** The most rates in a table. The United States have about 41,000 ZIP codes. */
export const rowsMax = 100_000
/** How many invalid lines the error names. */
const linesNamedMax = 5
/** How many rows are handled in one turn of the event loop. */
const rowsPerTurn = 200

/** Calls `visit` for each item, and yields to the event loop after every `rowsPerTurn` items. */
export async function forEachInTurns<Item>(
  items: Iterable<Item>,
  visit: (item: Item) => void,
): Promise<void> {
  let count = 0
  for (const item of items) {
    visit(item)
    if (++count % rowsPerTurn === 0) await setImmediate()
  }
}

/** @throws `invalid-request` for `field` if a table with `count` rates or lines is too long */
export function requireFewRows(count: number, field: string): void {
  if (count > rowsMax)
    throw invalidField(field, t('a table has at most {max} rates and lines', { max: rowsMax }))
}

function describeError(line: number, { path, message }: FieldError): string {
  const [name = ''] = path.split('.')
  const column = (columnTitles[name as keyof typeof columnTitles] ?? name).toLowerCase()
  return t('Line {line}, {column}: {message}', { line, column, message: translateMessage(message) })
}

/** Shows the table's dates to their reader. Returns whether a rate of 1 or more lacks a percent sign. */
async function observe(lines: readonly Line[], { dates }: Readers): Promise<boolean> {
  let hasPercentages = false
  await forEachInTurns(lines, (line) => {
    dates.observe(line.row, [line.columns?.firstDay])
    const read = readRateCell(line)
    hasPercentages ||= !isRefusal(read) && !read.hasPercentSign && Number(read.percent) >= 1
  })
  return hasPercentages
}

/** Yields the unvalidated rows of each line, or an error message for a line that can't be read. */
function* readRows(
  lines: readonly Line[],
  readers: Readers,
  hasPercentages: boolean,
): Generator<Row | string> {
  for (const one of lines) {
    const { line } = one.row
    const row = one.columns === null ? null : readRate(one, readers, hasPercentages)
    if (row === null)
      yield t(
        'Line {line} must have one cell for each title, or else the columns of Souk or of WooCommerce',
        { line },
      )
    else if ('path' in row) yield describeError(line, row)
    else if (!one.isWooCommerce) yield row
    else yield* expandPlaces(row) ?? [t('Line {line} lists too many places', { line })]
  }
}

function findErrors({ line, rate }: Row): string[] {
  const { error } = taxRateSchema.safeParse(rate)
  const [first] =
    error === undefined ? [...checkTaxRate(rate), ...checkTaxPlace('', rate)] : toFieldErrors(error)
  return first === undefined ? [] : [describeError(line, first)]
}

function describeMissing({ line }: Row, missing: string): string {
  return t(
    'Line {line} must name its {missing, select, state {state} other {postal codes}}, so that it can be added to the other priorities',
    { line, missing },
  )
}

/**
 * The validated rates of a table. `repeated` counts the WooCommerce rows that were skipped because an earlier
 * row has the same place, priority and first day.
 */
export type TaxTable = { readonly rates: TaxRate[]; readonly repeated: number }

/**
 * Converts the lines of a table to its rates.
 * @param field The field that errors name.
 * @throws `invalid-request` with the first invalid lines
 */
export async function readRates(lines: readonly Line[], readers: Readers, field: string): Promise<TaxTable> {
  const errors = new Set<string>()
  const rates = new Map<string, TaxRate>()
  const index = new PriorityIndex()
  const prioritized: Row[] = []
  let count = 0
  let repeated = 0
  const requireValid = (errorCountMin = 1): void => {
    if (errors.size < errorCountMin) return
    const message = [...errors].join('. ')
    throw invalidField(field, message, message)
  }
  const report = (messages: readonly string[]): boolean => {
    for (const message of messages) errors.add(message)
    requireValid(linesNamedMax)
    return messages.length > 0
  }
  const keep = ({ line, rate }: Row): void => {
    const key = toTaxRateKey(rate)
    if (rates.has(key))
      report([t('Line {line} overlaps another rate for the same place and tax class', { line })])
    rates.set(key, rate)
  }
  const hasPercentages = await observe(lines, readers)
  await forEachInTurns(readRows(lines, readers, hasPercentages), (read) => {
    requireFewRows(++count, field)
    if (typeof read === 'string') return void report([read])
    const row = { ...read, rate: withRegionCode(normalizeTaxRate(read.rate)) }
    if (report(findErrors(row))) return
    if (row.priority === undefined) return keep(row)
    const outcome = index.add(row)
    if (outcome === 'added') prioritized.push(row)
    else if (outcome === 'repeated') repeated += 1
    else report([t('Line {line}: a place has at most {max} rows', { line: row.line, max: rowsPerPlaceMax })])
  })
  await forEachInTurns(prioritized, (row) => {
    const missing = index.findMissing(row)
    if (missing !== null) report([describeMissing(row, missing)])
  })
  requireValid()
  await forEachInTurns(index.combine(), (row) => {
    requireFewRows(rates.size + 1, field)
    if ((row.rate.parts?.length ?? 0) < 2 || !report(findErrors(row))) keep(row)
  })
  requireValid()
  return { rates: [...rates.values()], repeated }
}
