/** The page that edits all tax rates at once, as text. */

import { html } from 'hono/html'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { introText, notice } from '#http/core/ui/components.ts'
import { editPages } from '#http/core/ui/forms/editor.ts'
import { msg, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { readTaxText, tableSizeBytesMax } from '#http/shop/quotes/tax-table/file.ts'
import { formatRates } from '#http/shop/quotes/tax-table/lines.ts'
import { pickRates, planTable, savePlan, type ImportResult } from '#http/shop/quotes/tax-table/save.ts'
import { getRevision } from '#node/shop/records/revisions.ts'
import { countryReminder } from './editing.ts'

/** The path of the overview of tax rates. */
export const listPath = '/admin/tax'
const limits = { bodySizeBytesMax: tableSizeBytesMax }

/** Returns the URL of the overview, with the `importedNotice`. */
export function toDoneHref({ rates, postalRates, repeated }: ImportResult): string {
  return `${listPath}?imported=${rates + postalRates}&repeated=${repeated}`
}

/** Says how many rows of a table are skipped because they repeat an earlier row. */
export function describeRepeated(count: number): string {
  return t(
    'Skipped {count, plural, one {# row} other {# rows}} with the place and priority of an earlier one, as WooCommerce does.',
    { count },
  )
}

/**
 * Renders the "rates saved" notice if the request is the redirect after saving or importing a tax table.
 * Otherwise renders nothing.
 */
export function importedNotice({ context }: AdminVisit): Html | '' {
  const { imported = '', repeated = '0' } = context.req.query()
  if (!/^\d{1,6},\d{1,6}$/.test(`${imported},${repeated}`)) return ''
  const saved = t('{count, plural, one {# rate} other {# rates}} saved.', { count: Number(imported) })
  return notice(repeated === '0' ? saved : `${saved} ${describeRepeated(Number(repeated))}`)
}

/** The admin page that edits all tax rates at once. */
export const taxTablePages = editPages({
  route: { path: `${listPath}/table`, listPath, read: 'settings:read', write: 'settings:write', limits },
  noun: msg('tax rates'),
  load: ({ shop }) => {
    const part = pickRates(shop.node.quotes.checkoutSettings)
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
  save: async ({ rates }, { shop, revision }) =>
    savePlan(shop, await planTable(shop, await readTaxText(shop, rates, 'rates'), 'rates', true), revision),
  next: toDoneHref,
  layout: ({ rates }, { shop }) => {
    const instructions = tHtml(
      'Paste rows from a spreadsheet or from WooCommerce, or type one rate per line, such as <code>CA,MB,,,12,goods,GST 5 + RST 7</code>. The columns after the rate are optional. Shipping is <code>goods</code> (taxed like the goods), <code>taxed</code> or <code>untaxed</code>. Saving replaces all your tax rates, except an imported table of postal codes.',
    )
    return {
      title: t('Edit all tax rates'),
      listLabel: t('settings|Tax'),
      intro: html`${countryReminder(shop.node.quotes.checkoutSettings)} ${introText(instructions)}`,
      fields: rates,
    }
  },
})
