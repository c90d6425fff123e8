/** The pages that edit all tax rates at once as text, and import them from a file. */

import { Readable } from 'node:stream'
import { text as readText } from 'node:stream/consumers'
import { html } from 'hono/html'
import { z } from 'zod'
import { mapColumns, parseChoices } from '#http/core/csv/columns.ts'
import { decodeFile } from '#http/core/csv/encoding.ts'
import { Header } from '#http/core/csv/table.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { seeOther } from '#http/core/routes/page.ts'
import { hidden, introText, notice, textLink } from '#http/core/ui/components.ts'
import { columnSelects, readColumnSelects } from '#http/core/ui/forms/columns.ts'
import { editPages } from '#http/core/ui/forms/editor.ts'
import { field } from '#http/core/ui/forms/fields.ts'
import { Input, Invalid } from '#http/core/ui/forms/input.ts'
import { msg, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { arrangeTable, readTitles, taxFields } from '#http/shop/quotes/tax-table/columns.ts'
import { formatRates } from '#http/shop/quotes/tax-table/lines.ts'
import { tableSizeBytesMax } from '#http/shop/quotes/tax-table/read.ts'
import {
  editableRatesMax,
  pickRates,
  saveTable,
  type ImportResult,
} from '#http/shop/quotes/tax-table/save.ts'
import { tryParseJson } from '#util/json.ts'
import { getRevision } from '#util/revisions.ts'
import { countryReminder } from './editing.ts'

const listPath = '/admin/tax'
const limits = { bodySizeBytesMax: tableSizeBytesMax, uploadSizeBytesMax: tableSizeBytesMax }

function toDoneHref({ rates, postalRates, repeated }: ImportResult): string {
  return `${listPath}?imported=${rates + postalRates}&repeated=${repeated}`
}

/**
 * Renders the "rates saved" notice if the request is the redirect after saving or importing a tax table.
 * Otherwise renders nothing.
 */
export function importedNotice({ context }: AdminVisit): Html | '' {
  const { imported = '', repeated = '0' } = context.req.query()
  if (!/^\d{1,6},\d{1,6}$/.test(`${imported},${repeated}`)) return ''
  const saved = t('{count, plural, one {# rate} other {# rates}} saved.', { count: Number(imported) })
  const skipped = t(
    'Skipped {count, plural, one {# row} other {# rows}} with the place and priority of an earlier one, as WooCommerce does.',
    { count: Number(repeated) },
  )
  return notice(repeated === '0' ? saved : `${saved} ${skipped}`)
}

const tablePages = editPages({
  route: { path: `${listPath}/table`, listPath, read: 'settings:read', write: 'settings:write', limits },
  noun: msg('tax rates'),
  load: ({ shop }) => {
    const part = pickRates(shop.node.quotes.settings().value)
    return { value: { rates: formatRates(part.taxRates, shop.i18n.locale) }, revision: getRevision(part) }
  },
  inputs: (input) => ({
    rates: input.text(t('Tax rates'), {
      rows: 18,
      isVerbatim: true,
      missing: t('Enter your rates. To delete all of them, keep only the line with the column names.'),
      attributes: html`spellcheck="false" wrap="off"`,
    }),
  }),
  save: ({ rates }, { shop, revision }) => saveTable(shop, rates, 'rates', revision),
  next: toDoneHref,
  layout: ({ rates }, { shop }) => {
    const instructions = tHtml(
      'Paste rows from a spreadsheet or from WooCommerce, or type one rate per line, such as <code>CA,MB,,,12,goods,GST 5 + RST 7</code>. The columns after the rate are optional. Shipping is <code>goods</code> (taxed like the goods), <code>taxed</code> or <code>untaxed</code>. Saving replaces all your tax rates, except an imported table of postal codes.',
    )
    return {
      title: t('Edit all tax rates'),
      listLabel: t('settings|Tax'),
      intro: html`${countryReminder(shop.node.quotes.settings().value)} ${introText(instructions)}`,
      fields: rates,
    }
  },
})

const titlesSchema = z.array(z.string())

/**
 * The input for the tax table's file. After an error, the form keeps the file's text in a hidden field, and
 * lets staff choose which column holds which field.
 */
const fileInput = new Input<{ table: string; columns: string }>({
  format: () => ({}),
  upload: async (file) => {
    const bytes = Buffer.from(await file.bytes())
    const table = await readText((await decodeFile(() => Readable.from([bytes]))).read())
    const { titles } = mapColumns(new Header(await readTitles(table), 1), {})
    const unchosen = Object.keys(taxFields).map((name) => [`column.${name}`, ''] as const)
    return { table, titles: JSON.stringify(titles), ...Object.fromEntries(unchosen) }
  },
  parse: (typed) =>
    typed['table']
      ? { table: typed['table'], columns: readColumnSelects(typed) }
      : new Invalid(t('Choose a CSV file.')),
  render(form, name) {
    const { table, titles: json = '[]' } = form.typed
    const titles = titlesSchema.safeParse(tryParseJson(json)).data ?? []
    const attributes = html`accept=".csv,.txt"`
    const spec = { name, label: t('CSV file'), type: 'file', attributes, marker: '' } as const
    const input = field({ ...form, typed: {} }, { ...spec, isOptional: titles.length > 0 })
    if (titles.length === 0) return input
    const chosen = [...parseChoices(readColumnSelects(form.typed))].filter(([, column]) => column !== '')
    const fields = Object.fromEntries(chosen.map(([key, column]) => [key, Number(column)]))
    return html`${input} ${hidden({ table, titles: json })}
      <p>${t('Upload a corrected file. If this one has other columns, choose them instead:')}</p>
      ${columnSelects(taxFields, { titles, fields })}`
  },
})

const importPages = editPages({
  route: { path: `${listPath}/import`, listPath, read: 'settings:write', write: 'settings:write', limits },
  noun: msg('tax rates'),
  load: () => ({ value: {} }),
  inputs: () => ({ file: fileInput }),
  save: async ({ file }, { shop }) => saveTable(shop, await arrangeTable(file.table, file.columns), 'file'),
  next: toDoneHref,
  layout: ({ file }, { shop }) => {
    const instructions = t(
      'Choose a tax table in WooCommerce’s format or in Souk’s. It replaces your rates for the countries and tax classes that it has. More than {max, number} rates by postal code are kept as one table: you can search it, and overrule a code with a rate of your own.',
      { max: editableRatesMax },
    )
    return {
      title: t('Import tax rates'),
      listLabel: t('settings|Tax'),
      intro: html`${countryReminder(shop.node.quotes.settings().value)} ${introText(instructions)}`,
      fields: file,
      buttons: html`<button>${t('verb|Import')}</button> ${textLink(listPath, t('Cancel'))}`,
    }
  },
})

/**
 * The admin pages that edit and import all tax rates at once, and delete the imported rates by postal code.
 */
export const taxTablePages = [
  ...tablePages,
  ...importPages,
  adminPage('settings:write').post(`${listPath}/import/delete`, async ({ shop }) => {
    await shop.node.quotes.update((settings) => ({ ...settings, postalRates: null }), '')
    return seeOther(shop, `${listPath}?done=deleted`)
  }),
]
