/** Finds the currency that a file states for an amount: in a column of its own, in a title or in the amount. */

import { currencyName, isCurrency, isCurrencyCode } from '#http/core/values/currencies.ts'
import { parseNumeral } from '#http/core/values/numbers.ts'
import { findIsoCurrency } from '#util/currencies.ts'
import { getNumberText } from './numbers.ts'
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
/** The abbreviations that mean nothing else in a title. Case matters, because `FR` is a country and `ft` a length. */
const signInTitle = /\p{Sc}|^(?:[Kk]r|zł|Kč|Ft|lei|лв|руб|грн|S?Fr|円|元|원)$/u
/** Amounts in minor units are in none of the shop's currencies, because they would be 100 times too high. */
const minorUnit = /^(?:cents?|pence)$/i

/** Returns whether a text names a minor unit, such as `cents`. */
export function isMinorUnit(text: string): boolean {
  return minorUnit.test(text)
}

/** Returns the currency in a column's title, such as `Price (USD)`, `Price €` or `priceInCents`. */
function findInTitle(title: string): string | undefined {
  const spaced = title.slice(0, 200).replaceAll(/(?<=\p{Ll})(?=\p{Lu})/gu, ' ')
  const words: string[] = spaced.match(/[A-Z]{0,3}\p{Sc}|\p{L}+/gu) ?? []
  const isCode = (word: string): boolean =>
    isCurrencyCode(word.toUpperCase()) ||
    (findIsoCurrency(word.toUpperCase()) !== null && title.includes(`(${word})`))
  return (
    words.find(isMinorUnit) ??
    words.find(isCode) ??
    words.find((word) => signInTitle.test(word) || currencyName.test(word))
  )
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
export function findSign(row: Row, column: Column): string | undefined {
  const unit = parseNumeral(getNumberText(row, column))?.unit ?? ''
  return isCurrency(unit) ? unit : undefined
}

/** Returns all that a file says about the currency of the amount in a cell. Test each with `namesCurrency`. */
export type CurrencyReader = (row: Row, column: Column) => string[]

/** Returns the `CurrencyReader` of a table, and marks the column of currencies as read. */
export function createCurrencyReader(table: Table): CurrencyReader {
  const currencyColumn = table.header.keepFirst(currencyTitles)
  const inTitles = table.header.titles.map(findInTitle)
  return (row, column) => {
    const inTitle = column === undefined ? undefined : inTitles[column]
    return [row.text(currencyColumn), inTitle, findSign(row, column)].flatMap((text) => text || [])
  }
}
