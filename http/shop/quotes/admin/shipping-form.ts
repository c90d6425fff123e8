/** The form that adds or edits a shipping rate. */

import { html } from 'hono/html'
import { weightGramsMax } from '../../../../node/shop/catalog/variant.ts'
import { shippingMethodLengthMax, type ShippingRate } from '../../../../node/shop/quotes/checkout-settings.ts'
import type { AppContext } from '../../../core/context.ts'
import type { AdminVisit } from '../../../core/routes/admin-page.ts'
import { readForm, seeOther } from '../../../core/routes/page.ts'
import { breadcrumb } from '../../../core/ui/admin-components.ts'
import { field, type FormValues, section } from '../../../core/ui/forms/fields.ts'
import { settingsView } from '../../../core/ui/forms/form-page.ts'
import { formatDecimal } from '../../../core/ui/forms/numbers.ts'
import {
  deleteButton,
  FormReader,
  numberField,
  submit,
  toAmountInput,
  type SettingsForm,
} from '../../../core/ui/forms/settings-form.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { countryPicker, readCountries, toCountryValues, countryPickerScript } from './country-picker.ts'
import { countryReminder, putRate, staleRateAlert } from './editing.ts'

/** The path of the list of shipping rates. */
export const shippingPath = '/admin/shipping'
const deliveryDaysMax = 365

/** Returns the form values of a rate. */
export function toShippingValues(shop: AppContext, rate: ShippingRate): FormValues {
  const kilograms = (grams: number | null): string =>
    grams === null ? '' : formatDecimal(String(grams / 1_000), shop.i18n.locale)
  return {
    name: rate.name,
    ...toCountryValues(rate.countries),
    price: toAmountInput(shop, rate.price),
    freeFrom: toAmountInput(shop, rate.freeFrom),
    daysMin: String(rate.deliveryDays?.min ?? ''),
    daysMax: String(rate.deliveryDays?.max ?? ''),
    weightOver: kilograms(rate.weightGramsOver),
    weightMax: kilograms(rate.weightGramsMax),
    subtotalMin: toAmountInput(shop, rate.subtotalMin),
    subtotalBelow: toAmountInput(shop, rate.subtotalBelow),
  }
}

function optionalPair(form: SettingsForm, labels: FormValues): Html {
  return html`<div class="pair">
    ${Object.entries(labels).map(([name, label]) => numberField({ ...form, optional: '' }, { name, label, isOptional: true }))}
  </div>`
}

/** Renders the form. `id` is the fingerprint of the rate that it edits, if any. */
export function shippingFormView({ node }: AppContext, id: string | undefined, form: SettingsForm): View {
  const settings = node.quotes.settings().value
  const { code } = node.catalog.currency()
  const title = id === undefined ? 'Add shipping rate' : 'Edit shipping rate'
  const action = `${shippingPath}/${id === undefined ? 'new' : encodeURIComponent(id)}`
  const consequence =
    settings.shippingRates.length === 1
      ? 'This is your last rate. Without one, shipping is free and goes to every country.'
      : 'Existing orders keep their shipping price.'
  const method = html`${field(form, { name: 'name', label: 'Name', lengthMax: shippingMethodLengthMax, hint: 'Shoppers see it at checkout, such as Standard or Express.' })}
    <div class="pair">
      ${numberField(form, { name: 'price', label: `Price (${code})`, hint: settings.pricesIncludeTax ? 'Including tax.' : 'Excluding tax.' })}
      ${numberField(form, { name: 'freeFrom', label: `Free from (${code})`, isOptional: true, hint: 'The order value, after any discount.' })}
    </div>`
  const conditions = html`${optionalPair(form, { weightOver: 'Weight over (kg)', weightMax: 'Weight up to (kg)' })}
  ${optionalPair(form, { subtotalMin: `Order value from (${code})`, subtotalBelow: `Order value below (${code})` })}`
  const body = html`${breadcrumb(shippingPath, 'Shipping')}
    <header class="page-head">
      <h1>${title}</h1>
      ${id === undefined ? '' : deleteButton(`${action}/delete`, 'rate', consequence)}
    </header>
    ${form.message} ${countryReminder(settings)}
    <form class="settings-form" method="post" action="${action}">
      ${section('Method and price', method)} ${section('Countries', countryPicker(form, settings.country))}
      ${section('Delivery time', optionalPair(form, { daysMin: 'From (days)', daysMax: 'To (days)' }), 'Optional. Shoppers see it at checkout.')}
      ${section('Conditions', conditions, 'Optional. For tiers, add several rates with the same name, such as up to 2 kg and over 2 kg. A product without a weight counts as 0 kg.')}
      <div class="toolbar"><button>Save</button> <a href="${shippingPath}">Cancel</a></div>
    </form>`
  return { ...settingsView(title, body), scripts: [countryPickerScript] }
}

function readRate(reader: FormReader, home: string | null): ShippingRate {
  const name = reader.text('name', 'Enter a name.') ?? ''
  const price = reader.amount('price', 'Enter a price, or 0 for free shipping.') ?? 0
  const freeFrom = reader.amount('freeFrom')
  const countries = readCountries(reader.typed, home)
  if (countries.length === 0) reader.fail('countries', 'Choose at least one country.')
  const min = reader.integer('daysMin', 0, deliveryDaysMax)
  const max = reader.integer('daysMax', 0, deliveryDaysMax) ?? min
  return {
    name,
    countries,
    price,
    freeFrom,
    // "Over 0 kg" would leave out the products that have no weight.
    weightGramsOver: reader.decimal('weightOver', 3, weightGramsMax) || null,
    weightGramsMax: reader.decimal('weightMax', 3, weightGramsMax),
    subtotalMin: reader.amount('subtotalMin'),
    subtotalBelow: reader.amount('subtotalBelow'),
    deliveryDays: max === null ? null : { min: min ?? max, max },
  }
}

const inputs: FormValues = {
  name: 'name',
  countries: 'countries',
  weightGramsMax: 'weightMax',
  subtotalBelow: 'subtotalBelow',
  deliveryDays: 'daysMax',
}

/** Saves the form. */
export async function saveShippingRate({ shop, context }: AdminVisit): Promise<View | Response> {
  const id = context.req.param('id')
  const reader = new FormReader(shop, await readForm(context))
  const rate = readRate(reader, shop.node.quotes.settings().value.country)
  return await submit(reader, {
    save: async () => {
      await putRate(shop, 'shippingRates', id, rate)
      return seeOther(shop, `${shippingPath}?done=saved`)
    },
    toInput: (path) => inputs[/^shippingRates\.\d+\.(\w+)/.exec(path)?.[1] ?? ''],
    view: (form) => shippingFormView(shop, id, form),
    staleView: (form) =>
      shippingFormView(shop, undefined, { ...form, message: staleRateAlert(shippingPath) }),
  })
}
