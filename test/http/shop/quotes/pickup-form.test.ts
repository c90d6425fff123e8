import { expect, test } from 'vitest'
import { configure } from '#test/fixtures/checkout.ts'
import { stockedShop } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'

test('a pickup needs no country, and demands one once it becomes a delivery', async () => {
  const { app } = await stockedShop()
  await configure(app.node)
  const clerk = await AdminClient.at(app)
  const open = async (path: string) => readFormFields((await clerk.get(path)).text, 'settings-form')
  const path = '/admin/shipping/new'
  const pickup = { name: 'Counter', price: '0', isPickup: 'on', instructions: 'At the shop' }
  expect((await clerk.post(path, { ...(await open(path)), ...pickup })).status).toBe(303)
  expect(app.node.quotes.checkoutSettings.shippingRates.at(-1)).toMatchObject({
    name: 'Counter',
    countries: ['*'],
  })
  const { text } = await clerk.get('/admin/shipping')
  const [, href = ''] = /Pickup for shoppers from every country[^]*?href="([^"]*)">Counter/.exec(text) ?? []
  const { isPickup: _, ...delivery } = await open(href)
  expect((await clerk.post(href, delivery)).text).toContain('Choose at least one country.')
})
