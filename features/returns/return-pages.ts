/** The pages on which a customer asks for a return, and gets its slip. */

import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { check } from '#http/core/routes/input.ts'
import { readForm, seeOther, visitors, type Visit } from '#http/core/routes/page.ts'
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
import { field, fieldGroup, type Content, type FormValues } from '#http/core/ui/forms/fields.ts'
import { shopperFormHtml } from '#http/core/ui/forms/shopper-form.ts'
import { withProblemStatus } from '#http/core/ui/problem-view.ts'
import { orderBarcode } from '#http/shop/orders/barcode.ts'
import { translateOrder } from '#http/shop/orders/language.ts'
import { forCustomer, orderPath, type OrderAccess } from '#http/shop/orders/storefront/access.ts'
import { rethrowUnless } from '#util/errors.ts'
import { returnReasons, type Withdrawal } from './node/withdrawal.ts'
import {
  describeItems,
  describeWish,
  getReturnAddress,
  listOffered,
  listReturnable,
  listOfOrder,
  listShown,
  submitReturn,
} from './returns.ts'
import { getReturnState, returnBody } from './schemas.ts'

/** Renders a return's state and items, and what staff have replied. */
function returnHtml(shop: AppContext, { found }: OrderAccess, one: Withdrawal): Content {
  return html`<h2>${shop.i18n.t(`withdraw.return.${getReturnState(one)}`)}</h2>
    ${paragraph(one.statement?.reply, 'reply')}
    ${factList('return-items', describeItems(shop, found.order, listShown(one)))}`
}

/** Renders the returns on an order's page, and the button that asks for another. */
export function orderReturnsHtml(shop: AppContext, access: OrderAccess, all: readonly Withdrawal[]): Content {
  const button = (key: 'withdraw.slip' | 'withdraw.returnTitle', slip = '') =>
    paragraph(buttonLink(orderPath(access, '/return', { slip }), shop.i18n.t(key), 'secondary no-print'))
  return [
    all.map((one) =>
      one.return
        ? html`<div class="withdrawal">
            ${returnHtml(shop, access, one)} ${one.resolvedAt ? '' : button('withdraw.slip', one.id)}
          </div>`
        : '',
    ),
    listReturnable(shop, access.found.order, all).length > 0 ? button('withdraw.returnTitle') : '',
  ]
}

function toView({ i18n }: AppContext, access: OrderAccess, title: string, content: Content) {
  const back = textLink(orderPath(access), i18n.t('mail.viewOrder'))
  const body = html`${content} ${paragraph(back, 'no-print')}`
  return narrowView(title, body, 'narrow withdrawal')
}

function slipView(shop: AppContext, access: OrderAccess, one: Withdrawal) {
  const { i18n } = shop
  const { number } = one.order!
  const instructions = html`<p>${i18n.t('withdraw.sendTo')}</p>
    <address class="notice">${getReturnAddress(shop)}</address>
    <p>${orderBarcode(number)}</p>
    <button class="print" hidden>${i18n.t('order.print')}</button>`
  const content = [returnHtml(shop, access, one), one.resolvedAt ? '' : instructions]
  const view = toView(shop, access, i18n.t('withdraw.slipTitle', { number }), content)
  return { ...view, scripts: [coreAssets.printScript] }
}

async function formView(shop: AppContext, access: OrderAccess, typed: FormValues, message?: string) {
  const { i18n } = shop
  const { order } = access.found
  const { lines } = translateOrder(shop, order)
  const state = { typed }
  const reasons = returnReasons.map((reason) => [reason, i18n.t(`withdraw.reason.${reason}`)] as const)
  const offered = await listOffered(shop, order, await listOfOrder(shop, order))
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
  const items = order.lines
    .map((_, line) => ({
      line,
      quantity: Number(typed[`quantity-${line}`] ?? 0),
      reason: typed[`reason-${line}`],
      exchangeFor: typed[`exchangeFor-${line}`] || undefined,
    }))
    .filter(({ quantity }) => quantity !== 0)
  const { data } = returnBody.safeParse({ items })
  if (!data) return { ...(await formView(shop, access, typed, shop.i18n.t('withdraw.choose'))), status: 400 }
  try {
    const slip = await submitReturn(visit, order, data, check(keyField, typed['key'], 'form'))
    return seeOther(shop, orderPath(access, '/return', { slip }))
  } catch (error) {
    rethrowUnless(error, 'conflict', 'invalid-request')
    return withProblemStatus(await formView(shop, access, typed, shop.i18n.t('withdraw.changed')), error)
  }
}

/** The form of a return. With `?slip=ID`, the page is that return's slip. */
export const returnPages = [
  visitors.get('/orders/:id/return', { cost: costs.remote, hasLinkToken: true }, forCustomer(show)),
  visitors.post('/orders/:id/return', costs.accountChange, forCustomer(submit)),
]
