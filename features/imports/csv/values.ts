import type { Warn } from '#features/imports/warnings.ts'
import { quote, parseBoolean, parseCode } from '#http/core/csv/cells.ts'
import { LineError, normalizeTitle, type Column, type Header, type Row } from '#http/core/csv/table.ts'
import { parseUnit } from '#http/shop/catalog/unit-price.ts'
import {
  measurementSchema,
  toMeasurement,
  type Measure,
  type Measurement,
} from '#node/shop/catalog/unit-price.ts'
import { taxClassSchema, weightGramsMax } from '#node/shop/catalog/variant.ts'
import { stockQuantityMax } from '#node/shop/stock/stock.ts'
import { parseSku, type Sku } from '#util/ids.ts'
import { isMessage, nested, withValues } from '#util/message.ts'
import type { Money } from '#util/money.ts'
import type { NumberReader } from './numbers.ts'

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
  readonly #header: Header
  readonly #numbers: NumberReader

  constructor(header: Header, numbers: NumberReader, warn: Warn, ignore: ValueReader['ignore']) {
    this.#header = header
    this.#numbers = numbers
    this.warn = warn
    this.ignore = ignore
  }

  /**
   * Warns that a value in `column` is invalid and was not imported. `expected` describes a valid value, such
   * as "a number".
   */
  skip(column: Column, expected: string): undefined {
    this.warn(
      'unreadable-value',
      withValues('Values in {column} that are not {expected} were not kept.', {
        column: this.#name(column),
        expected: nested(expected),
      }),
    )
  }

  #name(column: Column): string {
    return quote(this.#header.describe(column))
  }

  /**
   * Parses a price. Returns undefined for an empty cell.
   * @throws LineError if the price is invalid
   */
  price(row: Row, column: Column, rounds = false): Money | undefined {
    const text = row.text(column)
    if (!text) return undefined
    const price = this.#numbers.readPrice(text, this.warn, rounds)
    if (isMessage(price)) throw new LineError(row.line, price)
    return price
  }

  zeroPrice(): Money {
    return { amount: 0, currency: this.#numbers.currency.code }
  }

  optionalPrice(row: Row, column: Column, rounds = false): Money | null | undefined {
    const text = row.text(column)
    if (!text) return text === '' ? null : undefined
    const price = this.#numbers.readPrice(text, this.warn, rounds)
    return isMessage(price) ? this.skip(column, 'clearly a price') : price
  }

  /** Reads a weight. 0 means no weight, because Shopify writes 0 for every variant that was never weighed. */
  grams(row: Row, column: Column, gramsPerUnit: number | undefined): number | null | undefined {
    const text = row.text(column)
    if (!text) return text === '' ? null : undefined
    const grams = gramsPerUnit === undefined ? null : this.#numbers.readGrams(text, gramsPerUnit)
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
    const unitText = row.text(unitColumn) ?? ''
    if (!text && unitText === '') return text === '' ? null : undefined
    const value = text ? this.#numbers.readDecimal(text, !this.#numbers.isPlain) : implied
    if (value === undefined && text === '') return null
    if (value === undefined || value === null)
      return text ? this.skip(column, 'a number') : this.skip(unitColumn, 'beside a number')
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

  /** Reads a stock quantity. Returns undefined for an empty cell. */
  quantity(row: Row, column: Column): number | undefined {
    const text = row.text(column)
    if (!text) return undefined
    const quantity = this.#numbers.readInteger(text)
    return quantity === null || Math.abs(quantity) > stockQuantityMax
      ? this.skip(column, 'a whole number of units')
      : quantity
  }

  /**
   * Reads a boolean. `words` maps the format's own lowercase words to booleans, in addition to TRUE and
   * FALSE. Returns undefined for an empty cell.
   */
  boolean(row: Row, column: Column, words: { readonly [word: string]: boolean } = {}): boolean | undefined {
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

  /** Reads a SKU or a barcode. */
  code(row: Row, column: Column): string | null | undefined {
    const cell = row.cell(column)
    if (!cell) return cell === '' ? null : undefined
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
