/** The form that adds or edits a tax rate of one country. */

import { html } from 'hono/html'
import type { TaxRate } from '../../../../node/shop/quotes/checkout-settings.ts'
import { isCountry } from '../../../../node/util/countries.ts'
import { SoukError } from '../../../../node/util/errors.ts'
import type { AdminVisit } from '../../../core/routes/admin-page.ts'
import { type Edit, editPages, toRecordPaths } from '../../../core/ui/forms/editor.ts'
import { section, type Choice, pair } from '../../../core/ui/forms/fields.ts'
import { InputTypes } from '../../../core/ui/forms/inputs.ts'
import { getAddressRules } from '../../addresses/rules.ts'
import { countryReminder, storeRate } from './editing.ts'
import { englishName, listRegionChoices, regionLabel } from './places.ts'

/** The path of the list of countries with tax rates. */
export const taxPath = '/admin/tax'

/** Returns the country in the path. @throws `not-found` */
export function requireCountry({ context }: AdminVisit): string {
  const country = context.req.param('country') ?? ''
  if (!isCountry(country)) throw new SoukError('not-found', 'there is no such country')
  return country
}

function rateInputs(input: InputTypes, visit: Edit<{ value: TaxRate } | null>) {
  const country = requireCountry(visit)
  if ((visit.stored?.value.country ?? country) !== country)
    throw new SoukError('not-found', 'there is no such rate')
  const choices: Choice[] = [['', 'Whole country'], ...listRegionChoices(country)]
  const postalPrefix = input.text('Postal code starts with', { lengthMax: 12 }).optional()
  const taxClass = input.text('Tax class', {
    lengthMax: 60,
    placeholder: 'Standard',
    suggestions: visit.shop.node.quotes.taxClasses(),
    hint: 'Empty for the standard rate. Enter a name, such as Reduced, and then choose it on your products.',
  })
  return {
    country: input.fixed(country),
    // The only possible error of the country is an overlap.
    rate: input.percent('Rate', { errorPath: /^taxRates\.\d+\.country/ }),
    taxClass: taxClass.optional(),
    region: choices.length > 1 ? input.text(regionLabel(country), { choices }).optional() : input.fixed(null),
    postalPrefix: getAddressRules(country).postalCode === null ? input.fixed(null) : postalPrefix,
    shipping: input.radios('Shipping to this place is', [
      ['goods', 'Taxed like the goods', 'Split among the rates of the order’s products. Usual in the EU.'],
      ['taxed', 'Taxed at this rate'],
      ['untaxed', 'Not taxed'],
    ]),
  }
}

/** The admin pages that add, edit and delete a tax rate. */
export const taxFormPages = editPages({
  route: { ...toRecordPaths(`${taxPath}/:country`, 'id'), read: 'settings:read', write: 'settings:write' },
  noun: 'rate',
  ...storeRate('taxRates'),
  initial: () => ({ value: { shipping: 'goods' } }),
  inputs: rateInputs,
  layout: ({ rate, taxClass, region, postalPrefix, shipping }, edit) => ({
    title: `${edit.stored ? 'Edit' : 'Add'} tax rate`,
    listLabel: `Tax in ${englishName(requireCountry(edit))}`,
    deleteWarning: 'Existing orders keep their tax.',
    intro: countryReminder(edit.shop.node.quotes.settings().value),
    fields: html`${section(englishName(requireCountry(edit)), pair(rate, taxClass))}
    ${(region || postalPrefix) && section('Place', pair(region, postalPrefix), 'Only the most specific rate applies. Rates are not added, so enter the combined rate.')}
    ${section('Shipping', shipping, 'Only a rate of the standard class decides this.')}`,
  }),
})
