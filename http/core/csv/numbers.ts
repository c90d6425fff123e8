/** Reads numbers in any locale's notation, without floating-point arithmetic. */

import { withValues, type Message } from '#util/message.ts'
import { quote } from './cells.ts'
import type { TableChoice } from './choices.ts'
import type { Column, Row } from './table.ts'

/** A decimal mark. */
export type Mark = '.' | ','

/** A number from a cell, as digits. For "-1.299,50 €", they are `1299` and `50`, and the unit is `€`. */
export type Decimal = {
  readonly isNegative: boolean
  readonly whole: string
  readonly fraction: string
  /** The text before or after the digits, such as a currency or `%`. The caller must check it. */
  readonly unit: string
}

type Numeral = Decimal & {
  /** The decimal mark that this number's notation implies, or null if it has neither a point nor a comma. */
  readonly mark: Mark | null
  /** True for 1,299 and 1.299, in which `mark` may also separate thousands. */
  readonly isAmbiguous: boolean
}

const cellLengthMax = 40
const plainNumber = /^(\d+)(?:\.(\d\d?))?$/
const numberWithUnit = /^((?:[^\d.,]*\p{L}\.)?[^\d.,]*)([.,]?\d(?:[\d.,'’ ]*\d)?)(?:[.,][-–—]{0,2})?(\D*)$/u
/** Digits in groups of three, or of two and three as in India. */
const groupedDigits = /^(?:\d*|[1-9]\d{0,2}([.,'’ ])(?:\d{2,3}\1)*\d{3})$/

function parseNumeral(cell: string): Numeral | null {
  if (cell.length > cellLengthMax) return null
  const plain = plainNumber.exec(cell)
  if (plain !== null) {
    const [, whole = '', fraction = ''] = plain
    return { isNegative: false, unit: '', whole, fraction, mark: fraction ? '.' : null, isAmbiguous: false }
  }
  const text = cell
    .normalize('NFKC')
    .replace(/^'|\p{Cf}|٬/gu, '')
    .replace('٫', '.')
    .replace(/[٠-٩۰-۹]/g, (digit) => String(digit.charCodeAt(0) % 16))
  const [, before = '', body = '', after = ''] = numberWithUnit.exec(text) ?? []
  const unit = `${before.replace(/^[-−]/, '')}${after}`.trim().replace(/\.$/, '')
  const at = Math.max(body.lastIndexOf('.'), body.lastIndexOf(','))
  const last = (body[at] ?? null) as Mark | null
  const hasFraction = last !== null && body.indexOf(last) === at
  const [whole, fraction] = hasFraction ? [body.slice(0, at), body.slice(at + 1)] : [body, '']
  if (body === '' || !groupedDigits.test(whole) || /\D/.test(fraction)) return null
  return {
    isNegative: /^[-−]/.test(before),
    unit,
    whole: whole.replace(/\D/g, '') || '0',
    fraction,
    mark: hasFraction || last === null ? last : last === '.' ? ',' : '.',
    isAmbiguous: fraction.length === 3 && /^[1-9]\d{0,2}$/.test(whole),
  }
}

/** Returns the value of a number. */
export function toNumber({ isNegative, whole, fraction }: Decimal): number {
  const value = Number(`${whole}.${fraction}`)
  return isNegative ? 0 - value : value
}

/**
 * Reads the numbers of one file. A number such as `1.299` has two readings. The decimal mark that staff chose
 * settles it, or else the file's other numbers do: beside `12,50` it is 1299. Those of its own column come
 * first, because the columns of a file may come from different programs.
 */
export class NumberReader {
  readonly #chosen: Mark | undefined
  readonly #seen = new Set<Mark>()
  readonly #seenByColumn = new Map<Column, Set<Mark>>()

  constructor({ decimalMark }: TableChoice = {}) {
    this.#chosen = decimalMark && (decimalMark === 'point' ? '.' : ',')
  }

  /** Learns from a row's numbers. Call it for all rows of the file before reading any. */
  observe(row: Row, columns: readonly Column[]): void {
    for (const column of columns) {
      const text = row.value(column) === undefined && row.text(column)
      const numeral = text ? parseNumeral(text) : null
      if (!numeral?.mark || numeral.isAmbiguous) continue
      this.#seen.add(numeral.mark)
      this.#seenByColumn.getOrInsertComputed(column, () => new Set()).add(numeral.mark)
    }
  }

  /**
   * Returns a cell's number, null if the cell is empty or no number, or a message with both readings if
   * nothing settles them.
   * @param only The reading of a number such as `1.299` if the other is impossible for this value. For
   * example, a tax rate has no thousands.
   */
  read(row: Row, column: Column, only?: 'decimals' | 'thousands'): Decimal | { ambiguity: Message } | null {
    const value = row.value(column)
    const text = value ?? row.textOrEmpty(column)
    const numeral = parseNumeral(text)
    if (numeral === null || !numeral.isAmbiguous || value !== undefined || only === 'decimals') return numeral
    const grouped = { ...numeral, whole: numeral.whole + numeral.fraction, fraction: '' }
    const [seen, other] = this.#seenByColumn.get(column) ?? this.#seen
    const mark = this.#chosen ?? (other === undefined ? seen : undefined)
    if (mark !== undefined) return mark === numeral.mark ? numeral : grouped
    if (only === 'thousands') return grouped
    return {
      ambiguity: withValues('{value} can mean {small} or {large}; choose the file’s decimal mark', {
        value: quote(text),
        small: String(toNumber(numeral)),
        large: String(toNumber(grouped)),
      }),
    }
  }
}
