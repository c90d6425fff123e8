/** Turns a shopper's query into search words. Every node reads it in the same way, whatever its language. */
import { stemmer as english } from '@orama/stemmers/english'
import { stemmer as german } from '@orama/stemmers/german'
import type { Synonyms } from '../synonyms.ts'
import { plain } from '../words.ts'

/** More words than this add cost, not meaning. */
const wordsMax = 12
const wordLengthMax = 64
/** Characters that the search reads. */
const typedLengthMax = wordsMax * (wordLengthMax + 1)
/** Words from this length on match beginnings, so "lamp red" finds red lamps. */
const beginningLengthMin = 3
/** A single letter begins too many words to mean any of them. */
const lastBeginningLengthMin = 2
/** Characters that SQLite's unicode61 tokenizer takes as parts of words (letters, digits, marks, private use). */
const wordPattern = /[\p{L}\p{N}\p{M}\p{Co}]+/gu

/** Shorter words have no endings to take off. */
const inflectedLengthMin = 3
const stemmers = [english, german]
/** The endings of English and German nouns, adjectives and verbs. */
const endings = ['', 's', 'es', 'e', 'y', 'ies', 'n', 'en', 'er', 'ern', 'em', 'ing', 'ed'] as const

/** Plurals that no ending makes: knives, shelves, women. */
const irregular = [
  [/ves$/, 'f'],
  [/ves$/, 'fe'],
  [/fe?$/, 'ves'],
  [/men$/, 'man'],
  [/man$/, 'men'],
] as const
/** The "s" of "women's" is no word. */
const possessive = /['’]s(?![\p{L}\p{N}])/gu

/** A word to look for. */
export type Word = {
  /** As it was typed, and without accents and case. */
  readonly typed: string
  readonly plain: string
  /** The word and its other forms, such as its plural. */
  readonly forms: readonly string[]
  /** It may be the beginning of a longer one. */
  readonly isBeginning: boolean
}

/** One of the alternatives must occur, with all of its words. There are several when the merchant has set synonyms. */
export type Term = { readonly alternatives: readonly (readonly Word[])[] }

export function wordsOf(text: string): string[] {
  return text.match(wordPattern) ?? []
}

/** All words with the same stem that the endings above make. */
function formsOf(word: string): string[] {
  const forms = new Set([word])
  if (word.includes('ß')) forms.add(word.replaceAll('ß', 'ss'))
  if (word.includes('ss')) forms.add(word.replaceAll('ss', 'ß'))
  if (word.length < inflectedLengthMin || !/^[a-z]+$/.test(word)) return [...forms]
  for (const stemmer of stemmers) {
    const stem = stemmer(word)
    // That of "lenses" is "lens", which has another one.
    forms.add(stem)
    // The stem of "berries" is "berri", that of "hosen" is "hos".
    for (const root of new Set([stem, stem.replace(/i$/, '')]))
      for (const ending of endings) if (stemmer(root + ending) === stem) forms.add(root + ending)
  }
  for (const [ending, other] of irregular) if (ending.test(word)) forms.add(word.replace(ending, other))
  return [...forms].filter((form) => form.length >= inflectedLengthMin)
}

function wordOf(typed: string, isLast: boolean): Word {
  const word = plain(typed)
  const isBeginning = word.length >= (isLast ? lastBeginningLengthMin : beginningLengthMin)
  return { typed, plain: word, forms: formsOf(word), isBeginning }
}

/** The words of a text. The last one may still be typed. */
export function typedWords(text: string): Word[] {
  const read = text.slice(0, typedLengthMax).normalize('NFC').replaceAll(possessive, '')
  const found = wordsOf(read).slice(0, wordsMax)
  return found.map((word, place) => wordOf(word.slice(0, wordLengthMax), place === found.length - 1))
}

/** The plain words of a text that means the same as all texts of its group. */
type Entry = { readonly words: readonly string[]; readonly group: readonly string[] }

/** Texts that mean the same are alternatives of one term. Of two that begin at a word, the longer one counts. */
export class Thesaurus {
  /** By their first words. */
  readonly #entries = new Map<string, Entry[]>()

  constructor(synonyms: Synonyms) {
    for (const group of synonyms)
      for (const text of group) {
        const words = wordsOf(plain(text))
        const others = group.filter((other) => other !== text)
        const [first] = words
        if (first === undefined) continue
        const entries = [...(this.#entries.get(first) ?? []), { words, group: others }]
        this.#entries.set(
          first,
          entries.sort((a, b) => b.words.length - a.words.length),
        )
      }
  }

  /** `isWord`: whether a product has the word. With "backpack", a "back pack" is one, too. */
  termsOf(words: readonly Word[], isWord: (word: string) => boolean): Term[] {
    const terms: Term[] = []
    for (let place = 0; place < words.length;) {
      const rest = words.slice(place)
      const pair = rest.slice(0, 2).map(({ plain: word }) => word)
      const entry = this.#entryAt(rest) ?? (pair.length === 2 && isWord(pair.join('')) ? joining(pair) : null)
      const length = entry?.words.length ?? 1
      const others = (entry?.group ?? []).map(typedWords).filter(({ length: count }) => count > 0)
      terms.push({ alternatives: [rest.slice(0, length), ...others] })
      place += length
    }
    return terms
  }

  #entryAt(typed: readonly Word[]): Entry | undefined {
    const forms = (place: number): readonly string[] => {
      const word = typed[place]
      return word === undefined ? [] : [word.plain, ...word.forms]
    }
    return forms(0)
      .flatMap((first) => this.#entries.get(first) ?? [])
      .find(({ words }) => words.every((word, place) => forms(place).includes(word)))
  }
}

function joining(words: readonly string[]): Entry {
  return { words, group: [words.join('')] }
}

/** The expression of FTS5 for all terms. Words are quoted, so no input is a syntax error. */
export function expressionOf(terms: readonly Term[]): string {
  const quoted = (word: string): string => `"${word}"`
  const ofWord = ({ typed, plain: own, forms, isBeginning }: Word): string => {
    // Each further word costs time for each product that has it.
    const others = forms.filter((form) => (isBeginning ? !form.startsWith(own) : form !== own))
    return `(${[quoted(typed) + (isBeginning ? '*' : ''), ...others.map(quoted)].join(' OR ')})`
  }
  return terms
    .map(
      ({ alternatives }) => `(${alternatives.map((words) => words.map(ofWord).join(' AND ')).join(' OR ')})`,
    )
    .join(' AND ')
}
