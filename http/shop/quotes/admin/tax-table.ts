/** Edits all tax rates at once as text, which can be pasted from a spreadsheet. */

import { CsvError, parse } from 'csv-parse/sync'
import { stringify } from 'csv-stringify/sync'
import { html } from 'hono/html'
import {
  taxRatesMax,
  type TaxRate,
  type CheckoutSettings,
} from '../../../../node/shop/quotes/checkout-settings.ts'
import { isSoukError } from '../../../../node/util/errors.ts'
import { requireValid, type FieldError, invalidField } from '../../../../node/util/field-errors.ts'
import { normalizePercent } from '../../../../node/util/money.ts'
import { getRevision } from '../../../../node/util/revisions.ts'
import type { AppContext } from '../../../core/context.ts'
import { largeJsonSizeBytesMax } from '../../../core/limits.ts'
import { editPages } from '../../../core/ui/forms/editor.ts'
import { formatDecimal, readPercent } from '../../../core/ui/forms/numbers.ts'
import { countryReminder, replacePart } from './editing.ts'

const columns = {
  country: 'Country',
  region: 'Region',
  postalPrefix: 'Postal code',
  taxClass: 'Tax class',
  rate: 'Rate',
  shipping: 'Shipping',
} as const
const heads = Object.values(columns)
const textLengthMax = 300_000
/** How many invalid lines the error names. */
const linesNamedMax = 5

function formatRates({ i18n: { locale } }: AppContext, rates: readonly TaxRate[]): string {
  const rows = rates.map(({ country, region, postalPrefix, taxClass, rate, shipping }) => {
    return [country, region, postalPrefix, taxClass, formatDecimal(rate, locale), shipping]
  })
  const delimiter = formatDecimal('.', locale) === ',' ? ';' : ','
  return stringify([heads, ...rows], { delimiter })
}

/** Returns the cells of a line. Each line has its own delimiter, because rows are pasted below the existing ones. */
function splitLine(line: string, number: number): string[] {
  const unquoted = line.replace(/"[^"]*"/g, '')
  const delimiter = ['\t', ',', ';'].find((mark) => unquoted.split(mark).length >= heads.length - 1)
  const invalid = (): Error =>
    invalidField(
      'rates',
      `line ${number} must have the ${heads.length} columns above, of which the last is optional`,
    )
  try {
    const [cells = []] = delimiter === undefined ? [] : parse(line, { delimiter, relax_quotes: true })
    if (cells.length < heads.length - 1 || cells.length > heads.length) throw invalid()
    return cells.map((cell) => cell.trim())
  } catch (error) {
    throw error instanceof CsvError ? invalid() : error
  }
}

/** Returns the unchecked rates, each with the number of its line. @throws `invalid-request` */
function parseRates(text: string): { line: number; rate: TaxRate }[] {
  const lines = text
    .split('\n')
    .flatMap((content, index) =>
      /^(?:[\s,;]*$|"?country\b)/i.test(content) ? [] : { content, line: index + 1 },
    )
  if (lines.length > taxRatesMax) throw invalidField('rates', `a shop has at most ${taxRatesMax} tax rates`)
  return lines.map(({ content, line }) => {
    const cells = splitLine(content, line)
    const [country = '', region = '', postalPrefix = '', taxClass = '', percent = '', rule = ''] = cells
    const rate = normalizePercent(readPercent(percent))
    const shipping = (rule.toLowerCase() || 'goods') as TaxRate['shipping']
    return { line, rate: { country, region, postalPrefix, taxClass, rate, shipping } }
  })
}

/** Rethrows an error, with the errors of single rates as one error that names their lines. */
function throwWithLines(error: unknown, rows: readonly { line: number }[]): never {
  const errors = isSoukError(error) ? ((error.data['errors'] ?? []) as FieldError[]) : []
  const messages = errors.flatMap(({ path: at, message }) => {
    const [, index, name] = /^taxRates\.(\d+)\.(\w+)/.exec(at) ?? []
    const column = columns[name as keyof typeof columns]
    return index === undefined ? [] : `Line ${rows[Number(index)]?.line}, ${column.toLowerCase()}: ${message}`
  })
  if (messages.length > 0)
    requireValid([{ path: 'rates', message: messages.slice(0, linesNamedMax).join('. ') }])
  throw error
}

const pickRates = ({ taxRates }: CheckoutSettings) => ({ taxRates })

/** The admin page that edits all tax rates at once. */
export const taxTablePages = editPages({
  route: {
    path: '/admin/tax/table',
    listPath: '/admin/tax',
    read: 'settings:read',
    write: 'settings:write',
    limits: { bodySizeBytesMax: largeJsonSizeBytesMax },
  },
  noun: 'tax rates',
  load: ({ shop }) => {
    const part = pickRates(shop.node.quotes.settings().value)
    return { value: { rates: formatRates(shop, part.taxRates) }, revision: getRevision(part) }
  },
  inputs: (input) => ({
    rates: input.text('Tax rates', {
      lengthMax: textLengthMax,
      rows: 18,
      isVerbatim: true,
      missing: 'Enter your rates. To delete all of them, keep only the line with the column names.',
      attributes: html`spellcheck="false" wrap="off"`,
    }),
  }),
  save: async ({ rates }, submit) => {
    const rows = parseRates(rates)
    const taxRates = rows.map(({ rate }) => rate)
    await replacePart(submit, pickRates, { taxRates }).catch((error: unknown) => throwWithLines(error, rows))
  },
  layout: ({ rates }, { shop }) => ({
    title: 'Edit all tax rates',
    listLabel: 'Tax',
    intro: html`${countryReminder(shop.node.quotes.settings().value)}
      <p class="intro">
        Paste rows from a spreadsheet, or type one rate per line, such as <code>US,NY,100,,8.875,taxed</code>.
        The columns are country code, region, start of the postal code, tax class, rate in percent, and
        shipping: <code>goods</code> (taxed like the goods), <code>taxed</code> or <code>untaxed</code>.
        Saving replaces all your tax rates.
      </p>`,
    fields: rates,
  }),
})
