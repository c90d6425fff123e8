/** One search: from the typed text to the score of each product. */

import { statusCode, type ProductColumns } from './columns.ts'
import { CodePattern, type CodeMatch } from './index/codes.ts'
import type { TextIndex } from './index/text-index.ts'
import type { SearchFallback } from './product-query.ts'
import { parseQuery, toClauses, type Clause, type ParsedQuery } from './query.ts'
import { Scorer, countClauses, toScores, type CodeHits, type Tally } from './scoring.ts'
import type { Thesaurus } from './thesaurus.ts'
import { findCorrection, splitWord, type WordMatch } from './word-matching.ts'

/** Maximum words per query whose spelling is corrected. Each takes a scan of the term dictionary. */
const correctedWordsMax = 3
/**
 * The minimum length of a search text that is matched against whole parts of a SKU or barcode, such as "12"
 * in "AB-12-XL".
 */
const partsLengthMin = 2
/** The minimum length of a search text that is matched against any substring of a SKU or barcode. */
const substringLengthMin = 3
/**
 * A search text with a digit and at least this length is unlikely to occur in a SKU by chance. It is
 * therefore always matched as a substring of codes. Other texts are matched that way only if the search finds
 * nothing else.
 */
const distinctiveLengthMin = 5

/** The result of a search. */
export type Ranking = {
  /**
   * By product row id: 0 if the product does not match. Otherwise twice its score, plus 1 if one of its
   * variants matched.
   */
  readonly scores: Uint16Array
  readonly nearest: SearchFallback | null
  /**
   * Used to find which variants the query refers to: the terms that satisfy each clause (`words`), and the
   * patterns for SKUs and barcodes (`codes`).
   */
  readonly words: readonly WordMatch[]
  readonly codes: readonly CodePattern[]
}

/** What a search reads. `handleIds` has the row id of the product whose handle is the search text. */
export type SearchSources = {
  readonly columns: ProductColumns
  readonly index: TextIndex
  readonly thesaurus: Thesaurus
  readonly handleIds: readonly number[]
}

/** A part of the query that may be a code, and the clauses that it spans. */
type CodeQuery = { readonly pattern: CodePattern; readonly first: number; readonly last: number }

/**
 * The outcome of evaluating the clauses once. `most` is the highest number of clauses that any active product
 * satisfies.
 */
type Attempt = {
  readonly tally: Tally
  readonly clauses: readonly Clause[]
  readonly matches: readonly Uint16Array[]
  readonly most: number
}

/**
 * Returns the parts of a query that may be a SKU or barcode: the whole query, and its longest word that
 * contains a digit (or else a separator), such as "88214" in "jumper 88214".
 */
function findCodeQueries({ text, tokens }: ParsedQuery): CodeQuery[] {
  const whole = { pattern: new CodePattern(text), first: 0, last: tokens.length - 1 }
  const words = [...text.matchAll(/\S{3,}/g)].sort(([one], [other]) => other.length - one.length)
  const longest = words.find(([word]) => /\d/.test(word)) ?? words.find(([word]) => /.[-_./]./.test(word))
  if (longest === undefined || longest[0] === text) return [whole]
  const first = tokens.findIndex(({ start }) => start >= longest.index)
  const last = tokens.findLastIndex(({ start }) => start < longest.index + longest[0].length)
  return first < 0 ? [whole] : [whole, { pattern: new CodePattern(longest[0]), first, last }]
}

/**
 * Runs one search. It tries the query as typed, then with relaxed rules for sizes and SKUs, and then near
 * matches such as corrected spellings. It stops as soon as an active product matches.
 */
export class TextSearch {
  readonly #sources: SearchSources
  readonly #scorer: Scorer
  readonly #query: ParsedQuery
  readonly #codes: readonly CodeQuery[]
  readonly #codeHits: CodeHits[] = []

  constructor(sources: SearchSources, typed: string) {
    this.#sources = sources
    this.#scorer = new Scorer(sources.index, sources.columns.end)
    this.#query = parseQuery(typed)
    this.#codes = this.#query.tokens.length === 0 ? [] : findCodeQueries(this.#query)
  }

  rank(allowsNearMatches: boolean): Ranking {
    const { length } = this.#query.tokens
    this.#codeHits.push({ ids: this.#sources.handleIds, match: 'full', first: 0, last: length - 1 })
    const isDistinctive = (text: string): boolean => text.length >= distinctiveLengthMin && /\d/.test(text)
    this.#findCodes('full', (text) => text !== '')
    this.#findCodes('parts', (text) => text.length >= partsLengthMin)
    this.#findCodes('substring', isDistinctive)
    const strict = this.#attempt(this.#query, false, this.#codeHits)
    if (strict.most === length) return this.#toRanking(strict, length, null)
    const hasMoreCodes = this.#findCodes(
      'substring',
      (text) => text.length >= substringLengthMin && !isDistinctive(text),
    )
    const hasNumber = this.#query.tokens.some(({ kind }) => kind === 'number')
    const relaxed = hasMoreCodes || hasNumber ? this.#attempt(this.#query, true, this.#codeHits) : strict
    // Build the ranking of the products that satisfy all clauses, even if no active product does, because a
    // draft or archived product may. This ranking is returned unless near matches are found.
    const ranking = this.#toRanking(relaxed, length, null)
    const near = relaxed.most < length && allowsNearMatches ? this.#rankNearMatches(relaxed) : null
    return near ?? ranking
  }

  /**
   * Searches SKUs and barcodes for those parts of the query that `accepts` selects, and adds the results to
   * `#codeHits`. Returns whether any product matched.
   */
  #findCodes(match: CodeMatch, accepts: (characters: string) => boolean): boolean {
    const { index, columns } = this.#sources
    const found = this.#codes
      .filter(({ pattern }) => accepts(pattern.characters))
      .map(({ pattern, first, last }) => {
        return { ids: index.codes.find(pattern, match, columns.orders.handle.ids), match, first, last }
      })
    this.#codeHits.push(...found)
    return found.some(({ ids }) => ids.length > 0)
  }

  #attempt(query: ParsedQuery, isRelaxed: boolean, codeHits: readonly CodeHits[]): Attempt {
    const { index, thesaurus } = this.#sources
    const clauses = toClauses(query, index.dictionary, thesaurus, isRelaxed)
    const matches = this.#scorer.matchClauses(clauses, codeHits)
    const tally = this.#scorer.tally(matches)
    const highest = findActiveMax(
      this.#sources.columns,
      tally,
      (value) => countClauses(value) === clauses.length,
    )
    return { tally, clauses, matches, most: countClauses(highest) }
  }

  /**
   * Ranks near matches. It corrects the query's spelling, and if no product then has all words, settles for
   * the products with the most words. Returns null if there are none.
   */
  #rankNearMatches(failed: Attempt): Ranking | null {
    const q = this.#correctSpelling(failed)
    const corrected = parseQuery(q)
    // Reuse the matches of SKUs and barcodes only if the correction kept the number of tokens. They refer to
    // clauses by position, and splitting a word in two shifts those positions.
    const codeHits = corrected.tokens.length === failed.clauses.length ? this.#codeHits : []
    const attempt = q === this.#query.text ? failed : this.#attempt(corrected, true, codeHits)
    const fits = attempt.most === attempt.clauses.length ? 'all' : 'some'
    return attempt.most === 0 ? null : this.#toRanking(attempt, attempt.most, { q, fits })
  }

  /** Returns the search text with corrections for the words that match no active product. */
  #correctSpelling({ clauses, matches }: Attempt): string {
    const { columns, index } = this.#sources
    const unknown = clauses
      .filter(
        ({ token }, at) => token.kind === 'word' && findActiveMax(columns, matches[at]!, () => true) === 0,
      )
      .slice(0, correctedWordsMax)
    return unknown.reduceRight((text, { token }) => {
      const correction =
        findCorrection(index.dictionary, token.text) ?? splitWord(index.dictionary, token.text)[0]?.join(' ')
      return correction === undefined ? text : text.slice(0, token.start) + correction + text.slice(token.end)
    }, this.#query.text)
  }

  /** Builds the result from the products that satisfy at least `count` clauses. */
  #toRanking({ tally, clauses }: Attempt, count: number, nearest: SearchFallback | null): Ranking {
    const scores = toScores(tally, count)
    const words = clauses.map(({ alternatives }) =>
      alternatives.flatMap((one) => one.words.flatMap((word) => this.#scorer.words.match(word))),
    )
    return { scores, nearest, words, codes: this.#codes.map((code) => code.pattern) }
  }
}

/**
 * Returns the highest value that any active product has. It stops early at the first new maximum for which
 * `isEnough` returns true.
 */
function findActiveMax(
  { status }: ProductColumns,
  values: Int32Array | Uint16Array,
  isEnough: (value: number) => boolean,
): number {
  const active = statusCode('active')
  let max = 0
  for (let id = 0; id < values.length; id += 1) {
    if (values[id]! <= max || status[id] !== active) continue
    max = values[id]!
    if (isEnough(max)) break
  }
  return max
}
