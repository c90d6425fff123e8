/** The pages on which a customer asks for a return, and gets its slip. */

import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { check } from '#http/core/routes/input.ts'
import { bestEffort, readForm, seeOther, visitors, type Visit } from '#http/core/routes/page.ts'
import { keyField } from '#http/core/routes/request-schemas.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { coreAssets } from '#http/core/ui/assets/sources.ts'
import {
  alert,
  buttonLink,
  factList,
  hidden,
  narrowView,
  paragraph,
  textLink,
} from '#http/core/ui/components.ts'
import { field, fieldGroup, type Content, type Errors, type FormValues } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { readTypedUnits } from '#http/core/ui/forms/numbers.ts'
import { shopperFormHtml } from '#http/core/ui/forms/shopper-form.ts'
import { withProblemStatus } from '#http/core/ui/problem-view.ts'
import { orderBarcode } from '#http/shop/orders/barcode.ts'
import { translateOrder } from '#http/shop/orders/language.ts'
import { shopperOrderRemarks } from '#http/shop/orders/slots.ts'
import { forCustomer, orderPath, type OrderAccess } from '#http/shop/orders/storefront/access.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { pickLines } from '#node/shop/orders/shipments/fulfillment.ts'
import { hasShipment } from '#node/shop/orders/shipments/shipments.ts'
import { rethrowUnless } from '#util/errors.ts'
import { findOutcome } from './node/returns.ts'
import { returnReasons, withdrawalIdSchema, type Withdrawal } from './node/withdrawal.ts'
import { listAwaited, listRest, listSettled, nameState } from './progress.ts'
import {
  describeItems,
  describeWish,
  getReturnAddress,
  listOffered,
  listReturnable,
  listOfOrder,
  submitReturn,
} from './returns.ts'
import { returnBody } from './schemas.ts'
import { withdrawalsOf } from './service.ts'

/** Renders a return's state, what staff have replied, and what has become of each unit. */
function returnHtml(shop: AppContext, { found: { order } }: OrderAccess, one: Withdrawal): Content {
  const { i18n } = shop
  const rest = describeItems(shop, order, listRest(one))
  const settled = describeItems(shop, order, listSettled(order, one))
  const awaited = pickLines(translateOrder(shop, order), listAwaited(order, one))
  const items = awaited.map(({ quantity, title }) => `${quantity} × ${title}`).join(', ')
  const reply = findOutcome(one) === 'closed' ? i18n.t('withdraw.closedText') : one.statement?.reply
  return html`<h2>${i18n.t(nameState(one))}</h2>
    ${paragraph(reply, 'reply')} ${factList('return-items', rest)}
    ${rest.length > 0 && settled.length > 0 && html`<h3>${i18n.t('withdraw.settled')}</h3>`}
    ${factList('return-items', settled)} ${items && paragraph(i18n.t('withdraw.awaited', { items }))}`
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
export function orderReturnsHtml(shop: AppContext, access: OrderAccess, all: readonly Withdrawal[]): Content {
  const button = (key: 'withdraw.slip' | 'withdraw.returnTitle', slip = '') =>
    paragraph(buttonLink(orderPath(access, '/return', { slip }), shop.i18n.t(key), 'secondary no-print'))
  return [
    all.map((one) =>
      one.return
        ? html`<div class="withdrawal return">
            ${returnHtml(shop, access, one)} ${needsParcel(access, one) && button('withdraw.slip', one.id)}
            ${cancelForm(shop, access, one)}
          </div>`
        : '',
    ),
    listReturnable(shop, access.found.order, all).length > 0 ? button('withdraw.returnTitle') : '',
  ]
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

function toView({ i18n }: AppContext, access: OrderAccess, title: string, content: Content) {
  const back = textLink(orderPath(access), i18n.t('mail.viewOrder'))
  const body = html`${content} ${paragraph(back, 'no-print')}`
  return narrowView(title, body, 'narrow withdrawal')
}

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
  const view = toView(shop, access, i18n.t('withdraw.slipTitle', { number }), content)
  return { ...view, scripts: [coreAssets.printScript] }
}

/** Returns the items for which the customer has made any choice: a quantity, a reason or an exchange. */
function readItems({ lines }: OrderRecord, typed: FormValues) {
  return lines
    .map((_, line) => ({
      line,
      // `findErrors` reports a quantity that is no number.
      quantity: readTypedUnits(typed[`quantity-${line}`] ?? '', Infinity) ?? Number.NaN,
      reason: typed[`reason-${line}`] || undefined,
      exchangeFor: typed[`exchangeFor-${line}`] || undefined,
    }))
    .filter(({ quantity, reason, exchangeFor }) => quantity !== 0 || reason || exchangeFor)
}

/** Returns the error of each field that a chosen item lacks, or that asks for more than is `offered`. */
function findErrors(
  { i18n }: AppContext,
  items: ReturnType<typeof readItems>,
  offered: Awaited<ReturnType<typeof listOffered>>,
): Errors {
  const errors: Record<string, string> = {}
  const offers = new Map(offered.map((offer) => [offer.line, offer]))
  for (const { line, quantity, reason, exchangeFor } of items) {
    const offer = offers.get(line)
    if (offer === undefined) continue
    if (!Number.isInteger(quantity) || quantity < 1 || quantity > offer.quantity)
      errors[`quantity-${line}`] = i18n.t('withdraw.quantityWrong', { max: offer.quantity })
    if (!returnReasons.some((known) => known === reason))
      errors[`reason-${line}`] = i18n.t('withdraw.reasonMissing')
    if (exchangeFor && !offer.exchangeFor.some((variant) => variant === exchangeFor))
      errors[`exchangeFor-${line}`] = i18n.t('withdraw.variantGone')
  }
  return errors
}

async function formView(shop: AppContext, access: OrderAccess, typed: FormValues, message?: string) {
  const { i18n } = shop
  const { order } = access.found
  const { lines } = translateOrder(shop, order)
  const reasons = returnReasons.map((reason) => [reason, i18n.t(`withdraw.reason.${reason}`)] as const)
  const offered = await listOffered(shop, order, await listOfOrder(shop, order))
  const state = { typed, errors: findErrors(shop, readItems(order, typed), offered) }
  await shop.node.catalog.preloadInSlices(
    offered.flatMap(({ exchangeFor }) => exchangeFor.map((variant) => ({ variant }))),
  )
  const groups = offered.map(({ line, quantity, exchangeFor }) =>
    fieldGroup(state, `line-${line}`, lines[line]!.title, [
      field(state, {
        name: `quantity-${line}`,
        label: i18n.t('product.quantity'),
        marker: `(0–${quantity})`,
        type: 'number',
        isOptional: true,
        placeholder: '0',
      }),
      field(state, {
        name: `reason-${line}`,
        label: i18n.t('withdraw.why'),
        choices: [['', ''], ...reasons],
      }),
      field(state, {
        name: `exchangeFor-${line}`,
        label: i18n.t('withdraw.want'),
        isOptional: true,
        choices: [undefined, ...exchangeFor].map((variant) => [variant ?? '', describeWish(shop, variant)]),
      }),
    ]),
  )
  const form = shopperFormHtml(
    orderPath(access, '/return'),
    i18n.t('withdraw.request'),
    hidden({ key: typed['key'] ?? randomUUID() }),
    groups,
  )
  const intro = paragraph(i18n.t(groups.length > 0 ? 'withdraw.returnIntro' : 'withdraw.nothingLeft'))
  const content = groups.length > 0 ? [alert(message ?? null), intro, form] : intro
  return toView(shop, access, i18n.t('withdraw.returnTitle'), content)
}

async function show({ shop, context }: Visit, access: OrderAccess) {
  const slip = context.req.query('slip')
  const found =
    slip && (await listOfOrder(shop, access.found.order)).find((one) => one.return && one.id === slip)
  return found ? slipView(shop, access, found) : await formView(shop, access, {})
}

async function submit(visit: Visit, access: OrderAccess) {
  const { shop, context } = visit
  const { order } = access.found
  const typed = await readForm(context)
  const { data } = returnBody.safeParse({ items: readItems(order, typed) })
  if (!data) return { ...(await formView(shop, access, typed, shop.i18n.t('withdraw.choose'))), status: 400 }
  try {
    const slip = await submitReturn(visit, order, data, check(keyField, typed['key'], 'form'))
    return seeOther(shop, orderPath(access, '/return', { slip }))
  } catch (error) {
    rethrowUnless(error, 'conflict', 'invalid-request')
    return withProblemStatus(await formView(shop, access, typed, shop.i18n.t('withdraw.changed')), error)
  }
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
  visitors.post('/orders/:id/return', costs.accountChange, forCustomer(submit)),
  visitors.post('/orders/:id/return/cancel', costs.accountChange, forCustomer(cancel)),
]
