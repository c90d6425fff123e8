/** Renders the sections of a page. A section with nothing to show is left out. */

import { html } from 'hono/html'
import type { SharedContext } from '#http/core/context.ts'
import { collectionPath } from '#http/core/paths.ts'
import { itemList, buttonLink } from '#http/core/ui/components.ts'
import { safeDescription } from '#http/core/ui/description/sanitize.ts'
import { productImage } from '#http/core/ui/image.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { type ListedProduct, listShownProducts, toListed } from '#http/shop/catalog/actions.ts'
import { findAddedTax } from '#http/shop/catalog/shown-prices.ts'
import { card } from '#http/shop/catalog/storefront/card.ts'
import { collectionTiles, toTile } from '#http/shop/collections/storefront/pages.ts'
import { type Collection, toCollectionQuery } from '#node/shop/collections/collection.ts'
import type { ProductPage } from '#node/shop/search/product-query.ts'
import { type Hero, type Section, sectionItemsMax, type SectionOf } from '#node/shop/theme/schema/sections.ts'
import { pageLengthMax } from '#util/batches.ts'
import type { Handle } from '#util/ids.ts'
import { isDeadLink } from './navigation.ts'

function frame({ type, id }: Section, classes: string, content: Html): Html {
  return html`<section class="section section-${type} ${classes}" id="section-${id}">${content}</section>`
}

function words(
  shop: SharedContext,
  { heading, text, button }: Hero | SectionOf<'text'>,
  isMain: boolean,
): Html {
  const title = isMain ? html`<h1>${heading}</h1>` : heading && html`<h2>${heading}</h2>`
  const isLinked = button !== null && !isDeadLink(shop, button.href)
  return html`<div class="section-content breakable">
    ${title} ${text && html`<div class="description">${safeDescription(text)}</div>`}
    ${isLinked && buttonLink(button.href, button.label)}
  </div>`
}

/** Renders a banner or an image with text. The main one has the page's `h1`, and its image loads first. */
export function heroSection(shop: SharedContext, section: Hero, isMain = false): Html {
  const { image } = section
  const isBanner = section.type === 'banner'
  const picture = image && productImage(image.src, image.alt, isBanner ? 'banner' : 'slide', isMain, image)
  const classes = isBanner ? `align-${section.align}` : `image-${section.imagePosition}`
  return frame(section, classes, html`${picture}${words(shop, section, isMain)}`)
}

function listSection(
  { i18n }: SharedContext,
  section: Section,
  title: string,
  list: Html,
  href?: string,
): Html {
  const all = html`<a href="${href}"
    >${i18n.t('catalog.viewAll')}<span class="visually-hidden">: ${title}</span></a
  >`
  const header = html`<header class="spread">
    <h2 class="breakable">${title}</h2>
    ${href && all}
  </header>`
  return frame(section, '', html`${title && header}${list}`)
}

function productGrid(shop: SharedContext, products: readonly ListedProduct[]): Html {
  return itemList(
    products.map((product) => card(shop, product)),
    'product-grid plain-list',
  )
}

/**
 * Returns a function that finds the first products of a collection. It caches each result, so the catalog is
 * scanned only once per collection.
 */
function createFinder(shop: SharedContext, sections: readonly Section[]) {
  const limits = sections.filter((section) => section.type === 'collection')
  const found = new Map<string | null, ProductPage>()
  return (collection: Collection | null): ProductPage =>
    found.getOrInsertComputed(collection?.handle ?? null, (handle) => {
      const limit = Math.max(1, ...limits.filter((one) => one.collection === handle).map((one) => one.limit))
      const newest = { status: 'active', sort: 'newest', limit } as const
      return shop.node.search.products(
        collection === null
          ? newest
          : { ...toCollectionQuery(collection, limit), addedTax: findAddedTax(shop) },
      )
    })
}
type Finder = ReturnType<typeof createFinder>

/**
 * Counts the length of a product's JSON, and returns whether the page had room for it. All sections of a page
 * share `pageLengthMax`. Call it with 0 before reading a product, to learn whether the page is full.
 */
type Admit = (length: number) => boolean

function findPublished({ node }: SharedContext, handle: string): Collection[] {
  const collection = node.collections.find(handle)
  return collection?.published ? [collection] : []
}

function collectionSection(
  shop: SharedContext,
  section: SectionOf<'collection'>,
  find: Finder,
  admit: Admit,
): Html | null {
  const [collection] = section.collection === null ? [null] : findPublished(shop, section.collection)
  if (collection === undefined || !admit(0)) return null
  const page = find(collection)
  const items = page.items.slice(0, section.limit).filter(({ length }) => admit(length))
  const products = listShownProducts(shop.node, { ...page, items })
  if (products.length === 0) return null
  const title =
    section.heading ||
    (collection ? shop.i18n.translate(collection.title, 'collection') : shop.i18n.t('catalog.arrivals'))
  const href = collection ? collectionPath(collection) : '/products?sort=newest'
  return listSection(shop, section, title, productGrid(shop, products), href)
}

function productsSection(shop: SharedContext, section: SectionOf<'products'>, admit: Admit): Html | null {
  const products = section.products.flatMap((handle) => {
    const product = admit(0) && shop.node.catalog.product(handle as Handle)
    return product && admit(JSON.stringify(product).length) && product.status === 'active'
      ? toListed(product)
      : []
  })
  return products.length === 0
    ? null
    : listSection(shop, section, section.heading, productGrid(shop, products))
}

function collectionListSection(
  shop: SharedContext,
  section: SectionOf<'collection-list'>,
  find: Finder,
  admit: Admit,
) {
  const handles =
    section.collections.length > 0
      ? section.collections
      : shop.node.collections.published.slice(0, sectionItemsMax).map((summary) => summary.handle)
  const tiles = handles
    .flatMap((handle) => findPublished(shop, handle))
    .filter((collection) => admit(0) && find(collection).items.some(({ length }) => admit(length)))
    .map((collection) => toTile(collection, find(collection)))
  const title = section.heading || shop.i18n.t('catalog.collections')
  return tiles.length === 0 ? null : listSection(shop, section, title, collectionTiles(shop, tiles))
}

/** Returns whether a section shows products or collections. */
export function isList({ type }: Section): boolean {
  return type === 'collection' || type === 'products' || type === 'collection-list'
}

/** Renders the sections that have something to show. */
export function renderSections(shop: SharedContext, sections: readonly Section[]): Map<Section, Html> {
  const find = createFinder(shop, sections)
  let room = pageLengthMax
  const admit: Admit = (length) => (room -= length) >= 0
  const render = (section: Section): Html | null => {
    if (section.type === 'collection') return collectionSection(shop, section, find, admit)
    if (section.type === 'products') return productsSection(shop, section, admit)
    if (section.type === 'collection-list') return collectionListSection(shop, section, find, admit)
    const { heading, text, button } = section
    if (!heading && !text && !button && !('image' in section && section.image)) return null
    if (section.type === 'text') return frame(section, `align-${section.align}`, words(shop, section, false))
    return heroSection(shop, section)
  }
  return new Map(
    sections.flatMap((section) => {
      const content = render(section)
      return content === null ? [] : [[section, content] as const]
    }),
  )
}
