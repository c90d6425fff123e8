/** The lists of tax rates, by country and within one, and the form of a rate. */

import { html } from 'hono/html'
import type { TaxRate } from '../../../../node/shop/quotes/checkout-settings.ts'
import { isCountry } from '../../../../node/util/countries.ts'
import { SoukError } from '../../../../node/util/errors.ts'
import type { AppContext } from '../../../core/context.ts'
import { adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { seeOther } from '../../../core/routes/page.ts'
import { breadcrumb, capitalize } from '../../../core/ui/admin-components.ts'
import { searchInput, listTable, pageHead, addLink } from '../../../core/ui/admin-lists.ts'
import { nextPageLink, select } from '../../../core/ui/components.ts'
import { type Edit, editPages, toRecordPaths } from '../../../core/ui/forms/editor.ts'
import { type Choice, pair, section, type Content } from '../../../core/ui/forms/fields.ts'
import { doneNotice, settingsView, settingsHead } from '../../../core/ui/forms/form-page.ts'
import type { InputTypes } from '../../../core/ui/forms/inputs.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { getAddressRules } from '../../addresses/rules.ts'
import { countryReminder, fingerprint, storeRate } from './editing.ts'
import { englishName, listCountryChoices, regionName, listRegionChoices, regionLabel } from './places.ts'
import { taxTablePages } from './tax-table.ts'
import { findTaxWarnings, warningsHtml } from './warnings.ts'

const path = '/admin/tax'
const pageSize = 100
const shippingLabels = { goods: 'Like the goods', taxed: 'At this rate', untaxed: 'Not taxed' } as const

function countryRow({ i18n }: AppContext, country: string, rates: readonly TaxRate[]): Html[] {
  const whole = rates.filter(({ region, postalPrefix }) => (region ?? postalPrefix) === null)
  const standard = whole.find(({ taxClass }) => taxClass === null)
  const localCount = rates.length - whole.length
  const others = [
    ...whole.flatMap(({ taxClass, rate }) => (taxClass === null ? [] : `${taxClass} ${i18n.percent(rate)}`)),
    ...(localCount === 0 ? [] : [`${localCount} regional ${localCount === 1 ? 'rate' : 'rates'}`]),
  ]
  return [
    html`<a href="${path}/${country}">${englishName(country)}</a>`,
    html`${others.join(', ')}`,
    html`${standard === undefined ? 'None' : i18n.percent(standard.rate)}`,
  ]
}

function overview(shop: AppContext, message: Content): View {
  const settings = shop.node.quotes.settings().value
  const byCountry = Map.groupBy(settings.taxRates, ({ country }) => country)
  const rows = listCountryChoices(byCountry.keys()).map(([code]) =>
    countryRow(shop, code, byCountry.get(code)!),
  )
  const body = html`${settingsHead(shop, path)} ${message} ${countryReminder(settings)}
    ${warningsHtml(findTaxWarnings(shop, settings))}
    <p class="intro">
      Orders are taxed at the rate of their shipping address. Your prices
      <a href="/admin/checkout">${settings.pricesIncludeTax ? 'include' : 'exclude'} tax</a>.
    </p>
    <form class="filters add-rate needs-write" method="get" action="${path}/new">
      ${select('country', 'Country of the new rate', listCountryChoices(), settings.country ?? '')}
      <button>Add rate</button>
      <a href="${path}/table">Edit all rates as a table</a>
    </form>
    <section class="box">
      ${listTable('list amounts', ['Country', 'Other rates', 'Standard rate'], rows, 'You have no tax rates, so no tax is charged.')}
    </section>`
  return settingsView('Tax rates', body)
}

function describePlace({ country, region, postalPrefix }: TaxRate): string {
  const parts = [
    region === null ? [] : regionName(country, region),
    postalPrefix === null ? [] : `postal codes ${postalPrefix}…`,
  ]
  return capitalize(parts.flat().join(', '))
}

function countryView(visit: AdminVisit, message: Content): View {
  const { shop, context } = visit
  const country = requireCountry(visit)
  const { q = '', cursor = '' } = context.req.query()
  const listPath = `${path}/${country}`
  const all = shop.node.quotes.settings().value.taxRates.filter((rate) => rate.country === country)
  const words = q.trim().toLowerCase()
  const found = all
    .map((rate) => ({ rate, place: describePlace(rate), taxClass: rate.taxClass ?? '' }))
    .filter(({ rate, place, taxClass }) =>
      `${place} ${rate.region ?? ''} ${taxClass}`.toLowerCase().includes(words),
    )
    .sort(
      (one, other) =>
        one.place.localeCompare(other.place, 'en') || one.taxClass.localeCompare(other.taxClass, 'en'),
    )
  const start = /^\d{1,6}$/.test(cursor) ? Number(cursor) : 0
  const rows = found
    .slice(start, start + pageSize)
    .map(({ rate, place, taxClass }) => [
      html`<a href="${listPath}/${fingerprint(rate)}">${place || 'Whole country'}</a>`,
      taxClass || 'Standard',
      taxClass === '' ? shippingLabels[rate.shipping] : '',
      shop.i18n.percent(rate.rate),
    ])
  const search = html`<form class="filters" method="get" action="${listPath}">
    ${searchInput(q, { placeholder: 'Region, postal code or class', label: 'Find a rate', lengthMax: 100 })}
    <button class="secondary">Find</button>
  </form>`
  const title = `Tax in ${englishName(country)}`
  const body = html`${breadcrumb(path, 'Tax')} ${pageHead(title, addLink(`${listPath}/new`, 'Add rate'))}
    ${message} ${all.length > 20 || q !== '' ? search : ''}
    <section class="box">
      ${listTable('list amounts', ['Place', 'Tax class', 'Shipping', 'Rate'], rows, 'No rates found.')}
    </section>
    ${nextPageLink(listPath, { q }, found.length > start + pageSize ? String(start + pageSize) : null)}`
  return settingsView(title, body)
}

/** Returns the country in the path. @throws `not-found` */
function requireCountry({ context }: AdminVisit): string {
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
const taxFormPages = editPages({
  route: { ...toRecordPaths(`${path}/:country`, 'id'), read: 'settings:read', write: 'settings:write' },
  noun: 'rate',
  list: countryView,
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

/** The admin pages that list, add, edit and delete tax rates. */
export const taxPages = [
  adminPage('settings:read').get(path, (visit) => overview(visit.shop, doneNotice(visit, 'Rates'))),
  ...taxTablePages,
  adminPage('settings:write').get(`${path}/new`, ({ shop, context }) => {
    const country = context.req.query('country') ?? ''
    return seeOther(shop, isCountry(country) ? `${path}/${country}/new` : path)
  }),
  adminPage('settings:read').get(`${path}/:country`, (visit) =>
    countryView(visit, doneNotice(visit, 'Rate')),
  ),
  ...taxFormPages,
]
