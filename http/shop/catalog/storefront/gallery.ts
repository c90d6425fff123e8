/**
 * The photos of a product page: a row that scrolls and snaps, its thumbnails, and the zoom dialog of
 * gallery.js.
 */

import { html } from 'hono/html'
import { defineAsset } from '#http/core/ui/assets/sources.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import { findImageSize, fullImageUrl, productImage } from '#http/core/ui/image.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { translateTitle } from '#http/shop/catalog/titles.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import type { Variant } from '#node/shop/catalog/variant.ts'
import { toProductContext } from '#util/text-contexts.ts'

/** The script of the gallery. */
export const galleryScript = defineAsset('gallery.js', import.meta.resolve('./gallery.js'))

type Photo = Product['images'][number]

const toWords = (text: string): string[] => text.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? []

/**
 * Returns a function that finds the photo of a variant: its own image, or else the product's first image
 * whose alt text mentions the most of its option values.
 */
export function createPhotoFinder({ images }: Product): (variant: Variant) => Photo | undefined {
  const altWords = images.map(({ alt }) => new Set(toWords(alt)))
  return ({ image, options }) => {
    if (image !== null) return images.find((item) => item.src === image) ?? { src: image, alt: '' }
    const values = Object.values(options).map(toWords)
    const counts = altWords.map(
      (alt) => values.filter((words) => words.every((word) => alt.has(word))).length,
    )
    return images[counts.indexOf(Math.max(...counts))]
  }
}

/** Returns the product's photos, with that of the variant first. */
export function listPhotos(product: Product, variant: Variant): Photo[] {
  const first = createPhotoFinder(product)(variant)
  return first === undefined ? [] : [first, ...product.images.filter(({ src }) => src !== first.src)]
}

/**
 * Chooses the aspect ratio of the gallery's frame from the sizes of all of the product's photos. It is the
 * same for all variants and is known before any photo loads, so the layout never shifts.
 */
function chooseFrame({ images, variants }: Product): 'wide' | 'landscape' | 'square' | 'portrait' {
  const sources = [...images.map((image) => image.src), ...variants.flatMap(({ image }) => image ?? [])]
  const ratios = sources.map(findImageSize).map((size) => (size === null ? 1 : size.height / size.width))
  if (ratios.length > 0 && ratios.every((ratio) => ratio < 0.7)) return 'wide'
  if (ratios.every((ratio) => ratio < 0.85)) return 'landscape'
  return ratios.every((ratio) => ratio > 1.15) ? 'portrait' : 'square'
}

/**
 * Renders the gallery. Without JavaScript, a thumbnail scrolls to its photo, and a photo links to its largest
 * size.
 */
export function gallery(i18n: I18n, product: Product, photos: readonly Photo[]): Html {
  const nameAt = (index: number): string =>
    i18n.t('product.photo', { number: index + 1, count: photos.length })
  const slide = ({ src, alt }: Photo, index: number): Html => {
    const image = productImage(
      src,
      i18n.translate(alt || product.title, toProductContext(product)),
      index === 0 ? 'page' : 'slide',
    )
    return html`<a id="photo-${index + 1}" href="${fullImageUrl(src)}" tabindex="${index === 0 ? 0 : -1}"
      >${image}</a
    >`
  }
  const thumbnail = ({ src }: Photo, index: number): Html =>
    html`<a href="#photo-${index + 1}" aria-label="${nameAt(index)}"
      >${productImage(src, '', 'thumbnail')}</a
    >`
  return html`<section class="gallery ${chooseFrame(product)}" aria-label="${i18n.t('product.photos')}">
    <div class="product-images">
      ${photos.length === 0 ? productImage(null, translateTitle(i18n, product), 'page') : photos.map(slide)}
    </div>
    ${photos.length > 1 && html`<div class="thumbnails">${photos.map(thumbnail)}</div>`}
  </section>`
}

/** Renders the empty zoom dialog. gallery.js adds the photos when it opens. */
export function zoomDialog(i18n: I18n): Html {
  const button = (name: string, label: string, symbol: string): Html =>
    html`<button type="button" class="secondary" name="${name}" aria-label="${label}">${symbol}</button>`
  return html`<dialog class="zoom" aria-label="${i18n.t('product.photos')}">
    <div class="zoom-bar inline">
      ${button('previous', i18n.t('product.previousPhoto'), '‹')}
      <output></output>
      ${button('next', i18n.t('product.nextPhoto'), '›')} ${button('magnify', i18n.t('product.magnify'), '+')}
      ${button('close', i18n.t('cart.close'), '×')}
    </div>
    <div class="zoom-photos" tabindex="0" autofocus></div>
  </dialog>`
}
