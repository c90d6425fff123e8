/** Suggestions while somebody types: as a document, and as a list below the search box (assets/search.js). */
import { html } from 'hono/html'
import type { Replica } from '../../node/api.ts'
import type { Product } from '../../node/catalog/product.ts'
import type { FacetCount, Nearest } from '../../node/catalog/queries.ts'
import type { Money } from '../../node/kit/money.ts'
import { checkQuery } from '../kit/input.ts'
import { suggestionsQuery } from '../kit/schemas.ts'
import { serializeMoney } from '../kit/views.ts'
import { queryText } from '../page/format.ts'
import { picture } from '../page/picture.ts'
import type { Html } from '../page/layout.ts'
import type { Visit } from '../page/pages.ts'
import type { Words } from '../words/words.ts'
import { priceOf, priceText } from './price.ts'

const productsMax = 6
const categoriesMax = 3
/** A shopper who deletes a letter gets the same answer again without a request. */
const keptSeconds = 60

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
  readonly nearest: Nearest | null
}

export function suggest(catalog: Replica['catalog'], typed: string): Suggestions {
  const q = typed.trim()
  if (q === '') return { products: [], categories: [], total: 0, nearest: null }
  const query = { q, nearest: true, status: 'active', sort: 'relevance', limit: productsMax } as const
  const { items, total, nearest } = catalog.products(query)
  const products = items.map((text) => {
    const product = JSON.parse(text) as Product
    const { handle, title, images } = product
    const { price, hasOtherPrices } = priceOf(product)
    const image = images[0]?.src ?? null
    return { handle, title, image, price: serializeMoney(price.amount, catalog.currency()), hasOtherPrices }
  })
  return { products, categories: catalog.facets(query).category.slice(0, categoriesMax), total, nearest }
}

/** An option of the list. The focus stays in the search box, so nobody tabs through it. */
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
          html`${picture(product.image, product.title, '', 'thumbnail')}<span>${product.title}</span>
            <strong>${priceText(words, product)}</strong>`,
        ),
      )}
      ${categories.map(({ name, count }) =>
        option(
          `/${queryText({ q: searched, category: name })}`,
          html`<span>${words.say('suggestions.in', { q: searched, category: name })}</span
            ><small>${count}</small>`,
        ),
      )}
      ${total === 0 ? '' : option(`/${queryText({ q })}`, html`<span>${words.say('suggestions.all', { count: total })}</span>`)}
    </div>`
}

export async function suggestionsList({ shop, context }: Visit): Promise<Response> {
  const { q } = checkQuery(context.req.query(), suggestionsQuery)
  const text = await list(shop.words, q.trim(), suggest(shop.replica.catalog, q))
  return shop.answers.html(text.toString(), 200, { 'Cache-Control': `private, max-age=${keptSeconds}` })
}
