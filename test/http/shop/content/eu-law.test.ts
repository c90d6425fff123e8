/** Which shoppers get the phrases of EU consumer law. */

import { expect, test } from 'vitest'
import { configure, shippingRate } from '#test/fixtures/checkout.ts'
import { setBrand } from '#test/fixtures/invoices.ts'
import { fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
import { ada, Shopper } from '#test/fixtures/shopper.ts'

const inBerlin = {
  ...ada,
  city: 'Berlin',
  postalCode: '10115',
  region: '',
  country: 'DE',
  fieldsCountry: 'DE',
}

/** Starts a shop without taxes, whose only rate is for `countries`. */
async function openShop(country: string, countries: string[]) {
  const { app } = await stockedShop()
  const shippingRates = [shippingRate('Post', 500, { countries })]
  await configure(app.node, { country, region: null, taxRates: [], shippingRates })
  const shopper = new Shopper(app)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
  return { app, shopper }
}

test.each([
  ['US', ['US'], false],
  ['US', ['*'], false],
  ['US', ['US', 'NO'], true],
  ['DE', ['CH'], true],
])(
  'whether a shop in %s that ships to %s shows the phrases to everybody: %s',
  async (country, countries, shows) => {
    const { shopper } = await openShop(country, countries)
    const { text } = await shopper.open('/products')
    expect(text.includes('plus shipping')).toBe(shows)
    expect(text.includes('Withdraw from contract here')).toBe(shows)
    expect((await shopper.open('/checkout')).text.includes('Order with obligation to pay')).toBe(shows)
  },
)

test.each([
  ['fr', ['*'], true],
  ['fr-CA', ['*'], false],
  ['fr', ['US'], false],
])(
  'whether a page in %s of a US shop that ships to %s links to the withdrawal form: %s',
  async (locale, countries, links) => {
    const { app } = await openShop('US', countries)
    await setBrand(app, { locale })
    expect((await fetchFrom(app, '/products')).text.includes('href="/withdraw"')).toBe(links)
  },
)

test('an order to the EU is placed only by a button that stated the obligation to pay', async () => {
  const { shopper } = await openShop('US', ['*'])
  expect((await shopper.open('/checkout')).text).toContain('id="order">Place order')

  const review = await shopper.send('/checkout', inBerlin)
  expect(review.status).toBe(409)
  expect(review.text).toContain('id="order">Order with obligation to pay')
  expect((await shopper.send('/checkout')).text).toContain('href="/withdraw?order=S-000001"')
})

test('an order within the US is placed at once, and its page offers no withdrawal', async () => {
  const { shopper } = await openShop('US', ['*'])
  await shopper.open('/checkout')
  const { text } = await shopper.send('/checkout', ada)
  expect(text).toContain('S-000001')
  expect(text).not.toContain('/withdraw')
})
