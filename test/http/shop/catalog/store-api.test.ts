import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom, lamp, shareStockedShop, stockedShop } from '#test/fixtures/shop.ts'

const getShop = shareStockedShop()

describe('the catalog', () => {
  test('lists the active products, with the total, the catalog version, and the Souk-Node and Souk-Catalog-Version headers', async () => {
    const { app } = getShop()
    const { status, json, headers } = await fetchFrom(app, '/api/products')
    expect(status).toBe(200)
    expect(json['items']?.map((product) => product['handle'])).toEqual(['lamp', 'shirt'])
    expect(json['total']).toBe(2)
    expect(json['next']).toBeNull()
    expect(json['catalogVersion']).toBe(3)
    expect(json['items']?.[1]).toMatchObject({
      title: 'Linen Shirt',
      tags: ['linen', 'summer'],
      status: 'active',
    })
    expect(headers.get('souk-node')).toBe('n1')
    expect(headers.get('souk-catalog-version')).toBe('3')
  })

  test('filters, sorts and paginates', async () => {
    const { app } = getShop()
    const handles = async (query: string) => {
      const { json } = await fetchFrom(app, `/api/products?${query}`)
      return json['items']?.map((product) => product['handle'])
    }
    expect(await handles('q=linen')).toEqual(['shirt'])
    expect(await handles('category=lamps')).toEqual(['lamp'])
    expect(await handles('tag=summer&vendor=Loom%20Street')).toEqual(['shirt'])
    expect(await handles('sort=price')).toEqual(['shirt', 'lamp'])
    expect(await handles('sort=-price')).toEqual(['lamp', 'shirt'])
    expect(await handles('sort=newest')).toEqual(['lamp', 'shirt'])
    const { amount } = (lamp.variants[0] as { price: { amount: number } }).price
    expect(await handles(`minPrice=${amount}`)).toEqual(['lamp'])
    expect(await handles(`maxPrice=${amount - 1}`)).toEqual(['shirt'])
    expect(await handles(`minPrice=${amount}&maxPrice=${amount}&q=lamp`)).toEqual(['lamp'])
    const first = await fetchFrom(app, '/api/products?limit=1')
    expect(first.json['items']).toHaveLength(1)
    expect(await handles(`limit=1&cursor=${String(first.json['next'])}`)).toEqual(['shirt'])
  })

  test('a list shows that a variant has sold out, although another list had its product before', async () => {
    const { app } = await stockedShop()
    const readAvailable = async (query: string) => {
      const { text } = await fetchFrom(app, `/api/products?category=lamps${query}`)
      const { items } = JSON.parse(text) as { items: { variants: { available: boolean }[] }[] }
      return items.map(({ variants }) => variants[0]!.available)
    }
    const queries = ['', '&sort=price']
    for (const query of queries) expect(await readAvailable(query)).toEqual([true])
    const changes = [{ sku: lamp.variants[0]!.sku, quantity: 0, expectedQuantity: '*' }]
    await fetchFrom(app, '/api/admin/stock', { method: 'POST', headers: asAdmin, json: { changes } })
    for (const query of queries.toReversed()) expect(await readAvailable(query)).toEqual([false])
  })

  test('returns facets on request', async () => {
    const { app } = getShop()
    const { json } = await fetchFrom(app, '/api/products?facets=true&vendor=Loom%20Street')
    expect(json['facets']).toMatchObject({
      category: [{ count: 1 }],
      vendor: expect.arrayContaining([{ name: 'Loom Street', count: 1 }]) as unknown,
      tag: expect.arrayContaining([{ name: 'summer', count: 1 }]) as unknown,
      // The shirt has a variant in each band.
      price: { min: 4_900, max: 5_200, bands: [{ count: 1 }, { count: 1 }] },
    })
    expect((await fetchFrom(app, '/api/products')).json).not.toHaveProperty('facets')
    const without = await fetchFrom(app, '/api/products?facets=false')
    expect(without.status).toBe(200)
    expect('facets' in without.json).toBe(false)
    const drafts = await fetchFrom(app, '/api/admin/products?facets=true&status=draft', { headers: asAdmin })
    expect(drafts.json['facets']).toMatchObject({ price: { bands: [{ count: 1 }] } })
  })

  test.each([
    'minPrice=-1',
    'maxPrice=1.5',
    'maxPrice=99999999999',
    'facets=maybe',
    'limit=0',
    'limit=201',
    'limit=1.5',
    'limit=x',
    'limit=',
    'sort=cheap',
    'cursor=nonsense',
    'q=%00',
  ])('rejects the invalid query %s with status 400', async (query) => {
    const { app } = getShop()
    const { status, json, headers } = await fetchFrom(app, `/api/products?${query}`)
    expect(status).toBe(400)
    expect(json).toMatchObject({ type: '/problems/invalid-request', status: 400 })
    expect(headers.get('content-type')).toBe('application/problem+json')
  })

  test('returns a product with its ETag, and 304 if it is unchanged', async () => {
    const { app } = getShop()
    const { status, headers, json } = await fetchFrom(app, '/api/products/shirt')
    expect(status).toBe(200)
    expect(headers.get('etag')).toBe('"1"')
    expect(json).toMatchObject({
      handle: 'shirt',
      catalogVersion: 1,
      variants: [{ title: 'S' }, { title: 'M' }],
    })
    const again = await fetchFrom(app, '/api/products/shirt', { headers: { 'if-none-match': '"1"' } })
    expect(again.status).toBe(304)
    expect(again.text).toBe('')
    expect(again.headers.get('souk-node')).toBe('n1')
  })

  test('hides draft products, even if a variant has an option named "status" with the value "active"', async () => {
    const { app } = await stockedShop()
    const variants = [{ sku: 'X', options: { status: 'active' }, price: { amount: 1, currency: 'USD' } }]
    const json = { title: 'Trick', status: 'draft', variants }
    await fetchFrom(app, '/api/admin/products/trick', { method: 'PUT', headers: asAdmin, json })
    const open = { title: 'Open', variants: [{ ...variants[0], sku: 'Y', options: { status: 'draft' } }] }
    await fetchFrom(app, '/api/admin/products/open', { method: 'PUT', headers: asAdmin, json: open })
    for (const handle of ['secret', 'trick', 'nothing', 'a%20b', '%00'])
      expect((await fetchFrom(app, `/api/products/${handle}`)).status).toBe(404)
    expect((await fetchFrom(app, '/api/products/open')).status).toBe(200)
  })

  test('lists categories with their product counts', async () => {
    const { app } = getShop()
    const { json } = await fetchFrom(app, '/api/categories')
    expect(json).toEqual({
      items: [
        { name: 'lamps', count: 1 },
        { name: 'textiles', count: 1 },
      ],
    })
  })

  test('responds to HEAD with the catalog version and no body', async () => {
    const { app } = getShop()
    const head = await fetchFrom(app, '/api/products', { method: 'HEAD' })
    expect(head.status).toBe(200)
    expect(head.text).toBe('')
    expect(head.headers.get('souk-catalog-version')).toBe('3')
  })

  test('serves at least the requested catalog version, or fails with `behind`', async () => {
    const { app } = await stockedShop()
    const at = async (version: string) =>
      await fetchFrom(app, '/api/products', { headers: { 'souk-catalog-version': version } })
    expect((await at('3')).status).toBe(200)
    const behind = await at('4')
    expect(behind.status).toBe(503)
    expect(behind.json['type']).toBe('/problems/behind')
    expect(behind.headers.get('retry-after')).toBe('1')
    for (const absurd of ['9'.repeat(14), '9'.repeat(40)])
      expect((await at(absurd)).json['type']).toBe('/problems/behind')
    for (const wrong of ['x', '-1', '1.5']) expect((await at(wrong)).status).toBe(400)
  })
})
