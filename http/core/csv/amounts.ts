/** Reads the amount of money in a cell. */

import { readAmount, type Amount } from '#http/core/values/amounts.ts'
import { isRefusal, type Refusal } from '#http/core/values/numbers.ts'
import type { Currency } from '#util/currencies.ts'
import { priceAmountMax } from '#util/money.ts'
import { describeDoubt } from './numbers.ts'
import type { Table } from './open.ts'
import type { Column, Row } from './table.ts'

/**
 * Reads a price or a balance. The caller finds the `currency` with `createCurrencyReader`.
 * @param rounds Whether extra decimal places are rounded off, instead of refused. Those that a workbook's format
 * hides are always rounded off.
 * @throws LineError if the number has two readings, or the column's title says that it is no amount
 */
export function readAmountCell(
  { numbers, header }: Table,
  row: Row,
  column: Column,
  currency: Currency,
  rounds = false,
): Amount | Refusal {
  const shown = row.textOrEmpty(column)
  const isFormatted = (row.value(column) ?? shown) !== shown
  const isHidden = isFormatted && (/\d\.(\d+)/.exec(shown)?.[1]?.length ?? 0) <= currency.digits
  const options = { max: priceAmountMax, rounds: rounds || isHidden }
  const amount = readAmount(numbers.toWritten(row, column, header), currency, options)
  const doubt = isRefusal(amount) ? describeDoubt(amount, shown) : null
  if (doubt !== null) throw row.toError(doubt)
  return amount
}
