/** Converts the Markdown that staff type to HTML. Only the HTML is stored, and pages sanitize it like any other. */

import { runInNewContext } from 'node:vm'
import { Marked } from 'marked'
import { escapeHtml } from './format.ts'
import { msg } from './i18n/admin.ts'

/** How long a conversion may block the event loop. `marked` does not guarantee linear time. */
const timeoutMs = 250

const looksLikeHtml = /<\/?[a-z][\w:-]*(\s[^<>]*|\/)?>|&([a-z][a-z\d]*|#\d+|#x[\da-f]+);/i

/** In `marked`, a tokenizer returns undefined to leave text as it is, and false to apply the standard rule. */
const off = (): undefined => undefined

/** GitHub Flavored Markdown, without the rules that would swallow or distort the text of somebody who does not know it. */
const markdown = new Marked({
  breaks: true,
  tokenizer: {
    code: off,
    def: off,
    html: off,
    tag: off,
    // As in "20*30*40 cm", "5~10 or 20~30", and the "(*)" of the EU's model withdrawal form.
    emStrong: (text, _masked, before = '') =>
      /^(\w\*[^*]|\(\*\))/.test(before + text.slice(0, 2)) ? undefined : false,
    del: (text) => (text.startsWith('~~') ? false : undefined),
  },
  renderer: {
    // The page has its own `h1`.
    heading({ depth, tokens }) {
      const tag = `h${Math.min(depth + 1, 6)}`
      return `<${tag}>${this.parser.parseInline(tokens)}</${tag}>\n`
    },
    link: ({ href, raw }) => (/^(https?:|mailto:|tel:|\/)/i.test(href) ? false : escapeHtml(raw)),
    // Pages show no inputs.
    checkbox: ({ checked }) => (checked ? '☑ ' : '☐ '),
  },
})

/** The error of a field whose text `markdownToHtml` gave up on. */
export const tooComplex = msg(
  'This text is too long or too deeply nested to format. Shorten it, or use HTML.',
)

/**
 * Returns the HTML to store for a typed text, or null if it is too complex. Text that has HTML in it is returned as it is, and
 * so is the `stored` text if it was not edited: the API and imports may have stored it without any tag.
 */
export function markdownToHtml(typed: string, stored = ''): string | null {
  // A form normalizes line ends.
  if (typed.trim() === stored.replaceAll(/\r\n?/g, '\n').trim()) return stored
  if (typed.trim() === '' || looksLikeHtml.test(typed)) return typed
  const convert = (): string => markdown.parse(typed.trimEnd(), { async: false }).trim()
  try {
    // Only a script's timeout can interrupt synchronous code.
    return runInNewContext('convert()', { convert }, { timeout: timeoutMs }) as string
  } catch (error) {
    const isTimeout = (error as NodeJS.ErrnoException).code === 'ERR_SCRIPT_EXECUTION_TIMEOUT'
    if (isTimeout || error instanceof RangeError) return null
    throw error
  }
}
