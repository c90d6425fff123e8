/** Finds the products that Google will refuse, by its product data specification. */

import { setImmediate } from 'node:timers/promises'
import type { AppContext } from '#http/core/context.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { findImageUrl } from '#http/core/ui/image.ts'
import { findPreorderDate } from '#http/shop/catalog/backorders.ts'
import { isLetterSize } from '#http/shop/catalog/properties.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { dayMs } from '#util/durations.ts'
import { parseImageUrl } from '#util/image.ts'
import { prepareProduct } from './items.ts'

/**
 * Google's minimum for the width and the height of a photo (support.google.com/merchants/answer/16989427).
 */
const photoPixelsMin = 500
/** How far ahead Google accepts an `availability_date` (support.google.com/merchants/answer/6324470). */
const releaseAheadMsMax = 365 * dayMs
/** One page ends after this many refused products, or after it has checked this many variants. */
const pageMax = { products: 50, variants: 20_000 }
/** The check yields to the event loop after this many variants. */
const variantsPerStep = 200

function checkPhoto(src: string | undefined): string | null {
  if (src === undefined) return msg('It has no photo.')
  if (/\.svg(?:\?|$)/i.test(src)) return msg('Its image is a drawing in SVG.')
  const size = parseImageUrl(src)
  const isSmall = size && Math.min(size.width, size.height) < photoPixelsMin
  return isSmall ? msg('Its photo is smaller than 500 × 500 pixels.') : null
}

/**
 * Returns the reasons for which Google will refuse any variant of a product, as texts of the admin. A product
 * counts as clothing if it names a gender, or has a size such as XL.
 */
function listReasons(shop: AppContext, stored: Product): string[] {
  const { product, properties, listProperties, findGender, findAgeGroup, findPhoto } = prepareProduct(
    shop,
    stored,
  )
  const isShown = (src: string | undefined): boolean => src !== undefined && findImageUrl(src) !== null
  const firstPhoto = product.images.map((image) => image.src).find(isShown)
  const hasLetterSizes = product.options.some(
    ({ name, values }) =>
      properties.get(name) === 'size' && values.some((one) => /x/i.test(one) && isLetterSize(one)),
  )
  const reasons = product.variants.flatMap((variant) => {
    const { options, price } = variant
    const photo = findPhoto(variant)?.src
    const gender = findGender(options)
    const isClothing = gender !== undefined || hasLetterSizes
    const hasColor = (): boolean =>
      Object.keys(options).some((name) => properties.get(name) === 'color') ||
      listProperties(variant).some(([property]) => property === 'color')
    return [
      checkPhoto(isShown(photo) ? photo : firstPhoto),
      Date.parse(findPreorderDate(shop, variant) ?? '') > shop.now() + releaseAheadMsMax &&
        msg('Its release date is more than a year ahead.'),
      price.amount === 0 && msg('Its price is 0.'),
      isClothing && !gender && msg('If it is clothing, it needs a gender that Souk knows.'),
      isClothing &&
        !findAgeGroup(options) &&
        msg('If it is clothing, it needs one age group that Souk knows.'),
      isClothing && !hasColor() && msg('If it is clothing, it needs a color for each variant.'),
    ]
  })
  return [...new Set(reasons)].filter((text) => typeof text === 'string')
}

/** A page of refused products. `next` is the handle after which the next page begins, or null at the end. */
export type RefusedPage = {
  readonly items: { readonly product: Product; readonly reasons: readonly string[] }[]
  readonly next: string | null
}

/** Lists the active products that Google will refuse, beginning after the handle `after`. */
export async function listRefused(shop: AppContext, after: string): Promise<RefusedPage> {
  const items: RefusedPage['items'] = []
  let last = after
  for (let checked = 0; checked < pageMax.variants; await setImmediate()) {
    const stepEnd = checked + variantsPerStep
    for (const product of shop.node.catalog.allProducts(last)) {
      const reasons = product.status === 'active' ? listReasons(shop, product) : []
      if (reasons.length > 0 && items.length === pageMax.products) return { items, next: last }
      if (reasons.length > 0) items.push({ product, reasons })
      last = product.handle
      checked += product.variants.length
      if (checked >= stepEnd) break
    }
    if (checked < stepEnd) return { items, next: null }
  }
  return { items, next: last }
}
