/** How shoppers and their programs learn the shop's currencies. */

import { z } from '@hono/zod-openapi'
import { html } from 'hono/html'
import { getCurrency, hasSeveralCurrencies } from '#http/core/currencies.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import { sharedEndpoint } from '#http/core/routes/shared.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import { storefrontNavigation } from '#http/core/ui/layouts/slots.ts'

const names = new WeakMap<I18n, Map<string, string>>()

/** Returns a currency's name in the language of `i18n`, such as "Swiss Franc". */
function toCurrencyName(i18n: I18n, code: string): string {
  return names
    .getOrInsertComputed(i18n, () => new Map())
    .getOrInsertComputed(code, () => new Intl.DisplayNames(i18n.locales, { type: 'currency' }).of(code) ?? '')
}

/** Adds a link to the same page in each currency, if the shop has several. */
export const currencySwitch = storefrontNavigation.fill({
  read(shop, { href = '/' }) {
    if (!hasSeveralCurrencies(shop)) return {}
    const path = href.split('?')[0]!
    const query = new URLSearchParams(href.slice(path.length))
    const current = getCurrency(shop).code
    const links = shop.node.currency.listOffered().map((code) => {
      query.set('currency', code)
      return html`<a
        href="${path}?${query.toString()}"
        rel="nofollow"
        ${code === current && html`aria-current="true"`}
        >${code} <small>${toCurrencyName(shop.i18n, code)}</small></a
      >`
    })
    return { currencyChoice: { current, links } }
  },
})

/** The public endpoint that lists the currencies. */
export const currencyListRoute = sharedEndpoint('/api/currencies', {
  summary: 'List the currencies in which the shop takes orders, its own first',
  cost: costs.local,
  isAlreadyTranslated: true,
  response: responseObject('OfferedCurrencies', {
    items: z.array(z.object({ code: z.string(), digits: z.int() })),
    default: z.string().describe('The currency in which the built-in storefront first shows `language`'),
  }),
  handler: ({ shop: { node, i18n } }) => ({
    items: node.currency.listOffered().map((code) => ({ code, digits: node.currency.resolve(code).digits })),
    default: node.currency.findDefault(i18n.locale),
  }),
})
