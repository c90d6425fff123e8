/** Suggests similar products on the 404 page of a product URL. */

import { html } from 'hono/html'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { admit } from '#http/core/server/rate-limits/metering.ts'
import { itemList, textLink } from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { missingPages } from '#http/core/ui/layouts/slots.ts'
import { listShownProducts } from '#http/shop/catalog/actions.ts'
import { card } from '#http/shop/catalog/storefront/card.ts'
import { hasErrorCode } from '#util/errors.ts'
import { truncate } from '#util/unicode.ts'
import { findProductSlug } from './standard-urls.ts'

const productsMax = 4
const wordsMax = 8

/**
 * Adds suggestions to the 404 page of a product URL, by searching the catalog for the words in the URL's
 * slug. The response status stays 404.
 */
export const similarProducts = missingPages.fill({
  async render(shop, context) {
    const slug = findProductSlug(context.req.path.slice(0, 1_000).toLowerCase()) ?? ''
    // Split the slug into search words. First drop `.html`, and a suffix such as `-2`, which WordPress
    // appends to a duplicate slug.
    const words = slug.replace(/(?:-\d)?(?:\.html?)?$/, '').match(/[\p{L}\p{M}\p{N}]{1,30}/gu)
    if (words === null) return ''
    const q = truncate(words.slice(0, wordsMax).join(' '), 100)
    const { search } = shop.node
    try {
      const client = admit(shop, context, costs.search)
      await search.preparingLists(q, true)
      const query = { q, nearest: true, status: 'active', sort: 'relevance', limit: productsMax } as const
      const found = shop.limiter.measure('search', client, () => search.products(query))
      if (found.total === 0) return ''
      const cards = listShownProducts(shop.node, found).map((product) => card(shop, product))
      const all = shop.i18n.t('suggestions.all', { count: found.total })
      return await html`<section>
        <h2>${shop.i18n.t('suggestions.title')}</h2>
        ${itemList(cards, 'product-grid plain-list')}
        ${found.total > cards.length && textLink(`/products${toQueryString({ q })}`, all)}
      </section>`
    } catch (error) {
      // If the client is rate-limited or the node is overloaded, show the 404 page without suggestions
      // instead of an error.
      if (hasErrorCode(error, 'too-many-requests', 'overloaded')) return ''
      throw error
    }
  },
})
