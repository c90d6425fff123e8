/** Shows in a shipping class's form what a sample cart would pay. It prices the form as it is typed. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { paragraph, smallText, strongText, table, withDetail, type Cells } from '#http/core/ui/components.ts'
import { pair, type Content, type FormState } from '#http/core/ui/forms/fields.ts'
import { Input, Invalid, parseInputs, renderInputs, formatInputs } from '#http/core/ui/forms/input.ts'
import type { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { formatMoney } from '#http/core/ui/forms/numbers.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { weightGramsMax } from '#node/shop/catalog/variant.ts'
import { isDelivery } from '#node/shop/quotes/method-filters.ts'
import { otherCountries, rangeMark, type Destination } from '#node/shop/quotes/places.ts'
import { sumSurcharges, type ShippingClasses } from '#node/shop/quotes/shipping-classes.ts'
import { quoteShipping } from '#node/shop/quotes/shipping-quote.ts'
import type { Leg, Routes } from './class-routes.ts'
import { describeCountries } from './places.ts'

type Sample = { readonly value: number; readonly weightGrams: number }

/** A code that ISO 3166-1 never assigns, so that no rate lists it. */
const unlistedCountry = 'ZZ'

/** Returns an address that a method serves in the first country of a leg. */
function toDestination({ node }: AppContext, { method, countries: [country = ''] }: Leg): Destination {
  if (country === otherCountries) return { country: unlistedCountry }
  const places = node.quotes.checkoutSettings.shippingRates
    .filter(({ name, countries }) => name === method && countries.includes(country))
    .map(({ only }) => only?.find((place) => place.country === country))
  const place = places.includes(undefined) ? undefined : places[0]
  return { country, region: place?.region ?? undefined, postalCode: place?.postalCodes?.split(rangeMark)[0] }
}

/** Divides legs by the countries' rates, so that each part has one price, and by whether it has a route. */
function splitLegs({ node }: AppContext, legs: readonly Leg[], { routes }: Routes): Leg[] {
  const rates = node.quotes.checkoutSettings.shippingRates
  return legs.flatMap(({ method, countries }) => {
    const describe = (country: string): string =>
      [
        ...rates.map((rate) => rate.name === method && rate.countries.includes(country)),
        routes.some((route) => route.method === method && route.countries.includes(country)),
      ].join()
    const isRated = rates.some(({ name }) => name === method)
    return isRated
      ? [...Map.groupBy(countries, describe).values()].map((part) => ({ method, countries: part }))
      : []
  })
}

function resultHtml(shop: AppContext, legs: readonly Leg[], typed: Routes, sample: Sample): Html {
  const rules = shop.node.quotes.taxRules()
  const { country: home, shippingRates } = rules.settings
  const classes: ShippingClasses = {
    classes: [{ id: 'sample', name: '', routes: typed.routes }],
    reservedMethods: typed.reserved,
  }
  const money = (amount: number): string => (amount === 0 ? t('price|Free') : formatMoney(shop, amount))
  const describe = (leg: Leg, shippingClass: string | undefined): Html => {
    const line = {
      unitPrice: sample.value,
      quantity: 1,
      weightGrams: sample.weightGrams,
      requiresShipping: true,
    }
    const request = {
      destination: toDestination(shop, leg),
      shippingMethod: leg.method,
      reduction: undefined,
    }
    const { shippingMethod, fields } = quoteShipping([{ ...line, shippingClass }], request, rules, classes)
    if (shippingMethod?.name !== leg.method) return html`<span class="muted">${t('Not offered')}</span>`
    const surcharge = sumSurcharges(fields.surcharges)
    const parts = [shippingMethod.price - surcharge, surcharge].map((amount) => formatMoney(shop, amount))
    const price = money(shippingMethod.price)
    return html`${shippingClass ? strongText(price) : price}
    ${surcharge > 0 && smallText(parts.join(' + '), 'subline')}`
  }
  const rows = splitLegs(shop, legs, typed).map((leg): Cells => [
    withDetail(leg.method, describeCountries(leg.countries, home)),
    describe(leg, undefined),
    describe(leg, 'sample'),
  ])
  const hasPickup = !shippingRates.every(isDelivery)
  const withoutRoute = hasPickup
    ? t('Without a route, these items are for pickup only.')
    : t('Without a route, nobody can order these items, because you offer no pickup.')
  const remark =
    typed.routes.length === 0
      ? withoutRoute
      : hasPickup && t('A pickup takes every class, without a surcharge.')
  return html`${table('list class-sample', [t('shipping|Method'), t('Without the class'), t('With the class')], rows)}
  ${remark && paragraph(remark, typed.routes.length === 0 ? 'notice warning' : 'intro')}`
}

/**
 * Returns the inputs for a sample cart, with what it pays by each of the `legs`. Its values are not saved, so
 * they never keep the form from being saved. `action` shows the form again.
 */
export function sampleInput(
  input: InputTypes,
  shop: AppContext,
  { legs, routes, action }: { legs: readonly Leg[]; routes: Input<Routes>; action: string },
): Input<Sample> {
  const parts = {
    value: input.money(t('Order value'), { name: 'sampleValue', marker: '' }).default(0),
    weightGrams: input
      .weight(t('Weight (kg)'), weightGramsMax, { name: 'sampleWeight', marker: '' })
      .default(0),
  }
  const render = (form: FormState): Html => {
    const values = parseInputs({ routes, sample: input.group(parts) }, form.typed)
    const result =
      values instanceof Invalid
        ? paragraph(Object.values(values.errors)[0]!, 'error')
        : resultHtml(shop, legs, values.routes, values.sample)
    return html`${pair(Object.values(renderInputs(parts, form)))}
      <div id="sample-result" aria-live="polite">${result}</div>
      <noscript
        ><button class="secondary outline" formaction="${action}#sample" formnovalidate>
          ${t('Calculate')}
        </button></noscript
      >`
  }
  return new Input<Sample>({
    format: (sample) => formatInputs(parts, sample),
    parse: () => ({ value: 0, weightGrams: 0 }),
    render,
  })
}

/** Wraps the parts of the form whose changes a script sends to `action`, to price the sample again. */
export function withLiveSample(action: string, content: Content): Html {
  return html`<div
    hx-post="${action}"
    hx-trigger="input delay:300ms"
    hx-sync="this:replace"
    hx-target="#sample-result"
    hx-select="#sample-result"
    hx-swap="outerMorph"
  >
    ${content}
  </div>`
}
