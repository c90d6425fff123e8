/** Promotions for single products, promotions without a code, and the switch in the list. */

import { expect, test } from 'vitest'
import { asAdmin, fetchFrom, guest, stockedShop } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'

const promotion = { automatic: true, title: 'Ten', quantityMin: 2, value: { type: 'percent', percent: '10' } }

async function setUp() {
  const { app } = await stockedShop()
  const call = (method: string, path: string, json?: object) =>
    fetchFrom(app, `/api/admin/${path}`, { method, headers: asAdmin, ...(json && { json }) })
  const put = (more: object) => call('PUT', 'discounts/TEN', { ...promotion, ...more })
  /** Returns the SKUs of which two units get the promotion. */
  const listCovered = async (skus = ['LAMP', 'SHIRT-S']) => {
    const covered = []
    for (const sku of skus) {
      const { token } = await guest(app)
      await fetchFrom(app, '/api/cart/items', { token, json: { sku, quantity: 2 } })
      const { json } = await fetchFrom(app, '/api/cart/quote', { token, json: {} })
      if (json['promotions']?.length) covered.push(sku)
    }
    return covered
  }
  return { app, call, put, listCovered }
}

test('a promotion covers its products and those of its collections, except its excepted ones', async () => {
  const { call, put, listCovered } = await setUp()
  await call('PUT', 'collections/tops', { title: 'Tops', products: ['shirt'], sort: 'manual' })
  await put({ products: ['lamp'] })
  expect(await listCovered()).toEqual(['LAMP'])
  await put({ collections: ['tops'] })
  expect(await listCovered()).toEqual(['LAMP', 'SHIRT-S'])
  await put({ products: ['lamp', 'shirt'], exceptCollections: ['tops'] })
  expect(await listCovered()).toEqual(['LAMP'])
})

test('a PUT without `products` keeps them, and only null removes them', async () => {
  const { put, listCovered } = await setUp()
  await put({ products: ['lamp'] })
  expect((await put({})).json['products']).toEqual(['lamp'])
  for (const wrong of [
    { products: [] },
    { products: ['nothing'] },
    { automatic: false, title: null, quantityMin: null },
  ])
    expect((await put(wrong)).status).toBe(400)
  expect(await listCovered()).toEqual(['LAMP'])
  await put({ products: null })
  expect(await listCovered()).toEqual(['LAMP', 'SHIRT-S'])
})

test('a promotion follows a renamed product, and covers nothing once that is deleted', async () => {
  const { app, call, put, listCovered } = await setUp()
  await put({ products: ['lamp'] })
  await call('PATCH', 'products/lamp', { handle: 'lantern' })
  await call('PATCH', 'products/shirt', { handle: 'lamp' })
  expect(await listCovered()).toEqual(['LAMP'])
  await call('DELETE', 'products/lantern')
  const clerk = await AdminClient.at(app)
  const form = readFormFields((await clerk.get('/admin/discounts/TEN')).text, 'settings-form')
  expect((await clerk.post('/admin/discounts/TEN', form)).status).toBe(303)
  expect((await call('GET', 'discounts/TEN')).json).toMatchObject({
    products: ['lantern'],
    obstacle: 'products-inactive',
  })
  expect(await listCovered(['SHIRT-S'])).toEqual([])
})

test('the form creates a promotion without a code, once, and still demands a code of a code', async () => {
  const { app } = await setUp()
  const clerk = await AdminClient.at(app)
  const path = '/admin/discounts/new'
  const blank = readFormFields((await clerk.get(`${path}?automatic=on`)).text, 'settings-form')
  const form = { ...blank, title: '3 for 2', type: 'multi-buy', buy: '3', pay: '2', products: 'Brass Lamp' }
  for (const _ of [1, 2]) expect((await clerk.post(path, form)).status).toBe(303)
  expect(app.node.discounts.listPromotions()).toMatchObject([
    { code: expect.stringMatching(/^3FOR2-/), products: ['lamp'] },
  ])
  expect((await clerk.post(path, { type: 'free-shipping' })).text).toContain('Enter a code.')
})

test('the switch in the list changes nothing else, and a double click does not switch back', async () => {
  const { app, call, put } = await setUp()
  const { json: before } = await put({ products: ['lamp'] })
  const clerk = await AdminClient.at(app)
  const form = readFormFields((await clerk.get('/admin/discounts')).text, 'needs-write')
  for (const _ of [1, 2]) expect((await clerk.post('/admin/discounts/TEN/enabled', form)).status).toBe(303)
  expect((await call('GET', 'discounts/TEN')).json).toEqual({
    ...(before as object),
    enabled: false,
    status: 'disabled',
  })
  expect((await clerk.post('/admin/discounts/GONE/enabled', form)).status).toBe(404)
})
