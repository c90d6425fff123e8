/** Reads and saves the values of a parcel up to which countries' taxes are charged. */

import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { priceBody, serializeMoney } from '#http/core/routes/money.ts'
import { settingEndpoints } from '#http/core/routes/setting-endpoints.ts'
import { countrySchema } from '#node/shop/quotes/places.ts'
import { taxLimitsMax, taxLimitsSetting, type TaxLimit } from '#node/shop/quotes/tax-limits.ts'
import { isCountry } from '#util/countries.ts'
import { requireValid, type FieldError } from '#util/field-errors.ts'
import { withValues } from '#util/message.ts'

type Given = TaxLimit & { readonly digits?: number | undefined }

function* findErrors({ node }: AppContext, limits: readonly Given[]): Generator<FieldError> {
  const currencies = [node.currency.get(), ...node.currency.listFurther()]
  for (const [index, { country, amount, currency, digits }] of limits.entries()) {
    const at = (field: string, message: FieldError['message']) => ({
      path: `limits.${index}.${field}`,
      message,
    })
    const known = currencies.find(({ code }) => code === currency)
    if (!isCountry(country)) yield at('country', 'not an ISO 3166-1 country code')
    if (limits.findIndex((one) => one.country === country) < index)
      yield at('country', withValues('“{name}” is listed twice', { name: country }))
    if (amount === null) continue
    if (known === undefined) {
      const codes = currencies.map(({ code }) => code)
      yield at('valueMax.currency', withValues('expected one of the shop’s currencies: {codes}', { codes }))
    } else if ((digits ?? known.digits) !== known.digits)
      yield at('valueMax.digits', `amounts in this shop have ${known.digits} digits, not ${digits}`)
  }
}

/**
 * Replaces the limits, and returns their new revision.
 * @throws `invalid-request`, and like `SettingsService.write`
 */
export async function saveTaxLimits(
  shop: AppContext,
  given: readonly Given[],
  revision: number,
): Promise<number> {
  requireValid([...findErrors(shop, given)])
  const limits = given.map(({ country, amount, currency }) => ({
    country,
    amount,
    currency: amount === null ? shop.node.currency.get().code : currency,
  }))
  return await shop.node.settings.write(taxLimitsSetting, { limits }, revision)
}

const limitBody = z.strictObject({
  country: countrySchema,
  valueMax: priceBody
    .nullable()
    .describe(
      'In any of the shop’s currencies. A parcel from abroad that is worth more, after discounts and without shipping and tax, is an export. Null taxes any value. Unless GB is listed, its limit is £135 in a shop that has GBP',
    ),
})

/** The endpoints that read and replace the limits. */
export const taxLimitRoutes = settingEndpoints('/api/admin/tax-limits', taxLimitsSetting, {
  get: { permission: 'settings:read', summary: 'Get the values of a parcel up to which taxes are charged' },
  put: {
    permission: 'settings:write',
    summary: 'Replace the values of a parcel up to which taxes are charged',
  },
  name: 'TaxLimits',
  fields: { limits: z.array(limitBody).max(taxLimitsMax) },
  fromJson: ({ limits }) => ({
    limits: limits.map(({ country, valueMax }) => ({
      country,
      ...(valueMax ?? { amount: null, currency: '' }),
    })),
  }),
  toJson: ({ limits }, { node }) => ({
    limits: limits.map(({ country, amount, currency }) => ({
      country,
      valueMax: amount === null ? null : serializeMoney(amount, node.currency.resolve(currency)),
    })),
  }),
  write: (shop, { limits }, revision) => saveTaxLimits(shop, limits, revision),
})
