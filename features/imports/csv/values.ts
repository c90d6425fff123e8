import type { Warn } from '#features/imports/warnings.ts'
import { readAmount } from '#http/core/csv/amounts.ts'
import { isFormulaError, quote, parseBoolean, parseCode } from '#http/core/csv/cells.ts'
import { findSign, namesCurrency, type CurrencyReader } from '#http/core/csv/currencies.ts'
import { toInstant, type FileDate } from '#http/core/csv/dates.ts'
import { toNumber } from '#http/core/csv/numbers.ts'
import type { Table } from '#http/core/csv/open.ts'
import { checkErrorValues, normalizeTitle, type Column, type Row } from '#http/core/csv/table.ts'
import { isErrorValue } from '#http/core/csv/values-in-text.ts'
import { toStartOfDay } from '#http/core/ui/i18n/days.ts'
import { parseUnit } from '#http/shop/catalog/unit-price.ts'
import {
  measurementSchema,
  toMeasurement,
  type Measure,
  type Measurement,
} from '#node/shop/catalog/unit-price.ts'
import { taxClassSchema, weightGramsMax, deliveryFields } from '#node/shop/catalog/variant.ts'
import { stockQuantityMax } from '#node/shop/stock/stock.ts'
import type { Currency } from '#util/currencies.ts'
import { parseSku, type Sku } from '#util/ids.ts'
import { isMessage, nested, withValues, type Message } from '#util/message.ts'
import type { Money } from '#util/money.ts'

const gramsByUnit = new Map(
  Object.entries({ 'g gr г': 1, 'kg кг': 1_000, 'lb lbs': 453.59237, oz: 28.349523125 }).flatMap(
    ([units, grams]) => units.split(' ').map((unit) => [unit, grams] as const),
  ),
)

/** Returns how many grams a weight unit has, such as 1,000 for `kg`, or undefined if the unit is unknown. */
export function findGramsPerUnit(unit: string): number | undefined {
  return gramsByUnit.get(normalizeTitle(unit))
}

/** The columns of a unit price: how much a variant contains, and the amount for which the price is shown. */
type MeasureColumns = Readonly<Record<`${'total' | 'base'}Measure${'' | 'Unit'}`, Column>>

/** What the readers of a file's products share. */
export type FileValues = {
  readonly table: Table
  readonly currency: Currency
  readonly listCurrencies: CurrencyReader
  readonly timeZone: string
  readonly sellsGiftCards?: boolean
  /** The first ambiguous cell of each column. It stands for the others, so that a column gets one warning. */
  readonly ambiguities: Map<Column, Message>
}

/** Matches a sign that several currencies have, so that it may mean another than the shop's. */
const sharedSign = /^(?:[$¥\\元]|kr|rs)$/i

/** The day that stands for all later ones. They mean "never", and may not fit the stored format. */
const lastDay = '2999-12-31'

/**
 * Parses the cells of one product into typed values. Each method returns undefined to leave a field
 * unchanged, and null to clear it. An invalid optional value causes a warning, and leaves its field
 * unchanged.
 */
export class ValueReader {
  readonly warn: Warn
  /**
   * Reports a cell as not imported, unless the cell is empty. It is meant for columns whose other cells are
   * imported.
   */
  readonly ignore: (row: Row, column: Column) => void
  readonly #file: FileValues
  /** The columns with a skipped value, and the ignored cells as `line,column`. Staff are told of both. */
  readonly #reported = new Set<Column | string>()

  constructor(file: FileValues, warn: Warn, ignore: ValueReader['ignore']) {
    this.#file = file
    this.warn = warn
    this.ignore = (row, column) => {
      if (isErrorValue(row.cell(column) ?? '')) this.#reported.add(`${row.line},${column}`)
      ignore(row, column)
    }
  }

  /**
   * Checks the product's rows once they have been read.
   * @throws LineError if a formula's error value, such as #N/A, was taken as text
   */
  checkErrorValues(rows: readonly Row[]): void {
    for (const row of rows)
      checkErrorValues(
        this.#file.table.header,
        row,
        (column) => this.#reported.has(column) || this.#reported.has(`${row.line},${column}`),
      )
  }

  /**
   * Warns that a value in `column` is invalid and was not imported. `expected` describes a valid value, such
   * as "a number".
   */
  skip(column: Column, expected: string): undefined {
    this.#reported.add(column)
    this.warn(
      'unreadable-value',
      withValues('Values in {column} that are not {expected} were not kept.', {
        column: this.#name(column),
        expected: nested(expected),
      }),
    )
  }

  #name(column: Column): string {
    return quote(this.#file.table.header.describe(column))
  }

  /** Warns that a value in `column` has two readings, and was not imported. */
  skipAmbiguous(column: Column, ambiguity: Message): undefined {
    this.warn(
      'unreadable-value',
      withValues('Values in {column} that have two readings were not kept: {reason}.', {
        column: this.#name(column),
        reason: nested(this.#file.ambiguities.getOrInsert(column, ambiguity)),
      }),
    )
  }

  /** @throws LineError if the price has two readings, or the file states another currency for it */
  #price(row: Row, column: Column, rounds: boolean): Money | Message {
    const { table, currency, listCurrencies } = this.#file
    const { code, digits } = currency
    const price = readAmount(table, row, column, currency, rounds)
    const foreign = listCurrencies(row, column).find((stated) => !namesCurrency(stated, code))
    if (foreign !== undefined)
      throw row.toError(
        withValues(
          'the prices are in {stated}, but the shop’s currency is {code}; convert them in the file',
          {
            stated: quote(foreign),
            code,
          },
        ),
      )
    const sign = findSign(table, row, column) ?? ''
    if (sharedSign.test(sign))
      this.warn(
        'assumption',
        withValues('Prices marked {sign} were read as {currency}, without conversion.', {
          sign: quote(sign),
          currency: code,
        }),
      )
    if (isMessage(price)) return price
    if (price.isRounded)
      this.warn('shortened', withValues('Prices were rounded to {count} decimal places.', { count: digits }))
    return { amount: price.amount, currency: code }
  }

  /**
   * Reads a weight or a measure. Returns null if the cell is no such number, and undefined after a warning.
   */
  #amount(row: Row, column: Column, only?: 'decimals'): number | null | undefined {
    const number = this.#file.table.numbers.read(row, column, only)
    if (number !== null && 'ambiguity' in number) return this.skipAmbiguous(column, number.ambiguity)
    return number === null || number.isNegative || number.unit !== '' ? null : toNumber(number)
  }

  /**
   * Parses a price. Returns undefined for an empty cell.
   * @throws LineError if the price is invalid
   */
  price(row: Row, column: Column, rounds = false): Money | undefined {
    const text = row.text(column)
    if (!text) return undefined
    const price = this.#price(row, column, rounds)
    if (isMessage(price)) throw row.toError(price)
    return price
  }

  get sellsGiftCards(): boolean | undefined {
    return this.#file.sellsGiftCards
  }

  zeroPrice(): Money {
    return { amount: 0, currency: this.#file.currency.code }
  }

  optionalPrice(row: Row, column: Column, rounds = false): Money | null | undefined {
    const text = row.text(column)
    if (!text) return text === '' ? null : undefined
    const price = this.#price(row, column, rounds)
    return isMessage(price) ? this.skip(column, 'clearly a price') : price
  }

  /** Reads a weight. 0 means no weight, because Shopify writes 0 for every variant that was never weighed. */
  grams(row: Row, column: Column, gramsPerUnit: number | undefined): number | null | undefined {
    const text = row.text(column)
    if (!text) return text === '' ? null : undefined
    // In kilograms or pounds, `1.250` is one and a quarter however the file writes prices.
    const weight = this.#amount(row, column, gramsPerUnit === 1 ? undefined : 'decimals')
    if (weight === undefined) return undefined
    const grams = weight === null || gramsPerUnit === undefined ? null : Math.round(weight * gramsPerUnit)
    return grams === null || grams > weightGramsMax
      ? this.skip(column, 'a weight in a known unit')
      : grams || null
  }

  /**
   * Reads a measure, such as 500 ml, from a number cell and a unit cell. `implied` is the number to use if
   * only the unit is given. The number 0 clears the measure.
   */
  #measure(row: Row, column: Column, unitColumn: Column, implied?: number): Measure | null | undefined {
    const text = row.text(column)
    const unitText = row.textOrEmpty(unitColumn)
    if (!text && unitText === '') return text === '' ? null : undefined
    // As with weights, three decimal places are common for a large unit, and thousands are not.
    const only = /^(?:kg|lb|l|gal|m[23²³]?)$/i.test(unitText) ? 'decimals' : undefined
    const value = text ? this.#amount(row, column, only) : implied
    if (value === null) return this.skip(column, 'a number')
    if (value === undefined) {
      if (text === undefined) this.skip(unitColumn, 'beside a number')
      return text === '' ? null : undefined
    }
    if (value === 0) return null
    const unit = parseUnit(unitText)
    return unit === undefined ? this.skip(column, 'in a known unit, such as g or ml') : { value, unit }
  }

  /** Reads the measurement from which a variant's unit price is computed. */
  measurement(row: Row, columns: MeasureColumns): Measurement | null | undefined {
    const quantity = this.#measure(row, columns.totalMeasure, columns.totalMeasureUnit)
    const reference = this.#measure(row, columns.baseMeasure, columns.baseMeasureUnit, 1)
    if (!quantity) {
      if (reference) this.ignore(row, columns.baseMeasureUnit)
      return quantity
    }
    if (
      reference === undefined &&
      (row.isFilled(columns.baseMeasure) || row.isFilled(columns.baseMeasureUnit))
    )
      return undefined
    return (
      measurementSchema.safeParse(toMeasurement(quantity, reference ?? undefined)).data ??
      this.skip(
        columns.totalMeasure,
        'a quantity with up to three decimals and a whole base measure of the same kind',
      )
    )
  }

  /**
   * Reads a stock quantity. Returns undefined for an empty cell.
   * @throws LineError if the number has two readings
   */
  quantity(row: Row, column: Column): number | undefined {
    if (!row.isFilled(column)) return undefined
    const number = this.#file.table.numbers.read(row, column)
    if (number !== null && 'ambiguity' in number) throw row.toError(number.ambiguity)
    const quantity = number === null || number.unit !== '' ? Number.NaN : toNumber(number)
    return Number.isInteger(quantity) && Math.abs(quantity) <= stockQuantityMax
      ? quantity
      : this.skip(column, 'a whole number of units')
  }

  /**
   * Reads the start or the end of a sale, and returns the instant of each reading, with an `ambiguity` if
   * there are two. An end without a time, at 0:00 or at 23:59 stands for the whole day, unless it has an
   * offset.
   */
  saleTimes(row: Row, column: Column, isEnd: boolean): { instants: string[]; ambiguity?: Message } {
    const { table, timeZone } = this.#file
    const convert = (given: FileDate): string => {
      const date = given.day > lastDay ? { ...given, day: lastDay } : given
      const isWholeDay = isEnd && date.offset === null && /^(?:00:00|23:59)/.test(date.time ?? '00:00')
      return isWholeDay ? toStartOfDay(date.day, timeZone, 1) : toInstant(date, timeZone)
    }
    const date = table.dates.read(row, column)
    if (date === null) return { instants: [] }
    if ('day' in date) return { instants: [convert(date)] }
    return { instants: date.readings.map(convert), ambiguity: date.ambiguity }
  }

  /**
   * Reads a boolean. `words` maps the format's own lowercase words to booleans, in addition to TRUE and
   * FALSE. Returns undefined for an empty cell.
   */
  boolean(row: Row, column: Column, words: Readonly<Record<string, boolean>> = {}): boolean | undefined {
    const text = row.text(column)?.toLowerCase()
    if (!text) return undefined
    if (Object.hasOwn(words, text)) return words[text]
    return parseBoolean(text) ?? this.skip(column, [...Object.keys(words), 'TRUE or FALSE'].join(', '))
  }

  taxClass(row: Row, column: Column): string | null | undefined {
    const text = row.text(column)
    if (!text) return text === '' ? null : undefined
    return taxClassSchema.safeParse(text).data ?? this.skip(column, 'at most 60 characters long')
  }

  /** Reads a variant's customs code and its country of origin. */
  customs(row: Row, columns: Readonly<Record<'customsCode' | 'originCountry', Column>>) {
    const read = (name: keyof typeof columns, expected: string) => {
      const code = this.code(row, columns[name])
      return code && (deliveryFields[name].safeParse(code).data ?? this.skip(columns[name], expected))
    }
    return {
      customsCode: read('customsCode', 'a code of 6 digits, or of 8 to 14'),
      originCountry: read('originCountry', 'a two-letter country code'),
    }
  }

  /** Reads a date as `YYYY-MM-DD`. */
  day(row: Row, column: Column): string | null | undefined {
    const text = row.text(column)
    if (!text) return text === '' ? null : undefined
    const date = this.#file.table.dates.read(row, column)
    if (date === null) return this.skip(column, 'a date such as 2027-01-31')
    return 'day' in date ? date.day : this.skipAmbiguous(column, date.ambiguity)
  }

  /** Reads a SKU or a barcode. */
  code(row: Row, column: Column): string | null | undefined {
    const cell = row.cell(column)
    if (!cell) return cell === '' ? null : undefined
    if (isFormulaError(cell)) return this.skip(column, 'a code')
    const code = parseCode(cell)
    if (code !== null)
      return code.length > 255 ? this.skip(column, 'at most 255 characters long') : code || null
    const problem = withValues(
      'A spreadsheet program has rounded values in {column} to a form such as 4.00638E+12',
      { column: this.#name(column) },
    )
    this.warn(
      'unreadable-value',
      withValues('{problem}, so they were not kept. Import the original export to add them.', {
        problem: nested(problem),
      }),
    )
    return undefined
  }

  sku(row: Row, column: Column): Sku | null | undefined {
    const code = this.code(row, column)
    if (typeof code !== 'string') return code
    return /\p{Cc}/u.test(code) ? this.skip(column, 'one line of text') : parseSku(code)
  }
}
