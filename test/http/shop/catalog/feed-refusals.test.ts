/** The dates and the prices that Google refuses. */

import { expect, test } from 'vitest'
import { configure, shippingRate, taxRate } from '#test/fixtures/checkout.ts'
import { fetchFrom } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { put, settings, start } from '#test/http/shop/currency/german-shop.ts'
import { dayMs } from '#util/durations.ts'

test('the admin lists a product whose release is more than a year ahead', async () => {
  const app = await start([])
  const clerk = await AdminClient.at(app)
  const isListed = async (days: number) => {
    const releaseDate = new Date(Date.parse(app.node.orders.today()) + days * dayMs)
      .toISOString()
      .slice(0, 10)
    await put(app, 'mug', 1_200, { releaseDate })
    return (await clerk.get('/admin/feed')).text.includes('more than a year ahead')
  }
  expect([await isListed(364), await isListed(430)]).toEqual([false, true])
})

const deducted = taxRate('US', '0', { deductsHomeTax: true })

test.for([
  ['deducts its own tax there', { taxRates: [taxRate('DE', '19'), deducted] }, false],
  ['includes a tax of that country', { taxRates: [taxRate('DE', '19'), taxRate('US', '8')] }, false],
  ['adds its own tax on its pages', { pricesIncludeTax: false }, false],
  ['charges the shown price without tax', {}, true],
  [
    'does not ship there',
    { taxRates: [taxRate('DE', '19'), deducted], shippingRates: settings.shippingRates },
    true,
  ],
])('a shop that %s has a feed in USD: $2', async ([, changes, hasFeed]) => {
  const app = await start([{ code: 'USD', rate: '1', step: 1, less: 0, bookRate: '1' }])
  const shippingRates = [shippingRate('Post', 500, { countries: ['*'] })]
  await configure(app.node, { ...settings, shippingRates, ...(changes as object) })
  expect((await fetchFrom(app, '/feeds/google.xml?currency=USD')).status).toBe(hasFeed ? 200 : 404)
  expect((await fetchFrom(app, '/feeds/google.xml?currency=EUR')).status).toBe(200)
  const { text } = await (await AdminClient.at(app)).get('/admin/feed')
  expect(text.includes('google.xml?currency=USD')).toBe(hasFeed)
  expect(text.includes('There is no feed in USD')).toBe(!hasFeed)
})
