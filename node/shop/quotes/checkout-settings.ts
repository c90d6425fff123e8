/**
 * The settings by which the state machine prices orders. They are the body of a command, so never let a
 * schema accept more values: a node of an older release would reject them.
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
  /** An order that is paid online is canceled after this time without any payment. Null keeps it open. */
  payOnlineWithinMinutes: z
    .int()
    .min(payOnlineWithinMinutesMin)
    .max(payWithinHoursMax * 60)
    .nullable(),
  /**
   * The maximum number of stock-tracked units in the unpaid, unshipped orders of one client (an IP address or
   * network).
   */
  unpaidUnitsMax: unpaidLimitSchema,
  /**
   * The maximum number of scarce variants in one client's unpaid orders. A variant is scarce if those orders
   * hold more units of it than are left in stock.
   */
  unpaidScarceVariantsMax: unpaidLimitSchema,
  /**
   * The maximum number of one client's unpaid orders that use the same discount code, if that code has
   * limited uses.
   */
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
   * For a shop in the EU: whether consumers in other member states pay the VAT of the shop's country (`home`)
   * or of their own (`destination`). Null until the merchant has decided.
   */
  euVat: z.enum(['home', 'destination']).nullable(),
  /**
   * A summary of the imported tax rates by postal code, which are stored separately. It changes only when
   * those rates do.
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
