/** The home page: a welcome, and the merchant's chosen collections or else the newest products. */

import { html } from 'hono/html'
import { toCollectionQuery } from '../../../../node/shop/collections/collection.ts'
import type { ProductPage } from '../../../../node/shop/search/product-query.ts'
import type { SharedContext } from '../../../core/context.ts'
import { sharedPage, type SharedVisit } from '../../../core/routes/shared.ts'
import { costs } from '../../../core/server/rate-limits/costs.ts'
import { emptyState } from '../../../core/ui/admin-lists.ts'
import { itemList } from '../../../core/ui/components.ts'
import { plainText } from '../../../core/ui/description/plain-text.ts'
import { safeDescription } from '../../../core/ui/description/sanitize.ts'
import { fullImageUrl, productImage } from '../../../core/ui/image.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { productsQuery } from '../../catalog/schemas.ts'
import { browse, card, categoryLinks } from '../../catalog/storefront/pages.ts'
import { toShopData } from '../../catalog/storefront/structured-data.ts'
import { listShownProducts } from '../../search/actions.ts'
import { collectionPath } from '../actions.ts'
import { collectionStyles } from './menu.ts'
import { collectionTiles, toTile } from './pages.ts'

/** How many products each of several rows shows, and how many a single one does. */
const [rowLength, singleRowLength] = [4, 12]
/** The query parameters that make `/` the product list. */
const listParameters = [...Object.keys(productsQuery.shape), 'from', 'to']

function welcome({ node, branding, i18n }: SharedContext): Html {
  const { heading, text, image, button } = node.collections.home
  const { name, description = '' } = branding.brand
  const { label, href } = button ?? { label: i18n.t('catalog.shopAll'), href: '/products' }
  return html`<section class="welcome">
    <div>
      <h1>${heading || name}</h1>
      ${text + description === '' ? '' : html`<div class="description">${text === '' ? description : safeDescription(text)}</div>`}
      <a role="button" href="${href}">${label}</a>
    </div>
    ${image === null ? '' : productImage(image.src, image.alt, 'page')}
  </section>`
}

function featured(title: string, content: Html, link?: Html): Html {
  return html`<section class="featured">
    <header class="spread">
      <h2 class="breakable">${title}</h2>
      ${link}
    </header>
    ${content}
  </section>`
}

function productRow(shop: SharedContext, title: string, href: string, found: ProductPage): Html {
  const cards = listShownProducts(found).map((product) => card(shop, product))
  const label = html`${shop.i18n.t('catalog.viewAll')}<span class="visually-hidden">: ${title}</span>`
  return featured(title, itemList(cards, 'product-grid plain-list'), html`<a href="${href}">${label}</a>`)
}

/** Renders the chosen collections that have products. Returns null if there are none. */
function featuredCollections(shop: SharedContext): Html | null {
  const { node } = shop
  const chosen = node.collections.featured
  const limit = chosen.length === 1 ? singleRowLength : rowLength
  const rows = chosen
    .map((collection) => ({ collection, found: node.search.products(toCollectionQuery(collection, limit)) }))
    .filter(({ found }) => found.total > 0)
  if (rows.length === 0) return null
  const tiles = collectionTiles(rows.map(({ collection, found }) => toTile(collection, found)))
  return html`${rows.length > 1 ? featured(shop.i18n.t('catalog.collections'), tiles) : ''}
  ${rows.map(({ collection, found }) => productRow(shop, collection.title, collectionPath(collection), found))}`
}

function newestProducts(shop: SharedContext): Html {
  const { i18n, node } = shop
  const found = node.search.products({ status: 'active', sort: 'newest', limit: singleRowLength })
  if (found.total === 0) return emptyState(i18n.t('catalog.empty'))
  const categories = node.search.categories()
  return html`${categories.length > 1 ? featured(i18n.t('catalog.byCategory'), categoryLinks(categories)) : ''}
  ${productRow(shop, i18n.t('catalog.arrivals'), '/products?sort=newest', found)}`
}

function homePage(visit: SharedVisit): View {
  const { shop, query } = visit
  const { node, branding } = shop
  if (listParameters.some((name) => name in query)) return browse(visit)
  const { text, image } = node.collections.home
  return {
    title: branding.brand.name,
    body: html`${welcome(shop)} ${featuredCollections(shop) ?? newestProducts(shop)}`,
    canonical: '/',
    description: branding.brand.description || plainText(text),
    ...(image === null ? {} : { image: fullImageUrl(image.src) }),
    structuredData: toShopData(shop),
    styles: [collectionStyles],
  }
}

/** The route of the home page. */
export const homePages = [sharedPage('/', { cost: costs.search, search: 'nearest' }, homePage)]
