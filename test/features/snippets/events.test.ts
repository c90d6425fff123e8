/** The amounts and ids of the e-commerce events. */

import { expect, test } from 'vitest'
import { toFeedId } from '#http/shop/catalog/storefront/structured-data.ts'
import { putCode } from '#test/fixtures/checkout.ts'
import { buyerContact, configure, invoicingSettings } from '#test/fixtures/invoices.ts'
import { asAdmin, fetchFrom, guest, startShop, stockedShop } from '#test/fixtures/shop.ts'
import { putSnippets } from '#test/fixtures/snippets.ts'

const id = 'jacket-with-an-id-that-is-longer-than-google-allows-it-to-be'

test.each([
  { pricesIncludeTax: true, freeFrom: 100, view: 85.71, added: 171.43, value: 154.29, shipping: 0 },
  { pricesIncludeTax: true, freeFrom: null, view: 85.71, added: 171.43, value: 154.28, shipping: 4.12 },
  { pricesIncludeTax: false, freeFrom: null, view: 102, added: 204, value: 183.6, shipping: 4.9 },
])(
  'analytics events use the product feed’s ids, and their items add up to the value without tax: %o',
  async ({ pricesIncludeTax, freeFrom, view, added, value, shipping }) => {
    const { app } = await startShop()
    const shippingRates = [{ ...invoicingSettings.shippingRates[0]!, freeFrom }]
    await configure(app, { pricesIncludeTax, shippingRates })
    await putCode(app.node, 'TEN')
    await putSnippets(app, [{ html: '<script>track()</script>' }])
    const variants = [{ id, sku: 'JACKET', price: { amount: 10_200, currency: 'USD' } }]
    const json = { title: 'Jacket', variants }
    await fetchFrom(app, '/api/admin/products/jacket', { method: 'PUT', headers: asAdmin, json })
    const { token } = await guest(app)
    const readData = async (path: string) =>
      JSON.parse(/id="snippet-data">([^<]*)/.exec((await fetchFrom(app, path, { token })).text)![1]!) as {
        event: { params: { tax: number } }
        order: { total: number }
      }
    const toParams = (sum: number, quantity: number, more = {}) => ({
      currency: 'USD',
      value: sum,
      items: [{ item_id: toFeedId(id), item_name: 'Jacket', price: sum / quantity, quantity, ...more }],
    })
    expect((await readData('/products/jacket')).event.params).toEqual(toParams(view, 1))

    const notice = await fetchFrom(app, '/cart/items', {
      token,
      headers: { 'content-type': 'application/x-www-form-urlencoded', 'hx-request': 'true' },
      body: `variant=${id}&quantity=2&key=a`,
    })
    const [, mark = ''] = /data-add-to-cart="([^"]*)/.exec(notice.text) ?? []
    expect(JSON.parse(mark.replaceAll('&quot;', '"'))).toEqual(toParams(added, 2))

    const placed = await fetchFrom(app, '/api/orders', {
      token,
      headers: { 'idempotency-key': 'k' },
      json: { hash: '*', contact: buyerContact, discountCode: 'TEN' },
    })
    const { event, order } = await readData(`/orders/${String(placed.json['id'])}?new=true`)
    const discount = pricesIncludeTax ? 8.57 : 10.2
    expect(event.params).toMatchObject({ ...toParams(value, 2, { discount }), coupon: 'TEN', shipping })
    expect(value + shipping + event.params.tax).toBeCloseTo(order.total, 6)
  },
)

test('a search reports its words and the number of its results, and runs no snippet of a product page', async () => {
  const { app } = await stockedShop()
  await putSnippets(app, [
    { html: '<script>track()</script>' },
    { html: '<p>Stars</p>', placement: 'product' },
  ])
  const readData = async (path: string) =>
    JSON.parse(/id="snippet-data">([^<]*)/.exec((await fetchFrom(app, path)).text)![1]!) as unknown
  expect(await readData('/products?q=lamp')).toMatchObject({
    event: { name: 'search', params: { search_term: 'lamp', results: 1 } },
    snippets: [{ html: '<script>track()</script>' }],
  })
  expect(await readData('/?q=zzzz')).toMatchObject({ event: { params: { search_term: 'zzzz', results: 0 } } })
  expect(await readData('/products')).not.toHaveProperty('event')
})
