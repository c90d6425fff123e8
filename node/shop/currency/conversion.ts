/**
 * The rates of the currencies that a shop sells in, and the conversion for its books. `prices.ts` converts the
 * other way. Amounts are in minor units, and no step uses binary fractions.
 */

import { z } from 'zod'
import type { Currency } from '#util/currencies.ts'
import { text } from '#util/id-schemas.ts'
import { currencyDigitsSchema, currencySchema } from '#util/money.ts'

const rateDecimals = 8

/**
 * An exchange rate as exact decimal text: the units of a currency that one unit of the shop's own currency is
 * worth.
 */
export const rateSchema = text().regex(
  /^(?:[1-9]\d{0,6}|(?:0|[1-9]\d{0,6})\.\d{0,7}[1-9])$/,
  'must be a number above 0 with at most eight decimals, such as 4.25',
)

/** The largest step between two prices, in minor units. */
const priceStepMax = 10_000_000

/** How a price is converted. With `step` 100 and `less` 1, every price ends in .99. */
export const priceRuleSchema = z.object({
  rate: rateSchema,
  step: z.int().min(1).max(priceStepMax),
  less: z.int().min(0),
})
/** How a catalog's price becomes a price in another currency. */
export type PriceRule = z.infer<typeof priceRuleSchema>

/** The rate at which the books convert a currency, with the digits of that currency and of the shop's own. */
export const bookRateSchema = z.object({
  bookRate: rateSchema,
  digits: currencyDigitsSchema,
  ownDigits: currencyDigitsSchema,
})
/** What is needed to book an amount. */
export type BookRate = z.infer<typeof bookRateSchema>

export const sellingCurrencySchema = z.object({
  code: currencySchema,
  ...priceRuleSchema.shape,
  ...bookRateSchema.shape,
  /** Set for the shop's own currency, whose rule changes no amount. */
  isOwn: z.literal(true).optional(),
})
/**
 * A currency with its price rule and its book rate. Where one may be undefined, as in an order, that means the
 * shop's own currency.
 */
export type SellingCurrency = z.infer<typeof sellingCurrencySchema>

declare const bookBrand: unique symbol
/** An amount in the shop's own currency. Only such amounts may be summed over several orders. */
export type BookAmount = number & { readonly [bookBrand]: true }

/** Returns the shop's own currency with the rule that changes no amount. */
export function toIdentity({ code, digits }: Currency): SellingCurrency {
  return { code, rate: '1', step: 1, less: 0, bookRate: '1', digits, ownDigits: digits, isOwn: true }
}

/** Returns whether a currency is not the shop's own. */
export function isFurther(
  currency: SellingCurrency | undefined,
): currency is SellingCurrency & { isOwn?: never } {
  return currency !== undefined && !currency.isOwn
}

/** Returns a rate in units of 10^-8. */
export function parseRate(rate: string): bigint {
  const [whole = '', fraction = ''] = rate.split('.')
  return BigInt(whole + fraction.padEnd(rateDecimals, '0'))
}

/** Returns the minor units of a currency per minor unit of the shop's own, as a fraction. */
export function toRatio(rate: string, { digits, ownDigits }: BookRate): [bigint, bigint] {
  return [parseRate(rate), 10n ** BigInt(rateDecimals + ownDigits - digits)]
}

/**
 * Converts an amount to the shop's own currency: divides it by the book rate, and rounds half away from zero.
 * Without a rate, the amount is in that currency already.
 */
export function toBookAmount(amount: number, at: BookRate | undefined): BookAmount {
  if (at === undefined) return amount as BookAmount
  const [per, times] = toRatio(at.bookRate, at)
  return Number((2n * BigInt(amount) * times + (amount < 0 ? -per : per)) / (2n * per)) as BookAmount
}
