/**
 * The settings by which the state machine prices orders. They are the body of a command, so never widen a
 * schema.
 */

import { z } from 'zod'
import { text } from '#util/id-schemas.ts'
import { countrySchema, otherCountries, regionSchema, type Destination } from './places.ts'
import { postalRatesSummarySchema } from './postal-rates.ts'
import { sellerSchema } from './seller.ts'
import { shippingRateSchema, shippingRatesMax } from './shipping.ts'
import { isCurrent, taxRateSchema, taxRatesMax } from './tax-rate.ts'

/** The longest time to pay: a year. */
export const payWithinHoursMax = 8_760
/** The shortest time to pay online. */
export const payOnlineWithinMinutesMin = 5
/** The highest limit on unpaid orders. */
export const unpaidLimitMax = 1_000_000

const unpaidLimitSchema = z.int().min(1).max(unpaidLimitMax)

export const checkoutSettingsSchema = z.object({
  /** Where the shop is. It is the destination of estimates, of pickups, and of orders without a country. */
  country: countrySchema.nullable(),
  region: regionSchema.nullable(),
  postalCode: text().min(1).max(20).nullable(),
  /** An IANA time zone. */
  timeZone: text().min(1).max(100),
  pricesIncludeTax: z.boolean(),
  /** With a seller, an order gets its invoice when it is paid or shipped. */
  seller: sellerSchema.nullable(),
  /**
   * An order by bank transfer, or without a method, is canceled after this time without any payment. Null
   * keeps it open.
   */
  payWithinHours: z.int().min(1).max(payWithinHoursMax).nullable(),
  /** The same for an order that is paid online. */
  payOnlineWithinMinutes: z
    .int()
    .min(payOnlineWithinMinutesMin)
    .max(payWithinHoursMax * 60)
    .nullable(),
  /** The most tracked units in one client's orders that are neither paid nor shipped. */
  unpaidUnitsMax: unpaidLimitSchema,
  /** The most variants of which those orders have more units than are left in stock. */
  unpaidScarceVariantsMax: unpaidLimitSchema,
  /** The most of those orders with the same code, if its uses are limited. */
  unpaidCodeUsesMax: unpaidLimitSchema,
  /** How long an invoice keeps the name and address of an erased customer. */
  invoiceRetentionYears: z.int().min(0).max(30),
  /**
   * Without any rate, shipping is free and goes to every country. The checkout lists the methods in this
   * order.
   */
  shippingRates: z.array(shippingRateSchema).max(shippingRatesMax),
  taxRates: z.array(taxRateSchema).max(taxRatesMax),
  /**
   * For a shop in the EU: whose rates consumers in other member states pay. Null until the merchant has
   * decided.
   */
  euVat: z.enum(['home', 'destination']).nullable(),
  /**
   * Describes the imported tax rates by postal code, which are stored separately. It changes only with them.
   */
  postalRates: postalRatesSummarySchema.nullable(),
})
/** The shop's location, seller, shipping rates and tax rates. */
export type CheckoutSettings = z.infer<typeof checkoutSettingsSchema>

/** The settings of a shop that has set none. An order's total is then the sum of its lines. */
export const initialCheckoutSettings: CheckoutSettings = {
  country: null,
  region: null,
  postalCode: null,
  timeZone: 'UTC',
  pricesIncludeTax: false,
  seller: null,
  payWithinHours: 7 * 24,
  payOnlineWithinMinutes: 45,
  unpaidUnitsMax: 300,
  unpaidScarceVariantsMax: 5,
  unpaidCodeUsesMax: 10,
  invoiceRetentionYears: 10,
  shippingRates: [],
  taxRates: [],
  euVat: null,
  postalRates: null,
}

/** Returns whether the settings can add shipping or tax to an order. */
export function hasRates({ shippingRates, taxRates, postalRates }: CheckoutSettings): boolean {
  return shippingRates.length + taxRates.length > 0 || postalRates !== null
}

/** Returns whether a tax rate may depend on the city. */
export function hasRatesByCity({ taxRates, postalRates }: CheckoutSettings): boolean {
  return postalRates !== null || taxRates.some(({ city }) => city !== undefined)
}

/** Returns whether any order is taxed. */
export function chargesTax({ taxRates, postalRates }: CheckoutSettings): boolean {
  return postalRates !== null || taxRates.some((rate) => isCurrent(rate) && rate.rate !== '0')
}

/** Returns the shop's own location. */
export function getHome({ country, region, postalCode }: CheckoutSettings): Destination {
  return { country: country ?? undefined, region: region ?? undefined, postalCode: postalCode ?? undefined }
}

/** Returns the countries that have a shipping rate, or null if the shop ships everywhere. */
export function listShippingCountries({ shippingRates }: CheckoutSettings): string[] | null {
  const named = new Set(shippingRates.flatMap(({ countries }) => countries))
  return named.size === 0 || named.has(otherCountries) ? null : [...named]
}
