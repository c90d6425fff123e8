/** The form that adds or edits a shipping rate. */

import { html } from 'hono/html'
import { weightGramsMax } from '../../../../node/shop/catalog/variant.ts'
import { shippingMethodLengthMax } from '../../../../node/shop/quotes/checkout-settings.ts'
import type { AdminVisit } from '../../../core/routes/admin-page.ts'
import { editPages, toRecordPaths } from '../../../core/ui/forms/editor.ts'
import { section, asPair, pair } from '../../../core/ui/forms/fields.ts'
import { InputTypes, type InputOptions } from '../../../core/ui/forms/inputs.ts'
import { countryPickerScript, countriesInput } from './country-picker.ts'
import { countryReminder, storeRate, fingerprint } from './editing.ts'

/** The path of the list of shipping rates. */
export const shippingPath = '/admin/shipping'
const deliveryDaysMax = 365

function rateInputs(input: InputTypes, { shop }: AdminVisit) {
  const { country, pricesIncludeTax } = shop.node.quotes.settings().value
  const weight = (label: string, name: string) =>
    input.decimal(label, { digits: 3, min: 0, max: weightGramsMax }, { name, marker: '' }).optional()
  const days = (label: string, options: InputOptions) =>
    input.integer(label, 0, deliveryDaysMax, { ...options, marker: '' }).optional()
  const range = {
    min: days('From (days)', { name: 'daysMin' }),
    max: days('To (days)', { name: 'daysMax', errorPath: /deliveryDays$/ }),
  }
  return {
    name: input.text('Name', {
      lengthMax: shippingMethodLengthMax,
      missing: 'Enter a name.',
      hint: 'Shoppers see it at checkout, such as Standard or Express.',
    }),
    price: input.money('Price', {
      missing: 'Enter a price, or 0 for free shipping.',
      hint: pricesIncludeTax ? 'Including tax.' : 'Excluding tax.',
    }),
    freeFrom: input.money('Free from', { hint: 'The order value, after any discount.' }).optional(),
    countries: countriesInput(country),
    deliveryDays: input
      .group(range, asPair)
      .refine(({ min, max }) => ({ min: min ?? max ?? 0, max: max ?? min ?? 0 }))
      .optional(),
    // "Over 0 kg" would leave out the products that have no weight.
    weightGramsOver: weight('Weight over (kg)', 'weightOver').refine((grams) => grams || null),
    weightGramsMax: weight('Weight up to (kg)', 'weightMax'),
    subtotalMin: input.money('Order value from', { marker: '' }).optional(),
    subtotalBelow: input.money('Order value below', { marker: '' }).optional(),
  }
}

/** The admin pages that add, edit and delete a shipping rate. With `?like=`, a new one has that rate's countries. */
export const shippingFormPages = editPages({
  route: { ...toRecordPaths(shippingPath, 'id'), read: 'settings:read', write: 'settings:write' },
  noun: 'rate',
  ...storeRate('shippingRates'),
  initial: ({ shop, context }) => {
    const { country, shippingRates } = shop.node.quotes.settings().value
    const like = shippingRates.find((rate) => fingerprint(rate) === context.req.query('like'))
    const countries = like?.countries ?? (country === null || shippingRates.length > 0 ? [] : [country])
    return { value: { countries } }
  },
  inputs: rateInputs,
  layout: (fields, { shop, stored }) => ({
    title: `${stored ? 'Edit' : 'Add'} shipping rate`,
    listLabel: 'Shipping',
    deleteWarning:
      shop.node.quotes.settings().value.shippingRates.length === 1
        ? 'This is your last rate. Without one, shipping is free and goes to every country.'
        : 'Existing orders keep their shipping price.',
    intro: countryReminder(shop.node.quotes.settings().value),
    fields: html`${section('Method and price', [fields.name, pair(fields.price, fields.freeFrom)])}
    ${section('Countries', fields.countries)}
    ${section('Delivery time', fields.deliveryDays, 'Optional. Shoppers see it at checkout.')}
    ${section('Conditions', pair(fields.weightGramsOver, fields.weightGramsMax, fields.subtotalMin, fields.subtotalBelow), 'Optional. For tiers, add several rates with the same name, such as up to 2 kg and over 2 kg. A product without a weight counts as 0 kg.')}`,
    scripts: [countryPickerScript],
  }),
})
