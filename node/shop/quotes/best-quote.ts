/**
 * Chooses an order's discount. At most one applies: the entered code or an automatic discount. The same
 * function runs for the cart page and in the state machine.
 */

import { checkConditions, type AppliedDiscount } from '#node/shop/discounts/discount.ts'
import type { DiscountRows } from '#node/shop/discounts/discounts-table.ts'
import { applyToLines } from '#node/shop/discounts/scope.ts'
import { ascending, sumBy } from '#util/lists.ts'
import type { PricedLine, QuoteRows } from './pricing-table.ts'
import type { QuoteChoices, QuoteResult } from './quote.ts'

/** The tables from which every node prices a cart. */
export type BestQuoteRows = QuoteRows & Pick<DiscountRows, 'discounts'>

/** Returns the automatic discounts that apply to these lines at the instant `at`, sorted by code. */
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

/**
 * Prices lines with the entered code, unless the total is lower without it. For example, a $2 code is ignored
 * if it drops the order below the threshold for free shipping, and so adds $5.
 */
function quoteEntered(pricing: QuoteRows['pricing'], lines: readonly PricedLine[], choices: QuoteChoices) {
  const entered = pricing.quote(lines, choices)
  if (choices.discount === undefined) return entered
  const plain = pricing.quote(lines, { ...choices, discount: undefined })
  return plain.shippingProblem === null && plain.quote.total < entered.quote.total ? plain : entered
}

/**
 * Returns the quote with the lowest total. The candidates are the quote with the entered code of `choices`
 * (or with none), and one for each `automatic` discount.
 *
 * A candidate with the total that the shopper saw (`shownTotal`) wins even if it is not the lowest. Otherwise
 * a discount that starts during the checkout would change the total, and the order would be refused.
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
  // Skip an automatic discount that leaves the order without any delivery option. Shipping rates can have a
  // minimum subtotal, which is checked after the discount.
  const others = automatic
    .map((discount) => pricing.quote(lines, { ...choices, discount }))
    .filter((other) => hasDelivery(other) || !hasDelivery(entered))
  const all = [entered, ...others]
  const shippable = all.filter(({ shippingProblem }) => shippingProblem === null)
  const ranked = (shippable.length > 0 ? shippable : all).toSorted(ascending(({ quote }) => quote.total))
  return ranked.find(({ quote }) => quote.total === shownTotal) ?? ranked[0]!
}
