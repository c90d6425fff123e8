/** The part of a shipping class's form that chooses its routes. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { paragraph, smallText } from '#http/core/ui/components.ts'
import { checkbox, disclosure, listChecked, toChecked, type Content } from '#http/core/ui/forms/fields.ts'
import { Input, Invalid } from '#http/core/ui/forms/input.ts'
import type { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { quoteHooks } from '#http/shop/quotes/hooks.ts'
import { isDelivery } from '#node/shop/quotes/method-filters.ts'
import { otherCountries } from '#node/shop/quotes/places.ts'
import type { Route, ShippingClasses } from '#node/shop/quotes/shipping-classes.ts'
import { listMethodNames, shippingMethodLengthMax } from '#node/shop/quotes/shipping.ts'
import { countriesInput } from './country-picker.ts'
import { fingerprint } from './editing.ts'
import { describeCountries, listCountryChoices } from './places.ts'

/** A method with some of its countries, which the form offers as one route. */
export type Leg = Pick<Route, 'method' | 'countries'>

/** What the form says about routes. `reserved` has those of its methods that are reserved. */
export type Routes = { readonly routes: Route[]; readonly reserved: string[] }

/** Returns a part of a control's name. It depends on the content, so it never names another leg after a change. */
const toKey = ({ method, countries }: Leg): string => fingerprint([method, countries]).slice(0, 8)

/** Returns the `stored` routes, and for each delivery rate the countries that those leave, by method. */
export function listLegs({ node }: AppContext, stored: readonly Route[]): Leg[] {
  const rates = node.quotes.checkoutSettings.shippingRates.filter(isDelivery)
  const methods = new Set([...listMethodNames(rates), ...stored.map(({ method }) => method)])
  return [...methods].flatMap((method) => {
    const legs: Leg[] = stored.filter((route) => route.method === method)
    for (const rate of rates.filter(({ name }) => name === method)) {
      const countries = rate.countries.filter((one) => legs.every((leg) => !leg.countries.includes(one)))
      if (countries.length > 0) legs.push({ method, countries })
    }
    return legs
  })
}

/** Returns the names of the routes' methods that no delivery rate has. An extension may offer any name. */
export function listLostMethods(shop: AppContext, { classes }: Pick<ShippingClasses, 'classes'>): string[] {
  if (quoteHooks.list(shop).length > 0) return []
  const known = new Set(listMethodNames(shop.node.quotes.checkoutSettings.shippingRates.filter(isDelivery)))
  return [...new Set(classes.flatMap(({ routes }) => routes.map(({ method }) => method))).difference(known)]
}

/** Returns the checkboxes with which a route leaves out some of its countries. */
function exceptInput({ countries }: Leg): Input<string[]> {
  const named = listCountryChoices(countries.filter((country) => country !== otherCountries))
  const choices = [
    ...named,
    ...(countries.includes(otherCountries) ? [[otherCountries, t('All other countries')] as const] : []),
  ]
  return new Input<string[]>({
    format: (codes, name) => toChecked(codes, `${name}.`),
    parse: (typed, name) => listChecked(typed, `${name}.`),
    render: (form, name) => {
      if (choices.length === 1) return ''
      const boxes = choices.map(([code, label]) => checkbox(form, `${name}.${code}`, label))
      const isOpen = listChecked(form.typed, `${name}.`).length > 0
      return disclosure(
        t('Leave out countries'),
        html`<div class="countries"><div>${boxes}</div></div>`,
        isOpen,
      )
    },
  })
}

function legInput(input: InputTypes, leg: Leg, home: string | null): Input<Route | null> {
  const key = toKey(leg)
  const parts = {
    isUsed: input.checkbox(describeCountries(leg.countries, home), { name: `route-${key}` }),
    surcharge: input
      .money(t('Surcharge'), { name: `surcharge-${key}`, marker: '', placeholder: '0' })
      .default(0)
      .onlyIf((typed) => Boolean(typed[`route-${key}`])),
    except: exceptInput(leg).with({ name: `except-${key}` }),
  }
  return input
    .group(
      parts,
      ({ isUsed, surcharge, except }) => html`<div class="leg">${isUsed} ${surcharge} ${except}</div>`,
    )
    .convert<Route | null>(
      ({ surcharge, except }) => {
        const countries = leg.countries.filter((country) => !except.includes(country))
        return surcharge === null || countries.length === 0
          ? null
          : { method: leg.method, countries, surcharge }
      },
      (route) => (route === null ? undefined : { isUsed: true, surcharge: route.surcharge }),
    )
}

/** Returns the inputs for a route with a method that an extension offers. */
function otherMethodInput(input: InputTypes, home: string | null): Input<Route | null> {
  const parts = {
    method: input
      .text(t('Name of the method'), { name: 'otherMethod', lengthMax: shippingMethodLengthMax })
      .optional(),
    surcharge: input
      .money(t('Surcharge'), { name: 'otherSurcharge', marker: '', placeholder: '0' })
      .default(0),
    countries: countriesInput(home).onlyIf((typed) => Boolean(typed['otherMethod']?.trim())),
  }
  return input
    .group(parts, (fields, { typed }) =>
      disclosure(
        t('Add a method that an extension offers'),
        Object.values(fields),
        Boolean(typed['otherMethod']),
      ),
    )
    .convert<Route | null>(
      ({ method, countries, surcharge }) => (method && countries ? { method, countries, surcharge } : null),
      () => undefined,
    )
}

/** Returns the input for a class's routes: a box for each method, with a row for each of its `legs`. */
export function routesInput(input: InputTypes, shop: AppContext, legs: readonly Leg[]): Input<Routes> {
  const { country: home } = shop.node.quotes.checkoutSettings
  const methods = [...Map.groupBy(legs, ({ method }) => method)]
  const lost = listLostMethods(shop, shop.node.shippingClasses.all)
  const toReservedKey = (method: string): string => `reserved-${toKey({ method, countries: [] })}`
  const reservedLabel = t('Offer this method only for carts with a class, as for freight')
  const parts: Record<string, Input<Route | null> | Input<boolean>> = {
    ...Object.fromEntries(legs.map((leg) => [toKey(leg), legInput(input, leg, home)])),
    ...Object.fromEntries(
      methods.map(([method]) => [
        toReservedKey(method),
        input.checkbox(reservedLabel, { hint: t('All other carts then lose this method.') }),
      ]),
    ),
    ...(quoteHooks.list(shop).length > 0 && { other: otherMethodInput(input, home) }),
  }
  const layout = (fields: Readonly<Record<string, Content>>): Content => [
    methods.map(
      ([method, own]) =>
        html`<fieldset class="class-method">
          <legend>${method}</legend>
          ${lost.includes(method) && paragraph(smallText(t('No rate has this name any more.')), 'error')}
          ${own.map((leg) => fields[toKey(leg)])}
          <div class="reserve">${fields[toReservedKey(method)]}</div>
        </fieldset>`,
    ),
    fields['other'] ?? '',
  ]
  return input.group(parts, layout).convert<Routes>(
    (values) => {
      const routes = Object.values(values).filter(
        (value): value is Route => typeof value === 'object' && value !== null,
      )
      const reserved = methods.flatMap(([method]) => (values[toReservedKey(method)] ? method : []))
      const named = routes.flatMap(({ method, countries }) =>
        countries.map((country) => `${method} ${country}`),
      )
      const isRepeated = new Set(named).size < named.length
      return isRepeated
        ? new Invalid({ otherMethod: t('This method already has a route to one of these countries.') })
        : { routes, reserved }
    },
    ({ routes, reserved }) => ({
      ...Object.fromEntries(routes.map((route) => [toKey(route), route])),
      ...Object.fromEntries(reserved.map((method) => [toReservedKey(method), true])),
    }),
  )
}
