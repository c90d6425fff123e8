/** The storefront. Each node serves it from its own copy of the catalog. */
import { html } from 'hono/html'
import type { Replica } from '../../node/api.ts'
import type { Product } from '../../node/catalog/product.ts'
import type { FacetCount, ProductPage, ProductQuery } from '../../node/catalog/queries.ts'
import { checkQuery } from '../kit/input.ts'
import { listLimitDefault, listLimitMax } from '../kit/limits.ts'
import { productsQuery } from '../kit/schemas.ts'
import { queryText } from '../page/format.ts'
import { picture } from '../page/picture.ts'
import type { Html, View } from '../page/layout.ts'
import { visitors } from '../page/pages.ts'
import type { Page, Visit } from '../page/pages.ts'
import { hidden, select } from '../page/parts.ts'
import type { Words } from '../words/words.ts'
import type { Filter, Panel } from './filters.ts'
import { chosen, facetPanel, filledIn, filterOf } from './filters.ts'
import { priceOf, priceText } from './price.ts'
import { productPage } from './product-page.ts'
import { productQueryOf } from './routes.ts'
import { suggestionsList } from './suggestions.ts'

/** Categories that an empty list offers. */
const offeredMax = 12

function card(words: Words, product: Product): Html {
  const image = product.images[0]
  return html`<a class="card" href="/products/${encodeURIComponent(product.handle)}">
    ${picture(image?.src, product.title, '')}
    <span class="card-text">
      <span class="card-title">${product.title}</span>
      <span class="card-price">${priceText(words, priceOf(product))}</span>
    </span>
  </a>`
}

/** A list is asked for again and takes the place of the present one, so that the rest of the page stays. */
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
 * The same list with more products, so that a shopper who comes back finds the place where they were. A list that has become
 * long goes on at a page of its own.
 */
function pages(
  words: Words,
  filter: Filter,
  shown: ProductPage,
  query: { limit: number; cursor?: string | undefined },
): Html {
  const { next, total, items } = shown
  const { limit, cursor } = query
  const first =
    cursor === undefined ? '' : html`<a href="/${queryText(filter)}">${words.say('catalog.first')}</a>`
  const isLong = limit >= listLimitMax
  const more = isLong
    ? { ...filter, cursor: next ?? '' }
    : { ...filter, cursor, limit: String(Math.min(listLimitMax, limit + listLimitDefault)) }
  const count = words.say('catalog.shown', { shown: items.length, total })
  const link = html`<a
    role="button"
    class="next"
    href="/${queryText(more)}${isLong ? '' : `#product-${items.length}`}"
    ${isLong ? '' : html`hx-get="/${queryText(more)}" hx-sync="#results:abort" ${swaps} hx-replace-url="true"`}
    >${words.say(isLong ? 'catalog.next' : 'catalog.more')}</a
  >`
  return html`<nav class="pages">
    ${first} ${cursor === undefined ? html`<span>${count}</span>` : ''} ${next === null ? '' : link}
  </nav>`
}

function categoryLinks(categories: readonly FacetCount[]): Html {
  const most = [...categories].sort((a, b) => b.count - a.count).slice(0, offeredMax)
  return html`<ul class="offered">
    ${most.map(
      ({ name, count }) =>
        html`<li>
          <a href="/${queryText({ category: name })}">${name} <small>${count}</small></a>
        </li>`,
    )}
  </ul>`
}

/** Nothing was found: what would be found with fewer choices, and where else to look. */
function helpOut(
  catalog: Replica['catalog'],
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
  const said = isTooNarrow
    ? words.say('catalog.noneFiltered')
    : q === undefined
      ? words.say('catalog.empty')
      : words.say('catalog.none', { q })
  const everywhere = html`<p>
    <a role="button" href="/${queryText({ q })}">${words.say('catalog.everywhere', { count: total })}</a>
  </p>`
  const categories = catalog.categories()
  return html`<div class="nothing">
    <p>${said}</p>
    ${isTooNarrow ? everywhere : ''}
    ${
      categories.length === 0
        ? ''
        : html`<p>${words.say('catalog.tips')}</p>
            ${categoryLinks(categories)}`
    }
  </div>`
}

function note(words: Words, q: string, { nearest }: ProductPage): Html | '' {
  if (nearest === null) return ''
  const text =
    nearest.fits === 'all'
      ? words.say('catalog.spelled', { q, other: nearest.q })
      : words.say('catalog.some', { q })
  return html`<p class="notice" role="status">${text}</p>`
}

function browse({ shop, context }: Visit): View {
  const { words, replica } = shop
  const { catalog } = replica
  const currency = catalog.currency()
  const query = checkQuery(filledIn(context.req.url, currency), productsQuery)
  const wanted = { ...productQueryOf(query, 'active'), nearest: true }
  const found = catalog.products(wanted)
  const filter = filterOf(query)
  const panel: Panel = { path: '/', filter, currency, words }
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
    ${chosen(panel)} ${note(words, q, found)}
    ${found.total === 0 ? helpOut(catalog, words, wanted, filter) : ''}
    <ul class="grid-cards">
      ${found.items.map((text, place) => html`<li id="product-${place}">${card(words, JSON.parse(text) as Product)}</li>`)}
    </ul>
    ${found.total === 0 ? '' : pages(words, filter, found, query)}
  </section>`
  // Search engines keep what a menu would lead to, not each search and filter.
  const isListed = Object.keys(filter).every((name) => name === 'category') && query.cursor === undefined
  return { title, body, q, ...(isListed ? { canonical: `/${queryText(filter)}` } : {}) }
}

export const catalogPages: readonly Page[] = [
  visitors.get('/', browse),
  visitors.get('/products/:handle', productPage),
  visitors.get('/suggestions', suggestionsList),
]
