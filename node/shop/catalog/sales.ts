/**
 * The state machine's rules for reduced prices: when a sale starts and ends, and what a variant's prior price
 * is. The prior price is the lowest price in the 30 days before a reduction, which shops in the EU must show
 * (Directive 98/6/EC, article 6a).
 */

import { formatInstant } from '#node/core/log/outcome.ts'
import { dayMs } from '#util/durations.ts'
import type { VariantId } from '#util/ids.ts'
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
/**
 * If a compare-at price is entered within this time after the price changed, both edits count as one
 * reduction.
 */
const sameReductionSeconds = dayMs / 1_000

/** The price histories of a product's variants. A variant that has had only one price has none. */
export type PriceHistories = ReadonlyMap<VariantId, PriceHistory>

/**
 * Returns the price history with a price added that was offered until `nowSeconds`.
 *
 * The history retains only prices that are, or can become, the lowest of the last 30 days, so its amounts
 * ascend (a monotonic queue). For example, adding $8 to [$5, $9] gives [$5, $8]. If more than `pastPricesMax`
 * entries remain, the two that are closest in time are merged and keep the lower price, which errs in the
 * shopper's favor.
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
 * Starts the variant's scheduled sale if it is due, replacing any running sale. If the regular price has been
 * lowered to the scheduled price or below, the scheduled sale is dropped. A newly entered sale that is not
 * below the regular price is rejected.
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

/**
 * Ends the variant's sale if its end date has passed, by restoring the regular price. An end date makes no
 * sense on a variant whose price is not reduced. Such a date is removed if it is left over from an earlier
 * sale or has passed, and is rejected otherwise.
 */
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
 * Returns the prior price of a reduced variant: its lowest price in the 30 days before the reduction. If this
 * change replaces the price of `before`, `history` must already include that price.
 */
function findPriorAmount(
  { price }: Variant,
  before: Variant,
  history: PriceHistory,
  nowSeconds: number,
): number | undefined {
  if (price.amount !== before.price.amount) return history[0]?.[0]
  if (findFormerPrice(before) !== null) return before.priorPrice?.amount
  // The change adds a compare-at price but keeps the price. If the price was set within the last day, both
  // edits are one reduction, and only the prices before it count. Otherwise the current price also counts as
  // a price of the last 30 days.
  const newest = history.at(-1)
  if (newest === undefined) return undefined
  const isPriceNew = nowSeconds - newest[1] <= sameReductionSeconds
  return (isPriceNew ? history : addPastPrice(history, price.amount, nowSeconds))[0]?.[0]
}

/** Returns when the reduction of a reduced variant began: now, unless `before` had the same reduced price. */
function findReducedAt({ price }: Variant, before: Variant | undefined, nowMs: number): string | undefined {
  const isRunning = before?.price.amount === price.amount && findFormerPrice(before) !== null
  return isRunning ? before.reducedAt : formatInstant(nowMs)
}

/** A product before a change. */
type Earlier = { readonly product: ProductFields; readonly histories: PriceHistories }

type SaleOptions = {
  readonly nowMs: number
  readonly trustsCompareAtPrices: boolean
  readonly hasFurtherCurrencies?: boolean
}

/**
 * Applies the sale rules to a changed product: starts and ends due sales, and sets the prior price of each
 * reduced variant. Returns the variants and their updated price histories, or a rejection.
 *
 * A price enters the history only if the product was active. With `trustsCompareAtPrices`, the compare-at
 * prices of a new product are used as its prior prices.
 */
export function applySaleRules(
  { variants, status }: ProductFields,
  earlier: Earlier | null,
  { nowMs, trustsCompareAtPrices, hasFurtherCurrencies }: SaleOptions,
): { readonly variants: Variant[]; readonly histories: PriceHistories } | Rejection {
  const nowSeconds = Math.floor(nowMs / 1_000)
  const byId = new Map((earlier?.product.variants ?? []).map((variant) => [variant.id, variant]))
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
    const reducedAt = priorPrice && hasFurtherCurrencies ? findReducedAt(variant, before, nowMs) : undefined
    result.variants.push(priorPrice === variant.priorPrice ? variant : { ...variant, priorPrice, reducedAt })
  }
  return result
}
