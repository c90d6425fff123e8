/** Tells the shopper how to pay for an order. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import {
  buttonLink,
  factList,
  notice,
  paragraph,
  quietNotice,
  smallText,
  strongText,
  textLink,
  valueButton,
} from '#http/core/ui/components.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { orderPath, mayChange, type OrderAccess } from '#http/shop/orders/storefront/access.ts'
import { toFact } from '#http/shop/quotes/totals.ts'
import { getAmountToPay, hasFailedPayment } from '#node/shop/orders/ledger/due.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { getAmountToCollect, getUncollectable } from '#node/shop/orders/shipments/cash-on-delivery.ts'
import { namePayButton } from './brands.ts'
import { listOtherMethods } from './choice.ts'
import { describeDueDay, toMethodChoice } from './on-invoice.ts'
import { type HowToPay, createPaymentPath, findPaymentUrl, findWayToPay, listWaysToPay } from './provider.ts'
import { describeUndecided, listRefundRows, loadDueRefund } from './refund-parts.ts'
import { createTransferQr, listTransferFacts } from './transfer.ts'

/**
 * Renders a "Pay" button for each payment gateway. The buttons are links, because the Content Security Policy
 * blocks forms that lead to another site.
 */
export function payButtons(shop: AppContext, order: OrderRecord): Html {
  const { gateways } = shop.node
  const buttons = gateways
    .listOffered({ total: getAmountToPay(order), currency: order.currency })
    .map((gateway) =>
      buttonLink(createPaymentPath(shop, order, gateway.id), namePayButton(shop.i18n, gateway), 'pay'),
    )
  const reason = gateways.listOffered().length === 0 ? 'pay.unavailable' : 'pay.amountRefused'
  if (buttons.length === 0) return html`<span>${shop.i18n.t(reason)}</span>`
  return html`<span class="to-pay row">${buttons}</span>`
}

/** Renders a button for each other method to which this visitor can switch the order. */
export function otherMethodsHtml(shop: AppContext, access: OrderAccess): Html | '' {
  const { order } = access.found
  const shown = findWayToPay(shop, order)?.method
  const methods = mayChange(access) ? listOtherMethods(shop, order).filter((method) => method !== shown) : []
  if (methods.length === 0) return ''
  const buttons = methods.map((method) =>
    valueButton('paymentMethod', method, shop.i18n.t(`pay.instead.${method}`), 'secondary outline'),
  )
  return html`<form
    class="to-pay row no-print"
    method="post"
    action="${orderPath(access, '/payment-method')}"
  >
    ${buttons}
  </form>`
}

function deadlineHtml(i18n: I18n, { payBy: deadline }: HowToPay): Html | '' {
  if (deadline === null) return ''
  const time = html`<time datetime="${deadline}">${i18n.time(deadline)}</time>`
  return paragraph(i18n.write('order.payByText', { time }))
}

/**
 * Renders the instructions for a bank transfer or a payment on delivery: the amount, any bank details and QR
 * code, and the merchant's own text.
 */
function instructionsHtml(i18n: I18n, order: OrderRecord, way: HowToPay): Html {
  const { currency } = order
  const isTransfer = way.method === 'bank-transfer'
  // An earlier parcel may already have collected a part of the amount, which staff have not recorded yet.
  const next = getAmountToCollect(order) - getUncollectable(order)
  const facts = factList('totals', [
    [i18n.t('pay.due'), i18n.money(way.amount, currency)],
    next > 0 && next < way.amount && [i18n.t('pay.nextParcel'), i18n.money(next, currency)],
    ...listTransferFacts(i18n, way),
  ])
  const qr = createTransferQr(way, currency)
  const qrHtml =
    qr &&
    html`<p class="transfer-qr">
      <img
        src="data:image/png;base64,${qr.png.toString('base64')}"
        width="${qr.size}"
        height="${qr.size}"
        alt="${i18n.t('pay.qr')}"
      />
      ${i18n.t('pay.qrText')}
    </p>`
  const instructions = way.instructions && paragraph(way.instructions, 'instructions')
  return html`${paragraph(i18n.t(isTransfer ? 'pay.transferText' : 'pay.onDeliveryText'))} ${facts} ${qrHtml}
  ${instructions}`
}

/**
 * Renders a notice for a started payment that needs an action from the shopper, such as paying a voucher,
 * with a button to its instructions. Renders nothing if no online payment is due anymore.
 */
function actionNotice(shop: AppContext, order: OrderRecord): Html | '' {
  if (findPaymentUrl(shop, order) === null) return ''
  const button = buttonLink(createPaymentPath(shop, order), shop.i18n.t('pay.instructions'), 'pay')
  return html`<div class="notice how-to-pay">${onlinePaymentHtml(shop.i18n, order, button)}</div>`
}

/** Renders the promise of a refund, and where its parts go. Those are left out if they can't be read in time. */
async function refundNotice(shop: AppContext, order: OrderRecord) {
  const { i18n } = shop
  const refund = await bestEffort(loadDueRefund(shop, order))
  if (refund === null) return await quietNotice(i18n.t('pay.back'))
  const text = [refund.amount > 0 && i18n.t('pay.back'), describeUndecided(i18n, order, refund)]
    .filter(Boolean)
    .join(' ')
  const rows = listRefundRows(i18n, order, refund)
  if (rows.length === 0) return await quietNotice(text)
  return await html`<div class="notice">${text} ${factList('totals', rows.map(toFact))}</div>`
}

/** Renders that an order awaits an online payment, with its amount and the `buttons` that lead to it. */
export function onlinePaymentHtml(i18n: I18n, order: OrderRecord, buttons: Html): Html {
  const amount = i18n.money(getAmountToPay(order), order.currency)
  return html`<p class="to-pay row spread">
    <span>${i18n.t('pay.open')}<br />${strongText(i18n.labeled(i18n.t('pay.due'), amount))}</span> ${buttons}
  </p>`
}

/**
 * Renders the payment status, and how to pay. With the visitor's `access`, it also offers other methods.
 * `isAwaited` means that the shopper just returned from paying, so confirmation may still be on its way.
 */
export function paymentNotice(
  shop: AppContext,
  order: OrderRecord,
  access?: OrderAccess,
  isAwaited = false,
): Html | '' {
  const { i18n } = shop
  const { payment } = order
  if (payment === 'refund-due') return refundNotice(shop, order)
  if (payment === 'paid' && isAwaited) return notice(i18n.t('pay.arrived'))
  if (order.isShopperActionNeeded) return actionNotice(shop, order)
  if (order.isPaymentProcessing) return notice(i18n.t('pay.processing'))
  const ways = listWaysToPay(shop, order)
  const [own] = ways
  const dueDay = describeDueDay(i18n, order)
  if (own === undefined) {
    const text = getAmountToPay(order) > 0 ? i18n.t('pay.arranged') : dueDay
    return text && quietNotice(text)
  }
  const onlinePath = ways.some(({ method }) => method === 'online') ? createPaymentPath(shop, order) : null
  if (isAwaited && onlinePath !== null) {
    const link = textLink(onlinePath, i18n.t('pay.now'))
    return html`<p class="notice no-print" role="status">
      ${i18n.t('pay.awaited')} ${smallText(i18n.write('pay.failed', { link }))}
    </p>`
  }
  const main =
    own.method === 'online'
      ? onlinePaymentHtml(i18n, order, payButtons(shop, order))
      : html`<h2>${i18n.t(`pay.method.${toMethodChoice(order, own.method)}`)}</h2>
          ${instructionsHtml(i18n, order, own)}`
  const alternative =
    own.method !== 'online' && onlinePath && paragraph(textLink(onlinePath, i18n.t('pay.onlineInstead')))
  const failure = hasFailedPayment(order) && html`<p role="alert">${strongText(i18n.t('pay.bounced'))}</p>`
  return html`<div class="notice how-to-pay">
    ${failure} ${main} ${deadlineHtml(i18n, own)} ${dueDay && paragraph(dueDay)} ${alternative}
    ${access && otherMethodsHtml(shop, access)}
  </div>`
}
