/** The page on which the merchant ends a country's tax at a parcel's value. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { pathParameter } from '#http/core/routes/input.ts'
import { editPages } from '#http/core/ui/forms/editor.ts'
import { section } from '#http/core/ui/forms/fields.ts'
import { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { linkTo, msg, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { saveTaxLimits } from '#http/shop/quotes/tax-limits.ts'
import { getHome } from '#node/shop/quotes/checkout-settings.ts'
import { taxLimitsSetting } from '#node/shop/quotes/tax-limits.ts'
import { crossesCustoms } from '#node/shop/quotes/vat-area.ts'
import { isCountry } from '#util/countries.ts'
import { notFound } from '#util/errors.ts'
import { usesCurrency } from '#util/local-currencies.ts'
import { describeCountries } from './places.ts'

/**
 * Returns a country's limit, if it has one, and the currency to enter it in. For a new limit, that is the
 * country's currency if the shop has it, and else the shop's own.
 */
function readLimit({ node }: AppContext, country: string) {
  const { value, revision } = node.settings.read(taxLimitsSetting)
  const limit = value.limits.find((one) => one.country === country)
  const local = node.currency.listFurther().find(({ code }) => usesCurrency(country, code))
  const { code, digits } = node.currency.resolve(limit?.currency ?? (local ?? node.currency.get()).code)
  const others = value.limits.filter((one) => one !== limit)
  return { amount: limit?.amount ?? null, currency: { code, digits }, others, revision }
}

function requireCountry({ context }: AdminVisit): string {
  const country = pathParameter(context, 'country')
  if (!isCountry(country)) throw notFound(t('there is no such country'))
  return country
}

/** Renders a country's limit with a link to its form, if parcels to that country pass customs. */
export function taxLimitHtml(shop: AppContext, country: string): Html | '' {
  const { amount, currency } = readLimit(shop, country)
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
  save: ({ amount }, submit) => {
    const country = requireCountry(submit)
    const { currency, others } = readLimit(submit.shop, country)
    const own = amount === null ? [] : [{ country, amount, currency: currency.code }]
    return saveTaxLimits(submit.shop, [...others, ...own], submit.revision)
  },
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
