/** Finds and replaces the URLs of a product's remote images. */

import { hash } from 'node:crypto'
import { findTags, type Attribute } from '#util/html.ts'
import { descriptionLengthMax, imageCopiesMax, type ImageCopy, type ProductFields } from './product.ts'

/** The attributes that can hold an image's URL, in the order in which pages prefer them. */
const sourceNames = ['src', 'data-src', 'srcset']

/** Returns the source attributes of each `<img>`. */
function findImageTags(html: string): Attribute[][] {
  return /<img/i.test(html) ? findTags(html, 'img', sourceNames) : []
}

/**
 * Returns the URL that an `<img>` shows, or an empty string. It tries `src`, `data-src` and `srcset` in turn,
 * because lazy-loading scripts put only a placeholder into `src`.
 */
function getShownUrl(attributes: readonly Attribute[]): string {
  const urls = sourceNames.map((wanted) => {
    const value = attributes.find((attribute) => attribute.name === wanted)?.value.trim() ?? ''
    return wanted === 'srcset' ? (value.split(/,?\s/, 1)[0] ?? '') : value
  })
  return urls.find((url) => /^(https?:\/\/|\/\/|\/pictures\/)/i.test(url)) ?? ''
}

/**
 * Yields the `src` of every image of a product: its own, those of its variants, and those in its description.
 */
function* listSources({ images, variants, description }: ProductFields): Generator<string> {
  for (const { src } of images) yield src
  for (const { image } of variants) if (image !== null) yield image
  yield* findImageTags(description).map(getShownUrl)
}

/** Returns the absolute URL of an image at another host, or null for any other `src`. */
function toRemoteUrl(src: string): string | null {
  const url = src.trim()
  if (url.startsWith('//')) return `https:${url}`
  return /^https?:\/\//i.test(url) ? url : null
}

/** Returns whether a product has an image at another host. */
export function hasRemoteImages(fields: ProductFields): boolean {
  return listSources(fields).some((src) => toRemoteUrl(src) !== null)
}

/** Returns the distinct URLs of a product's images at other hosts. */
export function findRemoteUrls(fields: ProductFields): Set<string> {
  return new Set(
    listSources(fields)
      .map(toRemoteUrl)
      .filter((url) => url !== null),
  )
}

/** Returns the key of a remote image: a 96-bit hash of its URL, which is short and reveals no credentials. */
export function hashImageUrl(url: string): string {
  return hash('sha256', url, 'base64url').slice(0, 16)
}

/**
 * Rewrites each `<img>` whose image has a local copy: `src` points to the copy, and `data-src` and `srcset`
 * are removed. Returns the description unchanged if the result would be too long.
 */
function replaceInDescription(description: string, findCopy: (src: string) => string | undefined): string {
  let replaced = ''
  let position = 0
  for (const attributes of findImageTags(description)) {
    const copy = findCopy(getShownUrl(attributes))
    if (copy === undefined) continue
    for (const [index, { start, end }] of attributes.entries()) {
      replaced += description.slice(position, start) + (index === 0 ? `src="${copy}"` : '')
      position = end
    }
  }
  replaced += description.slice(position)
  return replaced.length > descriptionLengthMax ? description : replaced
}

function createLookup(copies: ReadonlyMap<string, string>): (src: string) => string | undefined {
  return (src) => {
    const url = toRemoteUrl(src)
    return url === null ? undefined : copies.get(hashImageUrl(url))
  }
}

/**
 * Replaces the URL of each remote image with the URL of its copy in the cluster, if there is a copy.
 * `remembered` lists the copies that are already stored with the product, and `added` lists new copies.
 *
 * Returns the new fields, and the copies that those fields use, oldest first.
 */
export function applyImageCopies(
  before: ProductFields,
  remembered: readonly ImageCopy[] = [],
  added: readonly ImageCopy[] = [],
): { readonly fields: ProductFields; readonly copies: readonly ImageCopy[] } {
  if (remembered.length + added.length === 0) return { fields: before, copies: [] }
  const known = new Map([...remembered, ...added])
  const findCopy = createLookup(known)
  const findRemembered = createLookup(new Map(remembered))
  // Drop an image's remote URL if the product already lists the local copy of that image. Example: an API
  // client adds a URL, and we replace it with the copy's URL. The client then finds its URL missing and adds
  // it again, so the image would appear twice.
  const present = new Set<string | undefined>(before.images.map((image) => image.src))
  const images = before.images.filter(({ src }) => !present.has(findRemembered(src)))
  const fields = {
    ...before,
    description: replaceInDescription(before.description, findCopy),
    images: images.map((image) => ({ ...image, src: findCopy(image.src) ?? image.src })),
    variants: before.variants.map((variant) => ({
      ...variant,
      image: findCopy(variant.image ?? '') ?? variant.image,
    })),
  }
  const used = new Set(listSources(fields))
  return { fields, copies: [...known].filter(([, copy]) => used.has(copy)).slice(-imageCopiesMax) }
}
