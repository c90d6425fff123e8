/** Lists an order's credits, and computes what is left to credit. */

import { sumBy } from 'es-toolkit/math'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import {
  computeCredit,
  computeRemainder,
  requestAll,
  type Credit,
  type Remainder,
} from '#node/shop/quotes/credits.ts'
import type { Quote } from '#node/shop/quotes/quote.ts'
import { computeTotals } from '#node/shop/quotes/totals.ts'
import { getCredit, listEvents, listEventsOf } from './events.ts'
import type { HasHistory, LedgerOrder } from './history.ts'
import { findAbort, findFirstCurrent } from './ledger.ts'

/**
 * Returns a placed order's quote. An order without tax, shipping and discount code stores none, so its quote
 * is computed from its lines.
 */
export function getQuote({ quote, lines }: Pick<OrderRecord, 'quote' | 'lines'>): Quote {
  if (quote !== undefined) return quote
  const untaxed = lines.map(({ unitPrice, quantity }) => ({ unitPrice, quantity, rate: '0' }))
  return {
    ...computeTotals({ pricesIncludeTax: false, lines: untaxed }),
    discountCode: null,
    shippingMethod: null,
  }
}

/**
 * Returns the credits stored in an order's history, without voided ones. A cancellation stores no credit, so
 * use `listCredits` to include it.
 * @param revision If given, only the first `revision` history entries are read.
 */
export function listStoredCredits(order: HasHistory, revision?: number): Credit[] {
  return listEvents(order)
    .slice(findFirstCurrent(order), revision)
    .flatMap((event) => getCredit(event) ?? [])
}

/** Returns the sum of an order's stored credits. */
export function sumCredits(order: HasHistory): number {
  return sumBy(listStoredCredits(order), (credit) => credit.total)
}

/** Returns an order's total after its edits, but before its other credits. */
export function getEditedTotal(order: LedgerOrder): number {
  return order.total - sumBy(listEventsOf(order, 'edited'), ({ credit }) => credit?.total ?? 0)
}

/**
 * Returns an order's credits, oldest first. If the order was canceled or refunded before it fully shipped,
 * they include a computed credit for everything that remained.
 */
export function listCredits(order: LedgerOrder): Credit[] {
  const credits = listStoredCredits(order)
  const abort = findAbort(order)
  if (abort === undefined) return credits
  const quote = getQuote(order)
  const earlier = listStoredCredits(order, abort.index + 1)
  const remainder = computeRemainder(quote, earlier)
  const rest = computeCredit(quote, remainder, requestAll(remainder))
  return rest.lines.length > 0 || rest.shipping !== null
    ? credits.toSpliced(earlier.length, 0, rest)
    : credits
}

/** Returns the units, the shipping and the amounts that can still be credited. */
export function getRemainder(order: LedgerOrder): Remainder {
  return computeRemainder(getQuote(order), listCredits(order))
}
