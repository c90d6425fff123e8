import { z } from 'zod'
import { text } from './id-schemas.ts'

/**
 * The maximum price in minor units, chosen so that the largest cart (1,000 lines of 999) totals a safe
 * integer.
 */
export const priceAmountMax = 1_000_000_000

/**
 * The largest subtotal and total of an order, in minor units. Sums are exact below 2^53, which allows
 * 90,000 such orders in a month.
 */
export const orderTotalMax = 100_000_000_000

/** Validates a price in minor units. */
export const priceAmountSchema = z.int().min(0).max(priceAmountMax)

declare const side: unique symbol
/**
 * An amount in the catalog's currency, or a value that has such amounts. The mark is optional, so that a plain
 * number needs no cast, but a value that is `InOrderCurrency` is refused.
 */
export type InCatalogCurrency<Value> = Value & { readonly [side]?: 'catalog' }
/** The counterpart of `InCatalogCurrency`, for the currency in which a shopper sees prices and orders. */
export type InOrderCurrency<Value> = Value & { readonly [side]?: 'order' }
/** Minor units of the shop's own currency, as staff have entered them. */
export type CatalogAmount = InCatalogCurrency<number>
/** Minor units of the currency of a page or an order. */
export type OrderAmount = InOrderCurrency<number>

/** Validates a price that staff enter. */
export const catalogAmountSchema: z.ZodType<CatalogAmount, number> = priceAmountSchema

/** The error for a text that is no valid percentage. */
export const percentExpected = 'must be a percentage from 0 to 100 with at most four decimals, such as 8.875'

/**
 * Validates a percentage from 0 to 100 as exact decimal text: at most four decimals, and no trailing zeros.
 */
export const percentSchema = text().regex(/^(?:100|(?:0|[1-9]\d?)(?:\.\d{0,3}[1-9])?)$/, percentExpected)

/** Removes the leading and trailing zeros of a decimal number, so that `19.0` and `19` are the same rate. */
export function normalizePercent(percent: string): string {
  const [whole = '', fraction, ...rest] = percent.split('.')
  if (rest.length > 0 || percent.length > 20) return percent
  const decimals = fraction?.replace(/0+$/, '') ?? ''
  return whole.replace(/^0+(?=\d)/, '') + (decimals === '' ? '' : `.${decimals}`)
}

/** Validates the format of an ISO 4217 currency code. */
export const currencySchema = text().regex(/^[A-Z]{3}$/, 'an ISO 4217 code')
/** Validates the number of minor-unit digits of a currency. */
export const currencyDigitsSchema = z.int().min(0).max(4)
/** An amount in minor units, with its ISO 4217 currency code. */
export type Money = { amount: number; currency: string }

/**
 * Returns whether a value is `Money`. Options and metadata are never mistaken for money, even if they have a
 * key named `amount`, because their values are strings.
 */
export function isMoney(value: unknown): value is Money {
  return typeof (value as Partial<Money> | null | undefined)?.amount === 'number'
}
