/**
 * Parses a merchant's HTML into a stream of parser events. Pages, plain text, the search and import warnings
 * all use it, so they agree on what the HTML contains.
 */

import { Parser } from 'htmlparser2'

/** The attributes of an element, with entities decoded. */
export type Attributes = Readonly<Record<string, string | undefined>>
type Visitor = {
  readonly open?: (name: string, attributes: Attributes) => void
  readonly close?: (name: string) => void
  readonly text?: (text: string) => void
}

/** Returns the set of the element names in a space-separated list. */
export const toNames = (...lists: readonly string[]): ReadonlySet<string> =>
  new Set(lists.join(' ').split(' '))

/** Elements that begin a new line. */
export const blockElements = toNames(
  'p div h1 h2 h3 h4 h5 h6 blockquote pre hr ul ol li dl dt dd figure figcaption details summary',
  'table caption thead tbody tfoot tr th td',
  'address article aside center fieldset footer form header hgroup legend main menu nav section',
)
/** Elements whose content is code, metadata or a fallback, and not text for the reader. */
const opaqueElements = toNames(
  'script style title template textarea select datalist svg canvas iframe noembed noframes xmp',
)
/** Elements that play or embed a file. Their text is a fallback for old browsers. */
export const mediaElements = toNames('iframe video audio object embed')

/** The maximum nesting depth. Parsing takes time quadratic in the depth. */
export const depthMax = 512

class TooDeep extends Error {}

/** Returns the declarations of an element's `style` attribute, in lower case. */
export function parseStyle({ style = '' }: Attributes): ReadonlyMap<string, string> {
  const declarations = style.toLowerCase().split(';')
  return new Map(
    declarations.map((declaration) => {
      const [property = '', value = ''] = declaration.split(/[:!]/, 2)
      return [property.trim(), value.trim()]
    }),
  )
}

function isHidden(attributes: Attributes): boolean {
  if (attributes['hidden'] !== undefined) return true
  return /none/i.test(attributes['style'] ?? '') && parseStyle(attributes).get('display') === 'none'
}

/**
 * Parses `markup`, and calls `visitor` for the elements and text that a browser would show. Every `open` call
 * is matched by a `close` call. Returns false, and stops early, if the markup is nested deeper than
 * `depthMax`.
 */
export function parseMarkup(markup: string, visitor: Visitor): boolean {
  const open: { readonly isVisited: boolean; readonly showsContent: boolean; readonly showsText: boolean }[] =
    []
  let isInTag = false
  const parser = new Parser({
    onopentagname: () => void (isInTag = true),
    onopentag(name, attributes) {
      isInTag = false
      if (open.length === depthMax) throw new TooDeep()
      const { showsContent: isShown = true, showsText = true } = open.at(-1) ?? {}
      const isVisited = isShown && !isHidden(attributes)
      const showsContent = isVisited && !opaqueElements.has(name)
      open.push({ isVisited, showsContent, showsText: showsContent && showsText && !mediaElements.has(name) })
      if (isVisited) visitor.open?.(name, attributes)
    },
    onclosetag(name) {
      // Ignore the close event for a tag that is cut off by the end of the input. The parser closes such a
      // tag although it never reported it as open.
      if (isInTag) isInTag = false
      else if (open.pop()?.isVisited) visitor.close?.(name)
    },
    ontext(text) {
      if (open.at(-1)?.showsText !== false) visitor.text?.(text)
    },
  })
  try {
    parser.end(markup)
    return true
  } catch (error) {
    if (error instanceof TooDeep) return false
    throw error
  }
}

/** An attribute of a tag: its name in lower case, its value, and where it starts and ends in the HTML. */
export type Attribute = {
  readonly name: string
  readonly value: string
  readonly start: number
  readonly end: number
}

/** A parser that keeps no stack of open elements, so that its time is linear however deep they are nested. */
class FlatParser extends Parser {
  protected override isVoidElement(): boolean {
    return true
  }
}

/** Returns the attributes with the given `names` of each `tag` in `markup`, whether it is shown or not. */
export function findTags(markup: string, tag: string, names: readonly string[]): Attribute[][] {
  const tags: Attribute[][] = []
  let attributes: Attribute[] = []
  const parser: Parser = new FlatParser({
    onattribute(name, value) {
      if (names.includes(name))
        attributes.push({ name, value, start: parser.startIndex, end: parser.endIndex })
    },
    onopentag(name) {
      if (name === tag) tags.push(attributes)
      attributes = []
    },
  })
  parser.end(markup)
  return tags
}
