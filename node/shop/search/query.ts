/** Turns a search text into clauses: one for each token, with the alternatives that satisfy it. */

import type { TermDictionary } from './index/term-dictionary.ts'
import { isMeasure, joinTokens, tokenize, visitChains, type Token } from './text/analyzer.ts'
import { fold, normalize } from './text/characters.ts'
import type { Language } from './text/languages.ts'
import type { Thesaurus } from './thesaurus.ts'
import { splitWord, type QueryWord } from './word-matching.ts'

/** Further characters and tokens of a query are ignored, to bound its cost. */
const queryLengthMax = 255
const tokensMax = 12
/** The most words that synonyms add to a query. */
const synonymWordsMax = 24
/**
 * How many words of a query may also match parts of other words, as "watch" matches "smartwatch". The number
 * is limited because each such word may match thousands of terms, and the longest words are chosen. In
 * addition, the query's last word may always match as a prefix.
 */
const partialWordsMax = 3
/**
 * Query words of at least this length also match as prefixes. The query's last word needs one letter less,
 * because the shopper may still be typing it.
 */
const prefixLengthMin = 3

/**
 * Why an alternative satisfies a clause: it is the token, the token joined with a neighbor, a synonym, or the
 * token split in two.
 */
export type Origin = 'token' | 'joinedLeft' | 'joinedRight' | 'synonym' | 'split'
/** One way to satisfy a clause: a product must contain all of these words. */
export type Alternative = { readonly origin: Origin; readonly words: readonly QueryWord[] }
/**
 * One token of a query, with the alternatives that satisfy it. A product matches the query if it satisfies
 * every clause through at least one alternative.
 */
export type Clause = { readonly token: Token; readonly alternatives: Alternative[] }

/** A normalized search text and its tokens. */
export type ParsedQuery = { readonly text: string; readonly tokens: readonly Token[] }

/**
 * Returns whether a token is an "and" between two words. Such a token is dropped from the query, because the
 * product may have "&" in that place, which is not indexed.
 */
function isConjunction({ text, isLinked }: Token, at: number, tokens: readonly Token[]): boolean {
  return ['and', 'und'].includes(text) && at > 0 && !isLinked && tokens[at + 1]?.isLinked === false
}

/** Passes a search text through the analyzer. */
export function parseQuery(typed: string): ParsedQuery {
  const text = normalize(typed.slice(0, queryLengthMax))
  const tokens = tokenize(text).filter((token, at, all) => !isConjunction(token, at, all))
  return { text, tokens: tokens.slice(0, tokensMax) }
}

/**
 * Returns whether the token at a position is one of several adjacent characters of a script without spaces,
 * such as Chinese. The index contains those characters only as pairs.
 */
function isPaired(tokens: readonly Token[], at: number): boolean {
  const isPair = (token?: Token): boolean => token?.kind === 'character' && token.isLinked
  return isPair(tokens[at]) || isPair(tokens[at + 1])
}

/**
 * Returns whether two tokens form a size that must be matched as a whole, such as "250 ml", "A4" or "4K". The
 * unit "in" does not count, because in "15 in blue" it may be an ordinary word.
 */
function isSize(first?: Token, second?: Token): boolean {
  if (first === undefined || !second?.isLinked || first.kind === second.kind) return false
  if (isMeasure(first, second)) return second.text !== 'in'
  return first.end === second.start && (first.kind === 'word' ? first : second).text.length === 1
}

function isInSize(tokens: readonly Token[], at: number): boolean {
  return isSize(tokens[at - 1], tokens[at]) || isSize(tokens[at], tokens[at + 1])
}

function isPrefix(tokens: readonly Token[], at: number, isLongest: boolean): boolean {
  const before = tokens[at - 1]
  const { kind, text, whole } = tokens[at]!
  const isLast = at === tokens.length - 1
  if (kind === 'character') return true
  if (kind === 'number') return isLast && /^\d{3,}$/.test(whole)
  if (before !== undefined && isMeasure(before, { text })) return false
  return isLast ? text.length >= prefixLengthMin - 1 : isLongest && text.length >= prefixLengthMin
}

/**
 * Returns whether `token` is a separate word that would look like an ending if it were joined to `before`.
 * Such tokens must not be joined: "shirt s" would become "shirts" and "chair red" "chairred", which match all
 * shirts and all chairs.
 */
function isFalseEnding({ stem, inflect }: Language, before: Token, token: Token): boolean {
  if (token.isLinked || before.kind !== 'word' || token.kind !== 'word') return false
  const joined = joinTokens(before, token)
  return (
    inflect(fold(joined)).includes(fold(before.text)) || (stem !== null && stem(joined) === stem(before.text))
  )
}

function addJoinedTokens(clauses: readonly Clause[], tokens: readonly Token[], language: Language): void {
  const add = (word: QueryWord, first: number, last: number): void => {
    for (let at = first; at <= last; at += 1)
      clauses[at]!.alternatives.push({ origin: at === first ? 'joinedRight' : 'joinedLeft', words: [word] })
  }
  for (const [at, token] of tokens.entries()) {
    if (token.whole !== token.text) add({ text: token.whole }, at, at)
    const before = tokens[at - 1]
    if (before === undefined || isFalseEnding(language, before, token)) continue
    add(
      { text: joinTokens(before, token), isPrefix: at === tokens.length - 1 && before.kind === 'word' },
      at - 1,
      at,
    )
  }
  visitChains(tokens, (text, first, last) => add({ text }, first, last))
}

/**
 * Returns the ways in which a synonym's phrase can appear in a product's text: as its separate words and, for
 * a phrase of two words, also joined into one.
 */
function toPhrases(tokens: readonly Token[], isPart: boolean): QueryWord[][] {
  const words = tokens.flatMap((token, at): QueryWord[] => {
    if (!isPaired(tokens, at))
      return [
        { text: token.text, isPrefix: token.kind === 'character', isPart: isPart && tokens.length === 1 },
      ]
    return token.isLinked ? [{ text: joinTokens(tokens[at - 1]!, token) }] : []
  })
  return tokens.length === 2 && words.length === 2
    ? [words, [{ text: joinTokens(tokens[0]!, tokens[1]!) }]]
    : [words]
}

function addSynonyms(clauses: readonly Clause[], tokens: readonly Token[], thesaurus: Thesaurus): void {
  let count = 0
  for (let at = 0; at < tokens.length;) {
    const { length, others } = thesaurus.find(tokens.slice(at)) ?? { length: 1, others: [] }
    for (const words of others.flatMap((other) => toPhrases(other, count < partialWordsMax))) {
      count += words.length * length
      if (count > synonymWordsMax) return
      for (const { alternatives } of clauses.slice(at, at + length))
        alternatives.push({ origin: 'synonym', words })
    }
    at += length
  }
}

/** Returns the clauses of a query. The number and the unit of a size must be adjacent, unless `isRelaxed`. */
export function toClauses(
  { tokens }: ParsedQuery,
  dictionary: TermDictionary,
  thesaurus: Thesaurus,
  isRelaxed: boolean,
): Clause[] {
  const longest = tokens
    .filter(({ kind }) => kind === 'word')
    .sort((one, other) => other.text.length - one.text.length)
    .slice(0, partialWordsMax)
  const clauses = tokens.map((token, at): Clause => {
    if (isPaired(tokens, at) || (!isRelaxed && isInSize(tokens, at))) return { token, alternatives: [] }
    const isPart = longest.includes(token)
    const splits = (isPart ? splitWord(dictionary, token.text) : []).map((parts): Alternative => ({
      origin: 'split',
      words: parts.map((text) => ({ text })),
    }))
    const word = { text: token.text, isPrefix: isPrefix(tokens, at, isPart), isPart }
    return { token, alternatives: [{ origin: 'token', words: [word] }, ...splits] }
  })
  addJoinedTokens(clauses, tokens, dictionary.language)
  addSynonyms(clauses, tokens, thesaurus)
  return clauses
}
