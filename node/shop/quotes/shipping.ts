/** Shipping rates, and the options that they give an order. */

import { z } from 'zod'
import { isFurther, type SellingCurrency } from '#node/shop/currency/conversion.ts'
import { priceFee, toThreshold } from '#node/shop/currency/prices.ts'
import { storeIdSchema, type StoreId } from '#node/shop/stock/stores.ts'
import { text } from '#util/id-schemas.ts'
import { priceAmountSchema, type InCatalogCurrency, type InOrderCurrency } from '#util/money.ts'
import { countryOrOthersSchema, otherCountries, placeSchema, rankPlaces, type Destination } from './places.ts'

/** Longest name of a shipping method, in characters. */
export const shippingMethodLengthMax = 80
/** The most shipping rates. */
export const shippingRatesMax = 200
/** The most places in each list of a shipping rate. */
export const placesMax = 500
/** Longest pickup instructions, in characters. */
export const pickupInstructionsLengthMax = 500

const weightSchema = z.int().min(0).max(1_000_000_000)
const placesSchema = z.array(placeSchema).max(placesMax).optional()

export const shippingOptionSchema = z.object({
  name: text().min(1).max(shippingMethodLengthMax),
  price: priceAmountSchema,
  /** The least and the most days that a delivery takes, or until a pickup is ready. */
  deliveryDays: z.object({ min: z.int().min(0).max(365), max: z.int().min(0).max(365) }).nullable(),
  /** Set if the shopper collects the goods. They are then taxed at the shop's location. */
  pickup: z
    .object({
      instructions: text().max(pickupInstructionsLengthMax),
      /** The store from whose stock the goods come. Absent for the main stock. */
      store: storeIdSchema.optional(),
    })
    .optional(),
  /**
   * Set if an extension has offered this option: the extension's id of the service or of the pickup point.
   */
  code: text().min(1).max(100).optional(),
  /**
   * Set if the parcel goes to a carrier's pickup point, whose address is in `name`. Unlike a `pickup` at the
   * shop, this is a delivery: it needs a label, and is taxed at the shopper's address.
   */
  isPickupPoint: z.boolean().optional(),
})
/** A shipping method with its price for one cart and destination. */
export type ShippingOption = z.infer<typeof shippingOptionSchema>

/** Returns the store from whose stock an order takes its goods, or undefined for the main stock. */
export function getStore(order: {
  readonly quote?: { readonly shippingMethod: ShippingOption | null } | undefined
}): StoreId | undefined {
  return order.quote?.shippingMethod?.pickup?.store
}

/**
 * A shipping rate. Rates with the same name are the tiers of one method, and must not overlap. Null
 * conditions do not apply. Subtotals are after the discount.
 */
export const shippingRateSchema = shippingOptionSchema.omit({ code: true, isPickupPoint: true }).extend({
  countries: z.array(countryOrOthersSchema).min(1, 'must have at least one country').max(300),
  /**
   * Limits the rate to these regions or postal codes, within their countries. In those places, it overrides
   * the method's less specific rates.
   */
  only: placesSchema,
  /** The places that the rate does not cover. */
  except: placesSchema,
  /** The subtotal from which the rate is free. */
  freeFrom: priceAmountSchema.nullable(),
  /** The rate covers weights above `weightGramsOver`, up to and including `weightGramsMax`. */
  weightGramsOver: weightSchema.nullable(),
  weightGramsMax: weightSchema.nullable(),
  /** The rate covers subtotals from `subtotalMin` to just below `subtotalBelow`. */
  subtotalMin: priceAmountSchema.nullable(),
  subtotalBelow: priceAmountSchema.nullable(),
})
/** The price of a shipping method for some places, weights and subtotals. */
export type ShippingRate = z.infer<typeof shippingRateSchema>

/** Returns a shipping rate with its price and its thresholds in a currency. */
export function convertShippingRate(
  entered: InCatalogCurrency<ShippingRate>,
  currency: SellingCurrency | undefined,
): InOrderCurrency<ShippingRate> {
  const rate: ShippingRate = entered
  if (!isFurther(currency)) return rate
  const converted = { ...rate, price: priceFee(rate.price, { currency }) }
  for (const name of ['freeFrom', 'subtotalMin', 'subtotalBelow'] as const)
    converted[name] &&= toThreshold(converted[name], { currency })
  return converted
}

/** Returns whether a rate covers only parts of a country. */
export function isLimitedIn({ only = [] }: ShippingRate, country: string | undefined): boolean {
  return only.some((place) => place.country === country)
}

/**
 * Returns the shipping rates that apply to a destination. For each method, these are its rates for the most
 * specific matching place. The methods are in the merchant's order.
 */
export function findShippingRates(rates: readonly ShippingRate[], destination: Destination): ShippingRate[] {
  const { country = '' } = destination
  const ranked = rates
    .map((rate) => ({ rate, rank: isLimitedIn(rate, country) ? rankPlaces(rate.only!, destination) : 0 }))
    .filter(({ rank }) => rank >= 0)
  // If a delivery rate lists this country, don't use the delivery rates for "all other countries". Otherwise
  // a place that the merchant has excluded with `except` would get those rates.
  const isNamed = ranked.some(({ rate }) => rate.pickup === undefined && rate.countries.includes(country))
  const covering = ranked.filter(
    ({ rate: { countries, except, pickup } }) =>
      (countries.includes(country) ||
        (countries.includes(otherCountries) && (!isNamed || pickup !== undefined))) &&
      (except === undefined || rankPlaces(except, destination) < 0),
  )
  const methods = Map.groupBy(covering, ({ rate }) => rate.name)
  return listMethodNames(rates).flatMap((name) => {
    const tiers = methods.get(name) ?? []
    const best = Math.max(...tiers.map((tier) => tier.rank))
    return tiers.filter(({ rank }) => rank === best).map(({ rate }) => rate)
  })
}

/** Returns the names of the shipping methods, in the order in which the checkout lists them. */
export function listMethodNames(rates: readonly ShippingRate[]): string[] {
  return [...new Set(rates.map((rate) => rate.name))]
}

function covers(rate: ShippingRate, weightGrams: number, subtotal: number): boolean {
  return (
    weightGrams > (rate.weightGramsOver ?? -1) &&
    weightGrams <= (rate.weightGramsMax ?? Infinity) &&
    subtotal >= (rate.subtotalMin ?? 0) &&
    subtotal < (rate.subtotalBelow ?? Infinity)
  )
}

/**
 * Returns the shipping options for a cart, from the `rates` of its destination. If several rates of one
 * method match, as with overlapping ranges of postal codes, the first one wins.
 */
export function listShippingOptions(
  rates: readonly ShippingRate[],
  weightGrams: number,
  subtotal: number,
): ShippingOption[] {
  return rates
    .filter((rate) => covers(rate, weightGrams, subtotal))
    .filter(({ name }, index, covering) => covering[index - 1]?.name !== name)
    .map(({ name, price, freeFrom, deliveryDays, pickup }) => ({
      name,
      price: subtotal >= (freeFrom ?? Infinity) ? 0 : price,
      deliveryDays,
      ...(pickup && { pickup }),
    }))
}

/** Returns the next subtotal above this one at which a delivery is free, or Infinity. */
export function findFreeThreshold(
  rates: readonly ShippingRate[],
  weightGrams: number,
  subtotal: number,
): number {
  const thresholds = rates.map((rate) => {
    const threshold = Math.max(rate.price === 0 ? 0 : (rate.freeFrom ?? Infinity), rate.subtotalMin ?? 0)
    const isReached = threshold > subtotal && covers(rate, weightGrams, threshold)
    return isReached && rate.pickup === undefined ? threshold : Infinity
  })
  return Math.min(...thresholds)
}
