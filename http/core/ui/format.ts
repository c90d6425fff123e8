import { html } from 'hono/html'
import type { HtmlEscapedString } from 'hono/utils/html'
import type { Collection } from '../../../node/shop/collections/collection.ts'
import type { ContentPage } from '../../../node/shop/content/content-page.ts'
import { normalizeUnicode } from '../../../node/util/unicode.ts'

/** Escapes text for HTML or XML that is built as a plain string. */
export function escapeHtml(text: string): string {
  return (html`${text}` as HtmlEscapedString).toString()
}

/** Returns the path of a product's page in the storefront. */
export function productPath(handle: string): string {
  return `/products/${encodeURIComponent(handle)}`
}

/** Returns a query string with its `?`, without empty values. Returns an empty string if no value is set. */
export function toQueryString(values: { [name: string]: string | undefined }): string {
  const entries = Object.entries(values).filter(
    (pair): pair is [string, string] => pair[1] !== undefined && pair[1] !== '',
  )
  return entries.length === 0 ? '' : `?${new URLSearchParams(entries).toString()}`
}

/** Returns the storefront path of a collection. */
export function collectionPath({ handle }: Pick<Collection, 'handle'>): string {
  return `/collections/${encodeURIComponent(handle)}`
}

/** Converts a title to a URL slug. */
export function slugify(title: string): string {
  return normalizeUnicode(title, 'NFKD')
    .replace(/\p{M}/gu, '')
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]+/gu, '-')
    .replace(/^-|-$/g, '')
    .slice(0, 100)
}

/** Returns the storefront path of a content page. */
export function contentPageHref({ name }: Pick<ContentPage, 'name'>): string {
  return `/pages/${encodeURIComponent(name)}`
}
