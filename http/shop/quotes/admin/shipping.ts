/** The list of shipping rates, and the form of a rate. */

import { html } from 'hono/html'
import { weightGramsMax } from '../../../../node/shop/catalog/variant.ts'
import {
  otherCountries,
  type ShippingRate,
  shippingMethodLengthMax,
} from '../../../../node/shop/quotes/checkout-settings.ts'
import type { AppContext } from '../../../core/context.ts'
import { adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { capitalize } from '../../../core/ui/admin-components.ts'
import { table } from '../../../core/ui/components.ts'
import { editPages, toRecordPaths } from '../../../core/ui/forms/editor.ts'
import { asPair, pair, section, type Content } from '../../../core/ui/forms/fields.ts'
import { doneNotice, settingsView, settingsHead } from '../../../core/ui/forms/form-page.ts'
import type { InputTypes, InputOptions } from '../../../core/ui/forms/inputs.ts'
import { formatMoney } from '../../../core/ui/forms/numbers.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { countriesInput, countryPickerScript } from './country-picker.ts'
import { countryReminder, fingerprint, storeRate } from './editing.ts'
import { describeCountries } from './places.ts'
import { findShippingWarnings, findTaxWarnings, formatWeight, warningsHtml } from './warnings.ts'

const path = '/admin/shipping'
const deliveryDaysMax = 365

function describeConditions(shop: AppContext, rate: ShippingRate): string {
  const { weightGramsOver: over, weightGramsMax: max, subtotalMin: min, subtotalBelow: below } = rate
  const parts = [
    over === null ? [] : `over ${formatWeight(shop, over)}`,
    max === null ? [] : `up to ${formatWeight(shop, max)}`,
    min === null ? [] : `from ${formatMoney(shop, min)}`,
    below === null ? [] : `below ${formatMoney(shop, below)}`,
  ]
  return capitalize(parts.flat().join(', ')) || 'Any order'
}

function describeDelivery({ deliveryDays }: ShippingRate): string {
  if (deliveryDays === null) return ''
  const { min, max } = deliveryDays
  if (max === 0) return 'Same day'
  return min === max ? `${max} ${max === 1 ? 'day' : 'days'}` : `${min}–${max} days`
}

function rateRow(shop: AppContext, rate: ShippingRate): Html[] {
  const { name, price, freeFrom } = rate
  return [
    html`<a href="${path}/${fingerprint(rate)}">${name}</a><small>${describeDelivery(rate)}</small>`,
    html`${describeConditions(shop, rate)}`,
    html`${price === 0 ? 'Free' : formatMoney(shop, price)}
    ${freeFrom === null ? '' : html`<small>Free from ${formatMoney(shop, freeFrom)}</small>`}`,
  ]
}

/** Renders the rates that share their countries. */
function zoneHtml(shop: AppContext, rates: readonly ShippingRate[], home: string | null): Html {
  const first = rates[0]!
  const rows = rates.map((rate) => rateRow(shop, rate))
  return html`<section class="box">
    <header class="page-head">
      <h2>${describeCountries(first.countries, home)}</h2>
      <a class="needs-write" href="${path}/new?like=${fingerprint(first)}"
        >Add a rate for
        ${first.countries.length === 1 && first.countries[0] !== otherCountries ? 'this country' : 'these countries'}</a
      >
    </header>
    ${table('list amounts rates', ['Method', 'Applies to', 'Price'], rows)}
  </section>`
}

function listView({ shop }: AdminVisit, message: Content): View {
  const settings = shop.node.quotes.settings().value
  const zones = Map.groupBy(settings.shippingRates, ({ countries }) => countries.toSorted().join())
  const hasTaxWarnings = zones.size > 0 && findTaxWarnings(shop, settings).length > 0
  const intro =
    zones.size === 0
      ? 'You have no shipping rates, so shipping is free and goes to every country. Once you add a rate, only countries with a rate are offered.'
      : 'Only countries with a rate are offered. Shoppers choose among the methods that cover their order.'
  const body = html`${settingsHead(shop, path)} ${message} ${countryReminder(settings)}
    ${warningsHtml(findShippingWarnings(shop, settings))}
    <header class="page-head">
      <p class="intro">${intro}</p>
      <div class="toolbar needs-write"><a role="button" href="${path}/new">Add rate</a></div>
    </header>
    ${[...zones.values()].map((rates) => zoneHtml(shop, rates, settings.country))}
    ${hasTaxWarnings ? html`<p class="intro">Orders to some countries may lack tax. <a href="/admin/tax">Check your tax rates</a>.</p>` : ''}`
  return settingsView('Shipping rates', body)
}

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
const shippingFormPages = editPages({
  route: { ...toRecordPaths(path, 'id'), read: 'settings:read', write: 'settings:write' },
  noun: 'rate',
  list: listView,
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

/** The admin pages that list, add, edit and delete shipping rates. */
export const shippingPages = [
  adminPage('settings:read').get(path, (visit) => listView(visit, doneNotice(visit, 'Rate'))),
  ...shippingFormPages,
]
