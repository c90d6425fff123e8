/** Reads prices and weights in any locale's notation, without floating-point arithmetic on prices. */

import type { Warn } from '#features/imports/warnings.ts'
import { quote } from '#http/core/csv/cells.ts'
import { parsePrice } from '#http/core/ui/i18n/price.ts'
import { findIsoCurrency, type Currency } from '#util/currencies.ts'
import { withValues, type Message } from '#util/message.ts'
import { priceAmountMax, type Money } from '#util/money.ts'

type Mark = '.' | ','
type Numeral = {
  /** A currency sign or unit before or after the digits. */
  readonly sign: string
  readonly whole: string
  readonly fraction: string
  /** The decimal mark that this number's notation implies, or null if it has neither a point nor a comma. */
  readonly mark: Mark | null
  /** True for 1,299 and 1.299, in which `mark` may also separate thousands. */
  readonly isAmbiguous: boolean
}

const cellLengthMax = 40
const plainNumber = /^(\d+)(?:\.(\d\d?))?$/
const signedNumber = /^((?:[^\d.,]*\p{L}\.)?[^\d.,]*)([.,]?\d(?:[\d.,'’ ]*\d)?)(?:[.,][-–—]{0,2})?(\D*)$/u
/** Digits in groups of three, or of two and three as in India. */
const groupedDigits = /^(?:\d*|[1-9]\d{0,2}([.,'’ ])(?:\d{2,3}\1)*\d{3})$/
/**
 * Matches floating-point error in the digits after the minor unit, as in 12.340000000000002 or 19.989999771.
 * Such prices come from programs that compute in binary.
 */
const floatingPointNoise = /^(?:0000|9999)\d\d/
/**
 * Matches a currency symbol or abbreviation. It includes the backslash, because the Japanese and Korean code
 * pages use that byte for the yen and won signs.
 */
const currencySign = /^(?:[A-Z]{0,3}\p{Sc}|\\|kr|zł|kč|ft|lei|лв|руб|р|грн|rs|rp|rm|r|s?fr|tl|円|元|원)$/iu

function parseNumeral(cell: string): Numeral | null {
  if (cell.length > cellLengthMax) return null
  const plain = plainNumber.exec(cell)
  if (plain !== null) {
    const [, whole = '', fraction = ''] = plain
    return { sign: '', whole, fraction, mark: fraction === '' ? null : '.', isAmbiguous: false }
  }
  const text = cell
    .normalize('NFKC')
    .replace(/^'|\p{Cf}|٬/gu, '')
    .replace('٫', '.')
    .replace(/[٠-٩۰-۹]/g, (digit) => String(digit.charCodeAt(0) % 16))
  const [, before = '', body = '', after = ''] = signedNumber.exec(text) ?? []
  const sign = `${before}${after}`.trim().replace(/\.$/, '')
  const at = Math.max(body.lastIndexOf('.'), body.lastIndexOf(','))
  const last = (body[at] ?? null) as Mark | null
  const hasFraction = last !== null && body.indexOf(last) === at
  const [whole, fraction] = hasFraction ? [body.slice(0, at), body.slice(at + 1)] : [body, '']
  if (body === '' || !groupedDigits.test(whole) || /\D/.test(fraction)) return null
  const mark = hasFraction || last === null ? last : last === '.' ? ',' : '.'
  const isAmbiguous = fraction.length === 3 && /^[1-9]\d{0,2}$/.test(whole)
  return { sign, whole: whole.replace(/\D/g, '') || '0', fraction, mark, isAmbiguous }
}

/**
 * Parses the numbers of one file, and infers the file's decimal mark from its unambiguous prices. For
 * example, if the file contains `12,50`, then `1.299` is read as 1299.
 */
export class NumberReader {
  readonly currency: Currency
  /** True if the file is taken to have no thousands separators, unless its prices show otherwise. */
  readonly isPlain: boolean
  /**
   * The decimal mark that usually goes with the file's delimiter: a point for commas, and a comma for
   * semicolons.
   */
  readonly #usualMark: Mark | null
  readonly #seenMarks = new Set<Mark>()

  /**
   * @param hasPlainNumbers True if the file comes from a program that writes no thousands separators, and
   * commas between cells. Another delimiter shows that a spreadsheet program has saved the file since.
   */
  constructor(currency: Currency, delimiter: string, hasPlainNumbers = false) {
    this.isPlain = hasPlainNumbers && delimiter === ','
    this.currency = currency
    this.#usualMark = delimiter === ',' ? '.' : delimiter === ';' ? ',' : null
  }

  /**
   * Records the decimal mark that a price uses, if it is unambiguous. Call it for all prices of the file
   * before reading any.
   */
  observe(cell: string | undefined): void {
    const numeral = cell ? parseNumeral(cell) : null
    if (numeral?.mark && !numeral.isAmbiguous) this.#seenMarks.add(numeral.mark)
  }

  /**
   * Returns the decimal mark to assume for an ambiguous price such as `1.299`, or null if the file gives no
   * clear evidence.
   */
  #decideMark({ mark, sign }: Numeral, warn: Warn): Mark | null {
    const [seen, other] = this.#seenMarks
    if (seen !== undefined) return other === undefined ? seen : null
    const { digits } = this.currency
    if (digits === 0) return mark === '.' ? ',' : '.'
    if (this.isPlain && sign === '') {
      // Warn, because a spreadsheet program may have formatted 1500 as `1,500`, which is now read as 1.50.
      if (digits < 3)
        warn(
          'assumption',
          'Prices such as 1,299 or 1.299 were read as about 1.30, because WooCommerce writes no thousands separator.',
        )
      return mark
    }
    // No other price shows the file's notation. Assume the decimal mark that usually goes with the file's
    // delimiter, but only if the resulting price is plausible in the currency. For example, in a
    // comma-separated file, `1,299` is 1299 dollars, while `1.299` is rejected unless the currency has three
    // decimal places.
    return (mark === this.#usualMark) === digits >= 3 ? this.#usualMark : null
  }

  /**
   * Parses a price, or returns a message that says why the cell is not a valid price. If `rounds` is set,
   * extra decimal places are rounded off instead of rejected.
   */
  readPrice(cell: string, warn: Warn, rounds = false): Money | Message {
    const { code, digits } = this.currency
    const numeral = parseNumeral(cell)
    const isCurrency = (sign: string): boolean => currencySign.test(sign) || findIsoCurrency(sign) !== null
    if (numeral === null || (numeral.sign !== '' && !isCurrency(numeral.sign)))
      return withValues('{value} is not a price', { value: quote(cell) })
    let { whole, fraction } = numeral
    const mark = numeral.isAmbiguous ? this.#decideMark(numeral, warn) : numeral.mark
    if (mark !== numeral.mark) {
      if (mark === null)
        return withValues(
          'the price {value} is ambiguous; write it with a decimal point and no thousands separator',
          { value: quote(cell) },
        )
      warn(
        'assumption',
        withValues('In prices such as 1{mark}299, "{separator}" was read as a thousands separator.', {
          mark: String(numeral.mark),
          separator: String(numeral.mark),
        }),
      )
      whole += fraction
      fraction = ''
    }
    if (numeral.sign !== '' && numeral.sign !== code)
      warn(
        'assumption',
        withValues('Prices marked {sign} were read as {currency}, without conversion.', {
          sign: quote(numeral.sign),
          currency: code,
        }),
      )
    const excess = fraction.slice(digits)
    const isNoise = floatingPointNoise.test(excess)
    const isRounded = (rounds || isNoise) && /[^0]/.test(excess)
    if (isRounded && !isNoise)
      warn('shortened', withValues('Prices were rounded to {count} decimal places.', { count: digits }))
    const parsed = parsePrice(`${whole}.${isRounded ? fraction.slice(0, digits) : fraction}`, digits)
    if (typeof parsed === 'string') return parsed
    const amount = parsed + (isRounded && Number(fraction[digits]) >= 5 ? 1 : 0)
    return amount > priceAmountMax ? 'the price is too high' : { amount, currency: code }
  }

  /** Returns a weight in whole grams, or null if the cell is not a number. */
  readGrams(cell: string, gramsPerUnit: number): number | null {
    // Allow a thousands separator only in grams. In kilograms or pounds, `1.250` is read as one and a quarter
    // however the file writes prices, because three decimal places are common for those units.
    const weight = this.readDecimal(cell, gramsPerUnit === 1)
    return weight === null ? null : Math.round(weight * gramsPerUnit)
  }

  /** Returns a whole number, which may be negative, or null if the cell is not one. */
  readInteger(cell: string): number | null {
    const digits = cell.replace(/^[-−]/, '')
    const value = this.readDecimal(digits)
    if (value === null || !Number.isInteger(value)) return null
    return digits === cell ? value : 0 - value
  }

  /** Returns a number that is not negative, or null if the cell is not one. */
  readDecimal(cell: string, mayBeGrouped = true): number | null {
    const numeral = parseNumeral(cell)
    if (numeral === null || numeral.sign !== '') return null
    const { whole, fraction, mark, isAmbiguous } = numeral
    const [decimalMark = this.#usualMark ?? '.'] = this.#seenMarks
    const isGrouped = isAmbiguous && mayBeGrouped && mark !== decimalMark
    return Number(`${whole}${isGrouped ? '' : '.'}${fraction}`)
  }
}
