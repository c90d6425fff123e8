/** What the quote hooks of extensions add to a quote. Only this data reaches the primary. */

import { z } from 'zod'
import { listShippingCountries, type CheckoutSettings } from './checkout-settings.ts'
import { exemptionSchema } from './exemption.ts'
import { shippingOptionSchema, type ShippingOption } from './shipping.ts'

/** The most shipping options of an offer. */
export const offeredOptionsMax = 20

/** Stands for the name and the code of an offered method, where they are erased or private. */
export const omittedText = '…'

/** The results of all hooks for one cart and address. */
export const offerSchema = z.object({
  /** With it, a parcel needs a method even in a shop without rates, where it would otherwise ship free. */
  shipping: z.array(shippingOptionSchema).max(offeredOptionsMax).optional(),
  /** Leaves out the merchant's deliveries. */
  replacesRates: z.boolean().optional(),
  exemption: exemptionSchema.optional(),
})
/** The results of all hooks for one cart and address. */
export type Offer = z.infer<typeof offerSchema>

/** Returns the merchant's options and then the offer's, if the shop serves the country. */
export function addOffered(
  own: ShippingOption[],
  { shipping }: Offer,
  settings: CheckoutSettings,
  country = '',
): ShippingOption[] {
  if (shipping === undefined || listShippingCountries(settings)?.includes(country) === false) return own
  const kept = own.filter(({ name }) => shipping.every((option) => option.name !== name))
  // The first option is the default, and a pickup must not become that because the deliveries were replaced.
  return kept.every(({ pickup }) => pickup !== undefined) ? [...shipping, ...kept] : [...kept, ...shipping]
}
