/** The menus that narrow a list of products down, in the storefront and in the back office. */
import { html, raw } from 'hono/html'
import type { z } from '@hono/zod-openapi'
import type { FacetCount, ProductFacets } from '../../node/catalog/queries.ts'
import { formatPrice, parsePrice } from '../kit/price.ts'
import { invalidRequest } from '../kit/input.ts'
import type { productsQuery } from '../kit/schemas.ts'
import { queryText } from '../page/format.ts'
import type { Html } from '../page/layout.ts'
import { hidden } from '../page/parts.ts'
import type { Words } from '../words/words.ts'
import type { Currency } from '../../node/kit/currencies.ts'

/** Parameters of a list's address. */
export type Filter = { readonly [name: string]: string }
export type Panel = {
  readonly path: string
  readonly filter: Filter
  readonly currency: Currency
  readonly words: Words
}
type Facet = 'category' | 'vendor' | 'tag'

/** The filters of a query, for links. They leave out the place in the list. */
export function filterOf(query: z.output<typeof productsQuery>): Filter {
  const { limit: _limit, cursor: _cursor, facets: _facets, nearest: _nearest, ...filters } = query
  const given = Object.entries(filters).filter(([, value]) => value !== undefined)
  return Object.fromEntries(given.map(([name, value]) => [name, String(value)]))
}

/** The query of a filled-in form. Empty fields don't count. `from` and `to` are prices as people write them. */
export function filledIn(url: string, currency: Currency): { [name: string]: string } {
  const given = [...new URL(url).searchParams].filter(([, value]) => value !== '')
  const { from, to, ...rest } = Object.fromEntries(given)
  return {
    ...rest,
    ...(from === undefined ? {} : { minPrice: minorUnits('from', from, currency) }),
    ...(to === undefined ? {} : { maxPrice: minorUnits('to', to, currency) }),
  }
}

/** People write `$1,000.50`, and `1.000,50 €`. */
function minorUnits(name: string, text: string, { digits }: Currency): string {
  const plain = text.replace(/[\s\p{Sc}]/gu, '')
  // Three digits behind a sign are thousands, unless the currency has as many behind its point.
  const whole = digits === 3 ? plain : plain.replace(/[.,](?=\d{3}(?!\d))/g, '')
  const amount = parsePrice(whole.replace(',', '.'), digits)
  if (typeof amount === 'number') return String(amount)
  throw invalidRequest(`${name}: ${amount}`, [{ path: name, message: amount }])
}

/** A link that makes a choice, or takes it back when it is made already. */
function choice(
  { path, filter }: Panel,
  change: { readonly [name: string]: string },
  label: string,
  count: number | null,
): Html {
  const isCurrent = Object.entries(change).every(([name, value]) => (filter[name] ?? '') === value)
  const none = Object.fromEntries(Object.keys(change).map((name) => [name, '']))
  return html`<li>
    <a
      href="${path}${queryText({ ...filter, ...(isCurrent ? none : change) })}"
      ${isCurrent ? raw('aria-current="true"') : ''}
    >
      <span>${label}</span>${count === null ? '' : html`<small>${count}</small>`}
    </a>
  </li>`
}

/** Folded, so that a keyboard comes to the products soon. Browsers keep one of the same name open. */
function menu(title: string, choices: Html): Html {
  return html`<details class="facet" name="facet">
    <summary>${title}</summary>
    <div class="choices">${choices}</div>
  </details>`
}

function names(panel: Panel, name: Facet, counts: readonly FacetCount[]): Html | '' {
  if (counts.length === 0) return ''
  const { words } = panel
  return menu(
    words.say(`catalog.${name}`),
    html`<ul>
      ${choice(panel, { [name]: '' }, words.say('catalog.any'), null)}
      ${counts.map(({ name: value, count }) => choice(panel, { [name]: value }, value, count))}
    </ul>`,
  )
}

function priceMenu(panel: Panel, price: ProductFacets['price']): Html | '' {
  const { path, currency, words } = panel
  const { minPrice, maxPrice, ...others } = panel.filter
  if (price === null && minPrice === undefined && maxPrice === undefined) return ''
  const bands = (price?.bands ?? []).map(({ count, ...band }) => {
    const [from, to] = [words.money(band.minPrice, currency.code), words.money(band.maxPrice, currency.code)]
    const range = { minPrice: String(band.minPrice), maxPrice: String(band.maxPrice) }
    return choice(panel, range, from === to ? from : `${from} – ${to}`, count)
  })
  const field = (name: string, label: string, placeholder: string, amount: string | undefined): Html =>
    html`<input
      name="${name}"
      inputmode="decimal"
      placeholder="${placeholder}"
      aria-label="${label}"
      value="${amount === undefined ? '' : formatPrice(Number(amount), currency.digits)}"
    />`
  return menu(
    words.say('catalog.price'),
    html`<ul>
        ${bands}
      </ul>
      <form class="price-range" method="get" action="${path}">
        ${hidden(others)}
        ${field('from', words.say('catalog.priceFrom'), words.say('catalog.from'), minPrice)}
        ${field('to', words.say('catalog.priceTo'), words.say('catalog.to'), maxPrice)}
        <button class="secondary outline">${words.say('catalog.go')}</button>
      </form>`,
  )
}

export function facetPanel(panel: Panel, facets: ProductFacets): Html {
  return html`${names(panel, 'category', facets.category)} ${priceMenu(panel, facets.price)}
  ${names(panel, 'vendor', facets.vendor)} ${names(panel, 'tag', facets.tag)}`
}

function priceRange({ filter: { minPrice, maxPrice }, currency, words }: Panel): string | undefined {
  const money = (amount: string): string => words.money(Number(amount), currency.code)
  if (minPrice === undefined)
    return maxPrice === undefined ? undefined : words.say('catalog.upTo', { price: money(maxPrice) })
  if (maxPrice === undefined) return words.say('catalog.over', { price: money(minPrice) })
  return `${money(minPrice)} – ${money(maxPrice)}`
}

/** The choices made, each as a link that takes it back. */
export function chosen(panel: Panel): Html | '' {
  const { path, filter, words } = panel
  const { category, vendor, tag } = filter
  const made = Object.entries({ category, vendor, tag, price: priceRange(panel) })
  if (made.every(([, text]) => text === undefined)) return ''
  return html`<p class="chosen">
    ${made.map(([name, text]) => {
      if (text === undefined) return ''
      const none = name === 'price' ? { minPrice: '', maxPrice: '' } : { [name]: '' }
      return html`<a
        href="${path}${queryText({ ...filter, ...none })}"
        aria-label="${words.say('catalog.without', { choice: text })}"
        >${text} ×</a
      > `
    })}
  </p>`
}
