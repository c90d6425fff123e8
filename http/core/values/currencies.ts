/** Recognizes currencies by the signs, codes and names that people write. */

import { findIsoCurrency } from '#util/currencies.ts'

/** The currency codes that are also words, as in "Price per cup". They count only in brackets. */
const commonWord = /^(?:all|bob|cup|gel|mad|mop|pen|top|try)$/i
/**
 * Matches a currency symbol or abbreviation. It includes the backslash, because the Japanese and Korean code
 * pages use that byte for the yen and won signs.
 */
const currencySign = /^(?:[A-Z]{0,3}\p{Sc}|\\|kr|zł|kč|ft|lei|лв|руб|р|грн|rs|rp|rm|r|s?fr|tl|円|元|원)$/iu
/** Matches the name of a common currency. */
export const currencyName = /^(?:euros?|dollars?|francs?|franken|z[lł]otys?|forints?)$/i

/**
 * The signs that people write for a currency, and that `Intl` lacks, by its code. The Japanese and Korean code
 * pages have their sign at the byte of the backslash.
 */
const localSigns: Readonly<Record<string, string>> = {
  AUD: 'au$',
  BGN: 'лв',
  CAD: 'c$',
  CHF: 'fr sfr',
  CNY: '元',
  INR: 'rs',
  JPY: '\\ 円',
  KRW: '\\ 원',
  RUB: 'руб р',
  SGD: 's$',
  TRY: 'tl',
  TWD: '元',
  UAH: 'грн',
}

/** Returns whether a text is a currency's sign, abbreviation, name or code. */
export function isCurrency(unit: string): boolean {
  return currencySign.test(unit) || currencyName.test(unit) || findIsoCurrency(unit.toUpperCase()) !== null
}

/** Returns whether a text is an ISO 4217 code that is not also a word. */
export function isCurrencyCode(text: string): boolean {
  return /^[A-Z]{3}$/.test(text) && !commonWord.test(text) && findIsoCurrency(text) !== null
}

/** The results of `listSpellings`, by ISO code. Finding them costs far more than reading a row. */
const spellingsByCode = new Map<string, Set<string>>()

/** Returns the code, the signs and the names of a currency, in lowercase. "US dollar" also gives "dollar". */
function listSpellings(currency: string): Set<string> {
  const spellings = ['en', 'en-CA', 'de'].flatMap((locale) =>
    (['code', 'symbol', 'narrowSymbol', 'name'] as const).flatMap((currencyDisplay) => {
      const options = { style: 'currency', currency, currencyDisplay, maximumFractionDigits: 0 } as const
      const format = new Intl.NumberFormat(locale, options)
      return [1, 2].flatMap((count) => format.formatToParts(count)).filter(({ type }) => type === 'currency')
    }),
  )
  const names = spellings.map(({ value }) => value.toLowerCase())
  const lastWords = names.map((name) => name.split(/[ -]/).at(-1)!)
  return new Set([...names, ...lastWords, ...(localSigns[currency]?.split(' ') ?? [])])
}

/** Returns whether a text can mean the currency with this code. "$" can mean several. */
export function namesCurrency(stated: string, code: string): boolean {
  return spellingsByCode.getOrInsertComputed(code, listSpellings).has(stated.toLowerCase())
}
