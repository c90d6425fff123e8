/** Souk's search as an `Engine`, as the storefront uses it. */

import { loadLanguage, toLanguageCode } from '#node/shop/search/text/languages.ts'
import type { ShopDatabase } from '#test/fixtures/stores.ts'
import { resultsMax, toPositions, toProduct, type Engine } from './judged-shop.ts'

/** Returns an engine on the empty databases that `open` creates. */
export function createSoukEngine(open: () => ShopDatabase, nearest = true): Engine {
  return async ({ locale, products }) => {
    const shop = open()
    shop.textIndex.setLanguage(await loadLanguage(toLanguageCode(locale)))
    shop.transaction((tables) =>
      products.forEach((one, position) => tables.products.put(toProduct(one, position))),
    )
    return (q) =>
      toPositions(shop.lists.page({ q, nearest, status: 'active', sort: 'relevance', limit: resultsMax }))
  }
}
