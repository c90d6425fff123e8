/** The page that imports tax rates from a file, with its preview. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { seeOther } from '#http/core/routes/page.ts'
import { breadcrumb } from '#http/core/ui/admin-components.ts'
import { pageHead } from '#http/core/ui/admin-lists.ts'
import {
  alert,
  type Cells,
  hidden,
  paragraph,
  smallText,
  submitButton,
  table,
  textLink,
  warningNotice,
  withDetail,
} from '#http/core/ui/components.ts'
import { untitledSection, type Content } from '#http/core/ui/forms/fields.ts'
import { type TablePreview, tableUpload, tableUploadForm } from '#http/core/ui/forms/table-upload.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { listChanges, listedMax, type Changes, type RateChange } from '#http/shop/quotes/tax-table/changes.ts'
import { taxFields } from '#http/shop/quotes/tax-table/columns.ts'
import {
  openTaxFile,
  readTaxFile,
  tableSizeBytesMax,
  type TaxFile,
} from '#http/shop/quotes/tax-table/file.ts'
import { editableRatesMax, pickRates, planTable, savePlan } from '#http/shop/quotes/tax-table/save.ts'
import type { TaxRate } from '#node/shop/quotes/tax-rate.ts'
import { getRevision } from '#node/shop/records/revisions.ts'
import { countryReminder } from './editing.ts'
import { describeCountries } from './places.ts'
import { describePlace, rateHtml, shippingLabels, startHtml } from './tax-labels.ts'
import { describeRepeated, listPath, toDoneHref } from './tax-table.ts'
import { findTaxWarnings } from './warnings.ts'

const path = `${listPath}/import`

function toView(title: string, ...content: Content[]): View {
  return { title, body: html`${breadcrumb(listPath, t('settings|Tax'))} ${pageHead(title)} ${content}` }
}

function uploadView({ shop }: AdminVisit, message: Content = ''): View {
  const instructions = t(
    'Choose a table with columns for the country and the rate, such as an export of WooCommerce. It replaces your rates for the countries and tax classes that it has. More than {max, number} rates by postal code are kept as one table: you can search it, and overrule a code with a rate of your own.',
    { max: editableRatesMax },
  )
  const form = tableUploadForm(path, instructions, submitButton(t('Preview import')))
  return toView(t('Import tax rates'), message, countryReminder(shop.node.quotes.checkoutSettings), form)
}

function changeRow(shop: AppContext, { before, after }: RateChange): Cells {
  const rate = (after ?? before)!

  const describe = (one: TaxRate): Html => {
    const shipping = `${t('Shipping')}: ${t(shippingLabels[one.shipping])}`
    const isUsual = one.taxClass !== null || one.shipping === 'goods'
    return html`${rateHtml(shop, one)}${isUsual ? '' : smallText(shipping)}`
  }
  return [
    html`${withDetail(describeCountries([rate.country], null), describePlace(rate))}${startHtml(shop, rate)}`,
    rate.taxClass ?? t('Standard'),
    before ? describe(before) : '–',
    after === undefined ? t('rate|Deleted') : describe(after),
  ]
}

function changesHtml(shop: AppContext, { created, updated, deleted, listed }: Changes): Html | '' {
  if (listed.length === 0) return ''
  const heads = [t('Place'), t('Tax class'), t('Before'), t('After')]
  const rows = listed.map((change) => changeRow(shop, change))
  const isCut = created + updated + deleted > listedMax
  return untitledSection([
    table('list tax-changes', heads, rows),
    isCut ? paragraph(t('Only the first {count} are listed.', { count: listedMax })) : '',
  ])
}

/** Previews a file, or imports it if the shop's rates are still those that its preview has shown. */
async function respond({ shop }: AdminVisit, file: TaxFile, preview: TablePreview): Promise<View | Response> {
  const { ignored, ...read } = await readTaxFile(shop, file, 'file')
  const plan = await planTable(shop, read, 'file')
  const changes = await listChanges(shop, plan)
  const revision = getRevision(pickRates(plan.before.settings))
  const hasChanges = changes.listed.length > 0
  // A confirmation that is sent twice finds nothing left to change.
  if (preview.isConfirmed && (!hasChanges || preview.typed['revision'] === String(revision))) {
    if (hasChanges) await savePlan(shop, plan, revision)
    return seeOther(shop, toDoneHref(plan.result))
  }
  const counts = [
    t('{count, plural, one {# rate} other {# rates}} to create', { count: changes.created }),
    t('{count, number} to update', { count: changes.updated }),
    t('{count, number} to delete', { count: changes.deleted }),
    t('{count, number} unchanged', { count: changes.unchanged }),
  ]
  const other = textLink(path, t('Choose another file'))
  const button = html`${hidden({ revision: String(revision) })} ${submitButton(t('Import tax rates'))}`
  const stale = t('Nothing was imported, because your rates have changed. Check this new preview.')
  const view = toView(
    t('Preview of tax rates'),
    alert(preview.isConfirmed ? stale : null),
    paragraph(counts.join(' · '), 'counts'),
    preview.notices(ignored),
    findTaxWarnings(shop, plan.apply(plan.before.settings)).map(warningNotice),
    read.repeated === 0 ? '' : paragraph(describeRepeated(read.repeated)),
    hasChanges
      ? preview.confirmForm(html`${button} ${other}`)
      : paragraph(html`${t('There is nothing to import.')} ${other}`),
    preview.choicesForm(false),
    changesHtml(shop, changes),
  )
  return preview.isConfirmed ? { ...view, status: 412 } : view
}

/** The admin pages that import tax rates, and delete the imported rates by postal code. */
export const taxImportPages = [
  adminPage('settings:write').get(path, uploadView),
  adminPage('settings:write').post(
    path,
    ...tableUpload({
      sizeBytesMax: tableSizeBytesMax,
      fields: taxFields,
      hasDates: true,
      open: openTaxFile,
      respond,
      fail: uploadView,
    }),
  ),
  adminPage('settings:write').post(`${path}/delete`, async ({ shop }) => {
    await shop.node.quotes.update((settings) => ({ ...settings, postalRates: null }), '')
    return seeOther(shop, `${listPath}?done=deleted`)
  }),
]
