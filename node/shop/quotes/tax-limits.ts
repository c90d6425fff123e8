/**
 * The values of a parcel up to which the shop charges a country's tax. For example, a seller abroad charges
 * British VAT on a consignment of up to £135, without shipping and taxes. Above that, customs collect it.
 *
 * Source: HMRC, "VAT and overseas goods sold directly to customers in the UK"
 */

import { z } from 'zod'
import type { Setting } from '#node/shop/settings/setting.ts'
import { currencySchema, priceAmountSchema } from '#util/money.ts'
import { getHome, type CheckoutSettings } from './checkout-settings.ts'
import { countrySchema } from './places.ts'
import { crossesCustoms } from './vat-area.ts'

/** The most limits: one for each country. */
export const taxLimitsMax = 250

const taxLimitSchema = z.object({
  country: countrySchema,
  /** Null if staff have chosen to tax parcels of any value, although the country has a known limit. */
  amount: priceAmountSchema.nullable(),
  currency: currencySchema,
})
/** The highest value that is taxed in a country, in minor units of one of the shop's currencies. */
export type TaxLimit = z.infer<typeof taxLimitSchema>

/**
 * The limits. They belong to countries and not to rates, because all classes share one, and it has to outlast a
 * new rate or an imported table.
 */
export const taxLimitsSetting: Setting<{ limits: TaxLimit[] }> = {
  name: 'tax-limits',
  level: 5,
  schema: z.object({ limits: z.array(taxLimitSchema).max(taxLimitsMax) }),
  initial: { limits: [] },
}

/** The limits that countries have set by law. */
export const legalLimits: readonly (TaxLimit & { amount: number })[] = [
  { country: 'GB', amount: 13_500, currency: 'GBP' },
]

/**
 * Returns the legal limits of the foreign countries whose tax the shop charges, unless staff have `chosen`
 * otherwise. Such a limit applies if the shop has its currency. Without an exchange rate, staff are asked.
 */
export function listDefaultLimits(settings: CheckoutSettings, chosen: readonly TaxLimit[]) {
  return legalLimits.filter(
    ({ country }) =>
      settings.country !== null &&
      !chosen.some((limit) => limit.country === country) &&
      settings.taxRates.some((rate) => rate.country === country && rate.rate !== '0') &&
      crossesCustoms(getHome(settings), { country }),
  )
}
