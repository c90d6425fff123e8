/**
 * The page on which a shop in the EU chooses whether consumers in other member states pay the shop's VAT or
 * that of their own country (Directive 2006/112, article 59c).
 */

import { editPages } from '#http/core/ui/forms/editor.ts'
import { section } from '#http/core/ui/forms/fields.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { prepareSettings } from '#http/shop/addresses/tax-places.ts'
import type { CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { isInEuropeanUnion } from '#node/shop/quotes/european-union.ts'
import { toTaxRateKey, type TaxRate } from '#node/shop/quotes/tax-rate.ts'
import { invalidField } from '#util/field-errors.ts'
import { countryReminder } from './editing.ts'

/** The path of the page. */
export const euVatPath = '/admin/tax/eu'

const suggestedOn = msg('December 2026')
/**
 * The standard VAT rates of the member states as of `suggestedOn`. They are only copied into the shop's
 * settings once, and the merchant must then keep them current.
 */
const standardRates =
  `AT 20, BE 21, BG 20, CY 19, CZ 21, DE 19, DK 25, EE 24, ES 21, FI 25.5, FR 20, GR 24, HR 25, HU 27,
  IE 23, IT 22, LT 21, LU 17, LV 21, MT 18, NL 21, PL 23, PT 23, RO 21, SE 25, SI 22, SK 23`
    .split(/,\s+/)
    .map((entry) => ({ country: entry.slice(0, 2), rate: entry.slice(3) }))

/** Returns the member states' standard rates that the settings lack, if the shop charges the destination's VAT. */
function listMissingRates(settings: CheckoutSettings): TaxRate[] {
  if (settings.euVat !== 'destination') return []
  const common = { region: null, postalPrefix: null, taxClass: null, shipping: 'goods' } as const
  const known = new Set(settings.taxRates.map(toTaxRateKey))
  return standardRates
    .map((rate) => ({ ...common, ...rate }))
    .filter((rate) => !known.has(toTaxRateKey(rate)))
}

/** The admin page on which the merchant chooses which VAT applies in other member states. */
export const euVatPages = editPages({
  route: { path: euVatPath, listPath: '/admin/tax', read: 'settings:read', write: 'settings:write' },
  noun: msg('tax settings'),
  load: ({ shop }) => {
    const { euVat } = shop.node.quotes.checkoutSettings
    return { value: { ...(euVat !== null && { euVat }) } }
  },
  inputs: (input) => ({
    euVat: input.radios(t('Consumers in other EU countries pay'), [
      [
        'home',
        t('The VAT of my own country'),
        t('Allowed while your sales to them stay within €10,000 a year in total, this year and last.'),
      ],
      [
        'destination',
        t('The VAT of their country'),
        t(
          'Required above that; you report it through the One Stop Shop. Adds the standard rates of {month} for the countries that have none. Check them, keep them current, and add reduced rates yourself.',
          { month: t(suggestedOn) },
        ),
      ],
    ]),
  }),
  save: ({ euVat }, { shop }) =>
    shop.node.quotes.update((settings) => {
      if (!isInEuropeanUnion(settings.country)) throw invalidField('euVat', t('your shop is not in the EU'))
      const added = listMissingRates({ ...settings, euVat })
      return prepareSettings({ ...settings, euVat, taxRates: [...settings.taxRates, ...added] })
    }),
  layout: (fields, { shop }) => ({
    title: t('VAT in the EU'),
    listLabel: t('settings|Tax'),
    intro: countryReminder(shop.node.quotes.checkoutSettings),
    fields: section(
      t('Other EU countries'),
      fields.euVat,
      t(
        'Until you choose, a country without a rate of its own pays your VAT. Month-end shows your sales to each country.',
      ),
    ),
  }),
})
