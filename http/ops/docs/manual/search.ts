/** Searches the manual. It has less than a megabyte of text, so a search reads all of it, without an index. */

import { stemmer } from '@orama/stemmers/english'
import { sumBy } from 'es-toolkit/math'
import type { Manual } from './manual.ts'
import type { Section } from './markdown.ts'

/** The longest query, in characters. It bounds the time of a search. */
export const queryLengthMax = 100
const excerptLength = 220
/** How much of an excerpt comes before its first match. */
const leadLength = 60
/** Words that people type in a question, and that say nothing about its subject. */
const fillers = new Set('a an and can do does for how i in is my of the to what'.split(' '))

/** A section that has every word of a query, in itself or in its page's title. */
export type Match = {
  readonly path: string
  readonly title: string
  readonly section: Section
  /** A part of the section's text. The items at odd indexes are the matching words. */
  readonly excerpt: readonly string[]
}

/**
 * Returns a regular expression's source for each word of a query. It matches the word's other forms, with or
 * without hyphens: "preorders" finds "pre-order".
 */
function toPatterns(query: string): string[] {
  const words =
    query
      .toLowerCase()
      .replaceAll('-', '')
      .match(/[\p{L}\d]+/gu) ?? []
  const subjects = words.filter((word) => !fillers.has(word))
  return [...new Set(subjects.length > 0 ? subjects : words)].map((word) => {
    // A stem may end in a letter that the word lacks, as "deliveri" does.
    let stem = stemmer(word)
    while (!word.startsWith(stem)) stem = stem.slice(0, -1)
    return `(?<![a-z\\d])${Array.from(stem || word).join('-?')}[a-z]*`
  })
}

function toExcerpt(text: string, anyWord: RegExp): string[] {
  const start = text.lastIndexOf(' ', text.search(anyWord) - leadLength) + 1
  const end = text.indexOf(' ', start + excerptLength)
  const part = end === -1 ? text.slice(start) : `${text.slice(start, end)} …`
  return (start === 0 ? part : `… ${part}`).split(anyWord)
}

/** Returns the best section of each page that matches. The best page is first. */
export function searchManual({ pages }: Manual, query: string): Match[] {
  const patterns = toPatterns(query)
  if (patterns.length === 0) return []
  const words = patterns.map((pattern) => new RegExp(pattern, 'gi'))
  const count = (text: string, word: RegExp): number => Math.min(text.match(word)?.length ?? 0, 5)
  const found = [...pages].flatMap(([path, { title, sections }]) => {
    const scored = sections.flatMap((section) => {
      const scores = words.map(
        (word) => 10 * count(title, word) + 8 * count(section.heading, word) + count(section.text, word),
      )
      // A guide answers a question more often than the internals or the changelog do.
      const weight = /^docs\/(?!internals)/.test(path) ? 2 : 1
      return scores.includes(0) ? [] : [{ path, title, section, score: weight * sumBy(scores, Number) }]
    })
    return scored.sort((one, other) => other.score - one.score).slice(0, 1)
  })
  const anyWord = new RegExp(`(${patterns.join('|')})`, 'i')
  return found
    .sort((one, other) => other.score - one.score)
    .map(({ path, title, section }) => ({ path, title, section, excerpt: toExcerpt(section.text, anyWord) }))
}
