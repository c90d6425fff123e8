import { describe, expect, test } from 'vitest'
import type { ProductChange } from '#node/shop/catalog/product.ts'
import { asAdmin, fetchFrom, lamp, shirt, stockedShop } from '#test/fixtures/shop.ts'
import type { Handle } from '#util/ids.ts'

describe('product administration', () => {
  test('requires staff: 401 without a token, 403 for a shopper', async () => {
    const { app } = await stockedShop()
    const none = await fetchFrom(app, '/api/admin/products')
    expect(none.status).toBe(401)
    expect(none.headers.get('www-authenticate')).toBe('Bearer realm="souk"')
    expect((await fetchFrom(app, '/api/admin/products', { token: 'wrong' })).status).toBe(401)
    expect(
      (await fetchFrom(app, '/api/admin/products', { headers: { authorization: 'Basic eA==' } })).status,
    ).toBe(401)
    const session = await fetchFrom(app, '/api/guests', { method: 'POST' })
    const shopper = await fetchFrom(app, '/api/admin/products', { token: String(session.json['token']) })
    expect(shopper.status).toBe(403)
    expect(shopper.json['type']).toBe('/problems/forbidden')
    const cookie = (session.headers.get('set-cookie') ?? '').split(';')[0] ?? ''
    expect((await fetchFrom(app, '/api/admin/products', { headers: { cookie } })).status).toBe(403)
  })

  test('lists drafts and filters by status', async () => {
    const { app } = await stockedShop()
    const all = await fetchFrom(app, '/api/admin/products', { headers: asAdmin })
    expect(all.json['total']).toBe(3)
    const drafts = await fetchFrom(app, '/api/admin/products?status=draft', { headers: asAdmin })
    expect(drafts.json['items']?.map((product) => product['handle'])).toEqual(['secret'])
    expect((await fetchFrom(app, '/api/admin/products?status=sold', { headers: asAdmin })).status).toBe(400)
    expect((await fetchFrom(app, '/api/admin/products/secret', { headers: asAdmin })).status).toBe(200)
  })

  test('the response to a change shows that change’s result, even if the product is updated or deleted right afterward', async () => {
    const { app } = await stockedShop()
    const { catalog } = app.node
    const change = catalog.change.bind(catalog)
    const put = async (title: string) => {
      const json = { ...lamp, title }
      return await fetchFrom(app, '/api/admin/products/lamp', { method: 'PUT', headers: asAdmin, json })
    }
    const thenBy = (next: ProductChange): void => {
      catalog.change = async (...given) => {
        const result = await change(...given)
        await change([next], 'another')
        return result
      }
    }
    thenBy({ op: 'merge', handle: 'lamp' as Handle, fields: { title: 'Theirs' } })
    const first = await put('Mine')
    expect(first.status).toBe(200)
    expect(first.json['title']).toBe('Mine')
    expect(first.headers.get('etag')).toBe('"4"')
    expect(first.headers.get('cache-control')).toBe('no-cache')
    thenBy({ op: 'delete', handle: 'lamp' as Handle })
    const second = await put('Mine again')
    expect(second.status).toBe(200)
    expect(second.json['title']).toBe('Mine again')
    catalog.productAt = () => null
    expect((await put('Mine, long ago')).status).toBe(504)
  })

  test('PUT creates with defaults and replaces, honoring If-Match and If-None-Match', async () => {
    const { app } = await stockedShop()
    const put = async (headers: { [name: string]: string }, json: unknown = lamp) =>
      await fetchFrom(app, '/api/admin/products/lamp', {
        method: 'PUT',
        headers: { ...asAdmin, ...headers },
        json,
      })
    const made = await fetchFrom(app, '/api/admin/products/lamp', { headers: asAdmin })
    expect(made.json).toMatchObject({
      vendor: '',
      tags: [],
      status: 'active',
      variants: [{ title: 'Default Title' }],
    })
    expect((await put({ 'if-match': '"1"' })).status).toBe(412)
    expect((await put({ 'if-match': 'W/"1"' })).status).toBe(412)
    expect((await put({ 'if-match': '"abc"' })).status).toBe(412)
    expect((await put({ 'if-match': 'abc' })).status).toBe(400)
    expect((await put({ 'if-none-match': '*' })).json['type']).toBe('/problems/precondition-failed')
    const changed = await put({ 'if-match': '"9", "2-zstd"' }, { ...lamp, title: 'Old Lamp' })
    expect(changed.status).toBe(200)
    expect(changed.json['title']).toBe('Old Lamp')
    expect(changed.headers.get('etag')).toBe('"4"')
    expect((await put({ 'if-match': '*' }, changed.json)).status).toBe(200)
    expect((await put({}, { ...lamp, handle: 'other' })).status).toBe(400)
  })

  test('PATCH merges (RFC 7396)', async () => {
    const { app } = await stockedShop()
    const patch = async (json: unknown, handle = 'shirt', type = 'application/merge-patch+json') =>
      await fetchFrom(app, `/api/admin/products/${handle}`, {
        method: 'PATCH',
        headers: asAdmin,
        type,
        body: JSON.stringify(json),
      })
    const changed = await patch({ vendor: null, tags: ['new'] })
    expect(changed.json).toMatchObject({
      vendor: '',
      tags: ['new'],
      title: 'Linen Shirt',
      category: 'textiles',
    })
    expect(changed.json['variants']).toHaveLength(2)
    const fewer = await patch(
      { variants: [{ ...shirt.variants[0], price: { amount: 100, currency: 'USD' } }] },
      'shirt',
      'application/json',
    )
    expect(fewer.json['variants']).toMatchObject([{ sku: 'SHIRT-S', price: { amount: 100 } }])
    expect((await patch({ title: null })).status).toBe(400)
    expect((await patch({ variants: [] })).status).toBe(400)
    expect((await patch({ title: 'x' }, 'nothing')).json['type']).toBe('/problems/not-found')
    expect((await patch({ title: 'x' }, 'shirt', 'text/plain')).status).toBe(415)
  })

  test('DELETE returns 204 the first time, and 404 after that', async () => {
    const { app } = await stockedShop()
    const gone = async () =>
      await fetchFrom(app, '/api/admin/products/lamp', { method: 'DELETE', headers: asAdmin })
    expect((await gone()).status).toBe(204)
    expect((await gone()).status).toBe(404)
  })

  test('reports validation errors', async () => {
    const { app } = await stockedShop()
    const put = async (json: unknown) =>
      await fetchFrom(app, '/api/admin/products/x', { method: 'PUT', headers: asAdmin, json })
    const wrong = await put({ title: '', variants: [{ sku: 'A', price: { amount: -1, currency: 'USD' } }] })
    expect(wrong.json['errors']).toMatchObject([{ path: 'title' }, { path: 'variants.0.price.amount' }])
    expect(
      (await put({ ...lamp, variants: [{ sku: 'A', price: { amount: 1, currency: 'EUR' } }] })).status,
    ).toBe(400)
    const { variants } = (await fetchFrom(app, '/api/products/lamp')).json
    expect((await put({ ...lamp, variants })).json).toMatchObject({
      type: '/problems/conflict',
      detail: `variant id ${variants?.[0]?.['id']} belongs to product lamp`,
    })
    expect((await put({ ...lamp, tags: ['a,b'] })).status).toBe(400)
  })

  test('a repeated idempotency key returns the first result', async () => {
    const { app } = await stockedShop()
    const options = { method: 'DELETE', headers: { ...asAdmin, 'idempotency-key': 'k1' } }
    expect((await fetchFrom(app, '/api/admin/products/lamp', options)).status).toBe(204)
    expect((await fetchFrom(app, '/api/admin/products/lamp', options)).status).toBe(204)
    expect(app.node.catalog.version()).toBe(4)
  })
})
