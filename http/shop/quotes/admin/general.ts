/** The page for the shop's location, prices, payment deadlines, limits on unpaid orders, and seller. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { hidden, paragraph, textLink } from '#http/core/ui/components.ts'
import { editPages } from '#http/core/ui/forms/editor.ts'
import { field, section, type FormState, type Choice, datalist, asPair } from '#http/core/ui/forms/fields.ts'
import { Input, Invalid } from '#http/core/ui/forms/input.ts'
import { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { sellerVatIdField } from '#http/shop/addresses/seller.ts'
import {
  payOnlineWithinMinutesMin,
  payWithinHoursMax,
  unpaidLimitMax,
  type CheckoutSettings,
} from '#node/shop/quotes/checkout-settings.ts'
import { paymentTermDaysDefault, paymentTermDaysMax } from '#node/shop/quotes/seller.ts'
import { getRevision } from '#node/shop/records/revisions.ts'
import { isCountry } from '#util/countries.ts'
import { replacePart } from './editing.ts'
import { listCountryChoices, listRegionChoices, regionLabel } from './places.ts'

const path = '/admin/checkout'

function pickGeneral(settings: CheckoutSettings) {
  const {
    shippingRates: _shipping,
    taxRates: _tax,
    euVat: _euVat,
    postalRates: _postal,
    ...general
  } = settings
  return general
}

/**
 * Renders the list of the chosen country's regions, and the suggestions for the time zone input. The
 * suggestions only save typing: any IANA time zone is valid.
 */
function regionField(form: FormState, name: string): Html {
  const { country = '' } = form.typed
  const zones = isCountry(country) ? (new Intl.Locale('en', { region: country }).getTimeZones() ?? []) : []
  const choices: Choice[] = [['', ''], ...listRegionChoices(country)]
  const select = field(form, { name, label: regionLabel(country), choices, isOptional: true })
  return html`<div id="regions">
    ${datalist('time-zones', zones)}
    ${(choices.length > 1 || form.errors?.[name]) && [hidden({ regionCountry: country }), select]}
  </div>`
}

function locationInputs(input: InputTypes) {
  const country = input.text(t('Country'), {
    choices: [['', ''], ...listCountryChoices()],
    marker: '',
    hint: t(
      'The cart estimates shipping and tax for this location. Invoices state VAT only in your shop’s currency. That may not be enough if you owe VAT in another currency, as a shop in Poland that sells in euros does.',
    ),
    attributes: html`hx-get="${path}" hx-select="#regions" hx-target="#regions" hx-swap="outerHTML"`,
  })
  const timeZone = input.text(t('Time zone'), {
    lengthMax: 100,
    marker: '',
    attributes: html`list="time-zones" placeholder="UTC"`,
    hint: t('Such as Europe/Berlin or America/New_York. For the dates of orders, invoices and discounts.'),
  })
  return {
    country: country.optional(),
    region: new Input<string | null>({
      format: (region) => ({ region: region ?? '' }),
      // Discard the submitted region if it was chosen for another country. Without JavaScript, the list still
      // shows the previous country's regions after the country is changed.
      parse: ({ region, country: chosen, regionCountry = chosen }) =>
        (regionCountry === chosen && region) || null,
      render: regionField,
    }),
    postalCode: input
      .text(t('Postal code'), { lengthMax: 20, hint: t('Pickups are taxed at this location.') })
      .optional(),
    timeZone: timeZone.default('UTC').convert(
      (zone) => zone.replaceAll(' ', '_'),
      // Show the default `UTC` as an empty field. Browsers suggest only the time zones that match the field's
      // text, so a prefilled "UTC" would hide all suggestions.
      (zone) => (zone === 'UTC' ? '' : zone),
    ),
  }
}

function pricesInput(input: InputTypes) {
  const choices: Choice[] = [
    ['gross', t('Include tax'), t('Shoppers pay the price shown, whatever their tax rate. Usual in Europe.')],
    ['net', t('Exclude tax'), t('Tax is added at checkout. Usual in the US and Canada.')],
  ]
  return input.radios(t('Your product and shipping prices'), choices, { name: 'prices' }).convert(
    (prices) => prices === 'gross',
    (isGross) => (isGross ? 'gross' : 'net'),
  )
}

/**
 * Returns the input for the payment deadline of a bank transfer. Staff enter it in days or hours, and its
 * value is in hours.
 */
function transferDeadlineInput(input: InputTypes) {
  const units: Choice[] = [
    ['days', t('unit|days')],
    ['hours', t('unit|hours')],
  ]
  const count = input.integer(t('Bank transfer'), 1, payWithinHoursMax, { name: 'payWithin' }).optional()
  return input
    .group({ count, unit: input.select(t('Unit'), units, { name: 'payWithinUnit' }) }, asPair)
    .convert<number | null>(
      (typed) => {
        const hours = typed.count && typed.count * (typed.unit === 'days' ? 24 : 1)
        if (hours === null || hours <= payWithinHoursMax) return hours
        return new Invalid({ payWithin: t('Must be at most {max}.', { max: payWithinHoursMax / 24 }) })
      },
      (hours) =>
        (hours ?? 0) % 24 === 0
          ? { count: hours && hours / 24, unit: 'days' }
          : { count: hours, unit: 'hours' },
    )
}

function sellerInput(input: InputTypes) {
  const optionalLine = (label: string, name: string, lengthMax: number) =>
    input.text(label, { name, lengthMax }).default(undefined)
  const missing = t('Enter the name that invoices show.')
  const hint = t('Printed at the foot of each invoice, such as your register entry.')
  const vatIdOptions = {
    name: 'sellerVatId',
    lengthMax: 30,
    hint: t('E-invoices need this or a tax number.'),
  }
  const wrongVatId = new Invalid(t('Enter a VAT ID with its country code, such as DE123456789.'))
  return input.group({
    name: input.text(t('Business name'), { name: 'sellerName', lengthMax: 200, missing }),
    address: input
      .text(t('Street and number'), { name: 'sellerAddress', lengthMax: 1_000, rows: 2 })
      .default(''),
    postalCode: optionalLine(t('Business postal code'), 'sellerPostalCode', 20),
    city: optionalLine(t('Business city'), 'sellerCity', 100),
    region: optionalLine(t('Business state or province'), 'sellerRegion', 100),
    vatId: input
      .text(t('VAT ID'), vatIdOptions)
      .convert<string>((text) => sellerVatIdField.safeParse(text).data ?? wrongVatId, String)
      .default(undefined),
    taxId: input.text(t('Tax number'), { name: 'sellerTaxId', lengthMax: 100 }).default(''),
    email: input.email(t('Email'), { name: 'sellerEmail' }).default(undefined),
    phone: optionalLine(t('Phone'), 'sellerPhone', 40),
    note: input.text(t('invoice|Note'), { name: 'sellerNote', lengthMax: 2_000, rows: 3, hint }).default(''),
    paymentTermDays: input
      .integer(t('Payment term in days'), 0, paymentTermDaysMax, {
        name: 'sellerPaymentTermDays',
        hint: t(
          'An unpaid invoice is due after this time, or after {days} days if you leave it empty. While its order has a payment deadline, that applies.',
          { days: paymentTermDaysDefault },
        ),
      })
      .default(undefined),
  })
}

/**
 * Renders the link to the invoice numbering, and a note on the countries in which Souk's e-invoices alone
 * don't meet the law.
 */
function invoicingHtml({ node }: AppContext): Html[] {
  const { country } = node.quotes.checkoutSettings
  const isAffected = ['BE', 'ES', 'FR', 'IT'].includes(country ?? '')
  const eInvoicing = t(
    'A buyer with a VAT ID gets a Factur-X e-invoice by email. That is not enough for sellers in Belgium (Peppol), Italy (SdI) or France (an approved platform, for small sellers from September 2027), and Spain’s Verifactu is due in 2027. Souk connects to none of these. Ask your tax adviser what applies to you.',
  )
  const siren =
    country === 'FR'
      ? t('Your SIREN is read from your VAT ID. Without one, enter your SIREN or SIRET as the tax number.')
      : ''
  return [
    paragraph(textLink(`${path}/invoice-numbers`, t('Invoice numbers'))),
    paragraph(`${eInvoicing} ${siren}`, isAffected ? 'notice warning' : 'muted'),
  ]
}

/**
 * The admin page that edits the general checkout settings. With `?country=`, it shows that country's regions,
 * which htmx uses to update the list when staff choose another country.
 */
export const generalPages = editPages({
  route: { path, read: 'settings:read', write: 'settings:write' },
  noun: msg('settings'),
  load: ({ shop, context }) => {
    const general = pickGeneral(shop.node.quotes.checkoutSettings)
    const country = context.req.query('country') ?? general.country
    const region = country === general.country ? general.region : null
    return { value: { ...general, country, region }, revision: getRevision(general) }
  },
  inputs: (input) => ({
    ...locationInputs(input),
    pricesIncludeTax: pricesInput(input),
    payOnlineWithinMinutes: input
      .integer(t('Online payment, in minutes'), payOnlineWithinMinutesMin, payWithinHoursMax * 60)
      .optional(),
    payWithinHours: transferDeadlineInput(input),
    unpaidUnitsMax: input.integer(t('limit|Units'), 1, unpaidLimitMax, {
      hint: t('Of all variants that can sell out. No order can have more of them.'),
    }),
    unpaidScarceVariantsMax: input.integer(t('Scarce variants'), 1, unpaidLimitMax, {
      hint: t(
        'The variants of which these orders take more than half of the stock. Raise it if you sell one-of-a-kind items.',
      ),
    }),
    unpaidCodeUsesMax: input.integer(t('Uses of a discount code'), 1, unpaidLimitMax, {
      hint: t('For each code that has a usage limit.'),
    }),
    seller: sellerInput(input).optional(),
    invoiceRetentionYears: input.integer(t('Retention in years'), 0, 30, {
      hint: t('How long an invoice keeps the name and address of a customer whose data you erase.'),
    }),
  }),
  save: (general, submit) => replacePart(submit, pickGeneral, general),
  layout: (fields, { shop }) => ({
    title: t('Checkout settings'),
    fields: [
      section(t('Location'), [fields.country, fields.region, fields.postalCode, fields.timeZone]),
      section(t('Prices'), fields.pricesIncludeTax),
      section(
        t('Payment deadlines'),
        [fields.payOnlineWithinMinutes, fields.payWithinHours],
        t(
          'A new order that is neither paid nor shipped in time is canceled, and its stock is returned. An order without a payment method has as long as a transfer, and so has an unconfirmed one that is paid on delivery. Leave a field empty to keep orders open.',
        ),
      ),
      section(
        t('Limits on unpaid orders'),
        [fields.unpaidUnitsMax, fields.unpaidScarceVariantsMax, fields.unpaidCodeUsesMax],
        t(
          'The most that the orders from one IP address can reserve until they are paid or shipped, so that one client can’t reserve all your stock. Somebody with many addresses still can. Orders over a limit are listed under “Rejected”.',
        ),
      ),
      section(
        t('Invoices'),
        [fields.seller, fields.invoiceRetentionYears, invoicingHtml(shop)],
        t(
          'With a business name, each order gets a numbered invoice when it is paid or shipped. Existing invoices never change.',
        ),
      ),
    ],
  }),
})
