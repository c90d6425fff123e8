/** An extension's methods are filtered by their names, like the merchant's. */

import { expect, test } from 'vitest'
import { initialCheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { quote } from '#node/shop/quotes/quote.ts'
import { shippingRate } from '#test/fixtures/checkout.ts'

const settings = { ...initialCheckoutSettings, country: 'US', shippingRates: [shippingRate('Standard', 500)] }
const line = {
  unitPrice: 800,
  quantity: 1,
  weightGrams: null,
  requiresShipping: true,
  taxable: true,
  taxClass: null,
}
const offered = ['Air', 'Ground'].map((name) => ({ name, price: 900, deliveryDays: null, code: name }))

function listOptions(methods: string[], countries = ['US']): string[] {
  const routes = methods.map((method) => ({ method, countries, surcharge: 400 }))
  const classes = { classes: [{ id: 'gas', name: 'Gas', routes }], reservedMethods: [] }
  const offer = { shipping: offered, replacesRates: true }
  const { shippingOptions } = quote(
    [{ ...line, shippingClass: 'gas' }],
    { offer },
    { settings, postalRates: '' },
    classes,
  )
  return shippingOptions.map(({ name, price }) => `${name} ${price}`)
}

test('an offered method needs a route, and gets its surcharge', () => {
  expect(listOptions(['Standard', 'Ground'])).toEqual(['Ground 1300'])
})

test('an offer of which no method is left does not replace the rates', () => {
  expect(listOptions(['Standard'])).toEqual(['Standard 900'])
})

test('a route to all other countries covers none that a rate lists', () => {
  expect(listOptions(['Ground'], ['*'])).toEqual([])
})
