/**
 * The state machine's rules for reduced prices: when a sale starts and ends, and what the price was before it
 * (Directive 98/6/EC, article 6a).
 */

import { formatInstant } from '#node/core/log/outcome.ts'
import { dayMs } from '#util/durations.ts'
import type { VariantId } from '#util/ids.ts'
import { indexBy } from '#util/lists.ts'
import { withValues } from '#util/message.ts'
import type { ProductFields } from './product.ts'
import { invalid, type Rejection } from './validation.ts'
import {
  describeVariant,
  findFormerPrice,
  pastPricesMax,
  type PriceHistory,
  type Variant,
} from './variant.ts'

/** How far a price history reaches back from its newest entry. */
const periodSeconds = (30 * dayMs) / 1_000
/** A compare-at price that is entered this soon after the price belongs to the same reduction. */
const sameReductionSeconds = dayMs / 1_000

/** The price histories of a product's variants. A variant that has had only one price has none. */
export type PriceHistories = ReadonlyMap<VariantId, PriceHistory>

/**
 * Adds a price that was offered until `nowSeconds`. It keeps only the prices that are or can become the
 * lowest of the period, so the amounts ascend (a monotonic queue). Beyond `pastPricesMax`, the two nearest in
 * time merge into the lower price, which errs toward the shopper.
 */
export function addPastPrice(history: PriceHistory, amount: number, nowSeconds: number): PriceHistory {
  const kept = history.filter(([past, until]) => past < amount && until >= nowSeconds - periodSeconds)
  kept.push([amount, nowSeconds])
  if (kept.length <= pastPricesMax) return kept
  const gaps = kept.slice(1).map(([, until], index) => until - kept[index]![1])
  const nearest = gaps.indexOf(Math.min(...gaps))
  return kept.toSpliced(nearest, 2, [kept[nearest]![0], kept[nearest + 1]![1]])
}

/**
 * Starts a scheduled sale that is due, in place of a running one. It drops one that a new regular price has
 * made no reduction.
 */
function startSale(variant: Variant, before: Variant | undefined, nowMs: number): Variant | Rejection {
  if (variant.scheduledSale === undefined) return variant
  const { scheduledSale, ...unscheduled } = variant
  const { price, startsAt, endsAt } = scheduledSale
  const name = describeVariant(variant)
  if (endsAt !== null && endsAt <= startsAt)
    return invalid(withValues('the scheduled sale of variant {name} ends before it starts', { name }))
  const regular = findFormerPrice(variant) ?? variant.price
  if (price.amount >= regular.amount)
    return price.amount === before?.scheduledSale?.price.amount
      ? unscheduled
      : invalid(withValues('the scheduled sale of variant {name} is not below its regular price', { name }))
  if (startsAt > formatInstant(nowMs)) return variant
  return { ...unscheduled, price, compareAtPrice: regular, saleEndsAt: endsAt }
}

/** Ends a sale that is due, and drops the end of one whose price is no longer reduced. */
function settleSale(variant: Variant, before: Variant | undefined, nowMs: number): Variant | Rejection {
  const { saleEndsAt } = variant
  if (saleEndsAt === null) return variant
  const regular = findFormerPrice(variant)
  const isDue = saleEndsAt <= formatInstant(nowMs)
  if (regular !== null)
    return isDue ? { ...variant, price: regular, compareAtPrice: null, saleEndsAt: null } : variant
  if (isDue || saleEndsAt === before?.saleEndsAt) return { ...variant, saleEndsAt: null }
  const name = describeVariant(variant)
  return invalid(
    withValues('variant {name} has an end of its sale, but no compare-at price above its price', { name }),
  )
}

/**
 * Returns the prior price of a reduced variant. `history` includes the price of `before`, if this change has
 * ended it.
 */
function findPriorAmount(
  { price }: Variant,
  before: Variant,
  history: PriceHistory,
  nowSeconds: number,
): number | undefined {
  if (price.amount !== before.price.amount) return history[0]?.[0]
  if (findFormerPrice(before) !== null) return before.priorPrice?.amount
  // Only the compare-at price is new. Unless the price is new too, it is itself one of the period.
  const newest = history.at(-1)
  if (newest === undefined) return undefined
  const isPriceNew = nowSeconds - newest[1] <= sameReductionSeconds
  return (isPriceNew ? history : addPastPrice(history, price.amount, nowSeconds))[0]?.[0]
}

/** A product before a change. */
type Earlier = { readonly product: ProductFields; readonly histories: PriceHistories }

/**
 * Returns the variants of a changed product with their sales settled and their prior prices, and their price
 * histories. Only the prices of an active product count as offered. With `trustsCompareAtPrices`, a new
 * product's are its prior prices.
 */
export function applySaleRules(
  { variants, status }: ProductFields,
  earlier: Earlier | null,
  { nowMs, trustsCompareAtPrices }: { readonly nowMs: number; readonly trustsCompareAtPrices: boolean },
): { readonly variants: Variant[]; readonly histories: PriceHistories } | Rejection {
  const nowSeconds = Math.floor(nowMs / 1_000)
  const byId = indexBy(earlier?.product.variants ?? [], 'id')
  const wasOffered = earlier?.product.status === 'active'
  const result = { variants: [] as Variant[], histories: new Map<VariantId, PriceHistory>() }
  for (const merged of variants) {
    const before = byId.get(merged.id)
    const started = startSale(merged, before, nowMs)
    const variant = 'reason' in started ? started : settleSale(started, before, nowMs)
    if ('reason' in variant) return variant
    const { id, price } = variant
    let history = earlier?.histories.get(id) ?? []
    if (before !== undefined && wasOffered && (status !== 'active' || price.amount !== before.price.amount))
      history = addPastPrice(history, before.price.amount, nowSeconds)
    if (history.length > 0) result.histories.set(id, history)
    const former = findFormerPrice(variant)
    const claimed = earlier === null && trustsCompareAtPrices ? former?.amount : undefined
    const amount = former && before ? findPriorAmount(variant, before, history, nowSeconds) : claimed
    const priorPrice = amount === undefined ? undefined : { ...price, amount }
    result.variants.push(priorPrice === variant.priorPrice ? variant : { ...variant, priorPrice })
  }
  return result
}
