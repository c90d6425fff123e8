/**
 * Reads the columns that hold a product's URL or slug in the previous shop. Export plugins add these columns,
 * and the import turns them into redirects.
 */

import type { FileKind } from '#features/imports/schemas.ts'
import { addFirstSlash, parseSourcePath } from '#features/redirects/input.ts'
import { toCanonicalPath, urlLengthMax } from '#features/redirects/node/redirect.ts'
import { findProductSlug } from '#features/redirects/standard-urls.ts'
import type { Column, Header, Row } from '#http/core/csv/table.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import type { Handle } from '#util/ids.ts'

/**
 * Matches the title of a URL column. Most translations retain one of these words, such as the German
 * `Benutzerdefinierte URI`.
 */
const urlWord = /(?:^|[^a-z])(?:uri|permalink|permalien|enlace permanente|link permanente)(?![a-z])/i
const slugWord = /(?:^|[^a-z])(?:slug|titelform|ярлык)(?![a-z])/i
/**
 * Matches column titles that refer to something other than the product itself, such as "Category slug" or
 * "Image permalink".
 */
const otherSubject = /\d|[ck]at[eé]g|tags?\b|brand|parent|imag|bild|attribu|author|tax/i

/**
 * Returns the two import fields for a product's URL and slug in the previous shop. Each has a label and the
 * column titles by which it is recognized.
 */
export function listOldUrlFields(header?: Header, kind?: FileKind) {
  const match = (word: RegExp): string[] =>
    (header?.titles ?? []).filter((title) => word.test(title) && !otherSubject.test(title))
  const handles = kind === 'woocommerce' ? ['Handle'] : []
  return {
    oldUrl: {
      label: msg('URL in the old shop'),
      titles: ['Old URL', ...match(urlWord), 'Product URL', 'URL'],
    },
    oldSlug: {
      label: msg('Slug in the old shop'),
      titles: ['Old slug', 'Slug', 'post_name', ...match(slugWord), 'url_key', ...handles],
    },
  }
}

/** Returns a function that reads the URL paths at which the previous shop served each product. */
export function createOldUrlReader(
  header: Header,
  kind: FileKind,
  ignore: (row: Row, column: Column) => void,
) {
  const { oldUrl, oldSlug } = listOldUrlFields(header, kind)
  const urlColumn = header.keepFirst(oldUrl.titles)
  const slugColumn = header.keepFirst(oldSlug.titles)
  // Custom fields such as `_wp_old_slug` hold an earlier slug, and not the product's latest.
  const isSlugCurrent = !/_wp_(?:old|desired)/.test(header.describe(slugColumn))

  const readPath = (row: Row, column: Column): string[] => {
    const text = row.text(column)
    if (!text) return []
    try {
      if (text.length <= urlLengthMax) return [parseSourcePath(addFirstSlash(text))]
    } catch (error) {
      rethrowUnexpected(error)
    }
    ignore(row, column)
    return []
  }

  /**
   * Returns the normalized paths that need a redirect to the product `handle`.
   * @param guesses Paths derived from the product's name or id. Those derived from the name are used only if
   * the file has no current slug for the product.
   * @param isTaken Returns whether a product in the shop or in the file has a given handle.
   */
  return (
    row: Row,
    handle: Handle,
    guesses: readonly string[],
    isTaken: (handle: Handle) => boolean,
  ): string[] => {
    const own = toCanonicalPath(`/${encodeURIComponent(handle)}`).slice(1)
    const slugs = readPath(row, slugColumn)
    // Store the redirect for a slug under `/products/SLUG`. `/product/SLUG` and its translations, such as
    // `/produkt/SLUG`, all resolve to that path, so one redirect covers them all. If the slug is already a
    // product's handle, that path is in use, so store `/product/SLUG` instead.
    const fromSlug = (path: string): string[] =>
      /^\/[^/?]+$/.test(path) ? [`/${isTaken(path.slice(1) as Handle) ? 'product' : 'products'}${path}`] : []
    const paths = [
      ...readPath(row, urlColumn).flatMap((path) => [path, ...fromSlug(path)]),
      ...slugs.map((path) => fromSlug(path)[0] ?? path),
      ...guesses.filter((path) => slugs.length === 0 || !isSlugCurrent || path.includes('?')),
    ]
    return [...new Set(paths)].filter((path) => findProductSlug(path) !== own && path.length <= urlLengthMax)
  }
}
