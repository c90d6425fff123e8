/** Applies a group's percentages to lines one by one, as "Your price" and the orders by staff do. */

import type { SellingCurrency } from '#node/shop/currency/conversion.ts'
import { getDiscountStatus, isPlainPercentage, type Discount } from '#node/shop/discounts/discount.ts'
import { createScope } from '#node/shop/discounts/scope.ts'
import type { GroupId } from '#node/shop/groups/group.ts'
import type { BestQuoteRows } from './best-quote.ts'
import { computeMemberSaving, findMemberPercent, type CartLine } from './promotions.ts'

/** A group's promotion, and what it takes off a line, in minor units. */
export type MemberOffer = { readonly promotion: Discount; readonly saving: number }

/** Whose promotions apply at which instant, and the currency and the `amountStep` of the lines' prices. */
type Terms = {
  readonly group: GroupId
  readonly at: string
  readonly currency: SellingCurrency | undefined
  readonly step: number | undefined
}

/**
 * Returns, for each line on which it saves something, the best of a group's active percentages that have no
 * minimum. Whether an item is reduced is decided by the catalog, and not by the line's price.
 */
export function findMemberOffers<Line extends CartLine>(
  rows: BestQuoteRows,
  lines: readonly Line[],
  { group, at, currency, step }: Terms,
): Map<Line, MemberOffer> {
  const offers = new Map<Line, MemberOffer>()
  const goods = lines.flatMap((line) =>
    rows.pricing.isGiftCard(line.variant) ? [] : { variant: line.variant, line },
  )
  const scope = createScope(rows, goods, currency)
  for (const promotion of rows.discounts.listOffered(group)) {
    const percent = findMemberPercent(promotion)
    if (
      percent === undefined ||
      !isPlainPercentage(promotion) ||
      getDiscountStatus(promotion, at) !== 'active'
    )
      continue
    for (const { line } of scope.listCovered(promotion)) {
      const saving = computeMemberSaving(percent, line, step)
      if (saving > (offers.get(line)?.saving ?? 0)) offers.set(line, { promotion, saving })
    }
  }
  return offers
}
