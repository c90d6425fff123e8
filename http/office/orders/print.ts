/** Packing slips and invoices: one order a page, for one order or all that are ticked. */
import { html } from 'hono/html'
import { z } from 'zod'
import type { OrderRecord } from '../../../node/orders/order.ts'
import { check, pathOrder } from '../../kit/input.ts'
import { productFormSizeBytesMax } from '../../kit/limits.ts'
import type { Html, View } from '../../page/layout.ts'
import type { Page } from '../../page/pages.ts'
import { readForm } from '../../page/pages.ts'
import { table } from '../../page/parts.ts'
import type { Shop } from '../../shop.ts'
import { office } from '../guard.ts'
import { picked } from '../parts.ts'
import { addressHtml, numberOf, ordersOf } from './parts.ts'

const sheetSchema = z.enum(['slip', 'invoice'])
type Sheet = z.output<typeof sheetSchema>

/** The items to pack, each with a box to tick. */
function packing({ words }: Shop, { lines }: OrderRecord): Html {
  const rows = lines.map(({ title, sku, quantity }) => [html`${title}<small>${sku}</small>`, quantity, '☐'])
  const heads = (['sheet.item', 'sheet.quantity', 'sheet.packed'] as const).map((name) => words.say(name))
  return table('list lines', heads, rows)
}

function prices({ words }: Shop, { lines, total, currency }: OrderRecord): Html {
  const rows = lines.map(({ title, sku, quantity, unitPrice }) => [
    html`${title}<small>${sku}</small>`,
    quantity,
    words.money(unitPrice, currency),
    words.money(unitPrice * quantity, currency),
  ])
  const foot = html`<tfoot>
    <tr>
      <th scope="row" colspan="3">${words.say('sheet.total')}</th>
      <td>${words.money(total, currency)}</td>
    </tr>
  </tfoot>`
  const names = ['sheet.item', 'sheet.quantity', 'sheet.price', 'sheet.amount'] as const
  const heads = names.map((name) => words.say(name))
  return table('list amounts lines', heads, rows, foot)
}

/** Shoppers read it, so it is in their language, and from the merchant. */
function sheetHtml(shop: Shop, order: OrderRecord, sheet: Sheet): Html {
  const { words, look } = shop
  const { createdAt, note, payment, history } = order
  const paid = payment === 'paid' ? history.find(({ status }) => status === 'paid') : undefined
  const from = look.brand.footer?.text
  return html`<article class="sheet" lang="${words.locale}">
    <p class="from">${look.brand.name}</p>
    <header>
      <h1>${words.say(`sheet.${sheet}`)} <small>${numberOf(order)}</small></h1>
      <p>${words.day(createdAt)}</p>
    </header>
    <address>${addressHtml(shop, order)}</address>
    ${sheet === 'slip' ? packing(shop, order) : prices(shop, order)}
    ${sheet === 'invoice' && paid !== undefined ? html`<p>${words.say('sheet.paid', { day: words.day(paid.at) })}</p>` : ''}
    ${note === undefined ? '' : html`<p>${words.say('sheet.note', { note })}</p>`}
    ${from === undefined ? '' : html`<footer>${from}</footer>`}
  </article>`
}

function sheetsView(shop: Shop, orders: readonly OrderRecord[], sheet: Sheet): View {
  const pages = orders.length === 1 ? 'One page' : `${orders.length} pages, one for each order`
  const body = html`<p class="on-screen">
      <button class="print" hidden>Print</button>
      ${orders.length === 0 ? 'Tick the orders first.' : `${pages}.`}
    </p>
    ${orders.map((order) => sheetHtml(shop, order, sheet))}`
  return { title: sheet === 'slip' ? 'Packing slips' : 'Invoices', body }
}

export const printPages: readonly Page[] = [
  office.post('/admin/orders/print', async ({ shop, context }) => {
    const form = await readForm(context, productFormSizeBytesMax)
    const sheet = check(sheetSchema, form['sheet'], 'form: sheet')
    return sheetsView(shop, await ordersOf(shop, picked(form)), sheet)
  }),
  ...sheetSchema.options.map((sheet) =>
    office.get(`/admin/orders/:id/${sheet}`, async ({ shop, context }) => {
      const { order } = await shop.replica.orders.get(pathOrder(context))
      return sheetsView(shop, [order], sheet)
    }),
  ),
]
