/** The buttons and notices that this feature adds to an order's page in the admin. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { actionMenu } from '#http/core/ui/admin-lists.ts'
import {
  hidden,
  hiddenWithKey,
  notice,
  paragraph,
  quietNotice,
  outlineLink,
} from '#http/core/ui/components.ts'
import { formatEmail } from '#http/core/ui/email.ts'
import { blankForm, field, type Choice } from '#http/core/ui/forms/fields.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { linkTo, msg, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { orderHref } from '#http/shop/orders/admin/components.ts'
import { getOrderLinks, isLinkable } from '#http/shop/orders/order-links.ts'
import { fromMethodChoice, toMethodChoice } from '#http/shop/orders/payment/on-invoice.ts'
import { listWaysToPay } from '#http/shop/orders/payment/provider.ts'
import { formatRevision } from '#http/shop/orders/serializers.ts'
import type { AdminOrder } from '#http/shop/orders/slots.ts'
import { toBookAmount } from '#node/shop/currency/conversion.ts'
import { isCancelledExchange, listExchanges } from '#node/shop/orders/ledger/exchanges.ts'
import { getAmountDue } from '#node/shop/orders/ledger/ledger.ts'
import { isUndoneExchange } from '#node/shop/orders/ledger/lifecycle.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { listOfferedMethods } from './actions.ts'
import { creditNotice } from './credit.ts'
import {
  findEditProblem,
  findExchangeProblem,
  findMethodProblem,
  findRequestProblem,
} from './node/problems.ts'

/**
 * Returns a link that staff can send to the customer: the link to pay online, or else the order's page with
 * the bank details. Returns null if there is neither. Only the payment provider's page may reveal the
 * recipient's address to whoever has the link.
 */
function findLinkToPay(shop: AppContext, order: OrderRecord): string | null {
  const ways = isLinkable(order) ? listWaysToPay(shop, order) : []
  const online = ways.find(({ url }) => url !== null)?.url ?? null
  if (online !== null || !ways.some(({ method }) => method === 'bank-transfer')) return online
  return `${shop.shopUrl}/orders/${order.id}?token=${getOrderLinks(shop).sign('payment', order)}`
}

/** Renders the link to pay, and the button that emails the customer how to pay. */
function requestMenu({ shop }: AdminVisit, order: OrderRecord): Html | '' {
  const url = findLinkToPay(shop, order)
  const copy = { name: 'link', label: t('Link to pay'), attributes: html`readonly` }
  const email = formatEmail(order.contact?.email ?? '')
  const content = [hiddenWithKey(), paragraph(t('Emails {email} what is due, and how to pay.', { email }))]
  const canMail = shop.node.mail.isConfigured() && findRequestProblem(order) === null
  return actionMenu(t('Request payment'), [
    canMail
      ? buttonForm(`${orderHref(order.id)}/request-payment`, t('Send email'), 'secondary', content)
      : '',
    url ? field({ typed: { link: url } }, copy) : '',
  ])
}

/** Renders the form that changes how an unpaid order will be paid, if there is another way. */
async function methodMenu({ shop }: AdminVisit, order: OrderRecord): Promise<Html | ''> {
  const choices = listOfferedMethods(shop, order)
    .filter((method) => method !== toMethodChoice(order, order.paymentMethod))
    .filter((method) => findMethodProblem(order, fromMethodChoice(method).paymentMethod) === null)
    .map((method): Choice => [method, shop.branding.admin.t(`pay.method.${method}`)])
  if (choices.length === 0) return ''
  const hint = t('The customer is told how to pay. If the parcel has a label, check the amount to collect.')
  const content = [
    hidden({ revision: formatRevision(shop, order) }),
    field(blankForm, { name: 'paymentMethod', label: t('Payment method'), choices, hint }),
    choices.some(([method]) => method === 'on-invoice')
      ? await creditNotice(shop, order, toBookAmount(getAmountDue(order), order.conversion))
      : '',
  ]
  return actionMenu(t('Change payment method'), [
    buttonForm(`${orderHref(order.id)}/payment-method`, t('Save changes'), 'secondary', content),
  ])
}

/**
 * Renders the actions that edit an order, exchange its items, or ask for its payment, as far as they are
 * possible.
 */
export async function staffOrderActions(visit: AdminVisit, { order }: AdminOrder): Promise<(Html | '')[]> {
  const href = orderHref(order.id)
  return [
    findEditProblem(order) === null ? outlineLink(`${href}/edit`, t('Edit items')) : '',
    findExchangeProblem(order) === null && !order.erasure
      ? outlineLink(`${href}/exchange`, t('Exchange items'))
      : '',
    requestMenu(visit, order),
    await methodMenu(visit, order),
  ]
}

/** Returns the text that says how an exchange relates to its original order. */
function describeExchange(order: OrderRecord): string {
  if (isUndoneExchange(order))
    return msg('This exchange was undone. The customer keeps the items of <a>{number}</a>.')
  return isCancelledExchange(order)
    ? msg('This exchange was canceled. <a>{number}</a> shows the returned items and any refund.')
    : msg('This order replaces items of <a>{number}</a>. If money is left over, you refund it there.')
}

/** Renders the links between the orders of an exchange, and the confirmation of a request to pay. */
export function staffOrderNotices({ context }: AdminVisit, { order: shown }: AdminOrder): (Html | '')[] {
  const { exchangeFor } = shown
  const toValues = ({ order, number }: NonNullable<typeof exchangeFor>) => ({
    number,
    a: linkTo(orderHref(order)),
  })
  const exchanges = listExchanges(shown).flatMap((exchange) => (exchange.isVoided ? [] : toValues(exchange)))
  return [
    context.req.query('done') === 'payment-requested' ? notice(t('The email is on its way.')) : '',
    exchangeFor ? quietNotice(tHtml(describeExchange(shown), toValues(exchangeFor))) : '',
    ...exchanges.map((values) =>
      quietNotice(tHtml('Items of this order were credited for the exchange <a>{number}</a>.', values)),
    ),
  ]
}
