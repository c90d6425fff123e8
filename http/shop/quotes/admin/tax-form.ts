/** The form that adds or edits a tax rate of one country. */

import { html } from 'hono/html'
import { taxRateSchema, type TaxRate } from '../../../../node/shop/quotes/checkout-settings.ts'
import { isCountry } from '../../../../node/util/countries.ts'
import { SoukError } from '../../../../node/util/errors.ts'
import type { AppContext } from '../../../core/context.ts'
import type { AdminVisit } from '../../../core/routes/admin-page.ts'
import { readForm, seeOther } from '../../../core/routes/page.ts'
import { breadcrumb } from '../../../core/ui/admin-components.ts'
import { field, type FormValues, radios, section } from '../../../core/ui/forms/fields.ts'
import { settingsView } from '../../../core/ui/forms/form-page.ts'
import { formatDecimal } from '../../../core/ui/forms/numbers.ts'
import {
  deleteButton,
  FormReader,
  numberField,
  selectField,
  submit,
  type SettingsForm,
} from '../../../core/ui/forms/settings-form.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { getAddressRules } from '../../addresses/rules.ts'
import { countryReminder, putRate, staleRateAlert } from './editing.ts'
import { englishName, listRegionChoices, regionLabel } from './places.ts'

/** The path of the list of countries with tax rates. */
export const taxPath = '/admin/tax'

/** Returns the country in the path. @throws `not-found` */
export function requireCountry({ context }: AdminVisit): string {
  const country = context.req.param('country') ?? ''
  if (!isCountry(country)) throw new SoukError('not-found', 'there is no such country')
  return country
}

/** Returns the form values of a rate. */
export function toTaxValues(
  { i18n }: AppContext,
  { region, postalPrefix, taxClass, rate, shipping }: TaxRate,
): FormValues {
  return {
    region: region ?? '',
    postalPrefix: postalPrefix ?? '',
    taxClass: taxClass ?? '',
    rate: formatDecimal(rate, i18n.locale),
    shipping,
  }
}

function placeFields(form: SettingsForm, country: string): Html | '' {
  const regions = listRegionChoices(country)
  const hasPostalCode = getAddressRules(country).postalCode !== null
  if (regions.length === 0 && !hasPostalCode) return ''
  const region = { name: 'region', label: regionLabel(country), isOptional: true }
  const prefix = { name: 'postalPrefix', label: 'Postal code starts with', lengthMax: 12, isOptional: true }
  const inputs = html`<div class="pair">
    ${regions.length === 0 ? '' : selectField(form, region, [['', 'Whole country'], ...regions])}
    ${hasPostalCode ? field(form, prefix) : ''}
  </div>`
  return section(
    'Place',
    inputs,
    'Only the most specific rate applies. Rates are not added, so enter the combined rate.',
  )
}

/** Renders the form. `id` is the fingerprint of the rate that it edits, if any. */
export function taxFormView(
  { node }: AppContext,
  country: string,
  id: string | undefined,
  form: SettingsForm,
): View {
  const title = `${id === undefined ? 'Add' : 'Edit'} tax rate`
  const listPath = `${taxPath}/${country}`
  const action = `${listPath}/${id === undefined ? 'new' : encodeURIComponent(id)}`
  const taxClass = field(form, {
    name: 'taxClass',
    label: 'Tax class',
    lengthMax: 60,
    isOptional: true,
    hint: 'Empty for the standard rate. Enter a name, such as Reduced, and then choose it on your products.',
    attributes: html`list="tax-classes" placeholder="Standard"`,
  })
  const rate = html`<div class="pair">
      ${numberField(form, { name: 'rate', label: 'Rate (%)' })} ${taxClass}
    </div>
    <datalist id="tax-classes">
      ${node.quotes.taxClasses().map((name) => html`<option value="${name}"></option>`)}
    </datalist>`
  const shipping = radios(form, 'shipping', 'Shipping to this place is', [
    ['goods', 'Taxed like the goods', 'Split among the rates of the order’s products. Usual in the EU.'],
    ['taxed', 'Taxed at this rate'],
    ['untaxed', 'Not taxed'],
  ])
  const body = html`${breadcrumb(listPath, `Tax in ${englishName(country)}`)}
    <header class="page-head">
      <h1>${title}</h1>
      ${id === undefined ? '' : deleteButton(`${action}/delete`, 'rate', 'Existing orders keep their tax.')}
    </header>
    ${form.message} ${countryReminder(node.quotes.settings().value)}
    <form class="settings-form" method="post" action="${action}">
      ${section(englishName(country), rate)} ${placeFields(form, country)}
      ${section('Shipping', shipping, 'Only a rate of the standard class decides this.')}
      <div class="toolbar"><button>Save</button> <a href="${listPath}">Cancel</a></div>
    </form>`
  return settingsView(title, body)
}

function readRate(reader: FormReader, country: string): TaxRate {
  const { data: shipping } = taxRateSchema.shape.shipping.safeParse(reader.typed['shipping'])
  if (shipping === undefined) reader.fail('shipping', 'Choose how shipping is taxed.')
  return {
    country,
    region: reader.text('region'),
    postalPrefix: reader.text('postalPrefix'),
    taxClass: reader.text('taxClass'),
    rate: reader.percent('rate') ?? '0',
    shipping: shipping ?? 'goods',
  }
}

/** Saves the form. */
export async function saveTaxRate(visit: AdminVisit): Promise<View | Response> {
  const { shop, context } = visit
  const [country, id] = [requireCountry(visit), context.req.param('id')]
  const listPath = `${taxPath}/${country}`
  const reader = new FormReader(shop, await readForm(context))
  const rate = readRate(reader, country)
  const inputs: FormValues = {
    // The form has no input for the country, whose only possible error is an overlap.
    country: 'rate',
    taxClass: 'taxClass',
    ...(listRegionChoices(country).length === 0 ? {} : { region: 'region' }),
    ...(getAddressRules(country).postalCode === null ? {} : { postalPrefix: 'postalPrefix' }),
  }
  return await submit(reader, {
    save: async () => {
      await putRate(shop, 'taxRates', id, rate)
      return seeOther(shop, `${listPath}?done=saved`)
    },
    toInput: (path) => inputs[/^taxRates\.\d+\.(\w+)/.exec(path)?.[1] ?? ''],
    view: (form) => taxFormView(shop, country, id, form),
    staleView: (form) =>
      taxFormView(shop, country, undefined, { ...form, message: staleRateAlert(listPath) }),
  })
}
