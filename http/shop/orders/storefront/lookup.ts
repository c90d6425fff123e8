/** Guest order lookup by order number and email, without a session. */

import { html } from 'hono/html'
import { z } from 'zod'
import type { AppContext } from '#http/core/context.ts'
import { keepResult, readResult } from '#http/core/routes/link-tokens.ts'
import { visitors } from '#http/core/routes/page.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { finePrint, paragraph, submitButton, textLink } from '#http/core/ui/components.ts'
import { blankForm, type FormValues } from '#http/core/ui/forms/fields.ts'
import { renderInputs } from '#http/core/ui/forms/input.ts'
import { InputTypes, createInputs } from '#http/core/ui/forms/inputs.ts'
import { unchecked, shopperForm } from '#http/core/ui/forms/shopper-form.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { ownEmail } from '#http/shop/accounts/storefront/components.ts'
import { renderInOrderLanguage } from '#http/shop/orders/language.ts'
import { isLinkable } from '#http/shop/orders/order-links.ts'
import { paymentNotice } from '#http/shop/orders/payment/notices.ts'
import { toPublicOrder } from '#http/shop/orders/public-order.ts'
import { lookupResponses } from '#http/shop/orders/slots.ts'
import { findOrderNumber } from '#http/shop/orders/typed-number.ts'
import type { OrderReadResult } from '#node/shop/orders/requests.ts'
import { toComparableEmail } from '#util/email.ts'
import { notFound } from '#util/errors.ts'
import { createChallenge } from './challenge.ts'
import { staleNotice, headline, orderContents } from './components.ts'
import { orderTimeline } from './history.ts'
import { listUpcoming } from './progress.ts'

const path = '/find-order'
const searchSchema = z.object({ number: z.string(), email: z.string() })
const numberLengthMax = 40
const lookupInputs = (input: InputTypes, i18n: I18n) => ({
  number: unchecked(input.text(i18n.t('find.number'), { lengthMax: numberLengthMax })),
  email: unchecked(input.email(i18n.t('find.email'), ownEmail(i18n))),
})

/**
 * Renders the order lookup form. By default, its fields are empty and its title is a second-level heading,
 * for embedding in another page.
 */
export function lookupForm(
  shop: AppContext,
  fields = renderInputs(lookupInputs(createInputs(shop), shop.i18n), blankForm),
  title = html`<h2>${shop.i18n.t('find.title')}</h2>`,
): Html {
  return html`<form class="narrow find-order" method="post" action="${path}" novalidate>
    ${title} ${paragraph(shop.i18n.t('find.text'))} ${fields.number} ${fields.email}
    ${submitButton(shop.i18n.t('find.do'))}
  </form>`
}

/**
 * Finds an order by its number and email. The email is required because order numbers are guessable. People
 * other than the customer may know both, so only the order's public view is returned.
 * @throws `not-found` for a wrong number and a wrong email alike
 */
async function findOrder({ node }: AppContext, typed: FormValues) {
  const number = findOrderNumber((typed['number'] ?? '').slice(0, numberLengthMax))
  const email = toComparableEmail((typed['email'] ?? '').slice(0, 254))
  const { items, stale } =
    number === null ? { items: [], stale: false } : await node.orders.list({ number, limit: 1 })
  const order = items.find(isLinkable)
  if (email === '' || order?.contact?.email === undefined || toComparableEmail(order.contact.email) !== email)
    throw notFound('there is no such order')
  return { found: { order: toPublicOrder(order), stale }, challenge: createChallenge(order) }
}

/** Renders the public view of an order that was found by its number and email. It is read-only. */
export function foundOrderView(shop: AppContext, found: OrderReadResult, documents: Html | '' = ''): View {
  const { i18n } = shop
  const { order } = found
  const lost = i18n.write('find.lost', { link: textLink('/orders', i18n.t('orders.title')) })
  const body = html`<section class="order" data-status="${order.status}">
    ${staleNotice(i18n, found)} ${headline(shop, order)} ${paymentNotice(shop, order)}
    ${orderTimeline(i18n, order, listUpcoming(shop, order))} ${orderContents(shop, order)}
    ${documents || finePrint(i18n.t('find.less'))}
    ${finePrint(shop.node.mail.isConfigured() ? html`${i18n.t('find.more')} ${lost}` : i18n.t('find.moreManual'))}
  </section>`
  return { title: order.number ?? '', body }
}

const form = shopperForm({
  inputs: lookupInputs,
  async run(values, visit) {
    const { shop, context, typed } = visit
    const address = shop.clientIps.of(context)
    const { found, challenge } = await shop.attempts.withOrderNumber(address, () => findOrder(shop, values))
    const [other] = lookupResponses.list(shop)
    return await renderInOrderLanguage(visit, found.order, async (localized) => {
      const result =
        other === undefined || challenge === null
          ? foundOrderView(localized.shop, found)
          : await other.respond({ ...localized, found, challenge }, typed)
      // An invoice is not kept, because it shows the customer's address.
      return result instanceof Response || typed['invoice'] ? result : keepResult(visit, result, values)
    })
  },
  errors: { 'not-found': 'find.none', 'too-many-requests': 'find.often' },
  view(fields, { shop, message }) {
    const title = shop.i18n.t('find.title')
    return { title, body: html`${message} ${lookupForm(shop, fields, html`<h1>${title}</h1>`)}` }
  },
})

/** The `/find-order` page. */
export const lookupPages = [
  visitors.get(path, costs.remote, (visit) => {
    const search = readResult(visit, searchSchema)
    return search === null ? form.show(visit) : form.submit(visit, search)
  }),
  visitors.post(path, costs.remote, form.submit),
]
