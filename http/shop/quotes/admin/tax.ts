/**
 * The admin pages for tax rates: the overview of all countries, the list of one country's rates, and the form
 * of a rate.
 */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { pathParameter } from '#http/core/routes/input.ts'
import { seeOther } from '#http/core/routes/page.ts'
import { breadcrumb } from '#http/core/ui/admin-components.ts'
import { searchInput, listTable, pageHead, addLink } from '#http/core/ui/admin-lists.ts'
import {
  type Cells,
  nextPageLink,
  paragraph,
  secondaryButton,
  select,
  submitButton,
  textLink,
  warningNotice,
} from '#http/core/ui/components.ts'
import { editPages, toRecordPaths } from '#http/core/ui/forms/editor.ts'
import { type Choice, type Content, section, untitledSection } from '#http/core/ui/forms/fields.ts'
import { confirmDeletion, doneNotice, settingsView, settingsHead } from '#http/core/ui/forms/form-page.ts'
import { getAdminLanguage, linkTo, msg, t, tHtml, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { prepareSettings } from '#http/shop/addresses/tax-places.ts'
import { findTaxGaps } from '#http/shop/quotes/tax-gaps.ts'
import type { CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { isInEuropeanUnion } from '#node/shop/quotes/european-union.ts'
import { compactPostalCode, otherCountries } from '#node/shop/quotes/places.ts'
import { findPostalRates } from '#node/shop/quotes/postal-rates.ts'
import { isCurrent, isLocal, type TaxRate } from '#node/shop/quotes/tax-rate.ts'
import { listCountryRates } from '#node/shop/quotes/tax.ts'
import { ascending } from '#util/comparators.ts'
import { isCountry } from '#util/countries.ts'
import { notFound } from '#util/errors.ts'
import { countryReminder, fingerprint, storeRate } from './editing.ts'
import { euVatPages, euVatPath } from './eu-vat.ts'
import { describeCountries, listCountryChoices } from './places.ts'
import { taxRateInput } from './tax-form.ts'
import { taxImportPages } from './tax-import.ts'
import { describePlace, rateHtml, shippingLabels, startHtml } from './tax-labels.ts'
import { firstLimitInput, openLimitsHtml, saveLimit, taxLimitHtml, taxLimitPages } from './tax-limit.ts'
import { importedNotice, taxTablePages } from './tax-table.ts'
import { findTaxWarnings } from './warnings.ts'

const path = '/admin/tax'
const pageSize = 100

/** The URL path segment that stands for `otherCountries` ("all other countries"). */
const othersSegment = 'others'

const countryPath = (country: string): string =>
  `${path}/${country === otherCountries ? othersSegment : country}`
const nameCountry = (country: string): string => describeCountries([country], null)

function sortCountries(countries: Iterable<string>): string[] {
  const chosen = new Set(countries)
  const others = chosen.delete(otherCountries) ? [otherCountries] : []
  return [...listCountryChoices(chosen).map(([code]) => code), ...others]
}

function listScheduled({ taxRates }: CheckoutSettings, country: string): TaxRate[] {
  return taxRates
    .filter((rate) => rate.country === country && !isCurrent(rate))
    .sort(ascending(({ firstDay }) => Date.parse(firstDay!)))
}

function countryRow(shop: AppContext, settings: CheckoutSettings, country: string): Cells {
  const rates = listCountryRates(settings, country)
  const whole = rates.filter((rate) => !isLocal(rate))
  const standard = whole.find((item) => item.taxClass === null)
  const others = [
    ...whole.flatMap(({ taxClass, rate }) =>
      taxClass === null ? [] : `${taxClass} ${shop.i18n.percent(rate)}`,
    ),
    rates.length > whole.length &&
      t('{count, plural, one {# regional rate} other {# regional rates}}', {
        count: rates.length - whole.length,
      }),
    settings.postalRates?.countries.includes(country) && t('imported postal codes'),
    listScheduled(settings, country).length > 0 && t('scheduled rates'),
  ]
  return [
    textLink(countryPath(country), nameCountry(country)),
    others.filter(Boolean).join(', '),
    standard === undefined ? t('rate|None') : rateHtml(shop, standard),
  ]
}

/**
 * Renders a warning that lists the countries whose tax is not set, each with links to add a rate or to charge
 * no tax.
 */
function gapsHtml(shop: AppContext, settings: CheckoutSettings): Html | '' {
  const { countries, isEuOpen, note } = findTaxGaps(shop)
  if (settings.country === null || (countries.length === 0 && !isEuOpen)) return ''
  const item = (country: string): Html => {
    const rates = listCountryRates(settings, country)
    const zero = rates.find((rate) => !isLocal(rate) && rate.taxClass === null)
    const isPartly = rates.some(isLocal) || settings.postalRates?.countries.includes(country) === true
    const links =
      zero === undefined
        ? tHtml('<add>Add a rate</add> or <exempt>charge no tax</exempt>', {
            add: linkTo(`${countryPath(country)}/new`),
            exempt: linkTo(`${countryPath(country)}/new?exempt=true`),
          })
        : textLink(`${countryPath(country)}/${fingerprint(zero)}`, t('Say why the rate is 0%'))
    const name = nameCountry(country)
    return html`<li>
      ${isPartly ? t('{country}, where no regional rate applies', { country: name }) : name}<span
        class="needs-write"
        >: ${links}</span
      >.
    </li>`
  }
  const question = html`<li>${tLink('Other EU countries: <a>Choose which VAT they pay</a>.', euVatPath)}</li>`
  return html`<div class="notice warning tax-gaps">
    <p>${t('You sell to places whose tax you have not set.')} ${note}</p>
    <ul>
      ${isEuOpen && question} ${sortCountries(countries).map(item)}
    </ul>
  </div>`
}

function euVatHtml({ country, euVat }: CheckoutSettings): Html | '' {
  if (!isInEuropeanUnion(country)) return ''
  const texts = { home: t('your own VAT'), destination: t('the VAT of their country') }
  const text = euVat === null ? t('your own VAT, unless their country has a rate') : texts[euVat]
  return tHtml('Consumers in other EU countries pay <a>{vat}</a>.', { a: linkTo(euVatPath), vat: text })
}

function postalRatesHtml({ postalRates }: CheckoutSettings): Html | '' {
  if (postalRates === null) return ''
  const warning = t('Orders are then taxed at the rates of their region or country.')
  const summary = t(
    '{count, plural, one {# imported rate} other {# imported rates}} by postal code: {countries}.',
    { count: postalRates.count, countries: describeCountries(postalRates.countries, null) },
  )
  return html`<section class="box page-head">
    ${paragraph(summary)}
    <div class="needs-write">
      ${confirmDeletion(`${path}/import/delete`, [t('Delete'), t('Yes, delete them')], warning)}
    </div>
  </section>`
}

function overview(shop: AppContext, message: Content): View {
  const settings = shop.node.quotes.checkoutSettings
  const countries = [
    ...settings.taxRates.map((rate) => rate.country),
    ...(settings.postalRates?.countries ?? []),
  ]
  const rows = sortCountries(countries).map((country) => countryRow(shop, settings, country))
  const choices: Choice[] = [...listCountryChoices(), [otherCountries, nameCountry(otherCountries)]]
  const a = linkTo('/admin/checkout')
  const prices = settings.pricesIncludeTax
    ? tHtml('Your prices <a>include tax</a>.', { a })
    : tHtml('Your prices <a>exclude tax</a>.', { a })
  const heads = [t('Country'), t('Other rates'), t('Standard rate')]
  const body = html`${settingsHead(shop, path)} ${message} ${countryReminder(settings)}
    ${gapsHtml(shop, settings)} ${openLimitsHtml(shop)} ${findTaxWarnings(shop, settings).map(warningNotice)}
    <p class="intro">
      ${t('Orders are taxed at the rate of their shipping address.')} ${prices} ${euVatHtml(settings)}
    </p>
    <form class="filters add-rate needs-write" method="get" action="${path}/new">
      ${select('country', t('Country of the new rate'), choices, settings.country ?? '')}
      ${submitButton(t('tax|Add rate'))} ${textLink(`${path}/table`, t('Edit all rates as a table'))}
      ${textLink(`${path}/import`, t('Import a file'))}
    </form>
    ${untitledSection(listTable('list amounts', heads, rows, t('You have no tax rates, so no tax is charged.')))}
    ${postalRatesHtml(settings)}`
  return settingsView(t('Tax rates'), body)
}

function rateRow(shop: AppContext, rate: TaxRate, place: Html | string): Cells {
  return [
    html`${place}${startHtml(shop, rate)}`,
    rate.taxClass ?? t('Standard'),
    rate.taxClass === null ? t(shippingLabels[rate.shipping]) : '',
    rateHtml(shop, rate),
  ]
}

function ratesTable(rows: readonly Cells[], empty: string): Html {
  return listTable('list amounts', [t('Place'), t('Tax class'), t('Shipping'), t('tax|Rate')], rows, empty)
}

function importedHtml(shop: AppContext, rates: readonly TaxRate[]): Html {
  const rows = rates.map((rate) => rateRow(shop, rate, describePlace(rate)))
  return section(
    t('Imported rates'),
    ratesTable(rows, ''),
    t('Search for a postal code or its start. At most {max} are shown.', { max: pageSize }),
  )
}

function countryView(visit: AdminVisit, message: Content): View {
  const { shop, context } = visit
  const country = requireCountry(visit)
  const { q = '', cursor = '' } = context.req.query()
  const listPath = countryPath(country)
  const { settings, postalRates } = shop.node.quotes.taxRules()
  const all = [...listCountryRates(settings, country), ...listScheduled(settings, country)]
  const imported = findPostalRates(postalRates, country + compactPostalCode(q), pageSize)
  const words = q.trim().toLowerCase()
  const found = all
    .map((rate) => ({ rate, place: describePlace(rate), taxClass: rate.taxClass ?? '' }))
    .filter(({ rate, place, taxClass }) =>
      `${place} ${rate.region ?? ''} ${taxClass}`.toLowerCase().includes(words),
    )
    .sort(
      (one, other) =>
        one.place.localeCompare(other.place, getAdminLanguage()) ||
        one.taxClass.localeCompare(other.taxClass, getAdminLanguage()),
    )
  const start = /^\d{1,6}$/.test(cursor) ? Number(cursor) : 0
  const rows = found.slice(start, start + pageSize).map(({ rate, place }) => {
    const link = textLink(`${listPath}/${fingerprint(rate)}`, place || t('Whole country'))
    return rateRow(shop, rate, link)
  })
  const searchField = searchInput(q, {
    placeholder: t('Region, postal code or class'),
    label: t('Find a rate'),
    lengthMax: 100,
  })
  const search = html`<form class="filters" method="get" action="${listPath}">
    ${searchField} ${secondaryButton(t('Find'))}
  </form>`
  const title = t('Tax: {country}', { country: nameCountry(country) })
  const body = html`${breadcrumb(path, t('settings|Tax'))}
  ${pageHead(title, addLink(`${listPath}/new`, t('tax|Add rate')))} ${message}
  ${all.length > 0 && taxLimitHtml(shop, country)}
  ${(all.length + imported.length > 20 || q !== '') && search}
  ${untitledSection(ratesTable(rows, imported.length > 0 ? t('No rates of your own found.') : t('No rates found.')))}
  ${nextPageLink(listPath, { q }, found.length > start + pageSize ? String(start + pageSize) : null)}
  ${imported.length > 0 && importedHtml(shop, imported)}`
  return settingsView(title, body)
}

/**
 * Returns the country in the path.
 * @throws `not-found`
 */
function requireCountry({ context }: AdminVisit): string {
  const country = pathParameter(context, 'country')
  if (country === othersSegment) return otherCountries
  if (!isCountry(country)) throw notFound(t('there is no such country'))
  return country
}

const store = storeRate('taxRates')

/**
 * The admin pages that add, edit and delete a tax rate. With `?exempt=true`, the form for a new rate is
 * prefilled with 0%.
 */
const taxFormPages = editPages({
  route: { ...toRecordPaths(`${path}/:country`, 'id'), read: 'settings:read', write: 'settings:write' },
  noun: msg('tax|rate'),
  list: countryView,
  load: (visit) => {
    const rate = store.load(visit)?.value
    return rate?.country === requireCountry(visit) ? { value: { taxRate: rate } } : null
  },
  save: async ({ taxRate, limit }, visit) => {
    if (typeof limit === 'number') await saveLimit(visit.shop, requireCountry(visit), limit)
    // If staff edit the rate that is in effect and enter a first day, add the result as a new, scheduled
    // rate, and keep the current rate. Replacing the current rate would leave orders without tax until that
    // day.
    const isSuccessor =
      taxRate.firstDay !== '' && visit.stored !== null && isCurrent(visit.stored.value.taxRate)
    if (!isSuccessor) return await store.save(taxRate, visit)
    return await visit.shop.node.quotes.update((settings) =>
      prepareSettings({ ...settings, taxRates: [...settings.taxRates, taxRate] }, settings),
    )
  },
  remove: store.remove,
  initial: ({ context }) => ({
    value: { taxRate: { shipping: 'goods', ...(context.req.query('exempt') === 'true' && { rate: '0' }) } },
  }),
  inputs: (input, edit) => ({
    taxRate: taxRateInput(input, edit.shop, requireCountry(edit), edit.stored?.value.taxRate),
    ...firstLimitInput(input, edit.shop, requireCountry(edit)),
  }),
  layout: ({ taxRate, limit }, edit) => ({
    title: edit.stored ? t('Edit tax rate') : t('Add tax rate'),
    listLabel: t('Tax: {country}', { country: nameCountry(requireCountry(edit)) }),
    deleteWarning: msg('Existing orders keep their tax.'),
    intro: countryReminder(edit.shop.node.quotes.checkoutSettings),
    fields: [taxRate ?? '', limit ? section(t('Parcels from abroad'), limit) : ''],
  }),
})

/** The admin pages that list, add, edit and delete tax rates. */
export const taxPages = [
  adminPage('settings:read').get(path, (visit) =>
    overview(visit.shop, importedNotice(visit) || doneNotice(visit, msg('tax|Rates'))),
  ),
  ...taxTablePages,
  ...taxImportPages,
  ...euVatPages,
  adminPage('settings:write').get(`${path}/new`, ({ shop, context }) => {
    const country = context.req.query('country') ?? ''
    return seeOther(
      shop,
      isCountry(country) || country === otherCountries ? `${countryPath(country)}/new` : path,
    )
  }),
  adminPage('settings:read').get(`${path}/:country`, (visit) =>
    countryView(visit, doneNotice(visit, msg('tax|Rate'))),
  ),
  ...taxLimitPages,
  ...taxFormPages,
]
