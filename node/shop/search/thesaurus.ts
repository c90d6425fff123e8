import type { Synonyms } from './synonyms.ts'
import { joinTokens, tokenize, type Token } from './text/analyzer.ts'
import { fold, listSpellings, normalize } from './text/characters.ts'
import type { Language } from './text/languages.ts'

/**
 * A phrase that has synonyms. `words` has the lookup keys (spellings and stem) of each of its words, and
 * `others` has the tokens of each synonym.
 */
type Entry = {
  readonly words: readonly (readonly string[])[]
  readonly others: readonly (readonly Token[])[]
}

/** Finds the merchant's synonyms for the words of a query, in any of their forms. */
export class Thesaurus {
  readonly language: Language
  /** The phrases that have synonyms, by each key of their first word. */
  readonly #entries = new Map<string, Entry[]>()

  constructor(synonyms: Synonyms, language: Language) {
    this.language = language
    for (const group of synonyms) {
      const phrases = group.map((text) => tokenize(normalize(text))).filter(({ length }) => length > 0)
      for (const phrase of phrases) {
        const others = phrases.filter((other) => other !== phrase)
        const texts = phrase.map((token) => token.text)
        this.#add(texts, others)
        if (phrase.length === 2) this.#add([joinTokens(phrase[0]!, phrase[1]!)], others)
      }
    }
  }

  /** Returns the synonyms of the longest phrase that `tokens` begin with, and the number of its tokens. */
  find(tokens: readonly Token[]): { readonly length: number; readonly others: Entry['others'] } | null {
    if (this.#entries.size === 0) return null
    const typed: string[][] = []
    const getKeys = (at: number): string[] => {
      const text = tokens[at]?.text
      if (text === undefined) return []
      return (typed[at] ??= [...this.#toKeys(text), ...this.language.inflect(fold(text))])
    }
    const entries = [...new Set(getKeys(0).flatMap((key) => this.#entries.get(key) ?? []))].filter(
      ({ words }) => words.every((keys, at) => keys.some((key) => getKeys(at).includes(key))),
    )
    const length = Math.max(0, ...entries.map(({ words }) => words.length))
    const longest = entries.filter(({ words }) => words.length === length)
    return length === 0 ? null : { length, others: longest.flatMap(({ others }) => others) }
  }

  #add(texts: readonly string[], others: Entry['others']): void {
    const entry = { words: texts.map((text) => this.#toKeys(text)), others }
    for (const key of entry.words[0] ?? []) this.#entries.getOrInsert(key, []).push(entry)
  }

  #toKeys(text: string): string[] {
    const { stem } = this.language
    return stem === null ? listSpellings(text) : [...listSpellings(text), stem(text)]
  }
}
