/** The storefront's product list and search, served from the local replica of the catalog. */
import { html } from 'hono/html'
import type { NodeApi } from '../../../node/api.ts'
import type { Product } from '../../../node/shop/catalog/product.ts'
import type { FacetCount, ProductPage, ProductQuery } from '../../../node/shop/catalog/queries.ts'
import { checkQuery } from '../../common/input.ts'
import { listLimitDefault, listLimitMax } from '../../common/limits.ts'
import { productsQuery } from '../../common/request-schemas.ts'
import { toQueryString } from '../../ui/format.ts'
import { productImage } from '../../ui/image.ts'
import type { Html, View } from '../../ui/layout.ts'
import { visitors } from '../../ui/pages.ts'
import type { Page, Visit } from '../../ui/pages.ts'
import { hidden, select } from '../../ui/components.ts'
import type { Words } from '../../i18n/messages.ts'
import type { Filter, FacetPanel } from './filters.ts'
import { activeFilters, facetPanel, parseFilterParams, toFilter } from './filters.ts'
import { findLowestPrice, formatListPrice } from './price.ts'
import { productPage } from './product-page.ts'
import { toProductQuery } from '../../api/store/catalog.ts'
import { suggestionsList } from './suggestions.ts'

const suggestedCategoriesMax = 12

function card(words: Words, product: Product): Html {
  const image = product.images[0]
  return html`<a class="card" href="/products/${encodeURIComponent(product.handle)}">
    ${productImage(image?.src, '')}
    <span class="card-text">
      <span class="card-title">${product.title}</span>
      <span class="card-price">${formatListPrice(words, findLowestPrice(product))}</span>
    </span>
  </a>`
}

/** htmx attributes that replace only the result list, leaving the rest of the page in place. */
const swaps = html`hx-target="#results" hx-select="#results" hx-swap="outerMorph"`

function sortForm(words: Words, { sort, ...rest }: Filter): Html {
  const sorts = [
    ['', words.say('catalog.best')],
    ['title', words.say('catalog.byTitle')],
    ['price', words.say('catalog.cheapest')],
    ['-price', words.say('catalog.dearest')],
    ['newest', words.say('catalog.newest')],
  ] as const
  const offered = rest['q'] === undefined ? sorts.slice(1) : sorts
  return html`<form
    class="sort"
    action="/"
    method="get"
    hx-get="/"
    autocomplete="off"
    hx-trigger="change"
    hx-sync="#results:replace"
    ${swaps}
    hx-push-url="true"
  >
    ${hidden(rest)}
    <label
      ><span>${words.say('catalog.sort')}</span>
      ${select('sort', words.say('catalog.sort'), offered, sort)}</label
    >
    <noscript><button>${words.say('catalog.go')}</button></noscript>
  </form>`
}

/**
 * "Show more" reloads the list with a higher limit, so the Back button restores the scroll position. At the maximum limit
 * it switches to cursor pagination.
 */
function pagination(
  words: Words,
  filter: Filter,
  shown: ProductPage,
  query: { limit: number; cursor?: string | undefined },
): Html {
  const { next, total, items } = shown
  const { limit, cursor } = query
  const first =
    cursor === undefined ? '' : html`<a href="/${toQueryString(filter)}">${words.say('catalog.first')}</a>`
  const isLong = limit >= listLimitMax
  const more = isLong
    ? { ...filter, cursor: next ?? '' }
    : { ...filter, cursor, limit: String(Math.min(listLimitMax, limit + listLimitDefault)) }
  const count = words.say('catalog.shown', { shown: items.length, total })
  const link = html`<a
    role="button"
    class="next"
    href="/${toQueryString(more)}${isLong ? '' : `#product-${items.length}`}"
    ${isLong ? '' : html`hx-get="/${toQueryString(more)}" hx-sync="#results:abort" ${swaps} hx-replace-url="true"`}
    >${words.say(isLong ? 'catalog.next' : 'catalog.more')}</a
  >`
  return html`<nav class="pages">
    ${first} ${cursor === undefined ? html`<span>${count}</span>` : ''} ${next === null ? '' : link}
  </nav>`
}

function categoryLinks(categories: readonly FacetCount[]): Html {
  const most = [...categories].sort((a, b) => b.count - a.count).slice(0, suggestedCategoriesMax)
  return html`<ul class="offered">
    ${most.map(
      ({ name, count }) =>
        html`<li>
          <a href="/${toQueryString({ category: name })}">${name} <small>${count}</small></a>
        </li>`,
    )}
  </ul>`
}

/** Renders the empty state: a link to the search without filters, and suggested categories. */
function noResults(
  catalog: NodeApi['catalog'],
  words: Words,
  { q, sort, limit }: ProductQuery,
  filter: Filter,
): Html {
  const { total } = catalog.products({
    ...(q === undefined ? {} : { q }),
    nearest: true,
    status: 'active',
    sort,
    limit,
  })
  const isTooNarrow = total > 0 && Object.keys(filter).some((name) => name !== 'q' && name !== 'sort')
  const message = isTooNarrow
    ? words.say('catalog.noneFiltered')
    : q === undefined
      ? words.say('catalog.empty')
      : words.say('catalog.none', { q })
  const everywhere = html`<p>
    <a role="button" href="/${toQueryString({ q })}">${words.say('catalog.everywhere', { count: total })}</a>
  </p>`
  const categories = catalog.categories()
  return html`<div class="nothing">
    <p>${message}</p>
    ${isTooNarrow ? everywhere : ''}
    ${
      categories.length === 0
        ? ''
        : html`<p>${words.say('catalog.tips')}</p>
            ${categoryLinks(categories)}`
    }
  </div>`
}

function correctionNotice(words: Words, q: string, { nearest }: ProductPage): Html | '' {
  if (nearest === null) return ''
  const text =
    nearest.fits === 'all'
      ? words.say('catalog.spelled', { q, other: nearest.q })
      : words.say('catalog.some', { q })
  return html`<p class="notice" role="status">${text}</p>`
}

function browse({ shop, context }: Visit): View {
  const { words, node } = shop
  const { catalog } = node
  const currency = catalog.currency()
  const query = checkQuery(parseFilterParams(context.req.url, currency), productsQuery)
  const wanted = { ...toProductQuery(query, 'active'), nearest: true }
  const found = catalog.products(wanted)
  const filter = toFilter(query)
  const panel: FacetPanel = { path: '/', filter, currency, words }
  const q = query.q?.trim() ?? ''
  const named = query.category ?? query.tag ?? query.vendor
  const title = q === '' ? (named ?? words.say('catalog.title')) : words.say('catalog.quoted', { q })
  const body = html`<section id="results">
    <div class="results-head">
      <h1>
        ${q === '' ? html`<span class="name">${title}</span>` : title}
        <small>${words.say('catalog.count', { count: found.total })}</small>
      </h1>
    </div>
    <section class="facets" aria-label="${words.say('catalog.filters')}">
      ${facetPanel(panel, catalog.facets(wanted))} ${found.total === 0 ? '' : sortForm(words, filter)}
    </section>
    ${activeFilters(panel)} ${correctionNotice(words, q, found)}
    ${found.total === 0 ? noResults(catalog, words, wanted, filter) : ''}
    <ul class="grid-cards">
      ${found.items.map((text, place) => html`<li id="product-${place}">${card(words, JSON.parse(text) as Product)}</li>`)}
    </ul>
    ${found.total === 0 ? '' : pagination(words, filter, found, query)}
  </section>`
  // Only the home page and category pages are indexed by search engines, not searches or other filters.
  const isIndexable = Object.keys(filter).every((name) => name === 'category') && query.cursor === undefined
  return { title, body, q, ...(isIndexable ? { canonical: `/${toQueryString(filter)}` } : {}) }
}

/** The product list, product and search suggestion pages. */
export const catalogPages: readonly Page[] = [
  visitors.get('/', browse),
  visitors.get('/products/:handle', productPage),
  visitors.get('/suggestions', suggestionsList),
]
