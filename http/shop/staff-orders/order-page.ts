/** What staff orders add to the admin page of an order. */

import { randomUUID } from 'node:crypto'
import { html } from 'hono/html'
import type { OrderRecord } from '../../../node/shop/orders/order.ts'
import {
  findRequestProblem,
  findEditProblem,
  findExchangeProblem,
} from '../../../node/shop/staff-orders/problems.ts'
import type { AppContext } from '../../core/context.ts'
import type { AdminVisit } from '../../core/routes/admin-page.ts'
import { hidden, notice } from '../../core/ui/components.ts'
import { formatEmail } from '../../core/ui/email.ts'
import { field } from '../../core/ui/forms/fields.ts'
import { buttonForm } from '../../core/ui/forms/form-page.ts'
import { linkTo, t, tHtml } from '../../core/ui/i18n/admin.ts'
import type { Html } from '../../core/ui/layouts/layout.ts'
import { actionMenu, orderHref } from '../orders/admin/components.ts'
import { getOrderLinks, isLinkable } from '../orders/order-links.ts'
import { listWaysToPay } from '../orders/payment/provider.ts'
import type { AdminOrder } from '../orders/slots.ts'

function link(href: string, label: string): Html {
  return html`<a role="button" class="secondary outline" href="${href}">${label}</a>`
}

/**
 * Returns the link that pays online, or else the page with the details of the transfer. Neither shows the
 * recipient.
 */
function findLinkToPay(shop: AppContext, order: OrderRecord): string | null {
  const ways = isLinkable(order) ? listWaysToPay(shop, order) : []
  const online = ways.find(({ url }) => url !== null)?.url ?? null
  if (online !== null || !ways.some(({ method }) => method === 'bank-transfer')) return online
  return `${shop.shopUrl}/orders/${order.id}?token=${getOrderLinks(shop).sign('payment', order)}`
}

/** Renders the link to pay, and the button that e-mails the customer how to pay. */
function requestMenu({ shop }: AdminVisit, order: OrderRecord): Html | '' {
  const url = findLinkToPay(shop, order)
  const copy = { name: 'link', label: t('Link to pay'), attributes: html`readonly` }
  const email = formatEmail(order.contact?.email ?? '')
  const content = [
    hidden({ key: randomUUID() }),
    html`<p>${t('Emails {email} what is due, and how to pay.', { email })}</p>`,
  ]
  const canMail = shop.node.mail.isConfigured() && findRequestProblem(order) === null
  return actionMenu(t('Request payment'), [
    canMail
      ? buttonForm(`${orderHref(order.id)}/request-payment`, t('Send email'), 'secondary', content)
      : '',
    url ? field({ typed: { link: url }, optional: '' }, copy) : '',
  ])
}

/**
 * Renders the actions that edit an order, exchange its items, or ask for its payment, as far as they are
 * possible.
 */
export function staffOrderActions(visit: AdminVisit, { order }: AdminOrder): (Html | '')[] {
  const href = orderHref(order.id)
  return [
    findEditProblem(order) === null ? link(`${href}/edit`, t('Edit items')) : '',
    findExchangeProblem(order) === null ? link(`${href}/exchange`, t('Exchange items')) : '',
    requestMenu(visit, order),
  ]
}

/** Renders the links between the orders of an exchange, and the confirmation of a request to pay. */
export function staffOrderNotices(
  { context }: AdminVisit,
  { order: { exchangeFor, history } }: AdminOrder,
): (Html | '')[] {
  const say = (text: Html): Html => html`<p class="notice">${text}</p>`
  const toValues = ({ order, number }: NonNullable<typeof exchangeFor>) => ({
    number,
    a: linkTo(orderHref(order)),
  })
  const exchanges = history.flatMap(({ exchange, credit }) => (exchange && credit ? toValues(exchange) : []))
  return [
    context.req.query('done') === 'payment-requested' ? notice(t('The email is on its way.')) : '',
    exchangeFor
      ? say(
          tHtml(
            'This order replaces items of <a>{number}</a>. If money is left over, you refund it there.',
            toValues(exchangeFor),
          ),
        )
      : '',
    ...exchanges.map((values) =>
      say(tHtml('Items of this order were exchanged for <a>{number}</a>.', values)),
    ),
  ]
}
