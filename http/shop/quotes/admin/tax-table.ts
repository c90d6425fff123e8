/** Edits all tax rates at once as text, which can be pasted from a spreadsheet. */

import { CsvError, parse } from 'csv-parse/sync'
import { stringify } from 'csv-stringify/sync'
import { html } from 'hono/html'
import { taxRatesMax, type TaxRate } from '../../../../node/shop/quotes/checkout-settings.ts'
import { isSoukError } from '../../../../node/util/errors.ts'
import { requireValid, type FieldError, invalidField } from '../../../../node/util/field-errors.ts'
import type { AppContext } from '../../../core/context.ts'
import { productSizeBytesMax } from '../../../core/limits.ts'
import { adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { readForm, seeOther } from '../../../core/routes/page.ts'
import { breadcrumb } from '../../../core/ui/admin-components.ts'
import { alert, hidden } from '../../../core/ui/components.ts'
import { field } from '../../../core/ui/forms/fields.ts'
import { settingsView } from '../../../core/ui/forms/form-page.ts'
import { formatDecimal } from '../../../core/ui/forms/numbers.ts'
import {
  createForm,
  FormReader,
  readPercent,
  submit,
  type SettingsForm,
} from '../../../core/ui/forms/settings-form.ts'
import type { View } from '../../../core/ui/layouts/layout.ts'
import { prepareSettings } from '../../addresses/tax-places.ts'
import { countryReminder, fingerprint, requireUnchanged } from './editing.ts'
import { taxPath } from './tax-form.ts'

const path = `${taxPath}/table`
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
    const [country = '', region = '', postalPrefix = '', taxClass = '', rate = '', shipping = ''] = splitLine(
      content,
      line,
    )
    const rule = (shipping.toLowerCase() || 'goods') as TaxRate['shipping']
    return {
      line,
      rate: { country, region, postalPrefix, taxClass, rate: readPercent(rate), shipping: rule },
    }
  })
}

/** Rethrows an error, with the errors of single rates as one error that names their lines. */
function throwWithLines(error: unknown, lines: readonly number[]): never {
  const errors = isSoukError(error) ? ((error.data['errors'] ?? []) as FieldError[]) : []
  const messages = errors.flatMap(({ path: at, message }) => {
    const [, index, name] = /^taxRates\.(\d+)\.(\w+)/.exec(at) ?? []
    const column = columns[name as keyof typeof columns]
    return index === undefined ? [] : `Line ${lines[Number(index)]}, ${column.toLowerCase()}: ${message}`
  })
  if (messages.length > 0)
    requireValid([{ path: 'rates', message: messages.slice(0, linesNamedMax).join('. ') }])
  throw error
}

function tableView({ node }: AppContext, form: SettingsForm): View {
  const title = 'Edit all tax rates'
  const body = html`${breadcrumb(taxPath, 'Tax')}
    <h1>${title}</h1>
    ${form.message} ${countryReminder(node.quotes.settings().value)}
    <p class="intro">
      Paste rows from a spreadsheet, or type one rate per line, such as <code>US,NY,100,,8.875,taxed</code>.
      The columns are country code, region, start of the postal code, tax class, rate in percent, and
      shipping: <code>goods</code> (taxed like the goods), <code>taxed</code> or <code>untaxed</code>. Saving
      replaces all your tax rates.
    </p>
    <form class="settings-form" method="post" action="${path}">
      ${hidden({ revision: form.typed['revision'] })}
      ${field(form, { name: 'rates', label: 'Tax rates', lengthMax: textLengthMax, rows: 18, attributes: html`spellcheck="false" wrap="off"` })}
      <div class="toolbar"><button>Save</button> <a href="${taxPath}">Cancel</a></div>
    </form>`
  return settingsView(title, body)
}

async function save({ shop, context }: AdminVisit): Promise<View | Response> {
  const { quotes } = shop.node
  const reader = new FormReader(shop, await readForm(context))
  const { rates: text = '', revision } = reader.typed
  reader.text('rates', 'Enter your rates. To delete all of them, keep only the line with the column names.')
  if (text.length > textLengthMax) reader.fail('rates', 'The text is too long.')
  return await submit(reader, {
    save: async () => {
      const rows = parseRates(text)
      await quotes
        .update((settings) => {
          const next = prepareSettings({ ...settings, taxRates: rows.map(({ rate }) => rate) })
          if (fingerprint(next) !== fingerprint(settings)) requireUnchanged(settings.taxRates, revision)
          return next
        })
        .catch((error: unknown) =>
          throwWithLines(
            error,
            rows.map(({ line }) => line),
          ),
        )
      return seeOther(shop, `${taxPath}?done=saved`)
    },
    toInput: (at) => (at === 'rates' ? at : undefined),
    view: (form) => tableView(shop, form),
    staleView: ({ typed }) => {
      const message = html`Not saved. Someone else changed the tax rates while you were editing.
        <a href="${path}" target="_blank">View their changes</a>, or save again to overwrite them.`
      const current = fingerprint(quotes.settings().value.taxRates)
      return tableView(shop, createForm({ ...typed, revision: current }, alert(message)))
    },
  })
}

/** The admin page that edits all tax rates at once. */
export const taxTablePages = [
  adminPage('settings:read').get(path, ({ shop }) => {
    const { taxRates } = shop.node.quotes.settings().value
    return tableView(
      shop,
      createForm({ rates: formatRates(shop, taxRates), revision: fingerprint(taxRates) }),
    )
  }),
  adminPage('settings:write').post(path, { bodySizeBytesMax: productSizeBytesMax }, save),
]
