/** Decides whether an edit only corrects a text, so that the text's translations are still true. */

import { comparedLengthMax, editDistance } from '#node/shop/search/text/edit-distance.ts'
import { extractText } from '#node/shop/search/text/html-text.ts'

/** The most words that one correction changes. */
const wordsMax = 3
/** A word with this many letters may have two typing errors, or a wrong first letter. */
const longWordLength = 7

/** Matches the target of a link. */
const targetPattern = /(?<=href=["'])[^"']*/g
/** Matches a number, such as "-1,5" or "24/7". A hyphen after a letter or a digit is not a minus sign. */
const numberPattern = /(?:(?<![\p{L}\p{N}])-)?\p{N}+(?:[.,:/]\p{N}+)*/u
/** Matches a unit of up to three letters after a number, such as " kg". */
const unitPattern = /\s?\p{L}{1,3}(?!\p{L})/u
/** Matches a symbol, such as €, % or +. */
const symbolPattern = /[\p{Sc}\p{Sm}\p{So}%]/u
/** Matches the domain of an e-mail address, or the host and the path of a URL. */
const hostPattern = /(?:@|:\/\/|www\.)[\w./-]*\w/
/** Matches the part of an e-mail address before the @. */
const mailboxPattern = /[\w.-]{1,64}(?=@)/
/** Matches the start of a placeholder, such as "{count". */
const placeholderPattern = /\{\w+/
/** Matches what a translation repeats, so that a change makes the translation false. */
const factPattern = new RegExp(
  [
    `${numberPattern.source}(?:${unitPattern.source})?`,
    symbolPattern.source,
    hostPattern.source,
    mailboxPattern.source,
    placeholderPattern.source,
  ].join('|'),
  'gu',
)

function listFacts(markup: string, text: string): string {
  const facts = [...(markup.match(targetPattern) ?? []), ...(text.match(factPattern) ?? [])]
  return facts.join('|').replaceAll(/\s/g, '').toLowerCase()
}

function isSame(one: string, other: string): boolean {
  return one.toLowerCase() === other.toLowerCase()
}

/** Returns the words of a text. A word that was typed twice in a row is returned once. */
function listWords(text: string): string[] {
  const words = text.match(/[\p{L}\p{M}\p{N}]+/gu) ?? []
  return words.filter((word, index) => !isSame(word, words[index - 1] ?? ''))
}

/**
 * Returns whether two different words are spellings of the same word. These words are not:
 *
 * - Short words that differ in their first letter, such as "Tisch" and "Fisch".
 * - Words that differ by a prefix, which often negates, as in "typical" and "atypical".
 * - Abbreviations such as "XL", and words in scripts such as Chinese, where each character has a meaning.
 */
function isTypingError(oldWord: string, newWord: string): boolean {
  const [before, after] = [oldWord.toLowerCase(), newWord.toLowerCase()]
  const length = Math.max(before.length, after.length)
  if (length > comparedLengthMax || before.endsWith(after) || after.endsWith(before)) return false
  if ([oldWord, newWord].some((word) => /^(\p{Lu}{1,4}|[^\p{LC}]+)$/u.test(word))) return false
  const editsMax = Number(length >= longWordLength) + Number(before[0] === after[0])
  return (editDistance(before, after, editsMax)?.whole ?? Infinity) <= editsMax
}

/**
 * Returns whether `after` only corrects `before`. Both may be HTML.
 *
 * A correction may change markup, letter case, spaces and punctuation, and the spelling of up to three words.
 * It adds and removes no word, and changes no number, unit or link.
 */
export function isCorrection(before: string, after: string): boolean {
  const [oldText, newText] = [extractText(before), extractText(after)]
  if (listFacts(before, oldText) !== listFacts(after, newText)) return false
  const [oldWords, newWords] = [listWords(oldText), listWords(newText)]
  if (isSame(oldWords.join(''), newWords.join(''))) return true
  if (oldWords.length !== newWords.length) return false
  const changed = [...oldWords.keys()].filter((at) => !isSame(oldWords[at]!, newWords[at]!))
  return changed.length <= wordsMax && changed.every((at) => isTypingError(oldWords[at]!, newWords[at]!))
}
