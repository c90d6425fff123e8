/** Recognizes units as people write them, beside a number or in a column's title. */

import { isCurrencyCode } from './currencies.ts'

const otherSpellings = {
  mg: 'milligram milligrams milligramm',
  g: 'gr gram grams gramm gramme grammes gramos grammi г',
  dag: 'dkg',
  kg: 'kgs kilo kilos kilogram kilograms kilogramm kilogramme kilogrammes кг',
  t: 'tonne tonnes tonnen',
  oz: 'ounce ounces',
  lb: 'lbs pound pounds',
  ml: '',
  cl: '',
  l: 'ltr liter liters litre litres',
  m3: 'cbm',
  floz: '',
  pt: '',
  qt: '',
  gal: '',
  mm: '',
  cm: '',
  m: 'meter meters metre metres',
  in: '',
  ft: '',
  yd: '',
  m2: 'sqm qm',
  ft2: 'sqft',
  item: 'items ct count pc pcs piece pieces unit units ea stück stk szt',
}
/** The symbol of a unit of weight, volume, length, area or count. */
export type UnitSymbol = keyof typeof otherSpellings

const symbolsBySpelling = new Map(
  Object.entries(otherSpellings).flatMap(([symbol, others]) =>
    `${symbol} ${others}`
      .trim()
      .split(' ')
      .map((spelling) => [spelling, symbol as UnitSymbol] as const),
  ),
)

/** Returns the unit that a symbol or name stands for, in any case, or undefined. */
export function findUnit(text: string): UnitSymbol | undefined {
  const plain = text.toLowerCase().replace('²', '2').replace('³', '3')
  return symbolsBySpelling.get(plain.replace(/[\s._]/g, ''))
}

/** Matches what turns a column's numbers into shares or changes, unlike the sign in `Price with 19% VAT`. */
const signInTitle = /(?<!\d ?)[%‰]|±|\+ ?\/? ?[-−]/
/** Matches the units whose size Souk can't know, and those that multiply a column's numbers. */
const otherUnit =
  /^(?:dozens?|doz|dutzend|box(?:es)?|cases|cartons?|kartons?|packs|pallets?|paletten|tons?|stones?|pfund|thousands|tsd|tausend|1?[,.]?000s?|bps?)$/i

/**
 * Returns the unit, sign or currency in a column's title, such as `Weight (kg)`, `weight_lbs` or `Stock +/-`.
 * A remark such as `(net)` or `per piece` is none.
 */
export function findTitleUnit(fullTitle: string): string | undefined {
  const title = fullTitle
    .slice(0, 200)
    .normalize('NFKC')
    .replaceAll(/(?<=\p{Ll}{2})(?=\p{Lu})|_/gu, ' ')
  const marked = title.matchAll(/[([]([^()[\]]+)[)\]]|\b(?:in|en) (\S+)$/gi)
  const markedWords = marked.flatMap(([, inBrackets, last]) => (inBrackets ?? last!).split(/[\s/;]+|, /))
  // Outside brackets, only the last word counts, and not a letter that may be a size, as in `Stock L`.
  const lastWord = /[\s/,-](\p{L}{2,}|g)\.?$/iu.exec(title)?.[1] ?? ''
  const words = [...markedWords, lastWord]
  // In a title, `in` is a preposition, and `PT` is Portugal.
  const isUnit = (word: string): boolean =>
    otherUnit.test(word) || !['in', 'pt', 'item', undefined].includes(findUnit(word))
  return (
    signInTitle.exec(title)?.[0] ??
    words.find(isUnit) ??
    words.find(isCurrencyCode) ??
    /\p{Sc}/u.exec(title)?.[0]
  )
}
