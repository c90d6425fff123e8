/** The list of shipping rates, and the routes of their pages. */

import { html } from 'hono/html'
import { otherCountries, type ShippingRate } from '../../../../node/shop/quotes/checkout-settings.ts'
import type { AppContext } from '../../../core/context.ts'
import { adminPage } from '../../../core/routes/admin-page.ts'
import { capitalize } from '../../../core/ui/admin-components.ts'
import { table } from '../../../core/ui/components.ts'
import { doneNotice, settingsView, settingsHead } from '../../../core/ui/forms/form-page.ts'
import { formatMoney } from '../../../core/ui/forms/numbers.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { countryReminder, fingerprint } from './editing.ts'
import { describeCountries } from './places.ts'
import { shippingPath as path, shippingFormPages } from './shipping-form.ts'
import { findShippingWarnings, findTaxWarnings, formatWeight, warningsHtml } from './warnings.ts'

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

function listView(shop: AppContext, message: Html | ''): View {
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

/** The admin pages that list, add, edit and delete shipping rates. */
export const shippingPages = [
  adminPage('settings:read').get(path, (visit) => listView(visit.shop, doneNotice(visit, 'Rate'))),
  ...shippingFormPages,
]
