/**
 * The discount of a draft. It follows from the agreed code and from what the customer ends up with, in the
 * order and its exchanges, so the steps that led there don't matter.
 */

import type { OrderId } from '../../util/ids.ts'
import type { AppliedDiscount } from '../discounts/discount.ts'
import { listExcluded } from '../discounts/scope.ts'
import { deductCredits, getCurrent } from '../orders/ledger/current.ts'
import { getQuote, getRemainder, listStoredCredits } from '../orders/ledger/ledger.ts'
import { findCodeOwner, listCovered, listSharing, sumForfeited } from '../orders/ledger/shared-code.ts'
import type { OrderRecord } from '../orders/order.ts'
import type { OrderRows } from '../orders/orders-table.ts'
import { computeCredit, type Credit } from '../quotes/credits.ts'
import { allocate, sum } from '../quotes/rounding.ts'
import { computeDiscount, sumGross } from '../quotes/totals.ts'
import type { Subject } from './draft.ts'
import { countReplaced, keepsPrice, type Part } from './parts.ts'

/** Returns the code that applies to an order, which may be that of the order which it replaces. */
function findAgreedCode({ orders }: OrderRows, order: OrderRecord | null): AppliedDiscount | undefined {
  return (order && findCodeOwner((id) => orders.get(id)!, order).quote?.discountCode) ?? undefined
}

/** Returns the order whose items a draft's order replaces, or null if that is no exchange. */
function findReplaced({ orders }: OrderRows, { draft, base }: Subject): OrderRecord | null {
  return draft.edit === undefined ? base : base?.exchangeFor ? orders.get(base.exchangeFor.order) : null
}

/** Returns the code that an exchange has unless it gets another. It ships free without one. */
export function findInheritedCode(tables: OrderRows, subject: Subject): AppliedDiscount | undefined {
  const code = findAgreedCode(tables, findReplaced(tables, subject))
  return code?.value.type === 'free-shipping' ? undefined : code
}

/**
 * Returns a code with the variants of a draft that it does not cover. If the order has the code already, a
 * line that keeps its price stays as it was agreed.
 */
export function limitCode(
  tables: OrderRows,
  { base }: Subject,
  parts: readonly Part[],
  code: AppliedDiscount,
) {
  const held = findAgreedCode(tables, base)?.id === code.id ? getCurrent(base!) : null
  const covered = new Set(held && listCovered(held).map(({ line }) => line))
  const agreed = new Map(held?.lines.map(({ variant, line }) => [variant, covered.has(line)]))
  for (const { variant, origin, taken } of held === null ? [] : parts)
    if (taken > 0 && keepsPrice(tables, variant, base!.lines[origin]!))
      agreed.getOrInsert(variant, covered.has(origin))
  // Prices without the shop's tax are below the catalog's, although they are not reduced.
  const isComparable = base?.quote?.isHomeTaxDeducted !== true
  const added = parts.flatMap(({ variant, unitPrice }) =>
    agreed.has(variant) ? [] : { variant, unitPrice: isComparable ? unitPrice : undefined },
  )
  // Only the stored discount follows a renamed collection.
  const stored = tables.discounts.get(code.code)
  const collections = (code.collections && stored?.id === code.id && stored.collections) || code.collections
  const excluded = [
    ...agreed.keys().filter((variant) => !agreed.get(variant)),
    ...listExcluded(tables, { ...code, collections }, added),
  ]
  return { ...code, excluded: excluded.length === 0 ? undefined : excluded }
}

/** Returns the credit for the units of an order that a draft replaces, and for amounts off the others. */
function creditReplaced(
  { draft, base }: Subject,
  order: OrderRecord,
  reductions: readonly number[] = [],
): Credit {
  const quantities = order.id === base?.id ? countReplaced(draft, order) : []
  return computeCredit(getQuote(order), getRemainder(order), {
    quantities,
    reductions,
    shipping: null,
    amount: 0,
  })
}

/** Returns the orders that share a code with a draft, with their covered lines `before` and `beside` it. */
function listHoldings(tables: OrderRows, subject: Subject, code: AppliedDiscount) {
  const holder = [subject.base, findReplaced(tables, subject)].find(
    (order) => findAgreedCode(tables, order)?.id === code.id,
  )
  return (holder ? listSharing((id) => tables.orders.get(id)!, holder) : []).map((order) => ({
    order,
    before: listCovered(getCurrent(order)),
    beside: listCovered(deductCredits(order, [...listStoredCredits(order), creditReplaced(subject, order)])),
  }))
}

/** Returns the credits that take an amount off the covered lines beside a draft, by order. */
function passOn(subject: Subject, holdings: ReturnType<typeof listHoldings>, amount: number) {
  const credits = new Map<OrderId, Credit>()
  let left = amount
  for (const { order, beside } of holdings) {
    const values = order.lines.map((_line, index) => beside.find(({ line }) => line === index)?.value ?? 0)
    const share = Math.min(left, sum(values))
    if (share <= 0) continue
    const credit = creditReplaced(subject, order, allocate(share, values))
    // The ledger ends an order of which nothing is owed.
    if (credit.total === sumGross(getRemainder(order).taxes)) continue
    credits.set(order.id, credit)
    left -= share
  }
  return credits
}

/**
 * Returns what a code takes off each part of a draft, whose prices are `amounts`. If they have no room for a
 * code's amount, `passedOn` credits the rest to the other orders. That of an exchanged order includes the
 * return.
 */
export function divideDiscount(
  tables: OrderRows,
  subject: Subject,
  parts: readonly Part[],
  amounts: readonly number[],
  code: AppliedDiscount | null,
): { shares: number[]; passedOn: ReadonlyMap<OrderId, Credit> } {
  if (code === null || code.value.type === 'free-shipping')
    return { shares: parts.map(() => 0), passedOn: new Map() }
  const holdings = listHoldings(tables, subject, code)
  const sumHeld = (when: 'before' | 'beside', field: 'quantity' | 'amount' | 'given'): number =>
    sum(holdings.flatMap((holding) => holding[when].map((line) => line[field])))
  const covered = parts.map(({ variant }, index) => (code.excluded?.includes(variant) ? 0 : amounts[index]!))
  const subtotal = sumHeld('beside', 'amount') + sum(covered)
  const units =
    sumHeld('beside', 'quantity') +
    sum(parts.map(({ variant, quantity }) => (code.excluded?.includes(variant) ? 0 : quantity)))
  const max =
    code.value.type === 'amount' && holdings[0] !== undefined
      ? code.value.amount - sumForfeited((id) => tables.orders.get(id)!, holdings[0].order, units)
      : subtotal
  // A mere change of size keeps the rounding of earlier credits.
  const whole =
    subtotal === sumHeld('before', 'amount')
      ? sumHeld('before', 'given')
      : Math.min(max, computeDiscount(subtotal, code.value))
  const rest = Math.max(0, whole - sumHeld('beside', 'given'))
  const isCarried =
    sum(parts.map(({ given }) => given)) === rest &&
    parts.every(({ origin, taken, given }, index) =>
      covered[index] === 0
        ? given === 0
        : covered[index] === taken * (subject.base?.lines[origin]?.unitPrice ?? 0),
    )
  const wanted = isCarried ? parts.map(({ given }) => given) : allocate(Math.min(rest, sum(covered)), covered)
  const shares = wanted.map((share, index) =>
    Math.min(share, Math.max(0, amounts[index]! - parts[index]!.reduction)),
  )
  // What is left of a percentage is only its rounding.
  return {
    shares,
    passedOn: passOn(subject, holdings, code.value.type === 'amount' ? rest - sum(shares) : 0),
  }
}
