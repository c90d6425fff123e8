/** The settings by which the state machine prices orders. They are the body of a command, so never widen a schema. */

import { z } from 'zod'
import { text } from '../../util/id-schemas.ts'
import { percentSchema, priceAmountSchema } from '../../util/money.ts'
import { taxClassSchema } from '../catalog/variant.ts'
import { sellerSchema } from './seller.ts'

/** Longest name of a shipping method, in characters. */
export const shippingMethodLengthMax = 80
/** The most shipping rates. */
export const shippingRatesMax = 200
/** The most tax rates. */
export const taxRatesMax = 3_000
/** The longest time to pay: a year. */
export const payWithinHoursMax = 8_760
/** The shortest time to pay online. */
export const payOnlineWithinMinutesMin = 5
/** The highest limit on unpaid orders. */
export const unpaidLimitMax = 1_000_000

/** Among the countries of a shipping rate, it stands for every country that no rate names. */
export const otherCountries = '*'

const countrySchema = text().regex(/^[A-Z]{2}$/, 'must be a two-letter country code, such as DE')
const regionSchema = text().min(1).max(100)
const unpaidLimitSchema = z.int().min(1).max(unpaidLimitMax)
const weightSchema = z.int().min(0).max(1_000_000_000)

/** Schema of the least and the most days that a delivery takes. */
export const deliveryDaysSchema = z.object({ min: z.int().min(0).max(365), max: z.int().min(0).max(365) })

/** Schema of a shipping rate. Null conditions do not apply. Subtotals are after the discount. */
const shippingRateSchema = z.object({
  /** The shipping method. Rates with the same name are its tiers, and must not overlap. */
  name: text().min(1).max(shippingMethodLengthMax),
  countries: z
    .array(text().regex(/^(?:[A-Z]{2}|\*)$/, 'must be a two-letter country code, such as DE, or *'))
    .min(1, 'must have at least one country')
    .max(300),
  price: priceAmountSchema,
  /** The subtotal from which the rate is free. */
  freeFrom: priceAmountSchema.nullable(),
  /** The rate covers weights above `weightGramsOver`, up to and including `weightGramsMax`. */
  weightGramsOver: weightSchema.nullable(),
  weightGramsMax: weightSchema.nullable(),
  /** The rate covers subtotals from `subtotalMin` to just below `subtotalBelow`. */
  subtotalMin: priceAmountSchema.nullable(),
  subtotalBelow: priceAmountSchema.nullable(),
  deliveryDays: deliveryDaysSchema.nullable(),
})
/** The price of a shipping method for some countries, weights and subtotals. */
export type ShippingRate = z.infer<typeof shippingRateSchema>

/** Schema of a tax rate. */
export const taxRateSchema = z.object({
  country: countrySchema,
  /** The region as addresses store it, such as `NY`. */
  region: regionSchema.nullable(),
  /** The start of a postal code, without spaces and hyphens. */
  postalPrefix: text()
    .regex(/^[A-Z0-9]{1,10}$/, 'must be up to ten letters and digits')
    .nullable(),
  /** Null for the standard class. */
  taxClass: taxClassSchema.nullable(),
  rate: percentSchema,
  /** How shipping is taxed: at this rate, not at all, or at the rates of the goods. Only the standard class decides. */
  shipping: z.enum(['taxed', 'untaxed', 'goods']),
})
/** The tax rate of one class of goods at a destination. */
export type TaxRate = z.infer<typeof taxRateSchema>

/** Schema of the checkout settings. */
export const checkoutSettingsSchema = z.object({
  /** Where the shop is. It is the destination of estimates, and of orders without a country. */
  country: countrySchema.nullable(),
  region: regionSchema.nullable(),
  /** An IANA time zone. */
  timeZone: text().min(1).max(100),
  pricesIncludeTax: z.boolean(),
  /** With a seller, an order gets its invoice when it is paid or shipped. */
  seller: sellerSchema.nullable(),
  /** An order by bank transfer, or without a method, is canceled after this time without any payment. Null keeps it open. */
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
  /** Without any rate, shipping is free and goes to every country. */
  shippingRates: z.array(shippingRateSchema).max(shippingRatesMax),
  taxRates: z.array(taxRateSchema).max(taxRatesMax),
})
/** The shop's location, seller, shipping rates and tax rates. */
export type CheckoutSettings = z.infer<typeof checkoutSettingsSchema>

/** The settings of a shop that has set none. An order's total is then the sum of its lines. */
export const initialCheckoutSettings: CheckoutSettings = {
  country: null,
  region: null,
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
}

/** Returns whether the settings can add shipping or tax to an order. */
export function hasRates({ shippingRates, taxRates }: CheckoutSettings): boolean {
  return shippingRates.length + taxRates.length > 0
}

/** Returns the countries that have a shipping rate, or null if the shop ships everywhere. */
export function listShippingCountries({ shippingRates }: CheckoutSettings): string[] | null {
  const named = new Set(shippingRates.flatMap(({ countries }) => countries))
  return named.size === 0 || named.has(otherCountries) ? null : [...named]
}

/** Returns the rates that name a country, or else those for all other countries. */
export function findShippingRates(rates: readonly ShippingRate[], country: string): ShippingRate[] {
  const own = rates.filter(({ countries }) => countries.includes(country))
  return own.length > 0 ? own : rates.filter(({ countries }) => countries.includes(otherCountries))
}
