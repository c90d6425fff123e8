/**
 * Rewrites the HTML produced by rich-text editors to the elements and classes that the storefront supports.
 * This is not a sanitizer.
 */

import { escapeHtml } from '#http/core/ui/format.ts'
import {
  blockElements,
  mediaElements,
  parseMarkup,
  parseStyle,
  toNames,
  type Attributes,
} from '#util/html.ts'
import { findImageSource, findMediaUrl, toImageAttributes } from './media.ts'

/** The elements that the storefront allows in a merchant's HTML. */
export const shownElements = toNames(
  'p div br hr h2 h3 h4 h5 h6 blockquote pre ul ol li dl dt dd figure figcaption details summary img',
  'table caption thead tbody tfoot tr th td',
  'a span b strong i em u s del ins mark sub sup small code kbd samp var q cite abbr bdi wbr ruby rt rp',
)
/** The elements of `shownElements` without a closing tag. */
export const voidElements = toNames('br hr img wbr')
/**
 * Elements that are replaced by a supported equivalent. `h1` becomes `h2`, because the page has its own `h1`.
 */
const replacements = new Map(Object.entries({ h1: 'h2', strike: 's', tt: 'code', menu: 'ul', font: 'span' }))
/** The attributes that are kept as they are, by element. */
export const keptAttributes: { readonly [element: string]: readonly string[] } = {
  '*': ['lang', 'dir', 'title'],
  a: ['href'],
  ol: ['start', 'reversed', 'type'],
  li: ['value'],
  td: ['colspan', 'rowspan'],
  th: ['colspan', 'rowspan', 'scope'],
  details: ['open'],
}

/**
 * The classes that stand in for inline styles, which the CSP forbids. Colors and fonts are left to the shop's
 * theme.
 */
const formats: readonly (readonly [className: string, property: string, value: RegExp])[] = [
  ['text-bold', 'font-weight', /^(bold|[6-9]00)/],
  ['text-regular', 'font-weight', /^(normal|[1-4]00)$/],
  ['text-italic', 'font-style', /^(italic|oblique)/],
  ['text-underline', 'text-decoration', /underline/],
  ['text-struck', 'text-decoration', /line-through/],
  ['text-sup', 'vertical-align', /^super$/],
  ['text-sub', 'vertical-align', /^sub$/],
  ['text-left', 'text-align', /^left$/],
  ['text-center', 'text-align', /^center$/],
  ['text-right', 'text-align', /^right$/],
  ['text-justify', 'text-align', /^justify$/],
]
/** The class of the element in which a wide table scrolls. */
const scrollerClass = 'overflow-auto'
/** The classes that `rewriteMarkup` writes. */
export const shownClasses = [...formats.map(([className]) => className), scrollerClass]

function toClasses(name: string, attributes: Attributes): string {
  const style = new Map(parseStyle(attributes))
  // Detect the alignment in each form that editors write: an `align` attribute or a `center` element (older
  // editors), or a class (Quill and WordPress).
  const aligned = /align-?(left|center|right|justify)\b/.exec(attributes['class'] ?? '')?.[1]
  const alignment = name === 'center' ? name : (attributes['align']?.toLowerCase() ?? aligned)
  if (alignment !== undefined && name !== 'table' && !style.has('text-align'))
    style.set('text-align', alignment)
  const read = (property: string): string => style.get(`${property}-line`) ?? style.get(property) ?? ''
  const found = formats.filter(([, property, value]) => value.test(read(property)))
  return found.map(([className]) => className).join(' ')
}

function formatTag(name: string, attributes: Attributes): string {
  const pairs = Object.entries(attributes).map(([key, value]) =>
    value === undefined ? '' : ` ${key}="${escapeHtml(value)}"`,
  )
  return `<${name}${pairs.join('')}>`
}

/**
 * Returns the markup that opens and closes an element. For an unsupported element, the tags are dropped and
 * the content remains.
 */
function rewriteElement(name: string, given: Attributes): readonly [start: string, end: string] {
  const shown =
    replacements.get(name) ?? (shownElements.has(name) ? name : blockElements.has(name) ? 'div' : null)
  if (shown === null) return name === 'button' || name === 'label' ? [' ', ' '] : ['', '']
  const keptNames = [...(keptAttributes['*'] ?? []), ...(keptAttributes[shown] ?? [])]
  const attributes = {
    ...Object.fromEntries(keptNames.map((key) => [key, given[key]])),
    class: toClasses(name, given) || undefined,
  }
  if (shown === 'img') {
    const src = findImageSource(given)
    if (src === null) return [` ${escapeHtml(given['alt'] ?? '')} `, '']
    return [formatTag(shown, { ...attributes, ...toImageAttributes(src, given) }), '']
  }
  const start = formatTag(shown, attributes)
  // Wrap a table in a scrollable container. `tabindex` lets keyboard users focus and scroll it.
  if (shown === 'table') return [`<div class="${scrollerClass}" tabindex="0">${start}`, '</table></div>']
  return [start, voidElements.has(shown) ? '' : `</${shown}>`]
}

function formatMediaLink(url: URL, title = ''): string {
  const label =
    title.trim() || `${url.hostname.replace(/^www\./, '')}${url.pathname}${url.search}`.slice(0, 80)
  return ` ${formatTag('a', { href: url.href })}${escapeHtml(label)}</a> `
}

class Rewriter {
  output = ''
  readonly #keepsLines: boolean
  readonly #ends: string[] = []
  #blockDepth = 0
  /**
   * The number of line breaks that are pending since the last content was written. Null at the start of a
   * block, where line breaks are dropped.
   */
  #lineBreaks: number | null = null
  /**
   * How many media elements are open. `#hasMediaLink` says whether a link was already written for the
   * outermost one.
   */
  #mediaDepth = 0
  #hasMediaLink = false

  constructor(keepsLines: boolean) {
    this.#keepsLines = keepsLines
  }

  open(name: string, attributes: Attributes): void {
    if (mediaElements.has(name)) this.#mediaDepth += 1
    const [start, end] =
      this.#mediaDepth > 0 ? [this.#linkMedia(attributes), ''] : rewriteElement(name, attributes)
    this.#ends.push(end)
    if (blockElements.has(name)) {
      this.#blockDepth += 1
      this.#lineBreaks = null
      this.output += start
    } else this.#writeInline(start)
  }

  close(name: string): void {
    this.output += this.#ends.pop() ?? ''
    if (mediaElements.has(name)) this.#mediaDepth -= 1
    if (this.#mediaDepth === 0) this.#hasMediaLink = false
    if (!blockElements.has(name)) return
    this.#blockDepth -= 1
    this.#lineBreaks = null
  }

  text(text: string): void {
    const lines = this.#keepsLines && this.#blockDepth === 0 ? text.split(/\r\n?|\n/) : [text]
    for (const [index, line] of lines.entries()) {
      if (index > 0 && this.#lineBreaks !== null) this.#lineBreaks += 1
      this.#writeInline(escapeHtml(line))
    }
  }

  /**
   * Returns a link to a media element's file, at most once per outermost element. A `video` may name its file
   * in its own attributes or in several `source` children.
   */
  #linkMedia(attributes: Attributes): string {
    const url = this.#hasMediaLink ? null : findMediaUrl(attributes)
    if (url === null) return ''
    this.#hasMediaLink = true
    return formatMediaLink(url, attributes['title'])
  }

  #writeInline(markup: string): void {
    if (markup.trim() !== '') {
      this.output += '<br>'.repeat(Math.min(this.#lineBreaks ?? 0, 2))
      this.#lineBreaks = 0
    }
    this.output += markup
  }
}

/** Returns the rewritten markup, or null if it is nested too deeply. Embedded media become links. */
export function rewriteMarkup(markup: string): string | null {
  // If the markup has no `p`, `br` or `div`, convert its newlines to line breaks. Plain text and WordPress
  // mark lines and paragraphs with newlines only.
  const rewriter = new Rewriter(!/<(p|br|div)[\s/>]/i.test(markup))
  return parseMarkup(markup, rewriter) ? rewriter.output : null
}
