/**
 * Finds and replaces the URLs of a product's remote images. The state machine runs this code, so it uses
 * neither `URL` nor an HTML library, whose results may change with their versions.
 */

import { hash } from 'node:crypto'
import { descriptionLengthMax, imageCopiesMax, type ImageCopy, type ProductFields } from './product.ts'

/** The names of the character references for U+00A0 to U+00FF, in order. */
const latin1Names = `nbsp iexcl cent pound curren yen brvbar sect uml copy ordf laquo not shy reg macr deg
  plusmn sup2 sup3 acute micro para middot cedil sup1 ordm raquo frac14 frac12 frac34 iquest Agrave Aacute
  Acirc Atilde Auml Aring AElig Ccedil Egrave Eacute Ecirc Euml Igrave Iacute Icirc Iuml ETH Ntilde Ograve
  Oacute Ocirc Otilde Ouml times Oslash Ugrave Uacute Ucirc Uuml Yacute THORN szlig agrave aacute acirc
  atilde auml aring aelig ccedil egrave eacute ecirc euml igrave iacute icirc iuml eth ntilde ograve oacute
  ocirc otilde ouml divide oslash ugrave uacute ucirc uuml yacute thorn yuml`
const namedCharacters = new Map([
  ...Object.entries({ amp: '&', AMP: '&', quot: '"', apos: "'", lt: '<', gt: '>', ndash: '–', mdash: '—' }),
  ...latin1Names.split(/\s+/).map((name, index) => [name, String.fromCodePoint(0xa0 + index)] as const),
])

function decodeEntities(value: string): string {
  return value.replaceAll(/&(#\d+|#[xX][\da-fA-F]+|\w+);/g, (whole, name: string) => {
    if (!name.startsWith('#')) return namedCharacters.get(name) ?? whole
    const code = Number(`0${name.slice(1)}`)
    return code >= 0x20 && code <= 0x10ffff ? String.fromCodePoint(code).toWellFormed() : whole
  })
}

/** An attribute of a tag: its name in lower case, its raw value, and where it starts and ends in the HTML. */
type Attribute = {
  readonly name: string
  readonly value: string
  readonly start: number
  readonly end: number
}

/** The attributes that can hold an image's URL, in the order in which pages prefer them. */
const sourceNames = ['src', 'data-src', 'srcset']

/** Yields the source attributes of each `<img>` outside comments, in time linear in the length of `html`. */
function* findImageTags(html: string): Generator<Attribute[]> {
  if (!/<img/i.test(html)) return
  const tag = /<!--[^]*?(?:-->|$)|<([a-z][^\s/>]*)/gi
  const attribute = /([\s/]*)([^\s/>][^\s/>=]*)(?:\s*=\s*(?:"([^"]*)"?|'([^']*)'?|([^\s>]*)))?/y
  for (let opened = tag.exec(html); opened !== null; opened = tag.exec(html)) {
    if (opened[1] === undefined) continue
    const attributes: Attribute[] = []
    attribute.lastIndex = tag.lastIndex
    for (let found = attribute.exec(html); found !== null; found = attribute.exec(html)) {
      const [, space = '', name = '', doubleQuoted, singleQuoted, unquoted = ''] = found
      const value = doubleQuoted ?? singleQuoted ?? unquoted
      tag.lastIndex = attribute.lastIndex
      attributes.push({
        name: name.toLowerCase(),
        value,
        start: found.index + space.length,
        end: tag.lastIndex,
      })
    }
    if (opened[1].toLowerCase() === 'img') yield attributes.filter(({ name }) => sourceNames.includes(name))
  }
}

/**
 * Returns the URL that an `<img>` shows, or an empty string. It tries `src`, `data-src` and `srcset` in turn,
 * because lazy-loading scripts put only a placeholder into `src`.
 */
function getShownUrl(attributes: readonly Attribute[]): string {
  const urls = sourceNames.map((wanted) => {
    const value = decodeEntities(attributes.find(({ name }) => name === wanted)?.value ?? '').trim()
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
  return new Set(listSources(fields).flatMap((src) => [toRemoteUrl(src)].filter((url) => url !== null)))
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
  const present = new Set<string | undefined>(before.images.map(({ src }) => src))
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
