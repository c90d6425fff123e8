/** Finds the currency that a file states for its prices: in a column of its own, in a title or in the price. */

import { quote } from '#http/core/csv/cells.ts'
import { Header, normalizeTitle, type Column, type Row } from '#http/core/csv/table.ts'
import { findIsoCurrency } from '#util/currencies.ts'
import { withValues } from '#util/message.ts'

const currencyTitles = [
  'Currency',
  'Currency code',
  'Price currency',
  'Währung',
  'Devise',
  'Moneda',
  'Valuta',
]
/** The currency codes that are also words, as in "Price per cup". They count only in brackets. */
const commonWord = /^(?:all|bob|cup|gel|mad|mop|pen|top|try)$/i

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

/** Returns the code or the sign of a currency in a column's title, such as `Price (USD)` or `Price €`. */
function findInTitle(title: string): string | undefined {
  const words: string[] = title.slice(0, 200).match(/[A-Z]{0,3}\p{Sc}|\p{L}+/gu) ?? []
  const isCode = (word: string): boolean =>
    findIsoCurrency(word.toUpperCase()) !== null && (!commonWord.test(word) || title.includes(`(${word})`))
  return words.find(isCode) ?? words.find((word) => /\p{Sc}/u.test(word))
}

/** Returns the code, the signs and the names of a currency, in lowercase. */
function listSpellings(currency: string): Set<string> {
  const spellings = ['en', 'en-CA', 'de'].flatMap((locale) =>
    (['code', 'symbol', 'narrowSymbol', 'name'] as const).flatMap((currencyDisplay) => {
      const options = { style: 'currency', currency, currencyDisplay, maximumFractionDigits: 0 } as const
      const format = new Intl.NumberFormat(locale, options)
      return [1, 2].flatMap((count) => format.formatToParts(count)).filter(({ type }) => type === 'currency')
    }),
  )
  return new Set([
    ...spellings.map(({ value }) => value.toLowerCase()),
    ...(localSigns[currency]?.split(' ') ?? []),
  ])
}

/**
 * Lets a title such as `Price (USD)` stand for `Price`, if the file has no other price with one of `titles`.
 */
export function namePriceColumn(header: Header, titles: readonly string[]): Header {
  if (header.has(titles)) return header
  const [found, other] = header.names.filter((name) => {
    const currency = findInTitle(name)
    return currency !== undefined && /^price(?:in)?$/.test(normalizeTitle(name.replace(currency, '')))
  })
  if (found === undefined || other !== undefined) return header
  const names = header.names.map((name) => (name === found ? 'Price' : name))
  return new Header(header.titles, header.line, names)
}

/** Checks the price in a cell. `sign` is the currency that the cell itself names. */
export type CurrencyCheck = (row: Row, column: Column, sign: string | undefined) => void

/**
 * Returns a function that throws a `LineError` if the file states another currency than `code` for a price.
 */
export function createCurrencyCheck(header: Header, code: string): CurrencyCheck {
  const currencyColumn = header.keepFirst(currencyTitles)
  const inTitles = header.titles.map(findInTitle)
  let spellings: Set<string> | undefined
  return (row, column, sign) => {
    for (const stated of [
      row.text(currencyColumn),
      column === undefined ? undefined : inTitles[column],
      sign,
    ]) {
      if (!stated || (spellings ??= listSpellings(code)).has(stated.toLowerCase())) continue
      throw row.toError(
        withValues(
          'the prices are in {stated}, but the shop’s currency is {code}; convert them in the file',
          {
            stated: quote(stated),
            code,
          },
        ),
      )
    }
  }
}
