/** Search-as-you-type suggestions, as JSON and as an HTML listbox. */
import { html } from 'hono/html'
import type { NodeApi } from '../../../node/api.ts'
import type { Product } from '../../../node/shop/catalog/product.ts'
import type { FacetCount, SearchFallback } from '../../../node/shop/catalog/queries.ts'
import type { Money } from '../../../node/util/money.ts'
import { checkQuery } from '../../common/input.ts'
import { suggestionsQuery } from '../../common/request-schemas.ts'
import { serializeMoney } from '../../common/serializers.ts'
import { toQueryString } from '../../ui/format.ts'
import { productImage } from '../../ui/image.ts'
import type { Html } from '../../ui/layout.ts'
import type { Visit } from '../../ui/pages.ts'
import type { Words } from '../../i18n/messages.ts'
import { findLowestPrice, formatListPrice } from './price.ts'

const productsMax = 6
const categoriesMax = 3
/** Lets the browser reuse earlier suggestions when the shopper deletes a letter. */
const maxAgeSeconds = 60

/** The top products and categories for a partial query. */
export type Suggestions = {
  readonly products: readonly {
    readonly handle: string
    readonly title: string
    readonly image: string | null
    readonly price: Money
    readonly hasOtherPrices: boolean
  }[]
  readonly categories: readonly FacetCount[]
  readonly total: number
  readonly nearest: SearchFallback | null
}

/** Returns the suggestions for a partial query. */
export function suggest(catalog: NodeApi['catalog'], typed: string): Suggestions {
  const q = typed.trim()
  if (q === '') return { products: [], categories: [], total: 0, nearest: null }
  const query = { q, nearest: true, status: 'active', sort: 'relevance', limit: productsMax } as const
  const { items, total, nearest } = catalog.products(query)
  const products = items.map((text) => {
    const product = JSON.parse(text) as Product
    const { handle, title, images } = product
    const { price, hasOtherPrices } = findLowestPrice(product)
    const image = images[0]?.src ?? null
    return { handle, title, image, price: serializeMoney(price.amount, catalog.currency()), hasOtherPrices }
  })
  return { products, categories: catalog.facets(query).category.slice(0, categoriesMax), total, nearest }
}

/** Options are not tab stops, because the focus stays in the search box (ARIA combobox pattern). */
function option(href: string, content: Html): Html {
  return html`<a role="option" aria-selected="false" tabindex="-1" href="${href}">${content}</a>`
}

function list(words: Words, q: string, found: Suggestions): Html {
  const { products, categories, total, nearest } = found
  const searched = nearest?.q ?? q
  const note =
    nearest === null
      ? ''
      : nearest.fits === 'all'
        ? words.say('catalog.spelled', { q, other: searched })
        : words.say('catalog.some', { q })
  return html`<p class="note">${total === 0 ? words.say('suggestions.none') : note}</p>
    <div role="listbox" id="suggestions-list" aria-label="${words.say('suggestions.title')}">
      ${products.map((product) =>
        option(
          `/products/${encodeURIComponent(product.handle)}`,
          html`${productImage(product.image, '', 'thumbnail')}<span>${product.title}</span>
            <strong>${formatListPrice(words, product)}</strong>`,
        ),
      )}
      ${categories.map(({ name, count }) =>
        option(
          `/${toQueryString({ q: searched, category: name })}`,
          html`<span>${words.say('suggestions.in', { q: searched, category: name })}</span
            ><small>${count}</small>`,
        ),
      )}
      ${total === 0 ? '' : option(`/${toQueryString({ q })}`, html`<span>${words.say('suggestions.all', { count: total })}</span>`)}
    </div>`
}

/** Responds with the suggestions as an HTML fragment. */
export async function suggestionsList({ shop, context }: Visit): Promise<Response> {
  const { q } = checkQuery(context.req.query(), suggestionsQuery)
  const text = await list(shop.words, q.trim(), suggest(shop.node.catalog, q))
  return shop.responses.html(text.toString(), 200, { 'Cache-Control': `private, max-age=${maxAgeSeconds}` })
}
