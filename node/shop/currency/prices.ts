/**
 * Turns the amounts that staff enter into those that a shopper sees. Each kind of amount has one function, so
 * that no caller chooses a rounding.
 */

import { uniqBy } from 'es-toolkit/array'
import { getAmountStep } from '#util/currencies.ts'
import type { CatalogAmount, OrderAmount } from '#util/money.ts'
import { isFurther, toRatio, type SellingCurrency } from './conversion.ts'
import type { FurtherCurrency } from './further.ts'

/** What a price depends on besides its variant. Without a currency, it is in the shop's own. */
export type PriceContext = { readonly currency?: SellingCurrency | undefined }

/** A variant at one of its prices, such as the current or the former one. */
export type Priceable = { readonly price: CatalogAmount; readonly isGiftCard: boolean | undefined }

/** The ratio of each price rule. Parsing a rate costs more than converting with it, and a list has many prices. */
const priceRatios = new WeakMap<SellingCurrency, [bigint, bigint]>()

function getPriceRatio(currency: SellingCurrency): [bigint, bigint] {
  return priceRatios.getOrInsertComputed(currency, () => toRatio(currency.rate, currency))
}

/**
 * Returns the smallest amount of the form `n × step − less` that is at least the amount times the rate. Zero
 * stays zero. For example, €10.00 at 4.40 with the ending .99 is 44.99.
 */
function convertUp(amount: number, currency: SellingCurrency | undefined): number {
  if (amount === 0 || !isFurther(currency)) return amount
  const { step, less } = currency
  const [times, per] = getPriceRatio(currency)
  const divisor = BigInt(step) * per
  return Number((BigInt(amount) * times + BigInt(less) * per + divisor - 1n) / divisor) * step - less
}

/** Returns the amount times the rate, rounded down to a whole unit. */
function convertDown(amount: number, currency: SellingCurrency | undefined): number {
  if (!isFurther(currency)) return amount
  const [times, per] = getPriceRatio(currency)
  const exact = Number((BigInt(amount) * times) / per)
  return exact - (exact % 10 ** currency.digits)
}

/** Returns the nearest amount that can be paid, but zero only for zero. */
function convertExactly(amount: number, currency: SellingCurrency | undefined): number {
  if (amount === 0 || !isFurther(currency)) return amount
  const step = getAmountStep(currency)
  const [times, per] = getPriceRatio(currency)
  const divisor = BigInt(step) * per
  return step * Math.max(1, Number((2n * BigInt(amount) * times + divisor) / (2n * divisor)))
}

/**
 * Returns the price at which a variant is shown and charged, before any added tax. A gift card holds its price,
 * so it gets a round amount, and no price ending. A card that is worth less than one unit is not rounded down.
 */
export function priceVariant({ price, isGiftCard }: Priceable, { currency }: PriceContext): OrderAmount {
  return isGiftCard
    ? convertDown(price, currency) || convertExactly(price, currency)
    : convertUp(price, currency)
}

/**
 * Returns the lowest price that a variant has had under any rule of a currency since an instant, or null if
 * those rules are no longer known.
 */
export function findPriorPrice(
  variant: Priceable,
  currency: SellingCurrency,
  pastRules: FurtherCurrency['pastRules'],
  since: string,
): OrderAmount | null {
  const past = pastRules.filter(({ until }) => until > since)
  if (past[0]?.isMerged) return null
  // The rates of the rules with one ending ascend, so only the first of them can be the lowest.
  const rules = [currency, ...uniqBy(past, ({ step, less }) => `${step} ${less}`)]
  return Math.min(...rules.map((rule) => priceVariant(variant, { currency: { ...currency, ...rule } })))
}

/** Returns the price of something that is not a variant, such as shipping. */
export function priceFee(amount: CatalogAmount, { currency }: PriceContext): OrderAmount {
  return convertUp(amount, currency)
}

/**
 * Returns a threshold of the subtotal. It is rounded down and prices are rounded up, so items that reach a
 * minimum in the shop's own currency reach it in every currency.
 */
export function toThreshold(amount: CatalogAmount, { currency }: PriceContext): OrderAmount {
  return convertDown(amount, currency)
}

/** Returns what a code or a promotion takes off. */
export function toAmountOff(amount: CatalogAmount, { currency }: PriceContext): OrderAmount {
  return convertExactly(amount, currency)
}

/** Returns the highest price of the catalog that is converted to at most `max`, which must not be negative. */
export function findHighestPrice(max: OrderAmount, { currency }: PriceContext): CatalogAmount {
  if (!isFurther(currency)) return max as number
  const { step, less } = currency
  const [times, per] = getPriceRatio(currency)
  return Number((BigInt(Math.max(0, max - ((max + less) % step))) * per) / times)
}

/** Returns the lowest price of the catalog that is converted to at least `min`. */
export function findLowestPrice(min: OrderAmount, context: PriceContext): CatalogAmount {
  return min === 0 ? 0 : findHighestPrice(min - 1, context) + 1
}
