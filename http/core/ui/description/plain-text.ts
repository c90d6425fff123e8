import { blockElements, parseMarkup } from '#util/html.ts'

/** The length at which search engines truncate a meta description. */
const metaDescriptionLengthMax = 160
const digits: Readonly<Record<string, string>> = { sup: '⁰¹²³⁴⁵⁶⁷⁸⁹', sub: '₀₁₂₃₄₅₆₇₈₉' }

/** Converts HTML to one line of text, and truncates it after a word. */
export function plainText(markup: string, lengthMax = metaDescriptionLengthMax): string {
  let text = ''
  let shifted: string | undefined
  const separate = (name: string): void => {
    if (blockElements.has(name) || name === 'br' || name === 'img') text += ' '
  }
  parseMarkup(markup, {
    open(name) {
      separate(name)
      if (Object.hasOwn(digits, name)) shifted = digits[name]
    },
    close(name) {
      separate(name)
      if (Object.hasOwn(digits, name)) shifted = undefined
    },
    text(part) {
      text += shifted === undefined ? part : part.replace(/\d/g, (digit) => shifted?.[Number(digit)] ?? digit)
    },
  })
  const line = text.replace(/\s+/g, ' ').trim()
  if (line.length <= lengthMax) return line
  const cut = line.slice(0, lengthMax)
  return `${cut.slice(0, Math.max(cut.lastIndexOf(' '), lengthMax / 2)).replace(/\p{Cs}$/u, '')}…`
}
