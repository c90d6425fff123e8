/** The page for the shop's location, prices, payment deadlines, limits on unpaid orders, and seller. */

import { html } from 'hono/html'
import {
  payOnlineWithinMinutesMin,
  payWithinHoursMax,
  unpaidLimitMax,
  type CheckoutSettings,
  type Seller,
} from '../../../../node/shop/quotes/checkout-settings.ts'
import { isCountry } from '../../../../node/util/countries.ts'
import type { AppContext } from '../../../core/context.ts'
import { adminPage, type AdminVisit } from '../../../core/routes/admin-page.ts'
import { readForm, seeOther } from '../../../core/routes/page.ts'
import { alert, hidden } from '../../../core/ui/components.ts'
import { field, type FormValues, radios, section } from '../../../core/ui/forms/fields.ts'
import { doneNotice, settingsView } from '../../../core/ui/forms/form-page.ts'
import {
  createForm,
  FormReader,
  numberField,
  selectField,
  submit,
  type SettingsForm,
} from '../../../core/ui/forms/settings-form.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { settingsHead } from '../../../core/ui/layouts/settings-head.ts'
import { prepareSettings } from '../../addresses/tax-places.ts'
import { fingerprint, requireUnchanged } from './editing.ts'
import { listCountryChoices, listRegionChoices, regionLabel } from './places.ts'

const path = '/admin/checkout'

type GeneralSettings = Omit<CheckoutSettings, 'shippingRates' | 'taxRates'>

function pickGeneral({
  shippingRates: _shipping,
  taxRates: _tax,
  ...general
}: CheckoutSettings): GeneralSettings {
  return general
}

function toFormValues(general: GeneralSettings): FormValues {
  const { country, region, timeZone, pricesIncludeTax, seller, payWithinHours: hours } = general
  const isInDays = (hours ?? 0) % 24 === 0
  return {
    revision: fingerprint(general),
    country: country ?? '',
    region: region ?? '',
    // Browsers suggest only the zones that match the input's text.
    timeZone: timeZone === 'UTC' ? '' : timeZone,
    prices: pricesIncludeTax ? 'gross' : 'net',
    payWithin: hours === null ? '' : String(isInDays ? hours / 24 : hours),
    payWithinUnit: isInDays ? 'days' : 'hours',
    payOnlineWithinMinutes: String(general.payOnlineWithinMinutes ?? ''),
    unpaidUnitsMax: String(general.unpaidUnitsMax),
    unpaidScarceVariantsMax: String(general.unpaidScarceVariantsMax),
    unpaidCodeUsesMax: String(general.unpaidCodeUsesMax),
    sellerName: seller?.name ?? '',
    sellerAddress: seller?.address ?? '',
    sellerTaxId: seller?.taxId ?? '',
    sellerNote: seller?.note ?? '',
    invoiceRetentionYears: String(general.invoiceRetentionYears),
  }
}

/** Suggests a country's time zones. They only save typing: any IANA name is valid. */
function timeZoneSuggestions(country: string): Html {
  const zones = isCountry(country) ? (new Intl.Locale('en', { region: country }).getTimeZones() ?? []) : []
  return html`<datalist id="time-zones">
    ${zones.map((zone) => html`<option value="${zone}"></option>`)}
  </datalist>`
}

function locationFields(form: SettingsForm): Html {
  const { country = '' } = form.typed
  const regions = listRegionChoices(country)
  const region = { name: 'region', label: regionLabel(country), isOptional: true }
  const attributes = html`hx-get="${path}" hx-select="#regions" hx-target="#regions" hx-swap="outerHTML"`
  const hint = 'The cart estimates shipping and tax for this location.'
  const zone = {
    name: 'timeZone',
    label: 'Time zone',
    lengthMax: 100,
    isOptional: true,
    attributes: html`list="time-zones" placeholder="UTC"`,
    hint: 'Such as Europe/Berlin or America/New_York. For the dates of orders, invoices and discounts.',
  }
  return html`${selectField({ ...form, optional: '' }, { name: 'country', label: 'Country', isOptional: true, hint, attributes }, [['', ''], ...listCountryChoices()])}
    <div id="regions">
      ${timeZoneSuggestions(country)}
      ${regions.length === 0 ? '' : [hidden({ regionCountry: country }), selectField(form, region, [['', ''], ...regions])]}
    </div>
    ${field({ ...form, optional: '' }, zone)}`
}

function sellerFields(form: SettingsForm): Html {
  return html`${field(form, { name: 'sellerName', label: 'Business name', lengthMax: 200, isOptional: true })}
  ${field(form, { name: 'sellerAddress', label: 'Address', lengthMax: 1_000, rows: 3, isOptional: true })}
  ${field(form, { name: 'sellerTaxId', label: 'VAT or tax number', lengthMax: 100, isOptional: true })}
  ${field(form, {
    name: 'sellerNote',
    label: 'Note',
    lengthMax: 2_000,
    rows: 3,
    isOptional: true,
    hint: 'Printed at the foot of each invoice, such as your register entry or why you charge no tax.',
  })}
  ${numberField(form, {
    name: 'invoiceRetentionYears',
    label: 'Retention in years',
    hint: 'How long an invoice keeps the name and address of a customer whose data you erase.',
  })}`
}

function unpaidLimitFields(form: SettingsForm): Html {
  return html`${numberField(form, {
    name: 'unpaidUnitsMax',
    label: 'Units',
    hint: 'Of all variants that can sell out. No order can have more of them.',
  })}
  ${numberField(form, {
    name: 'unpaidScarceVariantsMax',
    label: 'Scarce variants',
    hint: 'The variants of which these orders take more than half of the stock. Raise it if you sell one-of-a-kind items.',
  })}
  ${numberField(form, {
    name: 'unpaidCodeUsesMax',
    label: 'Uses of a discount code',
    hint: 'For each code that has a usage limit.',
  })}`
}

function generalView(shop: AppContext, form: SettingsForm): View {
  const prices = radios(form, 'prices', 'Your product and shipping prices', [
    ['gross', 'Include tax', 'Shoppers pay the price shown, whatever their tax rate. Usual in Europe.'],
    ['net', 'Exclude tax', 'Tax is added at checkout. Usual in the US and Canada.'],
  ])
  const deadline = html`${numberField(form, { name: 'payOnlineWithinMinutes', label: 'Online payment, in minutes', isOptional: true })}
    <div class="pair">
      ${numberField(form, { name: 'payWithin', label: 'Bank transfer', isOptional: true })}
      ${selectField(form, { name: 'payWithinUnit', label: 'Unit' }, [
        ['days', 'days'],
        ['hours', 'hours'],
      ])}
    </div>`
  const body = html`${settingsHead(shop, path)} ${form.message}
    <form class="settings-form" method="post" action="${path}">
      ${hidden({ revision: form.typed['revision'] })} ${section('Location', locationFields(form))}
      ${section('Prices', prices)}
      ${section('Payment deadlines', deadline, 'A new order that is neither paid nor shipped in time is canceled, and its stock is returned. An order without a payment method has as long as a transfer, and one paid on delivery never expires. Leave a field empty to keep orders open.')}
      ${section('Limits on unpaid orders', unpaidLimitFields(form), 'The most that the orders from one IP address can reserve until they are paid or shipped, so that one client can’t reserve all your stock. Somebody with many addresses still can. Orders over a limit are listed under “Rejected”.')}
      ${section('Invoices', sellerFields(form), 'With a business name, each order gets a numbered invoice when it is paid or shipped. Existing invoices never change.')}
      <div class="toolbar"><button>Save</button></div>
    </form>`
  return settingsView('Checkout settings', body)
}

function readSeller(reader: FormReader): Seller | null {
  const [address, taxId, note] = ['sellerAddress', 'sellerTaxId', 'sellerNote'].map((name) =>
    reader.text(name),
  )
  const isNeeded = (address ?? taxId ?? note) !== null
  const name = reader.text('sellerName', isNeeded ? 'Enter the name that invoices show.' : undefined)
  return name === null ? null : { name, address: address ?? '', taxId: taxId ?? '', note: note ?? '' }
}

function readGeneral(reader: FormReader): GeneralSettings {
  const { prices, payWithinUnit, country, regionCountry = country } = reader.typed
  if (prices !== 'gross' && prices !== 'net') reader.fail('prices', 'Choose whether prices include tax.')
  const unitHours = payWithinUnit === 'hours' ? 1 : 24
  const payWithin = reader.integer('payWithin', 1, payWithinHoursMax / unitHours)
  const readLimit = (name: string): number => reader.integer(name, 1, unpaidLimitMax, 'Enter a number.') ?? 1
  return {
    country: reader.text('country'),
    // Without JavaScript, the regions are still those of the previous country.
    region: regionCountry === country ? reader.text('region') : null,
    timeZone: reader.text('timeZone')?.replaceAll(' ', '_') ?? 'UTC',
    pricesIncludeTax: prices === 'gross',
    seller: readSeller(reader),
    payWithinHours: payWithin === null ? null : payWithin * unitHours,
    payOnlineWithinMinutes: reader.integer(
      'payOnlineWithinMinutes',
      payOnlineWithinMinutesMin,
      payWithinHoursMax * 60,
    ),
    unpaidUnitsMax: readLimit('unpaidUnitsMax'),
    unpaidScarceVariantsMax: readLimit('unpaidScarceVariantsMax'),
    unpaidCodeUsesMax: readLimit('unpaidCodeUsesMax'),
    invoiceRetentionYears: reader.integer('invoiceRetentionYears', 0, 30, 'Enter a number of years.') ?? 0,
  }
}

const inputs: FormValues = {
  country: 'country',
  region: 'region',
  timeZone: 'timeZone',
  'seller.name': 'sellerName',
  'seller.address': 'sellerAddress',
  'seller.taxId': 'sellerTaxId',
  'seller.note': 'sellerNote',
}

async function save({ shop, context }: AdminVisit): Promise<View | Response> {
  const { quotes } = shop.node
  const reader = new FormReader(shop, await readForm(context))
  const general = readGeneral(reader)
  return await submit(reader, {
    save: async () => {
      await quotes.update((settings) => {
        const next = prepareSettings({ ...settings, ...general })
        // A form that is sent again after a lost response changes nothing.
        if (fingerprint(next) !== fingerprint(settings))
          requireUnchanged(pickGeneral(settings), reader.typed['revision'])
        return next
      })
      return seeOther(shop, `${path}?done=saved`)
    },
    toInput: (at) =>
      at === 'region' && listRegionChoices(general.country ?? '').length === 0 ? undefined : inputs[at],
    view: (form) => generalView(shop, form),
    staleView: ({ typed }) => {
      const message = html`Not saved. Someone else changed these settings while you were editing.
        <a href="${path}" target="_blank">View their changes</a>, or save again to overwrite them.`
      const revision = fingerprint(pickGeneral(quotes.settings().value))
      return generalView(shop, createForm({ ...typed, revision }, alert(message)))
    },
  })
}

/** The admin page that edits the general checkout settings. With `?country=`, it has that country's regions. */
export const generalPages = [
  adminPage('settings:read').get(path, (visit) => {
    const stored = toFormValues(pickGeneral(visit.shop.node.quotes.settings().value))
    const country = visit.context.req.query('country') ?? stored['country'] ?? ''
    const typed = country === stored['country'] ? stored : { ...stored, country, region: '' }
    return generalView(visit.shop, createForm(typed, doneNotice(visit, 'Settings')))
  }),
  adminPage('settings:write').post(path, save),
]
