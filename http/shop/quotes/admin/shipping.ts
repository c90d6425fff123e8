/** The list of shipping rates, and the form of a rate. */

import { html } from 'hono/html'
import { weightGramsMax } from '../../../../node/shop/catalog/variant.ts'
import { otherCountries, type Place } from '../../../../node/shop/quotes/places.ts'
import {
  listMethodNames,
  pickupInstructionsLengthMax,
  type ShippingRate,
  shippingMethodLengthMax,
} from '../../../../node/shop/quotes/shipping.ts'
import type { AppContext } from '../../../core/context.ts'
import { adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { seeOther, readForm } from '../../../core/routes/page.ts'
import { capitalize } from '../../../core/ui/admin-components.ts'
import { hidden, table } from '../../../core/ui/components.ts'
import { editPages, toRecordPaths } from '../../../core/ui/forms/editor.ts'
import { asPair, pair, section, type Content } from '../../../core/ui/forms/fields.ts'
import { doneNotice, settingsView, settingsHead } from '../../../core/ui/forms/form-page.ts'
import type { InputTypes, InputOptions } from '../../../core/ui/forms/inputs.ts'
import { formatMoney } from '../../../core/ui/forms/numbers.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { taxGapsNotice } from '../tax-gaps.ts'
import { countriesInput, countryPickerScript, readCountries } from './country-picker.ts'
import { countryReminder, fingerprint, storeRate } from './editing.ts'
import { formatPlace, placeListInput } from './place-list.ts'
import { describeCountries } from './places.ts'
import { findShippingWarnings, formatWeight, warningsHtml } from './warnings.ts'

const path = '/admin/shipping'
const deliveryDaysMax = 365
/** How many places the list names before it counts the rest. */
const placesNamedMax = 4

function describePlaces(
  { countries }: ShippingRate,
  word: string,
  places: readonly Place[] = [],
): string | [] {
  if (places.length === 0) return []
  const names = places
    .slice(0, placesNamedMax)
    .map((place) => formatPlace(place, countries.join() === place.country))
  const more = places.length > placesNamedMax ? ` and ${places.length - placesNamedMax} more` : ''
  return `${word} ${names.join(', ')}${more}`
}

function describeConditions(shop: AppContext, rate: ShippingRate): string {
  const { weightGramsOver: over, weightGramsMax: max, subtotalMin: min, subtotalBelow: below } = rate
  const parts = [
    describePlaces(rate, 'only', rate.only),
    describePlaces(rate, 'not', rate.except),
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
    html`<a href="${path}/${fingerprint(rate)}">${name}</a
      ><small>${[rate.pickup && 'Pickup', describeDelivery(rate)].filter(Boolean).join(' · ')}</small>`,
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

/** Renders the methods in the checkout's order, each but the first with a button that moves it up. */
function orderHtml(rates: readonly ShippingRate[]): Html | '' {
  const names = listMethodNames(rates)
  if (names.length < 2) return ''
  const item = (name: string, index: number): Html =>
    html`<li>
      <form class="row spread" method="post" action="${path}/order">
        <span>${name}</span> ${hidden({ name, before: names[index - 1] })}
        ${index === 0 ? '' : html`<button class="link needs-write" aria-label="Move ${name} up">Move up</button>`}
      </form>
    </li>`
  const list = html`<ol class="method-order">
    ${names.map(item)}
  </ol>`
  return section(
    'Order at checkout',
    list,
    'The first method that covers an order is preselected, and the cart estimates with it.',
  )
}

/** Returns the rates with one method's directly before another's. Doing it twice changes nothing more. */
function moveBefore(rates: readonly ShippingRate[], name: string, before: string): ShippingRate[] {
  const others = rates.filter((rate) => rate.name !== name)
  const position = others.findIndex((rate) => rate.name === before)
  return position < 0
    ? [...rates]
    : others.toSpliced(position, 0, ...rates.filter((rate) => rate.name === name))
}

function listView({ shop }: AdminVisit, message: Content): View {
  const settings = shop.node.quotes.settings().value
  const zones = Map.groupBy(settings.shippingRates, ({ countries }) => countries.toSorted().join())
  const intro =
    zones.size === 0
      ? 'You have no shipping rates, so shipping is free and goes to every country. Once you add a rate, only countries with a rate are offered.'
      : 'Only countries with a rate are offered. Shoppers choose among the methods that cover their order.'
  const body = html`${settingsHead(shop, path)} ${message} ${countryReminder(settings)}
    ${warningsHtml(findShippingWarnings(shop, settings))} ${zones.size === 0 ? '' : taxGapsNotice(shop)}
    <header class="page-head">
      <p class="intro">${intro}</p>
      <div class="toolbar needs-write"><a role="button" href="${path}/new">Add rate</a></div>
    </header>
    ${[...zones.values()].map((rates) => zoneHtml(shop, rates, settings.country))}
    ${orderHtml(settings.shippingRates)}`
  return settingsView('Shipping rates', body)
}

function pickupInput(input: InputTypes) {
  const parts = {
    isPickup: input.checkbox('Customers pick the order up', { hint: 'It is taxed at your shop’s location.' }),
    instructions: input
      .text('Where and when', {
        lengthMax: pickupInstructionsLengthMax,
        rows: 2,
        missing: 'Enter the address for pickups.',
      })
      .onlyIf((typed) => Boolean(typed['isPickup'])),
  }
  return input.group(parts).convert<ShippingRate['pickup']>(
    ({ instructions }) => (instructions === null ? undefined : { instructions }),
    (pickup) => ({ isPickup: true, ...pickup }),
  )
}

function rateInputs(input: InputTypes, { shop }: AdminVisit) {
  const { country, pricesIncludeTax } = shop.node.quotes.settings().value
  const weight = (label: string, name: string) =>
    input.decimal(label, { digits: 3, min: 0, max: weightGramsMax }, { name, marker: '' }).optional()
  const days = (label: string, options: InputOptions) =>
    input.integer(label, 0, deliveryDaysMax, { ...options, marker: '' }).optional()
  const places = (label: string, hint: string) =>
    placeListInput(input, label, hint, (typed) => readCountries(typed, country))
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
    pickup: pickupInput(input),
    countries: countriesInput(country),
    only: places(
      'Only in',
      'For islands or a local delivery. There it replaces a rate with the same name for the whole country.',
    ),
    except: places('Not in', 'With “All other countries”, you can leave out whole countries too.'),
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

/**
 * Returns the position of a new rate. A tier joins its method, so that adding or deleting one moves no method. A new delivery
 * goes before the pickups, because the first method is preselected.
 */
function placeRate(rates: readonly ShippingRate[], added: ShippingRate): number {
  const last = rates.findLastIndex(({ name }) => name === added.name)
  if (last >= 0) return last + 1
  return added.pickup ? -1 : rates.findIndex(({ pickup }) => pickup)
}

/** The admin pages that add, edit and delete a shipping rate. With `?like=`, a new one has that rate's countries. */
const shippingFormPages = editPages({
  route: { ...toRecordPaths(path, 'id'), read: 'settings:read', write: 'settings:write' },
  noun: 'rate',
  list: listView,
  ...storeRate('shippingRates', placeRate),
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
    fields: html`${section('Method and price', [fields.name, pair(fields.price, fields.freeFrom), fields.pickup])}
    ${section('Countries', fields.countries)}
    ${section('Regions and postal codes', pair(fields.only, fields.except), 'Optional. One on each line: a region (Alaska), a postal code or its start (27498), or a range (25980...25999). With several countries, begin with the country (ES: 35).')}
    ${section('Delivery time', fields.deliveryDays, 'Optional. Shoppers see it at checkout.')}
    ${section('Conditions', pair(fields.weightGramsOver, fields.weightGramsMax, fields.subtotalMin, fields.subtotalBelow), 'Optional. For tiers, add several rates with the same name, such as up to 2 kg and over 2 kg. A product without a weight counts as 0 kg.')}`,
    scripts: [countryPickerScript],
  }),
})

/** The admin pages that list, add, edit and delete shipping rates. */
export const shippingPages = [
  adminPage('settings:read').get(path, (visit) => listView(visit, doneNotice(visit, 'Rate'))),
  adminPage('settings:write').post(`${path}/order`, async ({ shop, context }) => {
    const { name = '', before = '' } = await readForm(context)
    await shop.node.quotes.update((settings) => ({
      ...settings,
      shippingRates: moveBefore(settings.shippingRates, name, before),
    }))
    return seeOther(shop, path)
  }),
  ...shippingFormPages,
]
