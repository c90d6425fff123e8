/**
 * The analyzer, which splits text into tokens and search terms. Both products and queries pass through it. It
 * takes linear time.
 */

import { normalize, toHiragana } from './characters.ts'
import { numberSource, toCanonicalNumber, unitSymbols } from './measures.ts'

/** A word, a number, or one character of a script without spaces. */
export type Token = {
  readonly kind: 'word' | 'number' | 'character'
  readonly text: string
  /**
   * `text` including an attached apostrophe part or inch mark: "levis" for "Levi's", and "55in" for `55"`.
   */
  readonly whole: string
  /** The offsets in the normalized text. */
  readonly start: number
  readonly end: number
  /** Whether the token forms one term with the token before it, as in "T-Shirt", "250 ml" and "160 x 230". */
  readonly isLinked: boolean
}

/** The maximum length of a search term. Longer terms are truncated. */
const termLengthMax = 48

/**
 * Scripts whose words are found as pairs of characters. Korean has spaces, but attaches particles and joins
 * nouns.
 */
const unspacedScripts = ['Han', 'Hiragana', 'Katakana', 'Hangul', 'Thai', 'Lao', 'Khmer', 'Myanmar'].map(
  (name) => String.raw`\p{sc=${name}}`,
)
const unspacedRun = unspacedScripts.map((script) => String.raw`${script}[${script}ー\p{M}]*`).join('|')
const letters = String.raw`[[\p{L}\p{N}\p{M}\p{Co}]--[0-9${unspacedScripts.join('')}]]+`
const tokenPattern = new RegExp(
  String.raw`(${numberSource})("|'')?|(${unspacedRun})|(?!\p{M})${letters}(?:'${letters})*`,
  'vy',
)
const characterPattern = /.\p{M}*/gu
const linkingSigns = new Set(['', '-', '.', '&', '_'])
const numberLinkingSigns = new Set(['/', '*'])

const isAsciiLetter = (code: number): boolean => code >= 0x61 && code <= 0x7a
const isAsciiDigit = (code: number): boolean => code >= 0x30 && code <= 0x39

/** Returns whether two adjacent tokens are a number and its unit. */
export function isMeasure(first: Token, second: Pick<Token, 'text'>): boolean {
  return first.kind === 'number' && unitSymbols.has(second.text)
}

/** Returns the term for two adjacent tokens, such as "tshirt", "250ml" or "160x230". */
export function joinTokens(first: Token, second: Token): string {
  const rest = first.kind === 'number' ? (unitSymbols.get(second.text) ?? second.text) : second.text
  const link = first.kind === 'number' && second.kind === 'number' ? 'x' : ''
  return (first.text + link + rest).slice(0, termLengthMax)
}

class Tokenizer {
  readonly tokens: Token[] = []
  readonly #text: string

  constructor(text: string) {
    this.#text = text
    for (let at = 0; at < text.length;) at = this.#read(at)
  }

  /** Reads the token at `start`, if there is one, and returns the offset after it. */
  #read(start: number): number {
    const text = this.#text
    let end = start
    while (isAsciiLetter(text.charCodeAt(end))) end += 1
    const next = end < text.length ? text.charCodeAt(end) : 0
    // Fast path: handle plain ASCII words, and the punctuation between them, without the regular expression,
    // which is several times slower.
    if (end > start && next < 0x80 && next !== 0x27) {
      this.#push('word', text.slice(start, end), start, end)
      return end
    }
    const mayBeNumber = isAsciiDigit(next === 0x2e ? text.charCodeAt(start + 1) : next)
    if (end === start && next < 0x80 && !mayBeNumber) return start + 1
    tokenPattern.lastIndex = start
    const match = tokenPattern.exec(text)
    // No token starts here, so skip one whole code point. If the next attempt began in the middle of a
    // surrogate pair, a regular expression with the flag `v` would step back to the pair's start.
    if (match === null) return start + (text.codePointAt(start)! > 0xffff ? 2 : 1)
    const [all, number, inchMark, run] = match
    if (number !== undefined) this.#pushNumber(number, inchMark !== undefined, start, start + all.length)
    else if (run !== undefined) this.#pushCharacters(run, start)
    else this.#pushWords(all, start)
    return start + all.length
  }

  #pushNumber(number: string, isInches: boolean, start: number, end: number): void {
    const text = toCanonicalNumber(number.slice(0, termLengthMax))
    const before = this.tokens.at(-2)
    const last = this.tokens.at(-1)
    const isAfterSize = before !== undefined && (before.kind === 'number' || unitSymbols.has(before.text))
    const isDimension = isAfterSize && last?.text === 'x' && start - last.end <= 1
    if (isDimension) this.tokens.pop()
    const isLinked = isDimension || this.#isLinked('number', text, start)
    this.tokens.push({ kind: 'number', text, whole: isInches ? `${text}in` : text, start, end, isLinked })
  }

  #pushCharacters(run: string, offset: number): void {
    for (const { 0: text, index } of toHiragana(run).matchAll(characterPattern)) {
      const start = offset + index
      const end = offset + index + text.length
      this.tokens.push({ kind: 'character', text, whole: text, start, end, isLinked: index > 0 })
    }
  }

  /**
   * Adds the words of a text that may contain apostrophes. A single letter next to an apostrophe is not a
   * word of its own: "l'eau" gives the word "eau".
   */
  #pushWords(text: string, start: number): void {
    const parts = text.split("'")
    const words = parts.filter((part) => part.length > 1)
    if (words.length <= 1) {
      const whole = parts.join('')
      return this.#push('word', words[0] ?? whole, start, start + text.length, whole)
    }
    let at = start
    for (const part of parts) {
      if (part.length > 1) this.#push('word', part, at, at + part.length)
      at += part.length + 1
    }
  }

  #push(kind: Token['kind'], word: string, start: number, end: number, attached = word): void {
    const text = word.length > termLengthMax ? word.slice(0, termLengthMax) : word
    const whole = attached === word ? text : attached.slice(0, termLengthMax)
    this.tokens.push({ kind, text, whole, start, end, isLinked: this.#isLinked(kind, text, start) })
  }

  #isLinked(kind: Token['kind'], text: string, start: number): boolean {
    const last = this.tokens.at(-1)
    if (last === undefined || last.kind === 'character' || start - last.end > 1) return false
    const sign = start === last.end ? '' : this.#text.charAt(last.end)
    if (sign === ' ') return last.kind === 'number' && (unitSymbols.has(text) || text.includes('/'))
    if (sign === "'") return kind === 'word'
    return linkingSigns.has(sign) || (kind === 'number' && last.kind === kind && numberLinkingSigns.has(sign))
  }
}

/** Splits a normalized text into tokens. */
export function tokenize(normalized: string): Token[] {
  return new Tokenizer(normalized).tokens
}

/**
 * Calls `visit` for each run of three or more linked words, such as "jack-o-lantern", with their joined text.
 */
export function visitChains(
  tokens: readonly Token[],
  visit: (term: string, first: number, last: number) => void,
): void {
  let first = 0
  for (let at = 1; at <= tokens.length; at += 1) {
    const token = tokens[at]
    if (token?.isLinked && token.kind === 'word' && tokens[at - 1]!.kind === 'word') continue
    if (at - first > 2) {
      const words = tokens.slice(first, at).map((token) => token.text)
      visit(words.join('').slice(0, termLengthMax), first, at - 1)
    }
    first = at
  }
}

/**
 * Calls `add` with each search term of a product's text: each token, and the joined form of linked tokens
 * ("tshirt" for "T-Shirt").
 *
 * In scripts without spaces, the terms are overlapping pairs of characters, plus the last character by
 * itself. With `joinsLetters`, "T Shirt" counts as "T-Shirt". `isWeak` marks a term that comes from the
 * fraction of a mixed number, such as "1/2" in "1 1/2".
 */
export function visitTerms(
  text: string,
  add: (term: string, isWeak?: boolean) => void,
  joinsLetters = false,
): void {
  const tokens = tokenize(normalize(text))
  for (let at = 0; at < tokens.length; at += 1) {
    const token = tokens[at]!
    const next = tokens[at + 1]
    const isLetter = joinsLetters && next?.kind === 'word' && /^[b-z]$/.test(token.text)
    const isWeak = token.isLinked && token.text.includes('/') && /^\d{1,2}$/.test(tokens[at - 1]!.text)
    if (next !== undefined && (next.isLinked || isLetter)) add(joinTokens(token, next), isWeak)
    if (token.kind !== 'character' || !next?.isLinked || next.kind !== 'character') add(token.text, isWeak)
    if (token.whole !== token.text) add(token.whole, isWeak)
  }
  visitChains(tokens, (term) => add(term))
}
