/**
 * Converts the Markdown that staff type to HTML. Only the HTML is stored, and pages sanitize it like any
 * other.
 */

import MarkdownIt, { type StateCore, type StateInline } from 'markdown-it'
import { msg } from './i18n/admin.ts'

/** The limits of a text. A conversion takes linear time, so they bound how long it blocks the event loop. */
const lengthMax = 100_000
const linesMax = 5_000
/** The deepest nesting of lists and quotes. The parser would drop what lies beyond its own limit of 100. */
const levelMax = 50

const looksLikeHtml = /<\/?[a-z][\w:-]*(\s[^<>]*|\/)?>|&([a-z][a-z\d]*|#\d+|#x[\da-f]+);/i

/** What follows `www.` in a link without a scheme. Punctuation at its end belongs to the sentence. */
const hostAndPath = /[\w-]+\.[\w.-]*\w(\/([^\s<]*[^\s<.,:;!?)])?)?/y

/**
 * A parser rule that treats an asterisk as text, not as emphasis, in "20*30*40 cm" and in "(*)". The EU's
 * model withdrawal form uses the latter as a footnote mark.
 */
function keepAsterisk(state: StateInline, isSilent: boolean): boolean {
  const { src, pos } = state
  if (pos === 0 || !/^(\w\*\w|\(\*\))/.test(src.slice(pos - 1, pos + 2))) return false
  if (!isSilent) state.pending += '*'
  state.pos += 1
  return true
}

function adaptToPages({ tokens }: StateCore): void {
  for (const [index, token] of tokens.entries()) {
    // Demote each heading by one level, because the page has its own `h1`.
    if (token.type.startsWith('heading_')) token.tag = `h${Math.min(Number(token.tag[1]) + 1, 6)}`
    // Render a task list's checkboxes as characters, because the sanitizer removes `input` elements.
    if (token.type === 'inline' && tokens[index - 2]?.type === 'list_item_open')
      token.content = token.content.replace(/^\[ \] /, '☐ ').replace(/^\[x\] /i, '☑ ')
  }
}

/**
 * The parser: GitHub Flavored Markdown without indented code blocks and link references. Those two rules
 * would swallow or distort the text of somebody who does not know Markdown.
 */
const markdown = new MarkdownIt({ breaks: true, linkify: true }).disable(['code', 'reference'])
markdown.validateLink = (url) => /^(https?:|mailto:|tel:|\/)/i.test(url)
markdown.inline.ruler.before('emphasis', 'asterisk', keepAsterisk)
markdown.core.ruler.after('block', 'pages', adaptToPages)
markdown.renderer.rules['softbreak'] = () => '<br>'
markdown.renderer.rules['s_open'] = () => '<del>'
markdown.renderer.rules['s_close'] = () => '</del>'
markdown.linkify.add('www.', {
  validate(text, position) {
    hostAndPath.lastIndex = position
    return hostAndPath.exec(text)?.[0].length ?? 0
  },
  normalize: (match) => void (match.url = `http://${match.url}`),
})

/** The field error to show when `markdownToHtml` returns null. */
export const tooComplex = msg(
  'This text is too long or too deeply nested to format. Shorten it, or use HTML.',
)

/**
 * Converts typed Markdown to the HTML to store. Returns null if the text is too long or too deeply nested.
 *
 * Text that already contains HTML is returned unchanged. So is the `stored` text if it was not edited,
 * because the API or an import may have stored plain text that is not meant as Markdown.
 */
export function markdownToHtml(typed: string, stored = ''): string | null {
  // Ignore line endings when comparing with the stored text, because submitting a form normalizes them.
  if (typed.trim() === stored.replaceAll(/\r\n?/g, '\n').trim()) return stored
  if (typed.trim() === '' || looksLikeHtml.test(typed)) return typed
  if (typed.length > lengthMax || typed.split(/\r\n?|\n/).length > linesMax) return null
  const tokens = markdown.parse(typed.trimEnd(), {})
  if (tokens.some(({ level }) => level > levelMax)) return null
  return markdown.renderer.render(tokens, markdown.options, {}).trim()
}
