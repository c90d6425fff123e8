/** Shows an order to its customer in the language in which it was placed. */

import type { AppContext } from '#http/core/context.ts'
import { inVisitorCurrency } from '#http/core/currencies.ts'
import { inLanguage } from '#http/core/languages.ts'
import { type PageResult, renderStorefront, type Visit } from '#http/core/routes/page.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import { translateItemTitle } from '#http/shop/catalog/titles.ts'
import { translateAsSold, withCustomerTitles } from '#node/shop/orders/customer-texts.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'

/**
 * Returns an order whose lines have the customer's titles. The result is only for display, so never store it.
 * A pending order has not been sold yet, and so has the titles of the cart.
 */
export function translateOrder(visited: AppContext, order: OrderRecord): OrderRecord {
  const shop = inLanguage(visited, order.locale)
  if (order.status !== 'pending') return withCustomerTitles(order, shop.i18n.translate)
  return { ...order, lines: order.lines.map((line) => ({ ...line, title: translateItemTitle(shop, line) })) }
}

/** Returns the formats of `i18n`, with a `translate` for an order's shipping method and taxes as they were sold. */
export function withSoldTexts(
  i18n: I18n,
  order: OrderRecord,
): Pick<I18n, 't' | 'money' | 'percent' | 'translate'> {
  return {
    t: i18n.t.bind(i18n),
    money: i18n.money.bind(i18n),
    percent: i18n.percent.bind(i18n),
    // An e-mail to staff is in the shop's own language, and has the stored names.
    translate: i18n.locale === order.locale ? translateAsSold(order, i18n.translate) : i18n.translate,
  }
}

/**
 * Renders one of an order's pages in the order's language, whichever language its URL has. Because the page
 * exists in only that language, its language switcher leads to the list of orders.
 */
export async function renderInOrderLanguage(
  visit: Visit,
  { locale }: OrderRecord,
  respond: (visit: Visit) => PageResult,
): Promise<Response> {
  const { shop } = inVisitorCurrency(inLanguage(visit.shop, locale), visit.context)
  const localized = { ...visit, shop }
  const result = await respond(localized)
  return await renderStorefront(
    localized,
    result instanceof Response ? result : { ...result, href: '/orders' },
  )
}
