/** A customer's returns on their order's page, and their slips. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { check } from '#http/core/routes/input.ts'
import { bestEffort, readForm, seeOther, visitors, type Visit } from '#http/core/routes/page.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { coreAssets } from '#http/core/ui/assets/sources.ts'
import { alert, buttonLink, hidden, paragraph, toolbar } from '#http/core/ui/components.ts'
import type { Content } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { privateThumbnail } from '#http/core/ui/image.ts'
import { withProblemStatus } from '#http/core/ui/problem-view.ts'
import { orderBarcode } from '#http/shop/orders/barcode.ts'
import { translateOrder } from '#http/shop/orders/language.ts'
import { shopperOrderRemarks, type ShopperTasks } from '#http/shop/orders/slots.ts'
import { forCustomer, orderPath, type OrderAccess } from '#http/shop/orders/storefront/access.ts'
import { formatUnits, lineList } from '#http/shop/orders/storefront/components.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { pickLines } from '#node/shop/orders/shipments/fulfillment.ts'
import { hasShipment } from '#node/shop/orders/shipments/shipments.ts'
import { rethrowUnless } from '#util/errors.ts'
import { findOutcome } from './node/returns.ts'
import { withdrawalIdSchema, type Withdrawal } from './node/withdrawal.ts'
import { listAwaited, listRest, listSettled, nameState } from './progress.ts'
import { returnView, showCost, showForm, submitForm } from './return-form.ts'
import { describeItems, findItemImage, getReturnAddress, listReturnable, listOfOrder } from './returns.ts'
import { withdrawalsOf } from './service.ts'

function itemsHtml(
  shop: AppContext,
  order: OrderRecord,
  items: Parameters<typeof describeItems>[2],
): Content {
  const rows = describeItems(shop, order, items).map(([title, detail], at) => {
    const photo = privateThumbnail(findItemImage(shop, order, items[at]!))
    return { photo, title, detail, sum: '' }
  })
  return rows.length === 0 ? '' : lineList(rows)
}

/** Renders a return's state, what staff have replied, and what has become of each unit. */
function returnHtml(shop: AppContext, { found: { order } }: OrderAccess, one: Withdrawal): Content {
  const { i18n } = shop
  const [rest, settled] = [listRest(one), listSettled(order, one)]
  const items = formatUnits(pickLines(translateOrder(shop, order), listAwaited(order, one)))
  const reply = findOutcome(one) === 'closed' ? i18n.t('withdraw.closedText') : one.statement?.reply
  const hasArrived = one.resolvedAt === null && one.return!.arrivedAt !== undefined
  return html`<h2>${i18n.t(nameState(one))}</h2>
    ${reply && paragraph(reply, 'reply')} ${itemsHtml(shop, order, rest)}
    ${rest.length > 0 && settled.length > 0 && html`<h3>${i18n.t('withdraw.settled')}</h3>`}
    ${itemsHtml(shop, order, settled)} ${items && paragraph(i18n.t('withdraw.awaited', { items }))}
    ${hasArrived && paragraph(i18n.t('withdraw.arrived'))}`
}

/** Returns whether the customer has a parcel to send: an open return has not arrived, or staff wait for settled units. */
function needsParcel({ found }: OrderAccess, one: Withdrawal): boolean {
  return (one.resolvedAt === null && !one.return!.arrivedAt) || listAwaited(found.order, one).length > 0
}

/** Renders the form that takes back an open return. Opening its `<details>` element is the confirmation. */
function cancelForm({ i18n, node }: AppContext, access: OrderAccess, one: Withdrawal): Content {
  if (one.resolvedAt !== null || one.return!.arrivedAt || !node.supports({ level: 5 })) return ''
  const fields = [hidden({ id: one.id }), paragraph(i18n.t('withdraw.cancelAsk'))]
  return html`<details class="confirm no-print">
    <summary role="button" class="secondary outline">${i18n.t('withdraw.cancel')}</summary>
    ${buttonForm(orderPath(access, '/return/cancel'), i18n.t('withdraw.cancelDo'), 'secondary', fields)}
  </details>`
}

/** Renders the returns on an order's page, and the button that asks for another. */
export function listReturnTasks(
  shop: AppContext,
  access: OrderAccess,
  all: readonly Withdrawal[],
): ShopperTasks {
  const { i18n } = shop
  const returns = all.filter((one) => one.return)
  const slipLink = ({ id }: Withdrawal) =>
    buttonLink(orderPath(access, '/return', { slip: id }), i18n.t('withdraw.slip'), 'no-print')
  const cards = returns.map(
    (one) =>
      html`<div class="withdrawal return panel">
        ${returnHtml(shop, access, one)}
        ${toolbar(needsParcel(access, one) ? slipLink(one) : '', cancelForm(shop, access, one))}
      </div>`,
  )
  const canReturn = listReturnable(shop, access.found.order, all).length > 0
  return {
    cards,
    hasNextAction: returns.some((one) => needsParcel(access, one)),
    actions: canReturn
      ? buttonLink(orderPath(access, '/return'), i18n.t('withdraw.returnTitle'), 'secondary')
      : '',
  }
}

/** The remark in the shopper's list of orders for each order that has an open return. */
export const openReturnRemarks = shopperOrderRemarks.fill({
  async read(shop, orders) {
    const shipped = orders.filter((order) => hasShipment(order)).map(({ id }) => id)
    const open =
      shipped.length > 0 ? await bestEffort(withdrawalsOf(shop).listOrdersWithOpenReturn(shipped)) : []
    return new Map(open?.map((id) => [id, shop.i18n.t('withdraw.return.requested')]))
  },
})

function slipView(shop: AppContext, access: OrderAccess, one: Withdrawal, message: string | null = null) {
  const { i18n } = shop
  const { number } = one.order!
  const instructions = html`<p>${i18n.t('withdraw.sendTo')}</p>
    <address class="notice">${getReturnAddress(shop)}</address>
    <p>${orderBarcode(number)}</p>
    <button class="print" hidden>${i18n.t('order.print')}</button>`
  const content = [
    alert(message),
    returnHtml(shop, access, one),
    needsParcel(access, one) ? instructions : '',
  ]
  const view = returnView(shop, access, i18n.t('withdraw.slipTitle', { number }), content)
  return { ...view, scripts: [coreAssets.printScript] }
}

async function show(visit: Visit, access: OrderAccess) {
  const { shop, context } = visit
  const slip = context.req.query('slip')
  const found =
    slip && (await listOfOrder(shop, access.found.order)).find((one) => one.return && one.id === slip)
  return found ? slipView(shop, access, found) : await showForm(visit, access)
}

async function cancel({ shop, context }: Visit, access: OrderAccess) {
  const id = check(withdrawalIdSchema, (await readForm(context))['id'], 'form')
  const withdrawals = withdrawalsOf(shop)
  try {
    await withdrawals.cancelReturn(id, access.found.order.id)
    return seeOther(shop, orderPath(access))
  } catch (error) {
    rethrowUnless(error, 'conflict')
    const view = slipView(shop, access, await withdrawals.get(id), shop.i18n.t('withdraw.cancelLate'))
    return withProblemStatus(view, error)
  }
}

/** The form of a return, and the route that cancels one. With `?slip=ID`, the page is that return's slip. */
export const returnPages = [
  visitors.get('/orders/:id/return', { cost: costs.remote, hasLinkToken: true }, forCustomer(show)),
  visitors.post('/orders/:id/return', costs.accountChange, forCustomer(submitForm)),
  visitors.post('/orders/:id/return/cost', costs.orderList, forCustomer(showCost)),
  visitors.post('/orders/:id/return/cancel', costs.accountChange, forCustomer(cancel)),
]
