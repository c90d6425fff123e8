/** Chooses the one discount of an order. The same function runs for the cart and in the state machine. */

import { checkConditions, type AppliedDiscount } from '#node/shop/discounts/discount.ts'
import type { DiscountRows } from '#node/shop/discounts/discounts-table.ts'
import { applyToLines } from '#node/shop/discounts/scope.ts'
import { ascending, sumBy } from '#util/lists.ts'
import type { PricedLine, QuoteRows } from './pricing-table.ts'
import type { QuoteChoices, QuoteResult } from './quote.ts'

/** The tables from which every node prices a cart. */
export type BestQuoteRows = QuoteRows & Pick<DiscountRows, 'discounts'>

/** Returns the automatic discounts that apply to lines at the instant `at`, by code. */
export function listAutomatic(
  rows: BestQuoteRows,
  lines: readonly PricedLine[],
  at: string,
): AppliedDiscount[] {
  return rows.discounts.listAutomatic().flatMap((discount) => {
    const subtotal = sumBy(lines, ({ unitPrice, quantity }) => unitPrice * quantity)
    return (checkConditions(discount, subtotal, at) === null && applyToLines(rows, discount, lines)) || []
  })
}

function hasDelivery({ shippingOptions }: QuoteResult): boolean {
  return shippingOptions.some(({ pickup }) => pickup === undefined)
}

/** Prices lines with the entered discount, unless it loses more in free shipping than it takes off. */
function quoteEntered(pricing: QuoteRows['pricing'], lines: readonly PricedLine[], choices: QuoteChoices) {
  const entered = pricing.quote(lines, choices)
  if (choices.discount === undefined) return entered
  const plain = pricing.quote(lines, { ...choices, discount: undefined })
  return plain.shippingProblem === null && plain.quote.total < entered.quote.total ? plain : entered
}

/**
 * Prices lines with the entered discount of `choices` or with none, unless one of `automatic` lowers the
 * total. If one of them gives `shownTotal`, it wins, so that a new automatic discount refuses no order.
 */
export function findBestQuote(
  { pricing }: BestQuoteRows,
  lines: readonly PricedLine[],
  choices: QuoteChoices,
  automatic: readonly AppliedDiscount[],
  shownTotal?: number,
): QuoteResult {
  const entered = quoteEntered(pricing, lines, choices)
  if (automatic.length === 0) return entered
  // Rates depend on the discounted value, so a discount can leave an order without its shipping.
  const others = automatic
    .map((discount) => pricing.quote(lines, { ...choices, discount }))
    .filter((other) => hasDelivery(other) || !hasDelivery(entered))
  const all = [entered, ...others]
  const shippable = all.filter(({ shippingProblem }) => shippingProblem === null)
  const ranked = (shippable.length > 0 ? shippable : all).toSorted(ascending(({ quote }) => quote.total))
  return ranked.find(({ quote }) => quote.total === shownTotal) ?? ranked[0]!
}
