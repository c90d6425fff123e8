import type { Warn } from '#features/imports/warnings.ts'
import { readAmountCell } from '#http/core/csv/amounts.ts'
import { isFormulaError, quote, parseBoolean } from '#http/core/csv/cells.ts'
import { findSign, type CurrencyReader } from '#http/core/csv/currencies.ts'
import { describeDoubt } from '#http/core/csv/numbers.ts'
import type { Table } from '#http/core/csv/open.ts'
import { checkErrorValues, type Column, type Row } from '#http/core/csv/table.ts'
import { isErrorValue } from '#http/core/csv/values-in-text.ts'
import { toStartOfDay } from '#http/core/ui/i18n/days.ts'
import { readBarcode, readCustomsCode, readFreeCode, readTaxClass } from '#http/core/values/codes.ts'
import { namesCurrency } from '#http/core/values/currencies.ts'
import { toInstant, toLocalDay, type WrittenDate } from '#http/core/values/dates.ts'
import { readMeasure, readWeight } from '#http/core/values/measures.ts'
import { isRefusal, type Refusal, type Written } from '#http/core/values/numbers.ts'
import { readQuantity } from '#http/core/values/quantities.ts'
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

/** The columns of a unit price: how much a variant contains, and the amount for which the price is shown. */
type MeasureColumns = Readonly<Record<`${'total' | 'base'}Measure${'' | 'Unit'}`, Column>>

/** What the readers of a file's products share. */
export type FileValues = {
  readonly table: Table
  readonly currency: Currency
  readonly listCurrencies: CurrencyReader
  readonly timeZone: string
  /** The classes that the shop's tax rates have. */
  readonly taxClasses: readonly string[]
  readonly sellsGiftCards?: boolean
  readonly hasShippingClasses?: boolean
  /** The first ambiguous cell of each column. It stands for the others, so that a column gets one warning. */
  readonly ambiguities: Map<Column, Message>
}

/** Matches a sign that several currencies have, so that it may mean another than the shop's. */
const sharedSign = /^(?:[$¥\\元]|kr|rs)$/i

/** The day that stands for all later ones. They mean "never", and may not fit the stored format. */
const lastDay = '2999-12-31'

function describePriceRefusal({ refused }: Refusal, text: string, digits: number): Message {
  if (refused === 'large') return 'the price is too high'
  if (refused === 'decimals')
    return withValues('a price has at most {digits} digits after the point', { digits })
  return withValues('{value} is not a price', { value: quote(text) })
}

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
  /** The lines with a quantity that was left out. */
  readonly unreadableStockLines = new Set<number>()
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
    const price = readAmountCell(table, row, column, currency, rounds)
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
    const sign = findSign(row, column) ?? ''
    if (sharedSign.test(sign))
      this.warn(
        'assumption',
        withValues('Prices marked {sign} were read as {currency}, without conversion.', {
          sign: quote(sign),
          currency: code,
        }),
      )
    if (isRefusal(price))
      return describePriceRefusal(price, row.value(column) ?? row.textOrEmpty(column), digits)
    if (price.isRounded)
      this.warn('shortened', withValues('Prices were rounded to {count} decimal places.', { count: digits }))
    return { amount: price.amount, currency: code }
  }

  #toWritten(row: Row, column: Column): Written {
    const { numbers, header } = this.#file.table
    return numbers.toWritten(row, column, header)
  }

  /** Warns that a reader has refused a cell. */
  #skipRefused(row: Row, column: Column, refusal: Refusal, expected: string): undefined {
    const doubt = describeDoubt(refusal, row.textOrEmpty(column))
    return doubt === null ? this.skip(column, expected) : this.skipAmbiguous(column, doubt)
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

  /**
   * Reads a weight. 0 means no weight, because Shopify writes 0 for every variant that was never weighed.
   * @param unit Applies if neither the cell nor its column's title has a unit. See `readWeight`.
   */
  grams(row: Row, column: Column, unit: string | undefined): number | null | undefined {
    const text = row.text(column)
    if (!text) return text === '' ? null : undefined
    const grams = readWeight(this.#toWritten(row, column), unit)
    const expected = 'a weight in a known unit'
    if (isRefusal(grams)) return this.#skipRefused(row, column, grams, expected)
    return grams > weightGramsMax ? this.skip(column, expected) : grams || null
  }

  /**
   * Reads a measure, such as 500 ml, from a number cell and a unit cell. `implied` is the number to use if
   * only the unit is given. The number 0 clears the measure.
   */
  #measure(row: Row, column: Column, unitColumn: Column, implied?: string): Measure | null | undefined {
    const text = row.text(column)
    const unitText = row.textOrEmpty(unitColumn)
    if (!text && (unitText === '' || implied === undefined)) {
      if (text === undefined && unitText !== '') this.skip(unitColumn, 'beside a number')
      return text === '' ? null : undefined
    }
    const cell = this.#toWritten(row, column)
    if (/^0+(?:[.,]0*)?$/.test(cell.text)) return null
    const measure = readMeasure({ ...cell, text: cell.text || implied! }, unitText)
    if (isRefusal(measure) && measure.refused !== 'unit')
      return this.#skipRefused(row, column, measure, 'a number')
    const unit = parseUnit(measure.unit)
    return unit === undefined || isRefusal(measure)
      ? this.skip(column, 'in a known unit, such as g or ml')
      : { value: measure.value, unit }
  }

  /** Reads the measurement from which a variant's unit price is computed. */
  measurement(row: Row, columns: MeasureColumns): Measurement | null | undefined {
    const quantity = this.#measure(row, columns.totalMeasure, columns.totalMeasureUnit)
    const reference = this.#measure(row, columns.baseMeasure, columns.baseMeasureUnit, '1')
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
   * Reads a stock quantity, which may be negative. Returns undefined for an empty cell. A file has no changes,
   * so `+5` is refused.
   * @param isLocation Whether the column's title is the name of a place, and so has no unit.
   * @throws LineError if the number has two readings, or the column's title says that it is no number of items
   */
  quantity(row: Row, column: Column, isLocation = false): number | undefined {
    if (!row.isFilled(column)) return undefined
    const { numbers, header } = this.#file.table
    const read = readQuantity(numbers.toWritten(row, column, isLocation ? undefined : header))
    const doubt = isRefusal(read) ? describeDoubt(read, row.textOrEmpty(column)) : null
    if (doubt !== null) throw row.toError(doubt)
    const isWhole = !isRefusal(read) && Math.abs(read.quantity) <= stockQuantityMax
    if (isWhole && read.sign !== '+') return read.quantity
    this.unreadableStockLines.add(row.line)
    return this.skip(column, isWhole ? 'the whole stock, without a plus sign' : 'a whole number of units')
  }

  /**
   * Reads the start or the end of a sale, and returns the instant of each reading, with an `ambiguity` if
   * there are two. An end without a time, at 0:00 or at 23:59 stands for the whole day, unless it has an
   * offset.
   */
  saleTimes(row: Row, column: Column, isEnd: boolean): { instants: string[]; ambiguity?: Message } {
    const { table, timeZone } = this.#file
    const convert = (given: WrittenDate): string => {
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

  /** Reads a tax class. With `isExact`, as in Souk's own export, a name such as "Standard" stays a name. */
  taxClass(row: Row, column: Column, isExact = false): string | null | undefined {
    const text = row.text(column)
    if (!text) return text === '' ? null : undefined
    if (!isExact && readTaxClass(text, this.#file.taxClasses) === null) return null
    return taxClassSchema.safeParse(text).data ?? this.skip(column, 'at most 60 characters long')
  }

  /** Reads a shipping class as the file spells it, but only in a shop that has one. See `shipping-classes.ts`. */
  shippingClass(row: Row, column: Column): string | null | undefined {
    const text = row.text(column)
    if (this.#file.hasShippingClasses) return text === '' ? null : text
    this.ignore(row, column)
    return undefined
  }

  #customsCode(row: Row, column: Column): string | null | undefined {
    const code = this.#code(row, column, readFreeCode)
    if (!code) return code
    const isWorkbookText = row.values !== undefined && row.value(column) === undefined
    const read = readCustomsCode(row.cell(column)!, isWorkbookText)
    if (isRefusal(read) && read.refused === 'ambiguous')
      return this.skipAmbiguous(
        column,
        withValues('{value} may be {code} without its zero; write the code with dots, as in 0901.21.00', {
          value: quote(code),
          code: read.small,
        }),
      )
    return (
      deliveryFields.customsCode.safeParse(read).data ??
      this.skip(column, 'a code of 6 digits, or of 8 to 14')
    )
  }

  /** Reads a variant's customs code and its country of origin. */
  customs(row: Row, columns: Readonly<Record<'customsCode' | 'originCountry', Column>>) {
    const customsCode = this.#customsCode(row, columns.customsCode)
    const country = this.#code(row, columns.originCountry, readFreeCode)
    const originCountry =
      country &&
      (deliveryFields.originCountry.safeParse(country).data ??
        this.skip(columns.originCountry, 'a two-letter country code'))
    return { customsCode, originCountry }
  }

  /** Reads a day of the shop's time zone, as `YYYY-MM-DD`. */
  day(row: Row, column: Column): string | null | undefined {
    const text = row.text(column)
    if (!text) return text === '' ? null : undefined
    const date = this.#file.table.dates.read(row, column)
    if (date === null) return this.skip(column, 'a date such as 2027-01-31')
    if ('ambiguity' in date) return this.skipAmbiguous(column, date.ambiguity)
    return date.day > lastDay ? date.day : toLocalDay(date, this.#file.timeZone)
  }

  #code(row: Row, column: Column, read: typeof readFreeCode): string | null | undefined {
    const cell = row.cell(column)
    if (!cell) return cell === '' ? null : undefined
    if (isFormulaError(cell)) return this.skip(column, 'a code')
    const code = read(cell)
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

  barcode(row: Row, column: Column): string | null | undefined {
    return this.#code(row, column, readBarcode)
  }

  sku(row: Row, column: Column): Sku | null | undefined {
    const code = this.#code(row, column, readFreeCode)
    if (typeof code !== 'string') return code
    // A SKU may really end in .0, as 4711.0 does beside 4711.1.
    if (/^\d+\.0$/.test(row.cell(column)!))
      this.warn(
        'assumption',
        'SKUs such as 1001.0 were read with their .0. If a program has added it, remove it.',
      )
    return /\p{Cc}/u.test(code) ? this.skip(column, 'one line of text') : parseSku(code)
  }
}
