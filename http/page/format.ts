/** Times, descriptions and query strings on pages. */
import { createRequire } from 'node:module'
import { raw } from 'hono/html'
import type sanitizeHtml from 'sanitize-html'
import type { Html } from './layout.ts'

const load = createRequire(import.meta.url)

/** The library is loaded at its first use, so that a node starts without its many files. */
export function sanitize(text: string, rules: sanitizeHtml.IOptions): string {
  return (load('sanitize-html') as typeof sanitizeHtml)(text, rules)
}

/** Other tags are removed, and their text stays. */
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

/** Elements inside each other. Browsers allow as many, and the parser searches all of them at each end tag. */
const openElementsMax = 512

class TooDeep extends Error {}

/** The description as safe HTML. One that is nested too deeply is shown as plain text. */
export function safeDescription(description: string): Html | string {
  let open = 0
  const onOpenTag = (): void => {
    open += 1
    if (open > openElementsMax) throw new TooDeep()
  }
  const onCloseTag = (): void => void (open -= 1)
  try {
    return raw(sanitize(description, { ...descriptionRules, onOpenTag, onCloseTag }))
  } catch (error) {
    if (error instanceof TooDeep) return description
    throw error
  }
}

export function timeText(iso: string): string {
  return iso.replace('T', ' ').replace(/\.\d+Z$|Z$/, ' UTC')
}

/** The query string of the values that are set. */
export function queryText(values: { [name: string]: string | undefined }): string {
  const kept = Object.entries(values).filter(
    (pair): pair is [string, string] => pair[1] !== undefined && pair[1] !== '',
  )
  return kept.length === 0 ? '' : `?${new URLSearchParams(kept).toString()}`
}
