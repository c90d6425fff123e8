/** An order shares its code with those of its exchanges that have none of their own. */

import type { AppliedDiscount } from '../../discounts/discount.ts'
import { sum } from '../../quotes/rounding.ts'
import type { OrderRecord } from '../order.ts'
import { getCurrent, type CurrentItems } from './current.ts'
import { listRelated, type ReadOrder } from './exchanges.ts'
import { isSale } from './ledger.ts'

/** Returns the order whose code, if it has one, applies to this order. */
export function findCodeOwner(read: ReadOrder, order: OrderRecord): OrderRecord {
  const { quote, exchangeFor } = order
  return quote?.discountCode || !exchangeFor ? order : findCodeOwner(read, read(exchangeFor.order))
}

/** Returns the orders that share a code with this one, and have not ended. */
export function listSharing(read: ReadOrder, order: OrderRecord): OrderRecord[] {
  const { id } = findCodeOwner(read, order)
  return listRelated(read, order).filter((one) => isSale(one.status) && findCodeOwner(read, one).id === id)
}

/**
 * Returns the lines that the code covers, each with its `amount` before the code, what the code has `given`,
 * and the `value` that is left.
 */
export function listCovered({ lines, quote }: CurrentItems) {
  const code = quote.discountCode ?? quote.inheritedCode
  return lines.flatMap(({ line, variant }, index) => {
    const { amount, discount, reduction = 0 } = quote.lines[index]!
    const given = discount - reduction
    // An exchange of 1.0.0-rc.2 has its part of the discount, but does not name the code.
    const isCovered = code === undefined ? given > 0 : code.excluded?.includes(variant) !== true
    return isCovered ? { line, amount, given, value: amount - discount } : []
  })
}

/** Returns the code of an order if a change from `before` to `after` lets it give more than its amount. */
export function findExceededCode(
  before: ReadOrder,
  after: ReadOrder,
  { id }: OrderRecord,
): AppliedDiscount | null {
  const code = findCodeOwner(before, before(id)).quote?.discountCode
  if (code?.value.type !== 'amount') return null
  const sumGiven = (read: ReadOrder): number => {
    const covered = listSharing(read, read(id)).flatMap((order) => listCovered(getCurrent(order)))
    return sum(covered.map(({ given }) => given))
  }
  return sumGiven(after) > Math.max(code.value.amount, sumGiven(before)) ? code : null
}
