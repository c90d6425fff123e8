/** Decodes text in the form in which WordPress stores it and WooCommerce exports it. */

import { DomUtils, parseDocument, Parser } from 'htmlparser2'
import { blockElements, parseMarkup, toNames } from '#util/html.ts'

/** The elements that WordPress puts into no paragraph. `!--` stands for a comment. */
const blocks = blockElements.union(toNames('style script !--'))

/**
 * Decodes the entities with which WordPress stores names. Anything else is plain text, even "<" or "&copy".
 */
export function decodeName(text: string): string {
  const decode = (entity: string): string => DomUtils.textContent(parseDocument(entity))
  return text.replaceAll('&nbsp;', ' ').replaceAll(/&#?\w+;/g, decode)
}

/** Splits a list at its commas. A comma inside an item is written `\,`. */
export function splitList(text: string): string[] {
  const items = text.split(/(?<!\\),/).map((item) => item.replaceAll('\\,', ',').trim())
  return items.filter((item) => item !== '')
}

/** Restores the line breaks of a description, which the export writes as `\n`. */
export function unescapeLines(text: string): string {
  return text.replace(/\\\\n|\r?\n?\\n|\r\n?/g, (found) => (found === '\\\\n' ? '\\n' : '\n')).trim()
}

/** A tag with its `name`, or else a line of text or a run of line breaks. */
type Piece = { readonly name?: string; readonly html: string }

/** Splits markup into pieces, which keep their spelling. A line break inside a tag becomes a space. */
function splitMarkup(markup: string): Piece[] {
  const pieces: Piece[] = []
  let end = 0
  const take = (): string => markup.slice(end, (end = parser.endIndex + 1))
  const addTag = (name: string) => pieces.push({ name, html: take().replaceAll('\n', ' ') })
  const parser = new Parser({
    onopentag: addTag,
    onclosetag: (name, isImplied) => isImplied || addTag(name),
    oncomment: () => addTag('!--'),
    ontext() {
      for (const html of take().match(/\n+|[^\n]+/g) ?? []) pieces.push({ html })
    },
  })
  parser.end(markup)
  // The parser reports no tag that the end of the text cuts off.
  return [...pieces, { html: markup.slice(end) }]
}

/**
 * Turns empty lines into paragraphs and other line breaks into `<br>`, as WordPress does when it shows a
 * text. Markup that is nested too deeply to be shown stays as it is.
 */
export function addParagraphs(text: string): string {
  if (!parseMarkup(text, {})) return text
  const lines = text.split('\n').map((line) => line.trim())
  const pieces = splitMarkup(lines.join('\n'))
  const isBlock = (at: number): boolean => blocks.has(pieces[at]?.name ?? '')
  const isGap = (at: number): boolean => pieces[at]?.html.startsWith('\n\n') ?? true
  let result = ''
  let closing = ''
  for (const [at, { html }] of pieces.entries())
    if (isBlock(at) || isGap(at)) {
      result += closing + (isGap(at) ? '\n' : html)
      closing = ''
    } else if (isGap(at - 1)) {
      result += `<p>${html}`
      closing = '</p>'
    } else {
      const needsBreak =
        html === '\n' && !isBlock(at - 1) && !isBlock(at + 1) && pieces[at - 1]!.name !== 'br'
      result += needsBreak ? '<br>\n' : html
    }
  return result + closing
}
