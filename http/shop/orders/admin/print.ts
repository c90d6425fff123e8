import { sumBy } from 'es-toolkit/math'
import { html } from 'hono/html'
import { z } from 'zod'
import type { AppContext } from '#http/core/context.ts'
import { inLanguage } from '#http/core/languages.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check } from '#http/core/routes/input.ts'
import { readForm } from '#http/core/routes/page.ts'
import { selectedIds } from '#http/core/ui/admin-lists.ts'
import { coreAssets } from '#http/core/ui/assets/sources.ts'
import {
  type Cells,
  paragraph,
  quietNotice,
  smallText,
  strongText,
  table,
  warningNotice,
  withDetail,
} from '#http/core/ui/components.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { metadataHtml } from '#http/shop/carts/metadata.ts'
import { loadPathOrder } from '#http/shop/orders/actions.ts'
import { orderBarcode } from '#http/shop/orders/barcode.ts'
import { translateOrder, withSoldTexts } from '#http/shop/orders/language.ts'
import { orderFieldsHtml } from '#http/shop/orders/metadata.ts'
import { canChange, requirePermission } from '#http/shop/orders/permissions.ts'
import { createPickList, getCurrentSku, loadOrders, type PickList } from '#http/shop/orders/shipping/ready.ts'
import { orderSheets } from '#http/shop/orders/slots.ts'
import { withLineMetadata } from '#node/shop/orders/metadata.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { getAmountToCollect } from '#node/shop/orders/shipments/cash-on-delivery.ts'
import { isFullyShipped, listUnshippedLines, pickLines } from '#node/shop/orders/shipments/fulfillment.ts'
import { listContents, listShipments, type Shipment } from '#node/shop/orders/shipments/shipments.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { withValues } from '#util/message.ts'
import { addressHtml, explainNotPacked, formatOrderNumber, releaseWarning } from './components.ts'
import { selectionLimits, selectionPage } from './selection.ts'

/** The most lines of all orders that are printed together. Their sheets are rendered in one piece. */
const printedLinesMax = 10_000

/** A packing slip for one shipment of an order. Without `shipment`, it lists what is left to ship. */
type Slip = { readonly order: OrderRecord; readonly shipment?: Shipment }

/** Renders a text in the shop's own language for the packer, if the customer reads another text. */
const original = (shown: string, own: string): Html | '' => (shown === own ? '' : smallText(own))

function packingTable(shop: AppContext, { order, shipment }: Slip): Html {
  const { i18n } = shop
  const name = order.quote?.shippingMethod?.name
  const method = name && withSoldTexts(i18n, order).translate(name, 'shipping')
  const listLines = (titled: OrderRecord) => {
    const detailed = withLineMetadata(titled)
    return shipment ? pickLines(detailed, listContents(shipment)) : listUnshippedLines(detailed)
  }
  const originals = listLines(order)
  const rows = listLines(translateOrder(shop, order)).map((line, index) => [
    html`${line.title}${original(line.title, originals[index]!.title)}${smallText(getCurrentSku(shop, line))}${metadataHtml(shop, line)}`,
    line.quantity,
    '☐',
  ])
  const names = shop.node.shippingClasses.listNames(originals)
  const classes = names.map((one) => i18n.translate(one, 'shipping')).join(', ')
  const heads = (['sheet.item', 'sheet.quantity', 'sheet.packed'] as const).map((name) => i18n.t(name))
  return html`${method !== undefined && html`<p>${i18n.t('sheet.shipping', { method })} ${original(method, name!)}</p>`}
  ${classes !== '' && html`<p>${strongText(i18n.t('sheet.shippingClasses', { classes }))} ${original(classes, names.join(', '))}</p>`}
  ${table('list lines', heads, rows)}`
}

/**
 * Renders a packing slip. It goes to the shopper, so `shop` must be the context of the order's language.
 */
function slipHtml(shop: AppContext, slip: Slip): Html {
  const { order } = slip
  const { i18n, branding } = shop
  const { createdAt, note } = order
  const from = branding.brand.footer?.text
  const collect = getAmountToCollect(order, slip.shipment?.number)
  const due = i18n.t('sheet.collect', { amount: i18n.money(collect, order.currency) })
  return html`<article class="sheet" lang="${i18n.languages.document}">
    <header class="spread">
      <div>
        ${paragraph(branding.brand.name, 'from')}
        <h1>${i18n.t('sheet.slip')} ${smallText(formatOrderNumber(order))}</h1>
        ${paragraph(i18n.day(createdAt))}
      </div>
      ${orderBarcode(formatOrderNumber(order))}
    </header>
    <address>${addressHtml(shop, order)}</address>
    ${packingTable(shop, slip)} ${note !== undefined && paragraph(i18n.t('sheet.note', { note }))}
    ${orderFieldsHtml(shop, order)} ${collect !== 0 && paragraph(strongText(due))}
    ${from !== undefined && html`<footer>${from}</footer>`}
  </article>`
}

/**
 * Renders one of several sheets that are printed together. If that fails, reports the sheet, and renders a
 * notice with its `number` instead.
 */
export function trySheet({ node }: AppContext, number: string, render: () => Html): Html {
  return (
    node.failedItems.attempt(`print: ${number}`, render) ??
    warningNotice(t('Souk could not create the page for {number}.', { number }))
  )
}

function printView(title: string, remarks: readonly string[], sheets: Html | Html[]): View {
  const body = html`<p class="on-screen no-print">
      <button class="print" hidden>${t('Print')}</button> ${remarks.join(' ')}
    </p>
    ${sheets}`
  return { title, body, scripts: [coreAssets.printScript] }
}

/**
 * Returns the packing slips to print for an order. With `number`, that is the slip of that shipment.
 * Otherwise an open order gets one slip for its unshipped items, and a shipped order one slip for each
 * shipment.
 */
function listSlips(order: OrderRecord, number?: string): Slip[] {
  const sent = listShipments(order).map((shipment) => ({ order, shipment }))
  if (number !== undefined) return sent.filter(({ shipment }) => String(shipment.number) === number)
  if (explainNotPacked(order) !== null) return []
  return isFullyShipped(order) ? sent : [{ order }]
}

/**
 * Renders the packing slips of the selected orders. If the staff member may ship, each order that gets a slip
 * for its unshipped items is also marked as being packed.
 */
async function slipsView(
  { shop, staff }: AdminVisit,
  selected: readonly OrderRecord[],
  number?: string,
): Promise<View> {
  const wanted = selected.flatMap((order) => listSlips(order, number))
  const open = wanted.flatMap(({ order, shipment }) => (shipment ? [] : order))
  const packed = canChange(staff, 'shipped') ? await shop.node.orders.pack(open) : open
  const slips = wanted.filter(({ order, shipment }) => shipment !== undefined || packed.includes(order))
  const others = selected
    .filter((order) => slips.every((slip) => slip.order !== order))
    .map((order) => `${formatOrderNumber(order)} (${explainNotPacked(order) ?? t('Nothing to ship')})`)
  const remarks = [
    selected.length === 0 ? t('Select at least one order.') : '',
    slips.length === 0
      ? ''
      : t('{count, plural, one {One page} other {# pages, one per parcel}}.', { count: slips.length }),
    others.length === 0 ? '' : t('No packing slip for {orders}.', { orders: others.join(', ') }),
  ]
  return printView(
    t('Packing slips'),
    remarks,
    slips.map((slip) =>
      trySheet(shop, formatOrderNumber(slip.order), () =>
        slipHtml(inLanguage(shop, slip.order.locale), slip),
      ),
    ),
  )
}

function pickListRow(
  shop: AppContext,
  { releaseDate, quantity, title, sku, backordered, orders }: PickList['items'][number],
): Cells {
  const backorder =
    backordered > 0 && smallText(t('{count} on backorder when ordered', { count: backordered }))
  const shares = Object.entries(orders).map(
    ([number, units]) => html`<span class="nowrap">${number} × ${units}</span> `,
  )
  return [
    '☐',
    strongText(quantity),
    html`${withDetail(title, sku)} ${backorder} ${releaseWarning(shop, releaseDate)}`,
    smallText(shares),
  ]
}

function pickListView(shop: AppContext, { items, orders, leftOut, isComplete }: PickList): View {
  const { branding, now } = shop
  const others = leftOut.map(formatOrderNumber).join(', ')
  const incompleteText = t('This list has only the oldest orders. Ship them, and then print the next.')
  const leftOutText = t('Left out, because they are not ready to ship: {orders}.', { orders: others })
  const heads = ['', t('Quantity'), t('Item'), t('Orders')]
  const tables = [...Map.groupBy(items, ({ pickup }) => pickup)].map(
    ([pickup, own]) =>
      html`${pickup && html`<h2>${t('Pickup')}: ${pickup}</h2>`}
      ${table(
        'list',
        heads,
        own.map((item) => pickListRow(shop, item)),
      )}`,
  )
  const sheet = html`<article class="sheet pick-list">
    <header class="spread">
      <h1>
        ${t('Pick list')}
        ${smallText(t('{count, plural, one {# order} other {# orders}}', { count: orders }))}
      </h1>
      ${paragraph(branding.admin.time(new Date(now()).toISOString()))}
    </header>
    ${isComplete ? '' : quietNotice(incompleteText)} ${others !== '' && quietNotice(leftOutText)}
    ${items.length === 0 ? t('Nothing to ship.') : tables}
  </article>`
  return printView(t('Pick list'), [], sheet)
}

/** The path of the pick list. */
export const pickListPath = '/admin/orders/pick-list'

/**
 * The printable pages: the pick list, the packing slips of one order, and the slips or invoices of the
 * selected orders.
 */
export const printPages = [
  adminPage('shipments:write').get(pickListPath, async ({ shop }) =>
    pickListView(shop, await createPickList(shop)),
  ),
  selectionPage('shipments:write', pickListPath, async ({ shop, orders }) =>
    pickListView(shop, await createPickList(shop, [...orders])),
  ),
  adminPage('orders:read').post('/admin/orders/print', selectionLimits, async (visit) => {
    const { shop, context, staff } = visit
    const form = await readForm(context)
    const sheets = orderSheets.list(shop)
    const wanted = check(z.enum(['slip', ...sheets.map((sheet) => sheet.name)]), form['sheet'], 'form: sheet')
    const sheet = sheets.find((sheet) => sheet.name === wanted)
    if (sheet !== undefined) requirePermission(staff, sheet.permission)
    const orders = await loadOrders(shop, selectedIds(form))
    if (sumBy(orders, ({ lines }) => lines.length) > printedLinesMax)
      throw invalidRequest(
        withValues('select fewer orders; those printed together can have at most {count} lines', {
          count: printedLinesMax,
        }),
      )
    return await (sheet?.print(shop, orders) ?? slipsView(visit, orders))
  }),
  adminPage('orders:read').get('/admin/orders/:id/slip', async (visit) => {
    const order = await loadPathOrder(visit)
    return await slipsView(visit, [order], visit.context.req.query('shipment'))
  }),
]
