/**
 * Computes the discount of a draft. The discount depends only on the agreed code and on the items that the
 * customer ends up with, in the order and its exchanges. So one edit, several edits and an exchange all give
 * the same discount for the same items.
 */

import type { AppliedDiscount } from '#node/shop/discounts/discount.ts'
import { listExcluded } from '#node/shop/discounts/scope.ts'
import { getQuote, getRemainder } from '#node/shop/orders/ledger/credits.ts'
import { getCurrent, withCredit } from '#node/shop/orders/ledger/current.ts'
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
import type { VariantId } from '#util/ids.ts'
import type { Subject } from './draft.ts'
import { countReplaced, findPromotion, type Part } from './parts.ts'
import { isSameProduct } from './variants.ts'

/**
 * Returns the discount code that applies to an order. An exchange without a code of its own uses the code of
 * the original order.
 */
function findAgreedCode({ orders }: OrderRows, order: OrderRecord | null): AppliedDiscount | undefined {
  return (order && findCodeOwner(orders.read, order).quote?.discountCode) ?? undefined
}

/**
 * If a draft creates or edits an exchange, returns the original order whose items that exchange replaces.
 * Otherwise returns null.
 */
function findReplaced({ orders }: OrderRows, { draft, base }: Subject): OrderRecord | null {
  return draft.edit === undefined ? base : base?.exchangeFor ? orders.get(base.exchangeFor.order) : null
}

/**
 * Returns the discount code that an exchange inherits from the original order. A free-shipping code is not
 * inherited, because an exchange ships free anyway.
 */
export function findInheritedCode(tables: OrderRows, subject: Subject): AppliedDiscount | undefined {
  const code = findAgreedCode(tables, findReplaced(tables, subject))
  return code?.value.type === 'free-shipping' ? undefined : code
}

/** Returns the variants of an order's lines that have a promotion, except for gifts. */
function listPromoted({ lines, quote }: OrderRecord): VariantId[] {
  return lines.flatMap(({ variant, isGift }, line) =>
    quote?.lines[line]!.promotion && !isGift ? variant : [],
  )
}

/**
 * Returns `code` with `excluded` set to the draft's variants that the code does not cover. If the order
 * already has the code, the decision made at checkout still holds for the order's variants. It also holds for
 * another size of the same product, unless the code tells the two sizes apart in the current catalog, as it
 * may if only one size is reduced. All other lines are checked against the current catalog.
 */
export function limitCode(
  tables: OrderRows,
  { base }: Subject,
  parts: readonly Part[],
  code: AppliedDiscount,
) {
  const held = findAgreedCode(tables, base)?.id === code.id ? getCurrent(base!) : null
  const covered = new Set(held && listHeld(base!).map(({ line }) => line))
  const paid = held?.lines.filter(({ isGift }) => !isGift)
  const agreed = new Map(paid?.map(({ variant, line }) => [variant, covered.has(line)]))
  // Prefer the collections of the stored discount to the order's copy of them. Renaming a collection updates
  // only the stored discount.
  const stored = tables.discounts.get(code.code)
  const collections = (code.collections && stored?.id === code.id && stored.collections) || code.collections
  const scope = { ...code, collections }
  const isCoveredNow = (variant: VariantId): boolean =>
    listExcluded(tables, scope, [{ variant }]).length === 0
  for (const { variant, origin, taken, isGift } of held === null ? [] : parts) {
    if (taken === 0 || isGift || agreed.has(variant)) continue
    const old = base!.lines[origin]!
    if (isSameProduct(tables, variant, old) && isCoveredNow(variant) === isCoveredNow(old.variant))
      agreed.set(variant, covered.has(origin))
  }
  // An excluded variant that has left the order stays excluded, because voiding its return brings it back.
  for (const id of code.excluded ?? [])
    if (parts.every(({ variant }) => variant !== id)) agreed.getOrInsert(id, false)
  // A variant that has a promotion never gets the code as well, even if staff add the code later.
  for (const variant of base ? listPromoted(base) : []) agreed.set(variant, false)
  for (const part of parts) if (findPromotion(base, part) && !part.isGift) agreed.set(part.variant, false)
  // A variant that staff add to an exchange also gets no code if it has a promotion in a replaced order.
  // Otherwise its price would depend on whether staff add it at once or by a later edit.
  for (let order = base; order?.exchangeFor;) {
    order = tables.orders.read(order.exchangeFor.order)
    for (const variant of listPromoted(order)) agreed.getOrInsert(variant, false)
  }
  // An export order may have had the shop's home tax deducted from its prices. Don't pass such prices to
  // `listExcluded`. They are below the catalog's prices, so it would mistake the items for sale items.
  const isComparable = base?.quote?.isHomeTaxDeducted !== true
  const added = parts.flatMap(({ variant, unitPrice, isGift }) =>
    isGift || agreed.has(variant) ? [] : { variant, unitPrice: isComparable ? unitPrice : undefined },
  )
  const excluded = [
    ...agreed.keys().filter((variant) => !agreed.get(variant)),
    ...listExcluded(tables, scope, added),
  ]
  return { ...code, excluded: excluded.length === 0 ? undefined : excluded }
}

/**
 * If `order` is the order that a draft edits or exchanges, returns it without the units that the draft
 * replaces. Any other order is returned unchanged.
 */
function omitReplaced({ draft, base }: Subject, order: OrderRecord): OrderRecord {
  if (order.id !== base?.id) return order
  const request = { quantities: countReplaced(draft, order), shipping: null, amount: 0 }
  return withCredit(order, computeCredit(getQuote(order), getRemainder(order), request))
}

/**
 * Divides the value of a discount code among a draft's parts and the customer's other lines that share the
 * code. Returns each part's share in `shares`, and those other lines with their new shares in `beside`.
 * @param priced The parts, each with its amount and tax rate.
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
  // Normally, the code's value is divided anew among all lines. With `isFixed`, the lines outside the draft
  // keep their shares, and the draft gets the rest. There are two such cases:
  // - The code is a percentage. Dividing anew would only move rounding cents, which is not worth reissuing
  //   another order's invoice.
  // - The orders already got more than the code's amount, as release 1.0.0-rc.2 allowed. The excess is not
  //   taken back.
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
