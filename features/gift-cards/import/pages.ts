/** The pages that import open gift cards. They don't store the file. */

import { html } from 'hono/html'
import { cardHref, listPath } from '#features/gift-cards/admin/card.ts'
import type { AppContext } from '#http/core/context.ts'
import type { Table } from '#http/core/csv/open.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { seeOther } from '#http/core/routes/page.ts'
import { breadcrumb } from '#http/core/ui/admin-components.ts'
import { pageHead } from '#http/core/ui/admin-lists.ts'
import {
  factList,
  paragraph,
  submitButton,
  table,
  textLink,
  warningNotice,
  withDetail,
} from '#http/core/ui/components.ts'
import { section, untitledSection, type Content } from '#http/core/ui/forms/fields.ts'
import { type TablePreview, tableUpload, tableUploadForm } from '#http/core/ui/forms/table-upload.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { cardFields, fileSizeBytesMax, openCardFile, readCardFile } from './file.ts'
import { countOutcomes, isNew, planImport, runImport, type ImportedRow } from './import.ts'

const path = `${listPath}/import`

const outcomeLabels: Record<ImportedRow['outcome'], string> = {
  created: msg('New card'),
  mailed: msg('New card, with a new code by email'),
  unchanged: msg('Already in the shop'),
  different: msg('Already in the shop, with another balance'),
  skipped: msg('Spent, disabled or expired'),
  erased: msg('Skipped, because its holder’s data was erased'),
}

function toView(...content: Content[]): View {
  const title = t('Import gift cards')
  return { title, body: html`${breadcrumb(listPath, t('Gift cards'))} ${pageHead(title)} ${content}` }
}

function uploadView(_visit: AdminVisit, message: Content = ''): View {
  const instructions = t(
    'Choose a table with each card’s code and remaining balance. A row with an email address and without a whole code, as Shopify exports it, gets a new code by email. Switch the cards off in your old shop first.',
  )
  return toView(message, tableUploadForm(path, instructions, submitButton(t('Preview import'))))
}

/** Renders rows as Souk has read them. Of a code it shows only the ending, like every other page. */
function rowsHtml({ i18n }: AppContext, rows: readonly ImportedRow[]): Html {
  const cells = rows.map(({ line, code, digest, email, balance, outcome, known }) => {
    const label = t(outcomeLabels[outcome])
    const isKnown = known !== undefined && outcome !== 'skipped'
    const stays = known && t('It keeps {balance}', { balance: i18n.money(known.balance, known.currency) })
    const details = [t('Line {line}', { line }), code && `…${digest!.last4}`, email, isKnown && stays]
    return [
      withDetail(isKnown ? textLink(cardHref(known.id), label) : label, details.filter(Boolean).join(' · ')),
      balance === null ? '–' : i18n.money(balance.amount, balance.currency),
    ]
  })
  return table('list amounts', [t('Gift card'), t('Balance in the file')], cells)
}

function summaryHtml({ i18n }: AppContext, rows: readonly ImportedRow[]): Html {
  const counts = countOutcomes(rows)
  const sums = new Map<string, number>()
  for (const { amount, currency } of rows.filter(isNew).map(({ balance }) => balance!))
    sums.set(currency, (sums.get(currency) ?? 0) + amount)
  const balances = Array.from(sums, ([currency, amount]) => i18n.money(amount, currency))
  return untitledSection(
    factList('totals', [
      [t('New cards'), counts.created],
      sums.size > 0 && [t('Their balances'), balances.join(', ')],
      [t('New codes to send by email'), counts.mailed],
      [t('Imported before, and left as they are'), counts.unchanged],
      [t('Spent, disabled or expired, and skipped'), counts.skipped],
      counts.erased > 0 && [t('Skipped, because their holders’ data was erased'), counts.erased],
    ]),
  )
}

function differencesHtml(shop: AppContext, rows: readonly ImportedRow[]): Html | '' {
  const different = rows.filter(({ outcome }) => outcome === 'different')
  if (different.length === 0) return ''
  const warning = t(
    '{count, plural, one {# card has} other {# cards have}} another balance in the shop than in the file. An import changes no balance. If the file is right, correct the balance on the card’s page.',
    { count: different.length },
  )
  return html`${warningNotice(warning)} ${section(t('Differences'), rowsHtml(shop, different))}`
}

async function respond(
  { shop, staff }: AdminVisit,
  file: Table,
  preview: TablePreview,
): Promise<View | Response> {
  const { cards, ignored } = await readCardFile(shop, file)
  const rows = await planImport(shop, cards)
  if (preview.isConfirmed) {
    await runImport(shop, staff.name, rows)
    return seeOther(shop, `${listPath}?done=imported`)
  }
  return toView(
    summaryHtml(shop, rows),
    preview.notices(ignored),
    differencesHtml(shop, rows),
    rows.some(isNew)
      ? preview.confirmForm(submitButton(t('Import gift cards')))
      : paragraph(t('There is nothing to import.')),
    preview.choicesForm(false),
    rows.length === 0 ? '' : section(t('All lines'), rowsHtml(shop, rows)),
  )
}

/** The upload, the preview and the confirmation. */
export const importPages = [
  adminPage('gift-cards:write').get(path, uploadView),
  adminPage('gift-cards:write').post(
    path,
    ...tableUpload({
      sizeBytesMax: fileSizeBytesMax,
      fields: cardFields,
      hasDates: true,
      open: openCardFile,
      respond,
      fail: uploadView,
    }),
  ),
]
