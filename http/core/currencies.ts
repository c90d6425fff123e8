/**
 * Determines the currency in which a request gets its prices. A page is in the currency that its URL names, or
 * else in that of the visitor's cookie, or else in its language's default. The API and the feed follow only the
 * URL.
 */

import type { Context } from 'hono'
import { dayMs } from '#util/durations.ts'
import { invalidField } from '#util/field-errors.ts'
import { withValues } from '#util/message.ts'
import { readCurrencyCookie, currencyCookie } from './auth/cookies.ts'
import { withI18n, type AppContext, type SharedContext } from './context.ts'
import type { HeaderList } from './routes/responses.ts'

const cookieAgeSeconds = (365 * dayMs) / 1_000

/** Returns the currency of a context, with today's rule. */
export function getCurrency({ node, currencyCode }: SharedContext) {
  return currencyCode === undefined ? node.currency.own() : node.currency.resolve(currencyCode)
}

/** Returns whether shoppers can choose a currency. */
export function hasSeveralCurrencies({ node }: SharedContext): boolean {
  return node.currency.listOffered().length > 1
}

const contexts = new WeakMap<AppContext, Map<string, AppContext>>()

/**
 * Returns the context for the first of the codes in which the shop takes orders, in any letter case. Returns
 * `shop` if there is none.
 */
export function withCurrency(shop: AppContext, ...wanted: (string | undefined)[]): AppContext {
  const offered = shop.node.currency.listOffered()
  const code = wanted.map((one) => one?.toUpperCase()).find((one) => offered.includes(one!))
  const currencyCode = code === offered[0] ? undefined : code
  if (code === undefined || currencyCode === shop.currencyCode) return shop
  return contexts
    .getOrInsertComputed(shop, () => new Map())
    .getOrInsertComputed(code, () => withI18n({ ...shop, currencyCode }))
}

/**
 * Returns the context of the currency that the query parameter `currency` names, or `shop` without it.
 * @throws `invalid-request` unless the shop takes orders in that currency
 */
export function inQueryCurrency(shop: AppContext, { req }: Context): AppContext {
  const wanted = req.query('currency')
  if (wanted === undefined) return shop
  const codes = shop.node.currency.listOffered()
  if (codes.includes(wanted.toUpperCase())) return withCurrency(shop, wanted)
  throw invalidField('currency', withValues('expected one of the shop’s currencies: {codes}', { codes }))
}

/**
 * Returns the context in which a visitor gets a page, and the headers of that page. A currency that the shop
 * does not offer is ignored, so that an old link or cookie still leads to the page. A cached page must call
 * this while it is rendered, because the result depends on the settings.
 */
export function inVisitorCurrency(
  base: AppContext,
  context: Context,
): { shop: AppContext; headers: HeaderList } {
  if (!hasSeveralCurrencies(base)) return { shop: base, headers: {} }
  const named = context.req.query('currency')?.toUpperCase()
  const saved = readCurrencyCookie(context.req.header('cookie'))
  const shop = withCurrency(base, named, saved, base.node.currency.findDefault(base.i18n.locale))
  const headers: HeaderList = { Vary: 'Cookie' }
  if (named === getCurrency(shop).code && named !== saved)
    headers['Set-Cookie'] = shop.cookies.create(context, currencyCookie, named, {
      maxAge: cookieAgeSeconds,
      sameSite: 'Lax',
    })
  return { shop, headers }
}

/**
 * Adds the context's currency to a link, if the shop has several. Whoever follows that link sees the prices of
 * this context, whatever their cookie and the page's language.
 */
export function nameCurrency(shop: SharedContext, href: string): string {
  if (!hasSeveralCurrencies(shop)) return href
  return `${href}${href.includes('?') ? '&' : '?'}currency=${getCurrency(shop).code}`
}
