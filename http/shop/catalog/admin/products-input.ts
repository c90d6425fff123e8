/** The form input in which staff list products, by handle, URL or title. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { queryTextLengthMax } from '#http/core/limits.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { checkQuery } from '#http/core/routes/input.ts'
import { getQueryValues } from '#http/core/routes/query.ts'
import { badge } from '#http/core/ui/components.ts'
import { type Input, Invalid } from '#http/core/ui/forms/input.ts'
import { createInputs } from '#http/core/ui/forms/inputs.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { rowThumbnail } from '#http/core/ui/image.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { parseProducts, toProductQuery } from '#http/shop/catalog/actions.ts'
import { productsQuery } from '#http/shop/catalog/schemas.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import type { Handle } from '#util/ids.ts'
import { formatProductStatus } from './status.ts'

/** The maximum number of products that one submission may name by title. Each title requires a search. */
const titlesMax = 20
/** Lines are truncated to this many characters, which is enough for a URL with a long handle. */
const lineLengthMax = 500
/** How many products the picker's search offers. */
const offersMax = 6
const offersPath = '/admin/product-offers'
const offersQuery = productsQuery.pick({ q: true })

function findHandle({ node }: AppContext, text: string, kept: readonly string[]): string | null {
  const handle = /\/products\/([^/?#]+)/.exec(text)?.[1] ?? text
  return kept.includes(handle) || node.catalog.hasProduct(handle as Handle) ? handle : null
}

/**
 * Finds a product's handle from its handle, its URL, or search words that match only that product. The
 * handles in `kept` are accepted even if their products no longer exist.
 */
export function findProduct(shop: AppContext, text: string, kept: readonly string[]): string | Invalid {
  const handle = findHandle(shop, text, kept)
  if (handle !== null) return handle
  const found = parseProducts(
    shop.node.search.products({ q: text, status: 'active', sort: 'relevance', limit: 10 }),
  )
  const named = found.filter(({ title }) => title.toLowerCase() === text.toLowerCase())
  const [only, other] = named.length > 0 ? named : found
  if (only === undefined) return new Invalid(t('No product matches this.'))
  return other === undefined
    ? only.handle
    : new Invalid(t('Several products match this. Enter the whole title, or the link.'))
}

/** Renders a product's row in the picker. The script adds the row's button. */
function rowHtml({ handle, title, status, images, variants }: Product): Html {
  const image = images[0]?.src ?? variants.find((variant) => variant.image !== null)?.image
  return html`<li data-handle="${handle}" data-title="${title}">
    ${rowThumbnail(image)}<span
      >${title} ${status !== 'active' && badge(formatProductStatus(status), status)}</span
    >
  </li>`
}

async function respondWithOffers({ shop, context }: AdminVisit): Promise<Response> {
  const { q } = checkQuery(getQueryValues(context), offersQuery)
  const found = shop.node.search.products(toProductQuery({ q, limit: offersMax }))
  return shop.responses.html((await html`${parseProducts(found).map(rowHtml)}`).toString())
}

/** The search of the picker. It responds with the rows of the matching products, of any status. */
export const productOfferPages = [
  adminPage('catalog:read').get(offersPath, { search: 'exact', isUnlisted: true }, respondWithOffers),
]

/** Renders the picker that `products-input.js` shows in place of the textarea, which holds `lines`. */
function pickerHtml({ node }: AppContext, lines: readonly string[], label: string, hint?: string): Html {
  const chosen = lines.flatMap((line) => node.catalog.product(line as Handle) ?? [])
  return html`<div
    class="product-picker"
    data-url="${offersPath}"
    data-add="${t('Add')}"
    data-remove="${t('Remove')}"
    data-none="${t('No products found.')}"
    data-failed="${t('The search has failed. Try again, or edit the list as text.')}"
    hidden
  >
    <template>${chosen.map(rowHtml)}</template>
    <label>
      ${label}
      <input type="search" placeholder="${t('Search products')}" maxlength="${queryTextLengthMax}" />
    </label>
    <small role="status" class="subline"></small>
    <ul class="offers plain-list" aria-label="${t('Find products')}"></ul>
    <ul class="chosen plain-list" aria-label="${t('Chosen products')}"></ul>
    <small class="subline"
      >${hint} <button type="button" class="link as-text">${t('Edit as text')}</button></small
    >
  </div>`
}

/**
 * Returns a form input for a list of products, one per line, that parses to their handles. `kept` lists the
 * handles that are already saved, which remain valid even if their products were deleted. With scripts,
 * staff pick the products from a search.
 */
export function productsInput(
  shop: AppContext,
  options: {
    readonly countMax: number
    readonly kept?: readonly string[] | undefined
    readonly label?: string
    readonly hint?: string
  },
): Input<string[]> {
  const { countMax, kept = [], label = t('Products') } = options
  const parse = (text: string): string[] | Invalid => {
    const lines = [...new Set(text.split('\n').map((line) => line.trim().slice(0, lineLengthMax)))].filter(
      (line) => line !== '',
    )
    if (lines.length > countMax) return new Invalid(t('Enter at most {max} products.', { max: countMax }))
    if (lines.filter((line) => findHandle(shop, line, kept) === null).length > titlesMax)
      return new Invalid(t('Enter at most {max} new titles at a time, or use links.', { max: titlesMax }))
    const handles = new Set<string>()
    for (const line of lines) {
      const found = findProduct(shop, line, kept)
      if (found instanceof Invalid) return new Invalid(`${line}: ${found.errors['']}`)
      handles.add(found)
    }
    return [...handles]
  }
  const formatHint = t('One product on each line: its title, its link or its URL handle.')
  const input = createInputs(shop)
    .text(label, { rows: 6, hint: [formatHint, options.hint].filter(Boolean).join(' ') })
    .default('')
    .convert<string[]>(parse, (handles) => handles.join('\n'))
  return input.with({
    render(form, name) {
      const lines = (form.typed[name] ?? '').split('\n', countMax).map((line) => line.trim())
      // An error quotes a line of the textarea, so the textarea stays in view.
      const picker = form.errors?.[name] === undefined && pickerHtml(shop, lines, label, options.hint)
      return html`<div class="products-input">${input.definition.render(form, name)}${picker}</div>`
    },
  })
}
