/** The page on which the merchant ends a country's tax at a parcel's value. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { pathParameter } from '#http/core/routes/input.ts'
import { warningNotice, textLink } from '#http/core/ui/components.ts'
import { editPages } from '#http/core/ui/forms/editor.ts'
import { section } from '#http/core/ui/forms/fields.ts'
import { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { getAdminLanguage, linkTo, msg, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { saveTaxLimits } from '#http/shop/quotes/tax-limits.ts'
import { getHome, type CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { legalLimits, listDefaultLimits, taxLimitsSetting } from '#node/shop/quotes/tax-limits.ts'
import type { TaxRate } from '#node/shop/quotes/tax-rate.ts'
import { crossesCustoms } from '#node/shop/quotes/vat-area.ts'
import { isCountry } from '#util/countries.ts'
import { notFound } from '#util/errors.ts'
import { usesCurrency } from '#util/local-currencies.ts'
import { describeCountries } from './places.ts'

/**
 * Returns a country's limit, if it has one, and the currency to enter it in. For a new limit, that is the
 * country's currency if the shop has it, and else the shop's own. `unknown` is the country's legal limit if
 * Souk has no exchange rate for it, and staff have not entered it either.
 */
function readLimit({ node }: AppContext, country: string, settings = node.quotes.checkoutSettings) {
  const { value, revision } = node.settings.read(taxLimitsSetting)
  const currencies = [node.currency.get(), ...node.currency.listFurther()]
  const legal = listDefaultLimits(settings, value.limits).find((one) => one.country === country)
  const isConvertible = currencies.some(({ code }) => code === legal?.currency)
  const limit = isConvertible
    ? legal
    : value.limits.find((one) => one.country === country && one.amount !== null)
  const local = node.currency.listFurther().find(({ code }) => usesCurrency(country, code))
  const { code, digits } = node.currency.resolve(limit?.currency ?? (local ?? node.currency.get()).code)
  const others = value.limits.filter((one) => one.country !== country)
  const unknown = isConvertible || !node.supports({ level: 5 }) ? undefined : legal
  return { amount: limit?.amount ?? null, currency: { code, digits }, others, revision, unknown }
}

/** Saves a country's limit. Null taxes parcels of any value. */
export function saveLimit(shop: AppContext, country: string, amount: number | null, revision?: number) {
  const { currency, others, revision: current } = readLimit(shop, country)
  const isStored = amount !== null || legalLimits.some((one) => one.country === country)
  const own = isStored ? [{ country, amount, currency: currency.code }] : []
  return saveTaxLimits(shop, [...others, ...own], revision ?? current)
}

/** Returns the question for a country's legal limit, or null if that is known or doesn't matter. */
function askForLimit(shop: AppContext, country: string, settings?: CheckoutSettings): string | null {
  const { unknown, currency } = readLimit(shop, country, settings)
  if (unknown === undefined) return null
  const { amount, currency: foreign } = unknown
  // `i18n.money` knows the digits of the shop's currencies only.
  const limit = (amount / 100).toLocaleString(getAdminLanguage(), { style: 'currency', currency: foreign })
  return t(
    '{country}: above {limit}, customs collect the tax, and your customer would pay it twice. How much is that in {code}?',
    {
      country: describeCountries([country], null),
      limit,
      code: currency.code,
    },
  )
}

/** Returns the input that asks for a country's legal limit as staff add its first rate, if Souk can't know it. */
export function firstLimitInput(input: InputTypes, shop: AppContext, country: string) {
  const settings = shop.node.quotes.checkoutSettings
  if (settings.taxRates.some((rate) => rate.country === country)) return {}
  const hint = askForLimit(shop, country, { ...settings, taxRates: [{ country, rate: '20' } as TaxRate] })
  return hint === null ? {} : { limit: input.money(t('Highest taxed value'), { hint }).optional() }
}

/** Returns the questions for the legal limits that Souk can't convert, each with the path of its form. */
export function listOpenLimits(shop: AppContext): [href: string, question: string][] {
  return legalLimits.flatMap(({ country }) => {
    const question = askForLimit(shop, country)
    return question === null ? [] : [[`/admin/tax/${country}/limit`, question]]
  })
}

/** Renders the questions for the legal limits that Souk can't convert. */
export function openLimitsHtml(shop: AppContext): Html[] {
  return listOpenLimits(shop).map(([href, question]) => warningNotice(textLink(href, question)))
}

function requireCountry({ context }: AdminVisit): string {
  const country = pathParameter(context, 'country')
  if (!isCountry(country)) throw notFound(t('there is no such country'))
  return country
}

/** Renders a country's limit with a link to its form, if parcels to that country pass customs. */
export function taxLimitHtml(shop: AppContext, country: string): Html | '' {
  const { amount, currency, unknown } = readLimit(shop, country)
  if (unknown !== undefined) return html`${openLimitsHtml(shop)}`
  const isAbroad =
    isCountry(country) && crossesCustoms(getHome(shop.node.quotes.checkoutSettings), { country })
  if (!isAbroad && amount === null) return ''
  const a = linkTo(`/admin/tax/${country}/limit`)
  const text =
    amount === null
      ? tHtml('These rates apply to parcels of <a>any value</a>.', { a })
      : tHtml('These rates apply to parcels of <a>up to {amount}</a>. Above that, customs collect the tax.', {
          a,
          amount: shop.i18n.money(amount, currency.code),
        })
  return html`<p class="intro">${text}</p>`
}

/** The form of a country's limit. */
export const taxLimitPages = editPages({
  route: {
    path: '/admin/tax/:country/limit',
    listPath: '/admin/tax/:country',
    read: 'settings:read',
    write: 'settings:write',
  },
  noun: msg('tax settings'),
  load: (visit) => {
    const { amount, revision } = readLimit(visit.shop, requireCountry(visit))
    return { value: { amount }, revision }
  },
  inputs: (_input, edit) => {
    const { currency } = readLimit(edit.shop, requireCountry(edit))
    const hint = t(
      'The shipped items after discounts, without shipping and tax. Leave it empty to tax parcels of any value.',
    )
    const input = new InputTypes({ ...currency, locale: edit.shop.i18n.locale })
    return { amount: input.money(t('Highest taxed value'), { hint }).optional() }
  },
  save: ({ amount }, submit) => saveLimit(submit.shop, requireCountry(submit), amount, submit.revision),
  layout: ({ amount }, edit) => ({
    title: t('Tax limit'),
    listLabel: t('Tax: {country}', { country: describeCountries([requireCountry(edit)], null) }),
    fields: section(
      t('Parcels from abroad'),
      amount,
      t(
        'Some countries make you charge their tax only up to a value, such as £135 in Great Britain. A parcel above it is an export: your own tax comes off its prices, and customs collect the tax from the customer.',
      ),
    ),
  }),
})
