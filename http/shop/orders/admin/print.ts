import { html } from 'hono/html'
import { z } from 'zod'
import { listParcelLines } from '../../../../node/shop/orders/fulfillment.ts'
import { withLineMetadata } from '../../../../node/shop/orders/metadata.ts'
import type { OrderRecord } from '../../../../node/shop/orders/order.ts'
import type { AppContext } from '../../../core/context.ts'
import { adminPage } from '../../../core/routes/admin-page.ts'
import { check } from '../../../core/routes/input.ts'
import { readForm } from '../../../core/routes/page.ts'
import { selectedIds } from '../../../core/ui/admin-lists.ts'
import { coreAssets } from '../../../core/ui/assets/sources.ts'
import { table } from '../../../core/ui/components.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { metadataHtml } from '../../carts/metadata.ts'
import { printInvoices } from '../../invoices/admin/pages.ts'
import { pathOrder } from '../schemas.ts'
import {
  addressHtml,
  explainNotPacked,
  formatOrderNumber,
  getAmountToCollect,
  loadOrders,
} from './components.ts'
import { selectionLimits } from './selection.ts'

const sheetSchema = z.enum(['slip', 'invoice'])

function packingTable({ i18n }: AppContext, order: OrderRecord): Html {
  const method = order.quote?.shippingMethod?.name
  const rows = listParcelLines(withLineMetadata(order)).map((line) => [
    html`${line.title}<small>${line.sku}</small>${metadataHtml(line)}`,
    line.quantity,
    '☐',
  ])
  const heads = (['sheet.item', 'sheet.quantity', 'sheet.packed'] as const).map((name) => i18n.t(name))
  return html`${method === undefined ? '' : html`<p>${i18n.t('sheet.shipping', { method })}</p>`}
  ${table('list lines', heads, rows)}`
}

/** Renders a packing slip. It goes to the shopper, so it uses the shop's locale and brand, unlike the admin UI. */
function slipHtml(shop: AppContext, order: OrderRecord): Html {
  const { i18n, branding } = shop
  const { createdAt, note } = order
  const from = branding.brand.footer?.text
  const collect = getAmountToCollect(order)
  const due = i18n.t('sheet.collect', { amount: i18n.money(collect, order.currency) })
  return html`<article class="sheet" lang="${i18n.locale}">
    <p class="from">${branding.brand.name}</p>
    <header class="spread">
      <h1>${i18n.t('sheet.slip')} <small>${formatOrderNumber(order)}</small></h1>
      <p>${i18n.day(createdAt)}</p>
    </header>
    <address>${addressHtml(shop, order)}</address>
    ${packingTable(shop, order)} ${note === undefined ? '' : html`<p>${i18n.t('sheet.note', { note })}</p>`}
    ${collect === 0 ? '' : html`<p><strong>${due}</strong></p>`}
    ${from === undefined ? '' : html`<footer>${from}</footer>`}
  </article>`
}

function slipsView(shop: AppContext, selected: readonly OrderRecord[]): View {
  const orders = selected.filter((order) => explainNotPacked(order) === null)
  const others = selected
    .filter((order) => !orders.includes(order))
    .map((order) => `${formatOrderNumber(order)} (${explainNotPacked(order)})`)
  const pages = orders.length === 1 ? 'One page' : `${orders.length} pages, one per order`
  const body = html`<p class="on-screen no-print">
      <button class="print" hidden>Print</button>
      ${selected.length === 0 ? 'Select at least one order.' : orders.length === 0 ? '' : `${pages}.`}
      ${others.length === 0 ? '' : `No packing slip for ${others.join(', ')}.`}
    </p>
    ${orders.map((order) => slipHtml(shop, order))}`
  return { title: 'Packing slips', body, scripts: [coreAssets.printScript] }
}

/** The packing slip of an order, and the packing slips or invoices of a selection of orders. */
export const printPages = [
  adminPage('orders:write').post('/admin/orders/print', selectionLimits, async ({ shop, context }) => {
    const form = await readForm(context)
    const sheet = check(sheetSchema, form['sheet'], 'form: sheet')
    const orders = await loadOrders(shop, selectedIds(form))
    return sheet === 'slip' ? slipsView(shop, orders) : await printInvoices(shop, orders)
  }),
  adminPage('orders:read').get('/admin/orders/:id/slip', async ({ shop, context }) => {
    const { order } = await shop.node.orders.get(pathOrder(context))
    return slipsView(shop, [order])
  }),
]
