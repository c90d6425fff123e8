/** The page of a collection, and the list of all collections. */

import { setImmediate } from 'node:timers/promises'
import { html } from 'hono/html'
import type { SharedContext, SharedNode } from '#http/core/context.ts'
import { listLimitDefault } from '#http/core/limits.ts'
import { collectionPath } from '#http/core/paths.ts'
import { sharedPage, type SharedVisit } from '#http/core/routes/shared.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { buttonLink, itemList, textLink } from '#http/core/ui/components.ts'
import { plainText } from '#http/core/ui/description/plain-text.ts'
import { safeDescription } from '#http/core/ui/description/sanitize.ts'
import { fullImageUrl, productImage } from '#http/core/ui/image.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { browse, productList } from '#http/shop/catalog/storefront/pages.ts'
import { toCollectionData } from '#http/shop/catalog/storefront/structured-data.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { type Cover, type Collection, toCollectionQuery } from '#node/shop/collections/collection.ts'
import type { ProductPage } from '#node/shop/search/product-query.ts'
import { lengthsMax } from '#node/shop/theme/schema/content-fields.ts'
import { notFound } from '#util/errors.ts'
import { trackReads } from '#util/read-set.ts'

type Tile = { readonly collection: Collection; readonly image: Cover | undefined }

/**
 * Returns the tile (a link with an image) of a collection. It uses the collection's own image, or else that
 * of the first of its `products`.
 */
export function toTile(collection: Collection, products: ProductPage): Tile {
  const [first] = products.items
  const image =
    collection.image ?? (first === undefined ? undefined : (JSON.parse(first) as Product).images[0])
  return { collection, image }
}

/**
 * Caches each collection's tile (its link and image on `/collections`). Finding the image takes a product
 * search. The general cache of search results is too small to hold those of a whole page of large
 * collections.
 */
const knownTiles = new WeakMap<Collection, Tile & { readonly changeCount: number }>()

/**
 * Returns a collection's tile image, and registers it as a dependency of the page being rendered. A cached
 * page is then rendered again when the image changes.
 *
 * The image has no version number to compare. So on every request for the cached page, `prepareTiles`
 * refreshes the tiles, and the images themselves are compared. The collection is looked up by handle, because
 * an unchanged collection may have been parsed into a new object.
 */
const readTileImage = trackReads({
  version: () => null,
  read: ({ node, handle }: { readonly node: SharedNode; readonly handle: string }) => {
    const collection = node.collections.find(handle)
    return collection ? knownTiles.get(collection)?.image : undefined
  },
  fingerprint: (image) => JSON.stringify(image),
})

function isTileCurrent({ catalog }: SharedNode, collection: Collection): boolean {
  return collection.image !== null || knownTiles.get(collection)?.changeCount === catalog.changeCount()
}

function loadTile({ catalog, search }: SharedNode, collection: Collection): void {
  const tile = toTile(collection, search.products(toCollectionQuery(collection, 1)))
  knownTiles.set(collection, { ...tile, changeCount: catalog.changeCount() })
}

/**
 * Returns a collection's tile, as `prepareTiles` refreshed it at the start of this request. The catalog may
 * have changed again since, such as during an import, but the tile is not reloaded for that.
 */
function getTile(node: SharedNode, collection: Collection): Tile {
  if (collection.image !== null) return { collection, image: collection.image }
  if (!knownTiles.has(collection)) loadTile(node, collection)
  return { collection, image: readTileImage({ node, handle: collection.handle }) }
}

/**
 * Returns the collections on the requested page of `/collections`.
 * @throws `not-found`
 */
function listCollections({ shop, query }: SharedVisit) {
  const { published } = shop.node.collections
  const page = Number(query['page'] ?? 1)
  const shown = published
    .slice((page - 1) * listLimitDefault, page * listLimitDefault)
    .flatMap(({ handle }) => shop.node.collections.find(handle) ?? [])
  if (!Number.isInteger(page) || page < 1 || (page > 1 && shown.length === 0))
    throw notFound('there is no such page')
  return { page, shown, hasMore: page * listLimitDefault < published.length }
}

/**
 * Reloads the tiles that are out of date. Finding a collection's first product scans the catalog, so this
 * yields to the event loop before each scan.
 */
async function loadTiles(node: SharedNode, collections: readonly Collection[]): Promise<void> {
  for (const collection of collections) {
    if (isTileCurrent(node, collection)) continue
    await setImmediate()
    await node.search.preparingLists('')
    if (!isTileCurrent(node, collection)) loadTile(node, collection)
  }
}

function prepareTiles(visit: SharedVisit): Promise<void> | null {
  const { node } = visit.shop
  const { shown } = listCollections(visit)
  return shown.every((collection) => isTileCurrent(node, collection)) ? null : loadTiles(node, shown)
}

/** Renders collections as links with their images. */
export function collectionTiles({ i18n }: SharedContext, tiles: readonly Tile[]): Html {
  const tile = ({ collection, image }: Tile): Html =>
    html`<a class="collection-card" href="${collectionPath(collection)}"
      >${productImage(image?.src, '', 'card', false, image)}<span
        >${i18n.translate(collection.title, 'collection')}</span
      ></a
    >`
  return itemList(tiles.map(tile), 'collection-grid plain-list breakable')
}

/** The most tags in a path. Each costs a scan of the catalog. */
const pathTagsMax = 5

/**
 * Parses the tags of a path such as `/collections/sale/red+light-blue`.
 * @throws `not-found` if they are too many
 */
function parsePathTags(segment = ''): string[] {
  const tags = segment.split('+').filter(Boolean)
  if (tags.length > pathTagsMax || segment.length > pathTagsMax * lengthsMax.name)
    throw notFound('there is no such page')
  return tags
}

function collectionPage(visit: SharedVisit): View {
  const { shop, params } = visit
  const { node } = shop
  const { handle } = params
  const tags = parsePathTags(params['tags'])
  // Serve `/collections/all/TAGS` from the whole catalog, unless the merchant has a published collection
  // named `all`. Every Shopify shop has that collection built in, so old links use it.
  if (handle === 'all' && tags.length > 0 && node.collections.find(handle)?.published !== true)
    return browse(visit, tags)
  const collection = node.collections.requirePublished(handle)
  const { image } = collection
  const description = shop.i18n.translate(collection.description, 'collection')
  const { view, heading, results, products } = productList(visit, collection, tags)
  const body = html`<section id="results">
    <header class="collection-head spread">
      <div>
        ${heading} ${description && html`<div class="description">${safeDescription(description)}</div>`}
      </div>
      ${image && productImage(image.src, shop.i18n.translate(image.alt, 'collection'), 'page', true, image)}
    </header>
    ${results}
  </section>`
  return {
    ...view,
    body,
    description: plainText(description),
    ...(image && { image: fullImageUrl(image.src) }),
    structuredData: toCollectionData(shop, collection, products),
  }
}

function collectionsPage(visit: SharedVisit): View {
  const { node, i18n } = visit.shop
  const { page, shown, hasMore } = listCollections(visit)
  const title = i18n.t('catalog.collections')
  const next = buttonLink(`/collections?page=${page + 1}`, i18n.t('catalog.next'), 'next')
  const body = html`<h1>${title}</h1>
    ${
      shown.length > 0 &&
      collectionTiles(
        visit.shop,
        shown.map((collection) => getTile(node, collection)),
      )
    }
    <div class="pages">${textLink('/products', i18n.t('catalog.title'))} ${hasMore && next}</div>`
  const canonical = page === 1 && shown.length > 0 && { canonical: '/collections' }
  return { title, body, ...canonical, menuPath: '/collections' }
}

/** The storefront's pages for collections. */
export const collectionPages = [
  sharedPage('/collections', { cost: costs.search, prepare: prepareTiles }, collectionsPage),
  sharedPage('/collections/:handle', { cost: costs.search, search: 'nearest' }, collectionPage),
  sharedPage('/collections/:handle/:tags', { cost: costs.search, search: 'nearest' }, collectionPage),
]
