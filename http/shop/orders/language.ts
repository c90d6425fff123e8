/** Shows an order to its customer in the language in which it was placed. */

import type { AppContext } from '#http/core/context.ts'
import { inVisitorCurrency, withCurrency } from '#http/core/currencies.ts'
import { inLanguage } from '#http/core/languages.ts'
import { type PageResult, renderStorefront, type Visit, getPageHref } from '#http/core/routes/page.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { translateItemTitle } from '#http/shop/catalog/titles.ts'
import { translateAsSold, withCustomerTitles } from '#node/shop/orders/customer-texts.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'

/**
 * Returns an order whose lines have the customer's titles. The result is only for display, so never store it.
 * A pending order has not been sold yet, and so has the titles of the cart.
 */
export function translateOrder(visited: AppContext, order: OrderRecord): OrderRecord {
  const shop = withCurrency(inLanguage(visited, order.locale), order.currency)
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
    // An email to staff is in the shop's own language, and has the stored names.
    translate: i18n.locale === order.locale ? translateAsSold(order, i18n.translate) : i18n.translate,
  }
}

/** Returns where the switches of language and currency lead from one of an order's pages. */
function toSwitchHref({ shop, context }: Visit, { reloadHref }: View): string {
  const href = reloadHref ?? (context.req.method === 'GET' ? getPageHref(shop, context) : null)
  if (href === null) return '/orders'
  const url = new URL(href, context.req.url)
  url.searchParams.set('translated', 'true')
  return url.pathname + url.search
}

/**
 * Renders one of an order's pages in the order's language, whichever language its URL has. Only a visitor who
 * has switched the language on that page gets the language of the URL.
 */
export async function renderInOrderLanguage(
  visit: Visit,
  { locale }: OrderRecord,
  respond: (visit: Visit) => PageResult,
): Promise<Response> {
  const isChosen = visit.context.req.query('translated') === 'true'
  const { shop } = inVisitorCurrency(isChosen ? visit.shop : inLanguage(visit.shop, locale), visit.context)
  const localized = { ...visit, shop }
  const result = await respond(localized)
  return await renderStorefront(
    localized,
    result instanceof Response ? result : { ...result, href: toSwitchHref(visit, result) },
  )
}
