import { html } from 'hono/html'
import type { Theme } from '#node/shop/theme/schema/theme.ts'
import {
  type FocalPoint,
  formatResizedImageUrl,
  parseImageUrl,
  imageWidths,
  type ImageUrlParts,
} from '#util/image.ts'
import type { Html } from './layouts/layout.ts'

/** The `sizes` attribute for each use of an image. */
const shownWidths = {
  thumbnail: '6rem',
  card: '(max-width: 768px) 50vw, 18rem',
  // Keep this in sync with catalog.js, which computes the same width.
  page: '(max-width: 768px) calc(100vw - 32px), 50vw',
  banner: '100vw',
  slide: '(max-width: 768px) calc(100vw - 32px), 50vw',
} as const
/**
 * The `sizes` of a landscape photo on a product card. Cropping scales the photo wider than the card, so
 * low-density screens load a larger file to avoid blur.
 */
const landscapeCardWidths = '(max-width: 768px) 50vw, (max-resolution: 1.3x) 30rem, 18rem'
type ImageUse = keyof typeof shownWidths

/** The width in pixels of the image that browsers without `srcset` support load. */
const fallbackWidth = 640
/** The size of placeholders and of images with unknown dimensions. CSS sets the displayed height. */
const defaultSize = { width: 400, height: 300 }

/** The neutral tile that stands in for a missing or broken image. */
const placeholderUrl = '/drawings/placeholder.svg'

/** Returns the URL to display for an image, or null if `src` is unsupported. */
export function findImageUrl(src: string): string | null {
  const own = parseImageUrl(src)
  if (own !== null) return formatResizedImageUrl(own, fallbackWidth)
  if (/^\/\/[^/]/.test(src)) return `https:${src}`
  return /^(https?:\/\/|\/drawings\/[^/]+$)/i.test(src) ? src : null
}

/** Returns the URL to display for an image, or the placeholder if `src` is missing or unsupported. */
export function imageUrl(src: string | null | undefined): string {
  return findImageUrl(src ?? '') ?? placeholderUrl
}

/** Like `imageUrl`, but returns the largest size of an uploaded image. */
export function fullImageUrl(src: string | undefined): string {
  return src !== undefined && parseImageUrl(src) !== null ? src : imageUrl(src)
}

/** Returns the dimensions of an image, or null if it is at another host. */
export function findImageSize(src: string): { readonly width: number; readonly height: number } | null {
  return parseImageUrl(src) ?? (imageUrl(src).startsWith('/') ? defaultSize : null)
}

/** Returns the `srcset` of an uploaded image. */
export function formatSourceSet(image: ImageUrlParts): string {
  const widths = [...imageWidths.filter((width) => width < image.width), image.width]
  return widths.map((width) => `${formatResizedImageUrl(image, width)} ${width}w`).join(', ')
}

/**
 * Renders a thumbnail for a page with private data, such as the cart. The Content Security Policy of such a
 * page blocks images from other hosts, so a remote image is replaced by the placeholder.
 */
export function privateThumbnail(src: string | null | undefined): Html {
  return productImage(imageUrl(src).startsWith('/') ? src : null, '', 'thumbnail')
}

/** How an image is cropped. `frame` is the shape of the photos on cards. */
type Crop = { readonly focalPoint?: FocalPoint | undefined; readonly frame?: Theme['photoRatio'] }

/**
 * Returns the data attributes with which crop.css crops an image, since the CSP forbids inline styles. A
 * landscape photo in a portrait frame, or the reverse, would lose about half of its area, so it is shown
 * whole unless it has a focal point.
 */
function cropAttributes({ focalPoint, frame }: Crop, size: ImageUrlParts | null): Html | '' {
  if (focalPoint)
    return html`data-x="${Math.round(focalPoint.x / 10)}" data-y="${Math.round(focalPoint.y / 10)}"`
  const ratio = size === null ? 1 : size.width / size.height
  return (frame === 'portrait' && ratio > 1.1) || (frame === 'landscape' && ratio < 0.9)
    ? html`data-whole`
    : ''
}

/**
 * Renders a responsive product image. If it fails to load, shop.js swaps in the placeholder from
 * `data-placeholder`.
 */
export function productImage(
  src: string | null | undefined,
  alt: string,
  use: ImageUse = 'card',
  isMain = use === 'page',
  crop: Crop = {},
): Html {
  const url = imageUrl(src)
  const own = parseImageUrl(src ?? '')
  const { width, height } = own ?? defaultSize
  const sizes = use === 'card' && width > height ? landscapeCardWidths : shownWidths[use]
  const set = own && html`srcset="${formatSourceSet(own)}" sizes="${sizes}"`
  const fallback = url === placeholderUrl ? '' : html`data-placeholder="${placeholderUrl}"`
  // Load a page's main image first, because it determines the Largest Contentful Paint. Others load lazily.
  const loading = isMain ? html`fetchpriority="high"` : html`loading="lazy"`
  return html`<img
    src="${url}"
    ${set}
    alt="${alt}"
    width="${width}"
    height="${height}"
    ${loading}
    ${fallback}
    ${cropAttributes(crop, own)}
  />`
}

/** Renders the image at the start of a row in the admin's lists. */
export function rowThumbnail(src: string | null | undefined): Html {
  return html`<span class="thumb">${productImage(src, '', 'thumbnail')}</span>`
}
