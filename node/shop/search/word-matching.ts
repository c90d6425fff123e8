/**
 * Finds the terms of the dictionary that a query word matches. Guesses, such as compounds and spelling
 * corrections, rely only on the words of active products, so they reveal nothing about drafts.
 */

import { alphabetic, startLength, type TermDictionary } from './index/term-dictionary.ts'
import { fold, listSpellings } from './text/characters.ts'
import {
  countBits,
  editDistance,
  editDistanceMax,
  selectByLetters,
  toLetterMask,
} from './text/edit-distance.ts'
import { swapArticles } from './text/languages.ts'

/** A word to look up. */
export type QueryWord = {
  readonly text: string
  /** Whether it also matches the words that begin with it. */
  readonly isPrefix?: boolean
  /** Whether it also matches the compounds that have it as a later part. */
  readonly isPart?: boolean
}

/**
 * How a term relates to a query word, from best to worst:
 *
 * - `typed`: the word exactly as typed.
 * - `spelling`: the word with different accents.
 * - `form`: another form of the word, such as its plural.
 * - `head`: a compound that ends with the word.
 * - `guessedHead`: probably such a compound, in a language with few compounds.
 * - `prefix`: a term that begins with the word.
 * - `modifier`: a compound that contains the word elsewhere.
 */
export type Relation = 'typed' | 'spelling' | 'form' | 'head' | 'guessedHead' | 'prefix' | 'modifier'
/** The ids of the terms that match a word. Each term has one relation. */
export type WordMatch = readonly (readonly [relation: Relation, terms: readonly number[]])[]

/** The minimum length of each part of a compound. */
const partLengthMin = 3
/**
 * The minimum length of a query word that is also found in the middle of compounds. Shorter words often occur
 * there by chance.
 */
const modifierLengthMin = 5
/** The most letters that an ending adds to a stem. */
const endingLengthMax = 3
/**
 * Once the words of a search have matched this many terms, its remaining words are no longer matched as
 * prefixes or as parts of compounds.
 */
const matchedTermsMax = 3_000
/** The most ways in which a word is split. */
const splitsMax = 2

/** Returns the terms that are the word, with any accents, and those that are its other forms. */
function findForms(dictionary: TermDictionary, text: string): { spelled: number[]; forms: number[] } {
  const { stem, inflect } = dictionary.language
  const spelled = listSpellings(text).flatMap((spelling) => dictionary.findBySpelling(spelling))
  const folded = fold(text)
  if (!alphabetic.test(folded)) return { spelled, forms: [] }
  const withArticles = swapArticles(folded)
  const forms = [...inflect(folded), ...withArticles].flatMap((form) => dictionary.findBySpelling(form))
  if (stem === null) return { spelled, forms }
  // Stemmers need a word's accents, which the shopper may have left out. So also stem the accented spellings
  // of the word that active products contain.
  const accented = spelled.filter((id) => dictionary.activeCounts[id]! > 0).map((id) => dictionary.terms[id]!)
  for (const root of new Set([folded, ...[text, ...accented, ...withArticles].map(stem)]))
    forms.push(...dictionary.findByStem(root), ...dictionary.findBySpelling(root))
  return { spelled, forms }
}

/** Returns whether an active product has the word or another form of it. */
function isKnown(dictionary: TermDictionary, text: string): boolean {
  const { spelled, forms } = findForms(dictionary, text)
  return [...spelled, ...forms].some((id) => dictionary.activeCounts[id]! > 0)
}

/** Returns the longest start that all words share. */
function findCommonPrefix([first = '', ...others]: readonly string[]): string {
  let length = first.length
  for (const other of others) while (!other.startsWith(first.slice(0, length))) length -= 1
  return first.slice(0, length)
}

/**
 * Finds the compounds that contain a word, in a language that has many compounds. The word may be the last
 * part ("Laufschuhe" for "Schuh") or another part.
 */
function findCompounds(dictionary: TermDictionary, text: string): WordMatch {
  const { stem, inflect } = dictionary.language
  const spellings = listSpellings(text)
  const inflected = inflect(fold(text))
  const forms = [...spellings, ...inflected]
  const ownStem = stem?.(text) ?? fold(text)
  const shared = findCommonPrefix([ownStem, ...forms.filter((form) => form !== spellings[1])])
  // Search for the first of these roots that is long enough. The spellings are the fallback for short words:
  // the German "Öl" reaches three letters only as "oel".
  const root = [shared, ownStem, ...spellings].find(({ length }) => length >= partLengthMin)
  if (root === undefined) return []
  const verdicts = new Map<string, boolean>()
  const isForm = (tail: string): boolean =>
    forms.includes(tail) ||
    (tail.length <= root.length + endingLengthMax &&
      verdicts.getOrInsertComputed(tail, () => stem?.(tail) === ownStem))
  // Require a whole form of the word, not just the shared root. For example, the Dutch "schijf" and its
  // plural "schijven" share "schij", which also occurs in the unrelated "schijnwerper".
  const hasWholeForm = (word: string): boolean =>
    word.includes(ownStem) || forms.some((form) => word.includes(form))
  const heads: number[] = []
  const modifiers: number[] = []
  for (const id of dictionary.findCandidates(root)) {
    const word = dictionary.folded[id]!.includes(root) ? dictionary.folded[id]! : dictionary.expanded[id]!
    const at = word.lastIndexOf(root)
    if (at >= partLengthMin && isForm(word.slice(at))) heads.push(id)
    else if (root.length >= modifierLengthMin && (at === 0 || at >= partLengthMin) && hasWholeForm(word))
      modifiers.push(id)
  }
  // Also find compounds that end with a form that does not contain the root. For example, the Dutch plural
  // "boten" does not contain its singular "boot".
  for (const form of inflected.filter((one) => one.length >= partLengthMin && !one.includes(root)))
    for (const id of dictionary.findCandidates(form))
      if (dictionary.folded[id]!.slice(partLengthMin).endsWith(form)) heads.push(id)
  return [
    ['head', heads],
    ['modifier', modifiers],
  ]
}

/**
 * Finds compounds such as "smartwatch" for "watch", in a language with few compounds. The compound's first
 * part must be a word of the catalog too. If no product has the query word by itself, a first part of four or
 * more letters is enough.
 */
function guessCompounds(dictionary: TermDictionary, text: string): WordMatch {
  const forms = [fold(text), ...dictionary.language.inflect(fold(text))]
  const root = findCommonPrefix(forms)
  if (root.length < partLengthMin) return []
  // Normally a compound's first part must be a word of the catalog. Drop that requirement if the query word
  // is long and no product contains it by itself. Words that end in "-able" or "-ible" are excepted, so that
  // a search for "table" does not find "adjustable".
  const isOnlyInCompounds =
    text.length >= modifierLengthMin && !/[ai]bles?$/.test(text) && !isKnown(dictionary, text)
  const heads = dictionary.findCandidates(root).filter((id) => {
    if (dictionary.labelCounts[id] === 0) return false
    const word = dictionary.folded[id]!
    const at = word.lastIndexOf(root)
    if (at < partLengthMin || !forms.includes(word.slice(at))) return false
    if (isOnlyInCompounds && at > partLengthMin) return true
    return (dictionary.activeCounts[dictionary.find(word.slice(0, at)) ?? -1] ?? 0) > 0
  })
  return [['guessedHead', heads]]
}

/** Returns the terms that match a word. */
function matchWord(dictionary: TermDictionary, { text, isPrefix, isPart }: QueryWord): WordMatch {
  const { spelled, forms } = findForms(dictionary, text)
  const typed = dictionary.find(text)
  const prefixes = isPrefix
    ? [...listSpellings(text), ...swapArticles(fold(text)).filter(({ length }) => length > text.length)]
    : []
  const findParts = dictionary.language.hasCompounds ? findCompounds : guessCompounds
  const parts = isPart ? findParts(dictionary, text) : []
  const all: WordMatch = [
    ['typed', typed === undefined ? [] : [typed]],
    ['spelling', spelled],
    ['form', forms],
    ...parts.filter(([relation]) => relation === 'head'),
    ['prefix', prefixes.flatMap((prefix) => dictionary.findByPrefix(prefix))],
    ...parts.filter(([relation]) => relation !== 'head'),
  ]
  if (all.every(([, ids]) => ids.length === 0)) return []
  const isTaken = new Uint8Array(dictionary.terms.length)
  return all.flatMap(([relation, ids]) => {
    const terms: number[] = []
    for (const id of ids) {
      if (isTaken[id] === 0) terms.push(id)
      isTaken[id] = 1
    }
    return terms.length === 0 ? [] : [[relation, terms] as const]
  })
}

/**
 * Matches the words of one search, and bounds the total cost. Once `matchedTermsMax` terms have matched,
 * later words no longer match prefixes or parts of compounds.
 */
export function createWordMatcher(dictionary: TermDictionary) {
  const matches = new Map<string, WordMatch>()
  let termsCount = 0

  return {
    match: (word: QueryWord): WordMatch =>
      matches.getOrInsertComputed(JSON.stringify(word), () => {
        const match = matchWord(dictionary, termsCount < matchedTermsMax ? word : { text: word.text })
        for (const [, terms] of match) termsCount += terms.length
        return match
      }),
  }
}

/** The service that `createWordMatcher` returns. */
export type WordMatcher = ReturnType<typeof createWordMatcher>

/** Returns the ways to read a word as two words of active products, such as "rain" and "coat". */
export function splitWord(dictionary: TermDictionary, text: string): [string, string][] {
  const splits: [string, string][] = []
  if (!alphabetic.test(text)) return splits
  for (let at = partLengthMin; at <= text.length - partLengthMin && splits.length < splitsMax; at += 1) {
    const first = text.slice(0, at)
    const second = text.slice(at)
    if (isKnown(dictionary, first) && isKnown(dictionary, second)) splits.push([first, second])
  }
  return splits
}

/**
 * Returns a spelling correction for `text`, or null: the word with the smallest edit distance among those
 * that active products contain outside their descriptions. Ties go to the word in more products, then
 * alphabetically.
 */
export function findCorrection(dictionary: TermDictionary, text: string): string | null {
  const typed = fold(text)
  const edits = editDistanceMax(typed.length)
  if (!alphabetic.test(typed)) return null
  const letters = toLetterMask(typed)
  const firstLetters = toLetterMask(typed.slice(0, startLength - edits))
  const { terms, folded, labelCounts, letterMasks, startMasks } = dictionary
  let best: { word: string; cost: number; count: number } | null = null
  // Preselect the terms that lack at most `edits` of the typed letters, because each missing letter costs at
  // least one edit. For a short word, comparing only the first letters rules out more terms.
  const candidates =
    edits === 1
      ? selectByLetters(startMasks, firstLetters, edits)
      : selectByLetters(letterMasks, letters, edits)
  for (const id of candidates) {
    const count = labelCounts[id]!
    const lacking = Math.max(
      countBits(letters & ~letterMasks[id]!),
      countBits(firstLetters & ~startMasks[id]!),
    )
    if (count === 0 || lacking > edits || (best !== null && 2 * lacking > best.cost)) continue
    // Typos in the first letter are rare. So a term with a different first letter costs more, and may differ
    // by only that one edit.
    const isStartSame = typed.charCodeAt(0) === folded[id]!.charCodeAt(0)
    if (!isStartSame && lacking > 1) continue
    const distance = editDistance(
      typed,
      folded[id]!,
      Math.min(isStartSame ? edits : 1, (best?.cost ?? 2 * edits) >> 1),
    )
    if (distance === null) continue
    const cost = Math.min(2 * distance.whole, 2 * distance.prefix + 1) + (isStartSame ? 0 : 1)
    if (best !== null && cost > best.cost) continue
    const word = terms[id]!
    const isBetter =
      best === null || cost < best.cost || count > best.count || (count === best.count && word < best.word)
    if (isBetter) best = { word, cost, count }
  }
  return best?.word ?? null
}
