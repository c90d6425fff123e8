/** The columns with a product's URL or slug in the old shop, which export plugins add. */

import type { FileKind } from '#features/imports/schemas.ts'
import { addFirstSlash, parseSourcePath } from '#features/redirects/input.ts'
import { toCanonicalPath, urlLengthMax } from '#features/redirects/node/redirect.ts'
import { findProductSlug } from '#features/redirects/standard-urls.ts'
import type { Column, Header, Row } from '#http/core/csv/table.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { isSoukError } from '#util/errors.ts'
import type { Handle } from '#util/ids.ts'

/** Most languages keep these words, as in `Benutzerdefinierte URI`. */
const urlWord = /(?:^|[^a-z])(?:uri|permalink|permalien|enlace permanente|link permanente)(?![a-z])/i
const slugWord = /(?:^|[^a-z])(?:slug|titelform|ярлык)(?![a-z])/i
/** A title that names one of these is about something else than the product. */
const otherSubject = /\d|[ck]at[eé]g|tags?\b|brand|parent|imag|bild|attribu|author|tax/i

/** Returns the fields of the old URL and the old slug, with the titles that they may have in a file. */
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

/** Reads where the old shop had each product. */
export class OldUrlReader {
  readonly #url: Column
  readonly #slug: Column
  /** Whether the slug is today's. Custom fields such as `_wp_old_slug` hold an earlier one. */
  readonly #isSlugCurrent: boolean
  readonly #ignore: (column: Column) => void

  constructor(header: Header, kind: FileKind, ignore: (column: Column) => void) {
    const { oldUrl, oldSlug } = listOldUrlFields(header, kind)
    this.#url = header.keepFirst(...oldUrl.titles)
    this.#slug = header.keepFirst(...oldSlug.titles)
    this.#isSlugCurrent = !/_wp_(?:old|desired)/.test(header.describe(this.#slug))
    this.#ignore = ignore
  }

  #readPath(row: Row, column: Column): string[] {
    const text = row.text(column)
    if (!text) return []
    try {
      if (text.length <= urlLengthMax) return [parseSourcePath(addFirstSlash(text))]
    } catch (error) {
      if (!isSoukError(error)) throw error
    }
    this.#ignore(column)
    return []
  }

  /**
   * Returns the canonical paths that need a redirect to a product. `guesses` count only if the file has no
   * slug for it. `isTaken` tells the handles of the shop and of the file.
   */
  read(row: Row, handle: Handle, guesses: readonly string[], isTaken: (handle: Handle) => boolean): string[] {
    const own = toCanonicalPath(`/${encodeURIComponent(handle)}`).slice(1)
    const slugs = this.#readPath(row, this.#slug)
    // `/products/SLUG` serves every translation of `/product/`, unless another product has that handle.
    const fromSlug = (path: string): string[] =>
      /^\/[^/?]+$/.test(path) ? [`/${isTaken(path.slice(1) as Handle) ? 'product' : 'products'}${path}`] : []
    const paths = [
      ...this.#readPath(row, this.#url).flatMap((path) => [path, ...fromSlug(path)]),
      ...slugs.map((path) => fromSlug(path)[0] ?? path),
      ...guesses.filter((path) => slugs.length === 0 || !this.#isSlugCurrent || path.includes('?')),
    ]
    return [...new Set(paths)].filter((path) => findProductSlug(path) !== own && path.length <= urlLengthMax)
  }
}
