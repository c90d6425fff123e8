/** The page of a collection, and the list of all collections. */

import { setImmediate } from 'node:timers/promises'
import { html } from 'hono/html'
import type { NodeApi } from '../../../../node/api.ts'
import type { Product } from '../../../../node/shop/catalog/product.ts'
import { type Collection, toCollectionQuery } from '../../../../node/shop/collections/collection.ts'
import type { ProductPage } from '../../../../node/shop/search/product-query.ts'
import { SoukError } from '../../../../node/util/errors.ts'
import { listLimitDefault } from '../../../core/limits.ts'
import { seeOther, visitors, type Visit } from '../../../core/routes/page.ts'
import { costs } from '../../../core/server/rate-limits/costs.ts'
import { itemList } from '../../../core/ui/components.ts'
import { plainText } from '../../../core/ui/description/plain-text.ts'
import { safeDescription } from '../../../core/ui/description/sanitize.ts'
import { fullImageUrl, productImage } from '../../../core/ui/image.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { productList } from '../../catalog/storefront/pages.ts'
import { toCollectionData } from '../../catalog/storefront/structured-data.ts'
import { collectionPath } from '../actions.ts'
import { collectionStyles } from './menu.ts'

type Tile = { readonly collection: Collection; readonly src: string | undefined }

/** Returns a collection with its image, or else that of the first of its `products`. */
export function toTile(collection: Collection, products: ProductPage): Tile {
  const [first] = products.items
  const image = collection.image ?? (first === undefined ? null : (JSON.parse(first) as Product).images[0])
  return { collection, src: image?.src }
}

/** The tiles until the catalog changes. The catalog's own cache can't hold the lists of a page of large collections. */
const knownTiles = new WeakMap<Collection, Tile & { readonly generation: number }>()

/** Returns the tiles of collections. Finding a first product scans the catalog, so each scan has its own turn. */
async function loadTiles({ catalog, search }: NodeApi, collections: readonly Collection[]): Promise<Tile[]> {
  const tiles: Tile[] = []
  const findKnown = (collection: Collection): Tile | undefined => {
    if (collection.image !== null) return { collection, src: collection.image.src }
    const known = knownTiles.get(collection)
    return known?.generation === catalog.generation() ? known : undefined
  }
  for (const collection of collections) {
    if (findKnown(collection) === undefined) {
      await setImmediate()
      await search.preparingLists('')
    }
    const tile =
      findKnown(collection) ?? toTile(collection, search.products(toCollectionQuery(collection, 1)))
    knownTiles.set(collection, { ...tile, generation: catalog.generation() })
    tiles.push(tile)
  }
  return tiles
}

/** Renders collections as links with their images. */
export function collectionTiles(tiles: readonly Tile[]): Html {
  const tile = ({ collection, src }: Tile): Html =>
    html`<a href="${collectionPath(collection)}">${productImage(src, '')}<span>${collection.title}</span></a>`
  return itemList(tiles.map(tile), 'tiles plain-list breakable')
}

function collectionPage(visit: Visit): View | Response {
  const { shop, context } = visit
  const { node } = shop
  const handle = context.req.param('handle')
  // Shopify has all products at this path, so a shop that has moved gets links to it.
  if (handle === 'all' && node.collections.find(handle)?.published !== true)
    return seeOther(shop, `/products${new URL(context.req.url).search}`)
  const collection = node.collections.requirePublished(handle)
  const { description, image } = collection
  const { view, heading, results, products } = productList(visit, collection)
  const body = html`<section id="results">
    <header class="collection-head spread">
      <div>
        ${heading}
        ${description === '' ? '' : html`<div class="description">${safeDescription(description)}</div>`}
      </div>
      ${image === null ? '' : productImage(image.src, image.alt, 'page')}
    </header>
    ${results}
  </section>`
  return {
    ...view,
    body,
    description: plainText(description),
    ...(image === null ? {} : { image: fullImageUrl(image.src) }),
    structuredData: toCollectionData(shop, collection, products),
    styles: [collectionStyles],
  }
}

async function collectionsPage({ shop, context }: Visit): Promise<View> {
  const { node, i18n } = shop
  const { published } = node.collections
  const page = Number(context.req.query('page') ?? 1)
  const shown = published.slice((page - 1) * listLimitDefault, page * listLimitDefault)
  if (!Number.isInteger(page) || page < 1 || (page > 1 && shown.length === 0))
    throw new SoukError('not-found', 'there is no such page')
  const title = i18n.t('catalog.collections')
  const next = html`<a role="button" class="next" href="/collections?page=${page + 1}"
    >${i18n.t('catalog.next')}</a
  >`
  const body = html`<h1>${title}</h1>
    ${shown.length === 0 ? '' : collectionTiles(await loadTiles(node, shown))}
    <div class="pages">
      <a href="/products">${i18n.t('catalog.title')}</a>
      ${page * listLimitDefault < published.length ? next : ''}
    </div>`
  const canonical = page === 1 && shown.length > 0 ? { canonical: '/collections' } : {}
  return { title, body, ...canonical, menuPath: '/collections', styles: [collectionStyles] }
}

/** The storefront's pages for collections. */
export const collectionPages = [
  visitors.get('/collections', { cost: costs.search }, collectionsPage),
  visitors.get('/collections/:handle', { cost: costs.search, search: 'nearest' }, collectionPage),
]
