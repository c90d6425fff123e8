/** An order shares its code with those of its exchanges that have none of their own. */

import type { AppliedDiscount } from '../../discounts/discount.ts'
import { scale, sum } from '../../quotes/rounding.ts'
import type { OrderRecord } from '../order.ts'
import { getCurrent, getOrdered, type CurrentItems } from './current.ts'
import { listExchanges, listRelated, type ReadOrder } from './exchanges.ts'
import { isSale, omitVoided } from './ledger.ts'
import { getOrderAtRevision } from './state-machine.ts'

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
  return lines.flatMap(({ line, variant, quantity }, index) => {
    const { amount, discount, reduction = 0 } = quote.lines[index]!
    const given = discount - reduction
    // An exchange of 1.0.0-rc.2 has its part of the discount, but does not name the code.
    const isCovered = code === undefined ? given > 0 : code.excluded?.includes(variant) !== true
    return isCovered ? { line, quantity, amount, given, value: amount - discount } : []
  })
}

/** Returns the indexes of the history entries that credit units without an edit or an exchange. */
function listRefunds({ history }: OrderRecord): number[] {
  return omitVoided(history).flatMap(({ status, credit, exchange }, index) =>
    status !== 'edited' && !exchange && credit?.lines.some(({ quantity }) => quantity > 0) ? index : [],
  )
}

/**
 * Returns the part of a code's amount that has gone with refunded units, if the customer ends up with `units`
 * covered ones. Refund one of two shirts with $30 off: $15 is gone, until there are two items again.
 */
export function sumForfeited(read: ReadOrder, order: OrderRecord, units: number): number {
  const owner = findCodeOwner(read, order)
  const related = listRelated(read, order).filter((one) => findCodeOwner(read, one).id === owner.id)
  const gone = { quantity: 0, given: 0 }
  const count = (version: OrderRecord, sign: number): void => {
    for (const { quantity, given } of listCovered(getCurrent(version))) {
      gone.quantity += sign * quantity
      gone.given += sign * given
    }
  }
  let ordered: CurrentItems | undefined
  for (const one of related)
    for (const index of listRefunds(one)) {
      const before = getOrderAtRevision(one, index)
      if (before.quote?.discountCode?.id !== one.quote?.discountCode?.id) continue
      if (one.id === owner.id) ordered ??= getOrdered(before)
      count(before, 1)
      count(getOrderAtRevision(one, index + 1), -1)
    }
  // A canceled exchange whose return stands is a refund too.
  const standing = related.flatMap(listExchanges).flatMap((one) => (one.isVoided ? [] : one.order))
  for (const one of related) if (!isSale(one.status) && standing.includes(one.id)) count(one, 1)
  const orderedUnits = sum(listCovered(ordered ?? getOrdered(owner)).map(({ quantity }) => quantity))
  const missing = Math.min(gone.quantity, orderedUnits - units)
  return missing > 0 && gone.given > 0 ? scale(gone.given, missing, gone.quantity) : 0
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
