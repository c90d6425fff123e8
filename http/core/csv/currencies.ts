/** Finds the currency that a file states for an amount: in a column of its own, in a title or in the amount. */

import { findIsoCurrency } from '#util/currencies.ts'
import type { Table } from './open.ts'
import { Header, normalizeTitle, type Column, type Row } from './table.ts'

/** The titles of a column of currencies. */
export const currencyTitles = [
  'Currency',
  'Currency code',
  'Price currency',
  'Währung',
  'Währungscode',
  'Devise',
  'Moneda',
  'Valuta',
  'Waluta',
]
/** The currency codes that are also words, as in "Price per cup". They count only in brackets. */
const commonWord = /^(?:all|bob|cup|gel|mad|mop|pen|top|try)$/i
/**
 * Matches a currency symbol or abbreviation. It includes the backslash, because the Japanese and Korean code
 * pages use that byte for the yen and won signs.
 */
const currencySign = /^(?:[A-Z]{0,3}\p{Sc}|\\|kr|zł|kč|ft|lei|лв|руб|р|грн|rs|rp|rm|r|s?fr|tl|円|元|원)$/iu
/** The abbreviations that mean nothing else in a title. Case matters, because `FR` is a country and `ft` a length. */
const signInTitle = /\p{Sc}|^(?:[Kk]r|zł|Kč|Ft|lei|лв|руб|грн|S?Fr|円|元|원)$/u
const currencyName = /^(?:euros?|dollars?|francs?|franken|z[lł]otys?|forints?)$/i
/** Amounts in minor units are in none of the shop's currencies, because they would be 100 times too high. */
const minorUnit = /^(?:cents?|pence)$/i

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

/** Returns whether a text names a minor unit, such as `cents`. */
export function isMinorUnit(text: string): boolean {
  return minorUnit.test(text)
}

/** Returns whether a text is an ISO 4217 code that is not also a word. */
export function isCurrencyCode(text: string): boolean {
  return /^[A-Z]{3}$/.test(text) && !commonWord.test(text) && findIsoCurrency(text) !== null
}

/** Returns the currency in a column's title, such as `Price (USD)`, `Price €` or `priceInCents`. */
function findInTitle(title: string): string | undefined {
  const spaced = title.slice(0, 200).replaceAll(/(?<=\p{Ll})(?=\p{Lu})/gu, ' ')
  const words: string[] = spaced.match(/[A-Z]{0,3}\p{Sc}|\p{L}+/gu) ?? []
  const isCode = (word: string): boolean =>
    findIsoCurrency(word.toUpperCase()) !== null && (!commonWord.test(word) || title.includes(`(${word})`))
  return (
    words.find(isMinorUnit) ??
    words.find(isCode) ??
    words.find((word) => signInTitle.test(word) || currencyName.test(word))
  )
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

/** Returns whether a text from a file can mean the currency with this code. "$" can mean several. */
export function namesCurrency(stated: string, code: string): boolean {
  return spellingsByCode.getOrInsertComputed(code, listSpellings).has(stated.toLowerCase())
}

/** Lets a title such as `Price (USD)` stand for `Price`, which is one of `titles`, if it is the only such column. */
export function nameAmountColumns(header: Header, titles: readonly string[]): Header {
  const bare = header.names.map((name) => {
    const currency = findInTitle(name)
    const rest = currency && normalizeTitle(name.replace(currency, '')).replace(/in$/, '')
    return titles.find((title) => normalizeTitle(title) === rest && !header.has(title))
  })
  if (!bare.some(Boolean)) return header
  const names = bare.map((title, at) =>
    title !== undefined && bare.indexOf(title) === bare.lastIndexOf(title) ? title : header.names[at]!,
  )
  return new Header(header.titles, header.line, names)
}

/** Returns the currency that an amount's own cell names. */
export function findSign({ numbers }: Table, row: Row, column: Column): string | undefined {
  const text = row.textOrEmpty(column)
  const number = numbers.read(row, column, 'decimals')
  const unit = number !== null && 'unit' in number ? number.unit : ''
  // A workbook's number has its currency only in its format.
  const sign = (row.value(column) ?? text) === text ? unit : text.replaceAll(/[\d\s().,-]/g, '')
  return isCurrency(sign) ? sign : undefined
}

/** Returns all that a file says about the currency of the amount in a cell. Test each with `namesCurrency`. */
export type CurrencyReader = (row: Row, column: Column) => string[]

/** Returns the `CurrencyReader` of a table, and marks the column of currencies as read. */
export function createCurrencyReader(table: Table): CurrencyReader {
  const currencyColumn = table.header.keepFirst(currencyTitles)
  const inTitles = table.header.titles.map(findInTitle)
  return (row, column) => {
    const inTitle = column === undefined ? undefined : inTitles[column]
    return [row.text(currencyColumn), inTitle, findSign(table, row, column)].flatMap((text) => text || [])
  }
}
