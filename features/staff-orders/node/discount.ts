/**
 * The discount of a draft. It follows from the agreed code and from what the customer ends up with, in the
 * order and its exchanges, so the steps that led there don't matter.
 */

import type { AppliedDiscount } from '#node/shop/discounts/discount.ts'
import { listExcluded } from '#node/shop/discounts/scope.ts'
import { getCurrent, withCredit } from '#node/shop/orders/ledger/current.ts'
import { getQuote, getRemainder } from '#node/shop/orders/ledger/ledger.ts'
import {
  findCodeOwner,
  listSharing,
  computeCodeValue,
  divideCode,
  listAgreed,
  listHeld,
  sumGiven,
  type Covered,
  type HeldLine,
} from '#node/shop/orders/ledger/shared-code.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { computeCredit } from '#node/shop/quotes/credits.ts'
import type { Quote } from '#node/shop/quotes/quote.ts'
import type { Subject } from './draft.ts'
import { countReplaced, keepsPrice, type Part } from './parts.ts'

/** Returns the code that applies to an order, which may be that of the order which it replaces. */
function findAgreedCode({ orders }: OrderRows, order: OrderRecord | null): AppliedDiscount | undefined {
  return (order && findCodeOwner(orders.read, order).quote?.discountCode) ?? undefined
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
  const covered = new Set(held && listHeld(base!).map(({ line }) => line))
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

/** Returns an order without the units that a draft replaces. */
function omitReplaced({ draft, base }: Subject, order: OrderRecord): OrderRecord {
  if (order.id !== base?.id) return order
  const request = { quantities: countReplaced(draft, order), shipping: null, amount: 0 }
  return withCredit(order, computeCredit(getQuote(order), getRemainder(order), request))
}

/**
 * Returns the `shares` of a code for the parts of a draft, and the lines `beside` it with theirs.
 * @param priced The amount and the tax rate of each part.
 */
export function divideDiscount(
  tables: OrderRows,
  subject: Subject,
  priced: readonly (Part & Pick<Covered, 'amount' | 'rate'>)[],
  { discountCode: code, pricesIncludeTax }: Pick<Quote, 'discountCode' | 'pricesIncludeTax'>,
): { shares: number[]; beside: HeldLine[] } {
  if (code === null || code.value.type === 'free-shipping') return { shares: priced.map(() => 0), beside: [] }
  const { base } = subject
  const { read } = tables.orders
  const holder = [base, findReplaced(tables, subject)].find(
    (order) => findAgreedCode(tables, order)?.id === code.id,
  )
  const sharing = holder ? listSharing(read, holder) : []
  const before = sharing.flatMap(listHeld)
  const beside = sharing.flatMap((order) => listHeld(omitReplaced(subject, order)))
  const isCarried = priced.every(
    ({ origin, taken, amount, variant }) =>
      code.excluded?.includes(variant) === true || amount === taken * (base?.lines[origin]?.unitPrice ?? 0),
  )
  const lines = priced.map((part) => {
    return { ...part, given: isCarried ? part.given : 0, max: part.amount - part.reduction }
  })
  const own = lines.filter(({ variant }) => !code.excluded?.includes(variant))
  const value = computeCodeValue(read, holder ?? undefined, code.value, before, [...own, ...beside])
  const rest = Math.max(0, value - sumGiven(beside))
  const precedents = pricesIncludeTax || base === null ? null : [before, listAgreed(read, base)]
  // A percentage would move only its rounding to other orders, which is not worth a new invoice. What
  // 1.0.0-rc.2 has given beyond an amount stays too.
  const isFixed = code.value.type === 'percent' || sumGiven(before) > code.value.amount
  const shares =
    isFixed && beside.length > 0
      ? divideCode(rest, own, [], null)
      : divideCode(value, own, beside, precedents)
  return {
    shares: lines.map((line) => shares.get(line) ?? 0),
    beside: beside.map((line) => ({ ...line, given: shares.get(line) ?? line.given })),
  }
}
