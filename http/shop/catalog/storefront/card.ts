/** Renders the card that represents a product in a grid. */

import { html } from 'hono/html'
import type { SharedContext } from '#http/core/context.ts'
import { badge, smallText } from '#http/core/ui/components.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import { findImageUrl, productImage } from '#http/core/ui/image.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { ListedProduct } from '#http/shop/catalog/actions.ts'
import { findBackorderDate, describePreorder, findPreorderDate } from '#http/shop/catalog/backorders.ts'
import { productPath } from '#http/shop/catalog/paths.ts'
import { cardPrice } from '#http/shop/catalog/prices.ts'
import { toShownProduct } from '#http/shop/catalog/shown-prices.ts'
import { productCardNotes } from '#http/shop/catalog/slots.ts'
import { isGone } from '#http/shop/catalog/stores.ts'
import { translateTitle } from '#http/shop/catalog/titles.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { findFormerPrice, type Variant } from '#node/shop/catalog/variant.ts'
import { toValueContext } from '#util/text-contexts.ts'
import { isColorOption, swatch } from './colors.ts'
import { createPhotoFinder } from './gallery.ts'
import { findDefaultVariant } from './options.ts'
import { listNotes } from './price-notes.ts'

/** The most color swatches on a card. This many fit next to the color count on a phone. */
const swatchesMax = 5

/** Renders the colors of a product that has several. Their count includes those without a swatch. */
function colors(i18n: I18n, { options, variants }: Product): Html | '' {
  const option = options.find(({ name }) => isColorOption(name))
  const names = option ? [...new Set(variants.flatMap((one) => one.options[option.name] ?? []))] : []
  if (names.length < 2) return ''
  const shown = names
    .values()
    .filter((name) => swatch(name) !== '')
    .take(swatchesMax)
    .toArray()
  const labels = shown.map((name) => i18n.translate(name, toValueContext(option!.name)))
  return html`<small class="swatches" title="${labels.join(', ')}"
    >${shown.map(swatch)} ${i18n.t('catalog.colors', { count: names.length })}</small
  >`
}

/**
 * Returns the URL of the photo that catalog.js shows when the mouse hovers over a card: the product's next
 * photo after the card's own. Returns null if there is none, or if that photo belongs to a different variant.
 */
function findSecondPhoto({ product, otherVariants = [], image: shown }: ListedProduct): string | null {
  const { images, variants } = product
  const next = images[images.findIndex(({ src }) => src === shown) + 1]?.src
  if (next === undefined || (shown !== images[0]?.src && variants.some(({ image }) => image === next)))
    return null
  if (otherVariants.length === 0) return findImageUrl(next)
  const findPhoto = createPhotoFinder(product)
  return otherVariants.some((one) => findPhoto(one)?.src === next) ? null : findImageUrl(next)
}

/**
 * Returns whether a card's photo is also the main photo of the product page that it links to. If so,
 * catalog.js preloads the photo's large size.
 */
function showsMainPhoto({ node }: SharedContext, { product, variant, image }: ListedProduct): boolean {
  const opened =
    product.variants.find((item) => item.id === variant) ??
    findDefaultVariant(product, (one) => isGone(node, one))
  return (createPhotoFinder(product)(opened)?.src ?? null) === image
}

/**
 * Renders a product of a list. Put it into an item of a `product-grid`. With `isAtTop`, its photo loads
 * before the other photos of the page.
 */
export function card(shop: SharedContext, listed: ListedProduct, isAtTop = false): Html {
  const { product: stored, variant, image } = listed
  const { i18n, node } = shop
  const product = toShownProduct(shop, stored)
  const { variants } = product
  const isSoldOut = variants.every(({ id }) => node.stock.isSoldOut(id))
  const delay = isSoldOut ? '' : describeDelay(shop, variants)
  const isOnSale = variants.some((one) => findFormerPrice(one) !== null && !node.stock.isSoldOut(one.id))
  const statusBadge = isSoldOut
    ? badge(
        i18n.t(variants.every((one) => isGone(node, one)) ? 'product.soldOut' : 'product.inStoreOnly'),
        'sold-out',
      )
    : isOnSale && badge(i18n.t('product.sale'), 'sale')
  const focalPoint = product.images.find((item) => item.src === image)?.focalPoint
  const second = findSecondPhoto(listed)
  const hover = second && html`data-photo="${second}"`
  const other = !showsMainPhoto(shop, listed) && 'data-other-photo'
  return html`<a class="product-card" href="${productPath(product.handle, variant)}" ${hover} ${other}>
    ${productImage(image, '', 'card', isAtTop, { focalPoint, frame: shop.branding.theme.photoRatio })}
    <span class="card-title">${translateTitle(i18n, product)}</span>
    <span class="card-details"
      ><span class="card-price">${cardPrice(i18n, product)} ${listNotes(shop, product, stored)}</span>
      ${delay && smallText(delay, 'price-note')}
      ${productCardNotes.render(shop, product)}${colors(i18n, product)}</span
    >
    ${statusBadge}
  </a>`
}

/** Returns the note for a product of which no variant can ship at once, and otherwise ''. */
function describeDelay(shop: SharedContext, variants: readonly Variant[]): string {
  const dates: string[] = []
  for (const variant of variants) {
    if (findPreorderDate(shop, variant)) dates.push(variant.releaseDate!)
    else if (!shop.node.stock.isSoldOut(variant.id) && !findBackorderDate(shop, variant)) return ''
  }
  const [earliest] = dates.sort()
  return earliest ? describePreorder(shop.i18n, earliest) : shop.i18n.t('backorder.all')
}
