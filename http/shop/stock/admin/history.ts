/** A variant's page: its units in each stock, and why they have changed. */

import { html } from 'hono/html'
import { z } from 'zod'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, nonEmptyQuery, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { checkQuery } from '#http/core/routes/input.ts'
import { breadcrumb, relativeTime } from '#http/core/ui/admin-components.ts'
import { listTable, pageHead } from '#http/core/ui/admin-lists.ts'
import {
  mutedText,
  nextPageLink,
  outlineLink,
  smallText,
  table,
  textLink,
  toolbar,
  withDetail,
  type Cells,
} from '#http/core/ui/components.ts'
import { section } from '#http/core/ui/forms/fields.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { quietScanBar } from '#http/core/ui/scanner/scan-bar.ts'
import { loadCodes } from '#http/shop/catalog/codes.ts'
import { productHref } from '#http/shop/catalog/paths.ts'
import { fullTitle } from '#node/shop/catalog/product.ts'
import type { VariantInfo } from '#node/shop/catalog/queries.ts'
import type { StockHistoryEntry } from '#node/shop/stock/history.ts'
import { countOnHand } from '#node/shop/stock/stock.ts'
import { notFound } from '#util/errors.ts'
import { variantIdSchema } from '#util/id-schemas.ts'
import { listStocks, nameStock, stockPath } from './stocks.ts'
import { formatDelta } from './stocktaking/report.ts'
import { stockHref } from './summaries.ts'

const path = `${stockPath}/variant`
const pageLength = 50
const querySchema = z.object({
  id: variantIdSchema.optional(),
  code: z.string().max(1_000).default(''),
  cursor: z
    .string()
    .regex(/^\d{1,15}$/)
    .transform(Number)
    .optional(),
})

const reasonLabels: Record<StockHistoryEntry['reason'], string> = {
  order: msg('Order'),
  return: msg('stock|Return'),
  count: msg('stock|Count'),
  delivery: msg('stock|Delivery'),
  move: msg('stock|Move'),
  adjustment: msg('stock|Adjustment'),
  import: msg('stock|Import'),
}

/** Renders what makes a scan open its variant's page. `refusal` says why the last scan has not. */
export function scanToOpen(refusal?: string): Html {
  return html`${quietScanBar('', refusal)}<span hidden data-scan-href="${path}?code="></span>`
}

function historyRow(shop: AppContext, entry: StockHistoryEntry, hasStores: boolean): Cells {
  const { atMs, reason, order, orderNumber, reference, counted, by, store, delta, quantity } = entry
  // A count or a move without a reference of its own is named after its time, which the row shows already.
  const name = z.iso.datetime().safeParse(reference).success ? '' : reference
  const subject = order === undefined ? name : textLink(`/admin/orders/${order}`, orderNumber ?? t('Order'))
  const details = [
    counted !== undefined && t('{count, number} counted', { count: counted }),
    hasStores && nameStock(shop, store),
    by,
  ]
  const when = relativeTime(shop, new Date(atMs).toISOString())
  return [
    withDetail(
      html`${t(reasonLabels[reason])} ${subject}`,
      html`${when}${details.filter(Boolean).map((text) => ` · ${text}`)}`,
    ),
    formatDelta(delta),
    quantity ?? t('Not tracked'),
  ]
}

async function levelsTable(shop: AppContext, { id }: VariantInfo): Promise<Html> {
  const stocks = listStocks(shop)
  const levels = await Promise.all(stocks.map(([store]) => shop.node.stock.getLevels([id], { store })))
  const rows = levels.map(([stock], at) => [
    stocks.length > 1 ? stocks[at]![1] : t('Units'),
    stock!.level?.quantity ?? t('Not tracked'),
    stock!.committed ?? '–',
    countOnHand(stock!) ?? '–',
  ])
  const heads = ['', t('stock|Available'), t('Committed'), t('On hand')]
  return table('list stock-numbers', heads, rows)
}

async function variantView(shop: AppContext, info: VariantInfo, before: number | undefined): Promise<View> {
  const entries = await shop.node.stock.listHistory(info.id, { before, limit: pageLength + 1 })
  const next = entries.length > pageLength ? String(entries[pageLength - 1]!.number) : null
  const hasStores = listStocks(shop).length > 1
  const rows = entries.slice(0, pageLength).map((entry) => historyRow(shop, entry, hasStores))
  const title = fullTitle(info)
  const actions = toolbar(
    outlineLink(stockHref(info.handle), t('Manage stock')),
    outlineLink(productHref(info.handle), t('Product')),
  )
  const history = [
    listTable(
      'list stock-numbers',
      [t('Reason'), t('stock|Change'), t('stock|Available')],
      rows,
      t('No changes are recorded yet.'),
    ),
    mutedText(t('An order takes its units when it is placed, so shipping it is not listed.')),
    nextPageLink(path, { id: info.id }, next),
  ]
  const body = html`${breadcrumb(stockPath, t('Stock'))}
    ${pageHead(html`${title} ${smallText(info.sku)}`, actions)}
    <div class="stocktaking">
      ${scanToOpen()} ${await levelsTable(shop, info)} ${section(t('History'), history)}
    </div>`
  return { title, body }
}

async function show({ shop, context }: AdminVisit): Promise<View> {
  const { id, code, cursor } = checkQuery(nonEmptyQuery(context), querySchema)
  if (id !== undefined) {
    const info = shop.node.catalog.variant(id)
    if (info === null) throw notFound('variant')
    return await variantView(shop, info, cursor)
  }
  const [info, other] = (await loadCodes(shop)).byCode(code)
  if (info !== undefined && other === undefined) return await variantView(shop, info, cursor)
  const refusal = info
    ? t('Several variants have the code {code}.', { code })
    : t('No variant has the code {code}.', { code })
  const body = html`${breadcrumb(stockPath, t('Stock'))} ${pageHead(t('Stock'))} ${scanToOpen(refusal)}`
  return { title: t('Stock'), body, status: 404 }
}

/** The page of a variant's stock, by its `id` or by a scanned `code`. */
export const historyPage = adminPage('stock:read').get(path, show)
