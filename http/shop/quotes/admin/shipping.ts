/** The list of shipping rates, and the form of a rate. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { seeOther, readForm } from '#http/core/routes/page.ts'
import { addLink } from '#http/core/ui/admin-lists.ts'
import {
  type Cells,
  hidden,
  introText,
  smallText,
  table,
  textLink,
  warningNotice,
  withDetail,
} from '#http/core/ui/components.ts'
import { editPages, toRecordPaths } from '#http/core/ui/forms/editor.ts'
import { asPair, pair, section, type Content } from '#http/core/ui/forms/fields.ts'
import { doneNotice, settingsView, settingsHead } from '#http/core/ui/forms/form-page.ts'
import type { InputTypes, InputOptions } from '#http/core/ui/forms/inputs.ts'
import { formatMoney } from '#http/core/ui/forms/numbers.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { taxGapsNotice } from '#http/shop/quotes/tax-gaps.ts'
import { weightGramsMax } from '#node/shop/catalog/variant.ts'
import { otherCountries, type Place } from '#node/shop/quotes/places.ts'
import {
  listMethodNames,
  pickupInstructionsLengthMax,
  type ShippingRate,
  shippingMethodLengthMax,
} from '#node/shop/quotes/shipping.ts'
import { notFound } from '#util/errors.ts'
import { countriesInput, countryPickerScript, readCountries } from './country-picker.ts'
import { countryReminder, fingerprint, storeRate } from './editing.ts'
import { formatPlace, placeListInput } from './place-list.ts'
import { describeCountries, findOnlyCountry, formatPhrases } from './places.ts'
import { classesHtml, classesNotice } from './shipping-classes.ts'
import { findShippingWarnings, formatWeight } from './warnings.ts'

const path = '/admin/shipping'
const deliveryDaysMax = 365
/** How many places the list names before it counts the rest. */
const placesNamedMax = 4

function describePlaces({ countries }: ShippingRate, places: readonly Place[]): string {
  const names = places
    .slice(0, placesNamedMax)
    .map((place) => formatPlace(place, countries.join() === place.country))
    .join(', ')
  const count = places.length - placesNamedMax
  return count > 0 ? t('{names} and {count} more', { names, count }) : names
}

function describeConditions(shop: AppContext, rate: ShippingRate): string {
  const { weightGramsOver: over, weightGramsMax: max, subtotalMin: min, subtotalBelow: below } = rate
  const { only = [], except = [] } = rate
  const parts = [
    only.length > 0 && t('only {places}', { places: describePlaces(rate, only) }),
    except.length > 0 && t('not {places}', { places: describePlaces(rate, except) }),
    over !== null && t('over {weight}', { weight: formatWeight(shop, over) }),
    max !== null && t('up to {weight}', { weight: formatWeight(shop, max) }),
    min !== null && t('from {amount}', { amount: formatMoney(shop, min) }),
    below !== null && t('below {amount}', { amount: formatMoney(shop, below) }),
  ]
  return formatPhrases(parts) || t('Any order')
}

function describeDelivery({ deliveryDays }: ShippingRate): string {
  if (deliveryDays === null) return ''
  const { min, max } = deliveryDays
  if (max === 0) return t('Same day')
  return min === max
    ? t('{count, plural, one {# day} other {# days}}', { count: max })
    : t('{min}–{max} days', { min, max })
}

function rateRow(shop: AppContext, rate: ShippingRate): Cells {
  const { name, price, freeFrom } = rate
  const store = shop.node.stock.listStores().find(({ id }) => id === rate.pickup?.store)
  const freeNote =
    freeFrom === null ? '' : smallText(t('Free from {amount}', { amount: formatMoney(shop, freeFrom) }))
  return [
    withDetail(
      textLink(`${path}/${fingerprint(rate)}`, name),
      [rate.pickup && t('Pickup'), store && t('from the stock of {name}', store), describeDelivery(rate)]
        .filter(Boolean)
        .join(' · '),
    ),
    describeConditions(shop, rate),
    html`${price === 0 ? t('price|Free') : formatMoney(shop, price)} ${freeNote}`,
  ]
}

function isPickupForAll({ pickup, countries }: ShippingRate): boolean {
  return pickup !== undefined && countries.join() === otherCountries
}

/** Renders a table for a group of shipping rates that all cover the same countries. */
function zoneHtml(shop: AppContext, rates: readonly ShippingRate[], home: string | null): Html {
  const first = rates[0]!
  const isOneCountry = findOnlyCountry(first.countries) !== undefined
  const rows = rates.map((rate) => rateRow(shop, rate))
  const list = table('list amounts rates', [t('shipping|Method'), t('Applies to'), t('Price')], rows)
  if (isPickupForAll(first)) return section(t('Pickup for shoppers from every country'), list)
  return html`<section class="box">
    <header class="page-head">
      <h2>${describeCountries(first.countries, home)}</h2>
      <a class="needs-write" href="${path}/new?like=${fingerprint(first)}"
        >${isOneCountry ? t('Add a rate for this country') : t('Add a rate for these countries')}</a
      >
    </header>
    ${list}
  </section>`
}

/**
 * Renders the list of shipping methods in the order in which the checkout offers them. Each method but the
 * first has a "Move up" button.
 */
function orderHtml(rates: readonly ShippingRate[]): Html | '' {
  const names = listMethodNames(rates)
  if (names.length < 2) return ''
  const moveUp = (name: string): Html =>
    html`<button class="link needs-write" aria-label="${t('Move {name} up', { name })}">
      ${t('Move up')}
    </button>`
  const item = (name: string, index: number): Html =>
    html`<li>
      <form class="row spread" method="post" action="${path}/order">
        <span>${name}</span> ${hidden({ name, before: names[index - 1] })} ${index !== 0 && moveUp(name)}
      </form>
    </li>`
  const list = html`<ol class="method-order">
    ${names.map(item)}
  </ol>`
  return section(
    t('Order at checkout'),
    list,
    t('The first method that covers an order is preselected, and the cart estimates with it.'),
  )
}

/**
 * Returns the rates with all rates of the shipping method `name` moved directly before those of the method
 * `before`. It is idempotent.
 * @throws `not-found` if one of the methods does not exist.
 */
function moveBefore(rates: readonly ShippingRate[], name: string, before: string): ShippingRate[] {
  const others = rates.filter((rate) => rate.name !== name)
  const position = others.findIndex((rate) => rate.name === before)
  if (position < 0 || others.length === rates.length) throw notFound(t('there is no such shipping method'))
  return others.toSpliced(position, 0, ...rates.filter((rate) => rate.name === name))
}

function listView({ shop }: AdminVisit, message: Content): View {
  const settings = shop.node.quotes.checkoutSettings
  const zones = Map.groupBy(settings.shippingRates, (rate) =>
    isPickupForAll(rate) ? 'pickup' : rate.countries.toSorted().join(),
  )
  const intro =
    zones.size === 0
      ? t(
          'You have no shipping rates, so shipping is free and goes to every country. Once you add a rate, only countries with a rate are offered.',
        )
      : t('Only countries with a rate are offered. Shoppers choose among the methods that cover their order.')
  const body = html`${settingsHead(shop, path)} ${message} ${countryReminder(settings)}
    ${findShippingWarnings(shop, settings).map(warningNotice)} ${zones.size > 0 && taxGapsNotice(shop)}
    <header class="page-head">${introText(intro)} ${addLink(`${path}/new`, t('shipping|Add rate'))}</header>
    ${[...zones.values()].map((rates) => zoneHtml(shop, rates, settings.country))} ${classesHtml(shop)}
    ${orderHtml(settings.shippingRates)}`
  return settingsView(t('Shipping rates'), body)
}

function pickupInput(input: InputTypes, shop: AppContext) {
  const stores = shop.node.stock.listStores().map(({ id, name }) => [id, name] as const)
  const store = input.select(t('Items come from'), [['', t('Main stock')], ...stores], {
    marker: '',
    hint: t('A store’s pickup is offered only if that store has all the items.'),
  })
  const parts = {
    isPickup: input.checkbox(t('Customers pick the order up'), {
      hint: t('It is taxed at your shop’s location.'),
    }),
    instructions: input
      .text(t('Where and when'), {
        lengthMax: pickupInstructionsLengthMax,
        rows: 2,
        missing: t('Enter the address for pickups.'),
      })
      .onlyIf((typed) => Boolean(typed['isPickup'])),
    store: stores.length === 0 ? input.hidden() : store.default(''),
  }
  return input.group(parts).convert<ShippingRate['pickup']>(
    ({ instructions, store: id }) =>
      instructions === null ? undefined : { instructions, ...(id && { store: id }) },
    (pickup) => ({ isPickup: true, ...pickup, store: pickup?.store ?? '' }),
  )
}

function rateInputs(input: InputTypes, { shop }: AdminVisit) {
  const { country, pricesIncludeTax } = shop.node.quotes.checkoutSettings
  const weight = (label: string, name: string) =>
    input.weight(label, weightGramsMax, { name, marker: '' }).optional()
  const days = (label: string, options: InputOptions) =>
    input.integer(label, 0, deliveryDaysMax, { ...options, marker: '' }).optional()
  const places = (label: string, hint: string) =>
    placeListInput(input, label, hint, (typed) => readCountries(typed, country))
  const range = {
    min: days(t('From (days)'), { name: 'daysMin' }),
    max: days(t('To (days)'), { name: 'daysMax', errorPath: /deliveryDays$/ }),
  }
  return {
    name: input.text(t('Name'), {
      lengthMax: shippingMethodLengthMax,
      missing: t('Enter a name.'),
      hint: t('Shoppers see it at checkout, such as Standard or Express.'),
    }),
    price: input.money(t('Price'), {
      missing: t('Enter a price, or 0 for free shipping.'),
      hint: pricesIncludeTax ? t('Including tax.') : t('Excluding tax.'),
    }),
    freeFrom: input
      .money(t('Free from'), { hint: t('The order value, less a discount code. Promotions don’t lower it.') })
      .optional(),
    pickup: pickupInput(input, shop),
    countries: countriesInput(country),
    only: places(
      t('Only in'),
      t(
        'For islands or a local delivery. There it replaces a rate with the same name for the whole country.',
      ),
    ),
    except: places(t('Not in'), t('With “All other countries”, you can leave out whole countries too.')),
    deliveryDays: input
      .group(range, asPair)
      .refine(({ min, max }) => ({ min: min ?? max ?? 0, max: max ?? min ?? 0 }))
      .optional(),
    // Treat a lower bound of 0 as no bound. "Over 0 kg" would exclude orders of products that have no weight.
    weightGramsOver: weight(t('Weight over (kg)'), 'weightOver').refine((grams) => grams || null),
    weightGramsMax: weight(t('Weight up to (kg)'), 'weightMax'),
    subtotalMin: input.money(t('Order value from'), { marker: '' }).optional(),
    subtotalBelow: input.money(t('Order value below'), { marker: '' }).optional(),
  }
}

/**
 * Returns the list position for a new shipping rate, or -1 for the end. If a method with the same name
 * exists, the rate goes right after that method's rates, so that the order of the methods doesn't change. A
 * new delivery method goes before the pickup methods, because the checkout preselects the first method.
 */
function placeRate(rates: readonly ShippingRate[], added: ShippingRate): number {
  const last = rates.findLastIndex(({ name }) => name === added.name)
  if (last >= 0) return last + 1
  return added.pickup ? -1 : rates.findIndex(({ pickup }) => pickup)
}

/**
 * The admin pages that add, edit and delete a shipping rate. With `?like=` and the fingerprint of an existing
 * rate, the form for a new rate is prefilled with that rate's countries.
 */
const shippingFormPages = editPages({
  route: { ...toRecordPaths(path, 'id'), read: 'settings:read', write: 'settings:write' },
  noun: msg('shipping|rate'),
  list: listView,
  ...storeRate('shippingRates', placeRate),
  initial: ({ shop, context }) => {
    const { country, shippingRates } = shop.node.quotes.checkoutSettings
    const like = shippingRates.find((rate) => fingerprint(rate) === context.req.query('like'))
    const countries = like?.countries ?? (country === null || shippingRates.length > 0 ? [] : [country])
    return { value: { countries } }
  },
  inputs: rateInputs,
  layout: (fields, { shop, stored }) => ({
    title: stored ? t('Edit shipping rate') : t('Add shipping rate'),
    listLabel: t('Shipping'),
    deleteWarning:
      shop.node.quotes.checkoutSettings.shippingRates.length === 1
        ? msg('This is your last rate. Without one, shipping is free and goes to every country.')
        : msg('Existing orders keep their shipping price.'),
    intro: [countryReminder(shop.node.quotes.checkoutSettings), classesNotice(shop, stored?.value)],
    fields: [
      section(t('Method and price'), [fields.name, pair(fields.price, fields.freeFrom), fields.pickup]),
      section(
        t('Countries'),
        fields.countries,
        t('A pickup needs none. It is then offered to shoppers from every country.'),
      ),
      section(
        t('Regions and postal codes'),
        pair(fields.only, fields.except),
        t(
          'Optional. One on each line: a region (Alaska), a postal code or its start (27498), or a range (25980...25999). With several countries, begin with the country (ES: 35).',
        ),
      ),
      section(t('Delivery time'), fields.deliveryDays, t('Optional. Shoppers see it at checkout.')),
      section(
        t('Conditions'),
        pair(fields.weightGramsOver, fields.weightGramsMax, fields.subtotalMin, fields.subtotalBelow),
        t(
          'Optional. For tiers, add several rates with the same name, such as up to 2 kg and over 2 kg. A product without a weight counts as 0 kg.',
        ),
      ),
    ],
    scripts: [countryPickerScript],
  }),
})

/** The admin pages that list, add, edit and delete shipping rates. */
export const shippingPages = [
  adminPage('settings:read').get(path, (visit) =>
    listView(visit, doneNotice(visit, msg('shipping|Rate'), { classes: msg('Shipping classes updated.') })),
  ),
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
