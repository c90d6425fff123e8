/** Parses a search query into terms. The result does not depend on the node's locale. */

import { stemmer as english } from '@orama/stemmers/english'
import { stemmer as german } from '@orama/stemmers/german'
import { normalizeText } from '../normalize.ts'
import type { Synonyms } from '../synonyms.ts'

/** Maximum words in a search query. Further words are ignored, to bound the cost. */
const wordsMax = 12
const wordLengthMax = 64
const queryLengthMax = wordsMax * (wordLengthMax + 1)
/** Words of at least this length also match as prefixes, so "lamp red" finds red lamps. */
const prefixLengthMin = 3
/**
 * Minimum length at which a query's last word matches as a prefix. Lower than for other words, because the shopper may
 * still be typing it.
 */
const lastPrefixLengthMin = 2
/** The token characters of SQLite's unicode61 tokenizer: letters, digits, marks and private use. */
const wordPattern = /[\p{L}\p{N}\p{M}\p{Co}]+/gu

/** Minimum length of a query word for its inflections, such as the plural, to match too. */
const inflectedLengthMin = 3
const stemmers = [english, german]
/** Inflectional suffixes of English and German nouns, adjectives and verbs. */
const endings = ['', 's', 'es', 'e', 'y', 'ies', 'n', 'en', 'er', 'ern', 'em', 'ing', 'ed'] as const

/** Irregular plurals: knives, shelves, women. */
const irregular = [
  [/ves$/, 'f'],
  [/ves$/, 'fe'],
  [/fe?$/, 'ves'],
  [/men$/, 'man'],
  [/man$/, 'men'],
] as const
/** Strips the "'s" of "women's". */
const possessive = /['’]s(?![\p{L}\p{N}])/gu

/** A word of a search query. */
export type QueryWord = {
  /** The word as typed. `normalized` is lowercase and has no accents. */
  readonly typed: string
  readonly normalized: string
  /** The word and its inflections, such as the plural. */
  readonly forms: readonly string[]
  /** True if the word also matches as a prefix. */
  readonly isPrefix: boolean
}

/** A search term. It matches if all words of any one alternative match. Synonyms add alternatives. */
export type Term = { readonly alternatives: readonly (readonly QueryWord[])[] }

/** Splits a text into words, as the full-text index does. */
export function tokenize(text: string): string[] {
  return text.match(wordPattern) ?? []
}

/** Returns the inflections of a word: every stem-plus-suffix that stems to the same root, and irregular plurals. */
function expandInflections(word: string): string[] {
  const forms = new Set([word])
  if (word.includes('ß')) forms.add(word.replaceAll('ß', 'ss'))
  if (word.includes('ss')) forms.add(word.replaceAll('ss', 'ß'))
  if (word.length < inflectedLengthMin || !/^[a-z]+$/.test(word)) return [...forms]
  for (const stemmer of stemmers) {
    const stem = stemmer(word)
    // Add the stem directly. The loop below would miss "lens" for "lenses", because "lens" has a different stem.
    forms.add(stem)
    // A stem may end in an "i" that is not in every form: "berries" stems to "berri".
    for (const root of new Set([stem, stem.replace(/i$/, '')]))
      for (const ending of endings) if (stemmer(root + ending) === stem) forms.add(root + ending)
  }
  for (const [ending, other] of irregular) if (ending.test(word)) forms.add(word.replace(ending, other))
  return [...forms].filter((form) => form.length >= inflectedLengthMin)
}

function toQueryWord(typed: string, isLast: boolean): QueryWord {
  const word = normalizeText(typed)
  const isPrefix = word.length >= (isLast ? lastPrefixLengthMin : prefixLengthMin)
  return { typed, normalized: word, forms: expandInflections(word), isPrefix }
}

/** Parses a search text into query words. The last word is treated as possibly incomplete. */
export function parseQueryWords(text: string): QueryWord[] {
  const read = text.slice(0, queryLengthMax).normalize('NFC').replaceAll(possessive, '')
  const found = tokenize(read).slice(0, wordsMax)
  return found.map((word, index) => toQueryWord(word.slice(0, wordLengthMax), index === found.length - 1))
}

/** A phrase as normalized `words`, and its synonyms (`group`). */
type SynonymEntry = { readonly words: readonly string[]; readonly group: readonly string[] }

/** Expands query words with synonyms. The longest matching phrase wins. */
export class Thesaurus {
  /** The phrases that have synonyms, keyed by their first word, longest phrase first. */
  readonly #entries = new Map<string, SynonymEntry[]>()

  constructor(synonyms: Synonyms) {
    for (const group of synonyms)
      for (const text of group) {
        const words = tokenize(normalizeText(text))
        const others = group.filter((other) => other !== text)
        const [first] = words
        if (first === undefined) continue
        const entries = this.#entries.getOrInsert(first, [])
        entries.push({ words, group: others })
        entries.sort((a, b) => b.words.length - a.words.length)
      }
  }

  /** Groups words into terms. Two words also match their compound ("back pack", "backpack") if `isWord` accepts it. */
  toTerms(words: readonly QueryWord[], isWord: (word: string) => boolean): Term[] {
    const terms: Term[] = []
    for (let index = 0; index < words.length;) {
      const rest = words.slice(index)
      const pair = rest.slice(0, 2).map(({ normalized }) => normalized)
      const compound = { words: pair, group: [pair.join('')] }
      const entry = this.#findEntry(rest) ?? (pair.length === 2 && isWord(pair.join('')) ? compound : null)
      const length = entry?.words.length ?? 1
      const others = (entry?.group ?? []).map(parseQueryWords).filter(({ length: count }) => count > 0)
      terms.push({ alternatives: [rest.slice(0, length), ...others] })
      index += length
    }
    return terms
  }

  #findEntry(typed: readonly QueryWord[]): SynonymEntry | undefined {
    const forms = (index: number): readonly string[] => {
      const word = typed[index]
      return word === undefined ? [] : [word.normalized, ...word.forms]
    }
    return forms(0)
      .flatMap((first) => this.#entries.get(first) ?? [])
      .find(({ words }) => words.every((word, index) => forms(index).includes(word)))
  }
}

/** Builds the FTS5 MATCH expression that requires all terms. Words are quoted, so no input causes a syntax error. */
export function toMatchExpression(terms: readonly Term[]): string {
  const quoted = (word: string): string => `"${word}"`
  const toWordExpression = ({ typed, normalized: own, forms, isPrefix }: QueryWord): string => {
    // Omit inflected forms that the prefix match already finds, because each form adds query time.
    const others = forms.filter((form) => (isPrefix ? !form.startsWith(own) : form !== own))
    return `(${[quoted(typed) + (isPrefix ? '*' : ''), ...others.map(quoted)].join(' OR ')})`
  }
  const toAlternative = (words: readonly QueryWord[]): string => words.map(toWordExpression).join(' AND ')
  return terms.map(({ alternatives }) => `(${alternatives.map(toAlternative).join(' OR ')})`).join(' AND ')
}
