/**
 * An **offer** is what the quote hooks of extensions add to a quote: shipping options, and a tax exemption.
 * The hooks run on the node that got the request, and only this data reaches the primary.
 */

import { z } from 'zod'
import { listShippingCountries, type CheckoutSettings } from './checkout-settings.ts'
import { orderExemptionSchema } from './exemption.ts'
import { shippingOptionSchema, type ShippingOption } from './shipping.ts'

/** The most shipping options of an offer. */
export const offeredOptionsMax = 20

/**
 * The placeholder for the name and the code of an extension's shipping method, where they are erased or must
 * not be shown.
 */
export const omittedText = '…'

/** The combined results of all extensions' quote hooks for one cart and address. */
export const offerSchema = z.object({
  /**
   * Shipping options from extensions. If this is set, a parcel needs a shipping method even in a shop without
   * shipping rates, where it would otherwise ship free.
   */
  shipping: z.array(shippingOptionSchema).max(offeredOptionsMax).optional(),
  /** If true, the merchant's own delivery methods are offered only where they are free. Pickups stay. */
  replacesRates: z.boolean().optional(),
  exemption: orderExemptionSchema.optional(),
})
/** The combined results of all extensions' quote hooks for one cart and address. */
export type Offer = z.infer<typeof offerSchema>

/** Returns whether one of the shipping options has this name. */
export function hasOption(options: readonly ShippingOption[], name: string | undefined): boolean {
  return options.some((option) => option.name === name)
}

/**
 * Returns the merchant's `own` shipping options together with those of the offer. The offer's options are
 * ignored if the shop does not ship to the country.
 */
export function addOffered(
  own: ShippingOption[],
  { shipping, replacesRates }: Offer,
  settings: CheckoutSettings,
  country = '',
): ShippingOption[] {
  if (shipping === undefined || listShippingCountries(settings)?.includes(country) === false) return own
  const kept = own.filter(
    ({ name, pickup }) => (pickup !== undefined || !replacesRates) && !hasOption(shipping, name),
  )
  // If only pickups remain of the merchant's options, list the offer's options first. The first option is the
  // default, and that should stay a delivery.
  return kept.every(({ pickup }) => pickup !== undefined) ? [...shipping, ...kept] : [...kept, ...shipping]
}

/**
 * Returns an offer's `options`, together with each of the merchant's `own` delivery methods that is free.
 * Product pages and the cart promise free shipping from the merchant's rates and codes alone, so no offer may
 * take it away. A free delivery that the offer has replaced is listed first, and an offered option of the
 * same name is free.
 */
export function keepFreeDeliveries(options: ShippingOption[], own: ShippingOption[]): ShippingOption[] {
  const free = own.filter(({ price, pickup }) => price === 0 && pickup === undefined)
  return [
    ...free.filter(({ name }) => !hasOption(options, name)),
    ...options.map((option) => (hasOption(free, option.name) ? { ...option, price: 0 } : option)),
  ]
}
