import { html } from 'hono/html'
import type { HtmlEscapedString } from 'hono/utils/html'
import { normalizeUnicode } from '../../../node/util/unicode.ts'

/** Escapes text for HTML or XML that is built as a plain string. */
export function escapeHtml(text: string): string {
  return (html`${text}` as HtmlEscapedString).toString()
}

/** Returns a query string with its `?`, without empty values. Returns an empty string if no value is set. */
export function toQueryString(values: { [name: string]: string | undefined }): string {
  const entries = Object.entries(values).filter(
    (pair): pair is [string, string] => pair[1] !== undefined && pair[1] !== '',
  )
  return entries.length === 0 ? '' : `?${new URLSearchParams(entries).toString()}`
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
