/**
 * Computes the discount of a draft. The discount depends only on the agreed code and on the items that the
 * customer ends up with, in the order and its exchanges. So one edit, several edits and an exchange all give
 * the same discount for the same items.
 */

import type { AppliedDiscount } from '#node/shop/discounts/discount.ts'
import { listExcluded } from '#node/shop/discounts/scope.ts'
import { getQuote, getRemainder } from '#node/shop/orders/ledger/credits.ts'
import { getCurrent, withCredit } from '#node/shop/orders/ledger/current.ts'
import { listExchanges } from '#node/shop/orders/ledger/exchanges.ts'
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
import { getOrderAtRevision } from '#node/shop/orders/ledger/state-machine.ts'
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

/**
 * Returns whether a code covers each variant of an order. A line with a promotion says nothing about its
 * variant, because the line would get no code in any case. For an exchange, the result also has the variants
 * that the replaced orders had when they were exchanged. A variant is then covered in the same way, whether
 * staff choose it at once or by a later change.
 */
function readCoverage(tables: OrderRows, order: OrderRecord, code: AppliedDiscount): Map<VariantId, boolean> {
  const coverage = new Map<VariantId, boolean>()
  if (findAgreedCode(tables, order)?.id !== code.id) return coverage
  const covered = new Set(listHeld(order).map(({ line }) => line))
  const { lines, quote } = getCurrent(order)
  for (const [index, { variant, line }] of lines.entries())
    if (!quote.lines[index]!.promotion) coverage.set(variant, covered.has(line))
  if (order.exchangeFor === undefined) return coverage
  const replaced = tables.orders.read(order.exchangeFor.order)
  const { entry } = listExchanges(replaced).find((exchange) => exchange.order === order.id)!
  return new Map([...readCoverage(tables, getOrderAtRevision(replaced, entry), code), ...coverage])
}

/**
 * Returns `code` with `excluded` set to the draft's variants that the code does not cover. If the order
 * already has the code, the decision made at checkout still holds for the order's variants. It also holds for
 * another size of the same product, unless the code tells the two sizes apart in the current catalog, as it
 * may if only one size is reduced. All other lines are checked against the current catalog.
 *
 * Parts with a promotion are ignored. They never get the code, but other units of their variant may.
 */
export function limitCode(
  tables: OrderRows,
  { base, conversion }: Subject,
  all: readonly Part[],
  code: AppliedDiscount,
) {
  const parts = all.filter((part) => !findPromotion(base, part))
  const agreed = base ? readCoverage(tables, base, code) : new Map<VariantId, boolean>()
  // Prefer the collections of the stored discount to the order's copy of them. Renaming a collection updates
  // only the stored discount.
  const stored = tables.discounts.get(code.code)
  const collections = (code.collections && stored?.id === code.id && stored.collections) || code.collections
  const scope = { ...code, collections }
  const isCoveredNow = (variant: VariantId): boolean =>
    listExcluded(tables, scope, [{ variant }], conversion).length === 0
  for (const { variant, origin, taken } of parts) {
    if (taken === 0 || agreed.has(variant)) continue
    const old = base!.lines[origin]!
    const wasCovered = agreed.get(old.variant)
    const isAlike = isSameProduct(tables, variant, old) && isCoveredNow(variant) === isCoveredNow(old.variant)
    if (wasCovered !== undefined && isAlike) agreed.set(variant, wasCovered)
  }
  // An excluded variant that has left the order stays excluded, because voiding its return brings it back.
  for (const id of code.excluded ?? [])
    if (parts.every(({ variant }) => variant !== id)) agreed.getOrInsert(id, false)
  // An export order may have had the shop's home tax deducted from its prices. Don't pass such prices to
  // `listExcluded`. They are below the catalog's prices, so it would mistake the items for sale items.
  const isComparable = !base?.quote?.isHomeTaxDeducted
  const added = parts.flatMap(({ variant, unitPrice }) =>
    agreed.has(variant) ? [] : { variant, unitPrice: isComparable ? unitPrice : undefined },
  )
  const excluded = [
    ...agreed.keys().filter((variant) => !agreed.get(variant)),
    ...listExcluded(tables, scope, added, conversion),
  ]
  return { ...code, excluded: excluded.length === 0 ? undefined : excluded }
}

/** Returns whether a code covers a part. A unit has a promotion or the code, and never both. */
export function isCovered({ base }: Subject, { excluded }: AppliedDiscount, part: Part): boolean {
  return !findPromotion(base, part) && !excluded?.includes(part.variant)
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
  {
    discountCode: code,
    pricesIncludeTax,
    amountStep,
  }: Pick<Quote, 'discountCode' | 'pricesIncludeTax' | 'amountStep'>,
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
    (part) =>
      !isCovered(subject, code, part) ||
      part.amount === part.taken * (base?.lines[part.origin]?.unitPrice ?? 0),
  )
  const lines = priced.map((part) => {
    return { ...part, given: isCarried ? part.given : 0, max: part.amount - part.reduction }
  })
  const own = lines.filter((part) => isCovered(subject, code, part))
  const value = computeCodeValue(
    read,
    holder ?? undefined,
    code.value,
    before,
    [...own, ...beside],
    amountStep,
  )
  const rest = Math.max(0, value - sumGiven(beside))
  const precedents = pricesIncludeTax || base === null ? null : [before, listAgreed(read, base)]
  // Normally, the code's value is divided anew among all lines. With `isFixed`, the lines outside the draft
  // keep their shares, and the draft gets the rest. There are two such cases:
  // - The code is a percentage. Dividing anew would only move rounding cents, which is not worth reissuing
  //   another order's invoice.
  // - The stored orders already have more than the code's amount, as the oldest exchanges may. The excess is
  //   not taken back.
  const isFixed = code.value.type === 'percent' || sumGiven(before) > code.value.amount
  const shares =
    isFixed && beside.length > 0
      ? divideCode(rest, own, [], null, amountStep)
      : divideCode(value, own, beside, precedents, amountStep)
  return {
    shares: lines.map((line) => shares.get(line) ?? 0),
    beside: beside.map((line) => ({ ...line, given: shares.get(line) ?? line.given })),
  }
}
