/** Forwards the shopper to the payment provider. */

import { html } from 'hono/html'
import type { AppRequest, SharedContext } from '#http/core/context.ts'
import { getCurrency } from '#http/core/currencies.ts'
import { seeOther, visitors } from '#http/core/routes/page.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { buttonLink, paragraph, quietNotice, strongText, textLink } from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import type { Content } from '#http/core/ui/forms/fields.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import type { StorefrontParts } from '#http/core/ui/layouts/parts.ts'
import { withProblemStatus } from '#http/core/ui/problem-view.ts'
import { renderInOrderLanguage } from '#http/shop/orders/language.ts'
import { brandMarks } from '#http/shop/orders/payment/brands.ts'
import {
  onlinePaymentHtml,
  otherMethodsHtml,
  paymentNotice,
  payButtons,
} from '#http/shop/orders/payment/notices.ts'
import { listWaysToPay } from '#http/shop/orders/payment/provider.ts'
import { pathOrder } from '#http/shop/orders/schemas.ts'
import {
  openOrder,
  orderPath,
  withoutReferrer,
  type OrderAccess,
} from '#http/shop/orders/storefront/access.ts'
import { getAmountToPay } from '#node/shop/orders/ledger/due.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import { startPayment } from './start.ts'

/**
 * Renders the page that forwards the shopper to the payment provider, with a Refresh header and a link as the
 * fallback. If the payment can't be started, the page says why. If `gateway` is undefined, the page shows a
 * button for each gateway instead.
 */
async function forwardView(request: AppRequest, access: OrderAccess, gateway?: string): Promise<View> {
  const { shop } = request
  const { i18n } = shop
  const { order } = access.found
  const title = i18n.t('pay.title')
  const page = (...content: Content[]): View => ({
    title,
    body: html`<section class="order">
      <h1>${title}</h1>
      ${paragraph(i18n.write('order.arrived', { number: strongText(order.number) }))} ${content}
    </section>`,
  })
  if (gateway === undefined)
    return page(onlinePaymentHtml(i18n, order, payButtons(shop, order)), otherMethodsHtml(shop, access))
  try {
    const url = await startPayment(request, order, gateway, access.link?.sharesAddress ?? true)
    const view = page(paragraph(i18n.t('pay.onward')), paragraph(buttonLink(url, i18n.t('pay.now'), 'pay')))
    return { ...view, headers: { Refresh: `0; url=${url}` } }
  } catch (error) {
    rethrowUnexpected(error)
    if (error.code === 'forbidden') return page(quietNotice(i18n.t('pay.instructionsPrivate')))
    // Don't log a refusal by the rate limiter, which writes its own throttled message.
    const isLimited = error.code === 'too-many-requests'
    if (!isLimited)
      shop.logger.warn({ order: order.id, code: error.code }, 'failed to start an online payment')
    const failure = error.data['failure'] === 'amount' ? 'pay.amountRefused' : 'pay.unavailable'
    const view = page(
      html`<p class="notice" role="alert">${i18n.t(isLimited ? 'pay.tooMany' : failure)}</p>`,
      paymentNotice(shop, order, access),
      paragraph(textLink(orderPath(access), i18n.t('checkout.orderedLink'))),
    )
    return withProblemStatus(view, error)
  }
}

// Count visits to this page toward the `payments` rate limit. Each visit may cause a request to the payment
// provider, and all shoppers share the shop's quota there.
const cost = { ...costs.remote, counts: 'payments' } as const

/** The page that forwards the shopper to the payment provider. */
export const payPages = [
  visitors.get('/orders/:id/pay', { cost, hasLinkToken: true }, async (visit) => {
    const { shop, context } = visit
    const access = await openOrder(visit)
    const link = context.req.query('link')
    if (access === null) return seeOther(shop, `/orders/${pathOrder(context)}${toQueryString({ link })}`)
    const { order } = access.found
    const isPayable = listWaysToPay(shop, order).some(({ method }) => method === 'online')
    if (!isPayable) return seeOther(shop, orderPath(access, '', { new: 'true' }))
    const { gateways } = shop.node
    const offered = gateways.listOffered({ total: getAmountToPay(order), currency: order.currency })
    const wanted = context.req.query('gateway') ?? (offered.length === 1 ? offered[0]!.id : null)
    // Choose the gateway. If a payment has already been started and waits for the shopper, such as a voucher
    // to pay in a store, any gateway will do: `startPayment` then returns the URL of that payment, whichever
    // gateway is named.
    const gateway = order.isShopperActionNeeded
      ? gateways.list()[0]
      : offered.find((definition) => definition.id === wanted)
    return await renderInOrderLanguage(visit, order, async (localized) =>
      withoutReferrer(access, await forwardView(localized, access, gateway?.id)),
    )
  }),
]

/** Renders the payment brands that the shop accepts, for the storefront's footer. */
export function footerBrands(shop: SharedContext): StorefrontParts {
  const marks = brandMarks(shop.node.gateways.listBrands(getCurrency(shop).code))
  return marks === '' ? {} : { footer: marks }
}
