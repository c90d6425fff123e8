import { html, raw } from 'hono/html'
import sanitizeHtml from 'sanitize-html'
import type { Html } from './layout.ts'

/** The HTML that product descriptions may contain. Other tags are stripped, leaving their text. */
const descriptionRules: sanitizeHtml.IOptions = {
  allowedTags:
    'p br ul ol li b strong i em u s h2 h3 h4 h5 h6 blockquote code pre table thead tbody tr th td a span div hr'.split(
      ' ',
    ),
  allowedAttributes: { a: ['href', 'title'], td: ['colspan', 'rowspan'], th: ['colspan', 'rowspan'] },
  allowedSchemes: ['http', 'https', 'mailto'],
  transformTags: {
    a: (tagName, attributes) => ({ tagName, attribs: { ...attributes, rel: 'noopener nofollow' } }),
  },
  nestingLimit: 30,
}

/** The maximum nesting depth of HTML in a product description. Parsing takes time quadratic in the depth. */
const openElementsMax = 512

class TooDeep extends Error {}

/** Returns a product description as sanitized HTML, or as plain text if it is nested too deeply. */
export function safeDescription(description: string): Html | string {
  let open = 0
  const onOpenTag = (): void => {
    open += 1
    if (open > openElementsMax) throw new TooDeep()
  }
  const onCloseTag = (): void => void (open -= 1)
  try {
    return raw(sanitizeHtml(description, { ...descriptionRules, onOpenTag, onCloseTag }))
  } catch (error) {
    if (error instanceof TooDeep) return description
    throw error
  }
}

/** Escapes text for HTML or XML that is built as a plain string. */
export function escapeHtml(text: string): string {
  return (html`${text}` as Awaited<Html>).toString()
}

/** Returns the path of a product's page in the storefront. */
export function productPath(handle: string): string {
  return `/products/${encodeURIComponent(handle)}`
}

/** Formats an ISO timestamp as `2026-12-24 18:00:00 UTC`. */
export function formatTime(iso: string): string {
  return iso.replace('T', ' ').replace(/\.\d+Z$|Z$/, ' UTC')
}

/** Returns a query string with its `?`, without empty values. Returns an empty string if no value is set. */
export function toQueryString(values: { [name: string]: string | undefined }): string {
  const entries = Object.entries(values).filter(
    (pair): pair is [string, string] => pair[1] !== undefined && pair[1] !== '',
  )
  return entries.length === 0 ? '' : `?${new URLSearchParams(entries).toString()}`
}
