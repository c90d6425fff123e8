/** The page and the endpoint that import open gift cards. Neither stores the file. */

import { z } from '@hono/zod-openapi'
import { sumBy } from 'es-toolkit/math'
import { html } from 'hono/html'
import { listPath } from '#features/gift-cards/admin/card.ts'
import { tableChoiceSchema, workbookType } from '#http/core/csv/choices.ts'
import { createColumnsSchema } from '#http/core/csv/columns.ts'
import type { Table } from '#http/core/csv/open.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { administrator } from '#http/core/routes/endpoint.ts'
import { readUpload } from '#http/core/routes/input.ts'
import { seeOther } from '#http/core/routes/page.ts'
import { dryRunQuery } from '#http/core/routes/request-schemas.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import { breadcrumb } from '#http/core/ui/admin-components.ts'
import { pageHead } from '#http/core/ui/admin-lists.ts'
import { factList, paragraph, submitButton } from '#http/core/ui/components.ts'
import { untitledSection, type Content } from '#http/core/ui/forms/fields.ts'
import { type TablePreview, tableUpload, tableUploadForm } from '#http/core/ui/forms/table-upload.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { cardFields, fileSizeBytesMax, importCards, openCardFile, readCardFile } from './file.ts'

const path = `${listPath}/import`

async function runImport({ shop, staff }: AdminVisit, table: Table, isDryRun: boolean) {
  const { cards, skipped, ignored } = await readCardFile(shop, table)
  const created = await importCards(shop, staff.name, cards, isDryRun)
  const mailed = created.filter(({ code }) => code === undefined).length
  const counts = { created: created.length, mailed, unchanged: cards.length - created.length, skipped }
  return { created, counts, ignored }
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

async function respond(visit: AdminVisit, table: Table, preview: TablePreview): Promise<View | Response> {
  const { shop } = visit
  const { created, counts, ignored } = await runImport(visit, table, !preview.isConfirmed)
  if (preview.isConfirmed) return seeOther(shop, `${listPath}?done=imported`)
  const sums = Array.from(
    Map.groupBy(created, ({ currency }) => currency),
    ([currency, cards]) =>
      shop.i18n.money(
        sumBy(cards, (card) => card.amount),
        currency,
      ),
  )
  const facts = factList('totals', [
    [t('New cards'), counts.created],
    sums.length > 0 && [t('Their balances'), sums.join(', ')],
    [t('New codes to send by email'), counts.mailed],
    [t('Imported before, and left as they are'), counts.unchanged],
    [t('Spent, disabled or expired, and skipped'), counts.skipped],
  ])
  const confirmation =
    created.length > 0
      ? preview.confirmForm(submitButton(t('Import gift cards')))
      : paragraph(t('There is nothing to import.'))
  return toView(untitledSection(facts), preview.notices(ignored), confirmation, preview.choicesForm(false))
}

/** The routes that import gift cards. */
export const importRoutes = [
  adminPage('gift-cards:write').get(path, uploadView),
  adminPage('gift-cards:write').post(
    path,
    ...tableUpload({
      sizeBytesMax: fileSizeBytesMax,
      fields: cardFields,
      open: openCardFile,
      respond,
      fail: uploadView,
    }),
  ),
  administrator('gift-cards:write').post(`/api${path}`, {
    summary: 'Import open gift cards from CSV or a workbook. Repeating an import adds nothing',
    uploadSizeBytesMax: fileSizeBytesMax,
    body: z.string(),
    bodyTypes: ['text/csv', workbookType],
    query: dryRunQuery.extend({
      ...tableChoiceSchema.omit({ dateOrder: true }).shape,
      columns: createColumnsSchema(Object.keys(cardFields).join(', ')),
    }),
    response: responseObject('GiftCardImport', {
      created: z.int(),
      mailed: z.int().describe('The created cards that get a new code by e-mail'),
      unchanged: z.int().describe('The cards that were imported before. They keep their balance'),
      skipped: z.int().describe('The cards that are spent, disabled or expired'),
      ignoredColumns: z.array(z.string()),
    }),
    handler: async (request) => {
      const { dryRun = false, ...choice } = request.query
      const table = await openCardFile(await readUpload(request.context), choice)
      const { counts, ignored } = await runImport(request, table, dryRun)
      return { ...counts, ignoredColumns: ignored }
    },
  }),
]
