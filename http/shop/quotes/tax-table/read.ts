/**
 * Parses and validates a table of tax rates. It yields to the event loop regularly, so that a large table
 * doesn't block other requests.
 */

import { setImmediate } from 'node:timers/promises'
import { t } from '#http/core/ui/i18n/admin.ts'
import { translateMessage } from '#http/core/ui/i18n/errors.ts'
import { checkTaxPlace, withRegionCode } from '#http/shop/addresses/tax-places.ts'
import { taxRateSchema, toTaxRateKey, type TaxRate } from '#node/shop/quotes/tax-rate.ts'
import { checkTaxRate, normalizeTaxRate } from '#node/shop/quotes/validation.ts'
import { invalidField, toFieldErrors } from '#util/field-errors.ts'
import { columns, isHead, readRate, splitLine } from './lines.ts'
import { isWooCommerceLine, PriorityIndex, readWooCommerceLine, type Row } from './woocommerce.ts'

/** The size limit of a tax table. */
export const tableSizeBytesMax = 8 * 1024 * 1024
/** The most rates in a table. The United States have about 41,000 ZIP codes. */
const rowsMax = 100_000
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

/**
 * Parses a table line by line. Yields an unvalidated row, an error message for a line that can't be parsed,
 * or null for an empty line or a header.
 */
function* readRows(text: string): Generator<Row | string | null> {
  let line = 0
  for (const [, content = ''] of text.replace(/^\uFEFF/, '').matchAll(/([^\r\n]*)(?:\r\n?|\n|$)/g)) {
    line += 1
    const cells = /^[\s,;]*$/.test(content) ? [] : splitLine(content)
    if (cells === null) yield t('Line {line} must have the columns of Souk or of WooCommerce', { line })
    else if (cells.length === 0 || isHead(cells)) yield null
    else if (!isWooCommerceLine(cells)) yield { line, rate: readRate(cells) }
    else yield* readWooCommerceLine(cells, line) ?? [t('Line {line} lists too many places', { line })]
  }
}

function findErrors({ line, rate }: Row): string[] {
  const { error } = taxRateSchema.safeParse(rate)
  const [first] =
    error === undefined ? [...checkTaxRate(rate), ...checkTaxPlace('', rate)] : toFieldErrors(error)
  if (first === undefined) return []
  const column = columns[first.path.split('.')[0] as keyof typeof columns]
  return [
    t('Line {line}, {column}: {message}', {
      line,
      column: column.toLowerCase(),
      message: translateMessage(first.message),
    }),
  ]
}

function describeMissing({ line }: Row, missing: string): string {
  return t(
    'Line {line} must name its {missing, select, state {state} other {postal codes}}, so that it can be added to the other priorities',
    { line, missing },
  )
}

/**
 * Returns the validated rates of a table. `repeated` counts the WooCommerce rows that were skipped because an
 * earlier row has the same place and priority.
 * @param field The field that errors name.
 * @throws `invalid-request` with the first invalid lines
 */
export async function readTable(
  text: string,
  field: string,
): Promise<{ rates: TaxRate[]; repeated: number }> {
  const errors = new Set<string>()
  const rates = new Map<string, TaxRate>()
  const index = new PriorityIndex()
  const prioritized = [] as Row[]
  let count = 0
  let repeated = 0
  const requireValid = (errorCountMin = 1): void => {
    if (errors.size >= errorCountMin) throw invalidField(field, [...errors].join('. '))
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
  await forEachInTurns(readRows(text), (read) => {
    if (++count > rowsMax)
      throw invalidField(field, t('a table has at most {max} rates and lines', { max: rowsMax }))
    if (read === null) return
    if (typeof read === 'string') return void report([read])
    const row = { ...read, rate: withRegionCode(normalizeTaxRate(read.rate)) }
    if (report(findErrors(row))) return
    if (row.priority === undefined) keep(row)
    else if (index.add(row)) prioritized.push(row)
    else repeated += 1
  })
  await forEachInTurns(prioritized, (row) => {
    const missing = index.findMissing(row)
    if (missing !== null) report([describeMissing(row, missing)])
  })
  requireValid()
  await forEachInTurns(index.combine(), (row) => {
    if ((row.rate.parts?.length ?? 0) < 2 || !report(findErrors(row))) keep(row)
  })
  requireValid()
  return { rates: [...rates.values()], repeated }
}
