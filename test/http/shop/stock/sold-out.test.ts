/** Sold-out variants in the product API and on the storefront. */

import { expect, test } from 'vitest'
import { listenLocally } from '#test/fixtures/listen.ts'
import { asAdmin, fetchFrom, shirt, stockedShop, type TestNode } from '#test/fixtures/shop.ts'

async function setStock(app: TestNode, sku: string, quantity: number): Promise<void> {
  const json = { quantity, expectedQuantity: '*' }
  expect(
    (await fetchFrom(app, `/api/admin/stock/${sku}`, { method: 'PATCH', headers: asAdmin, json })).status,
  ).toBe(200)
}

const listAvailable = (text: string): string =>
  [...text.matchAll(/"available":(\w+)/g)].map(([, value]) => value).join()

test('a variant’s `available` follows its stock in cached responses, ETags and the event feed', async () => {
  const { app } = await stockedShop()
  const { port } = await listenLocally(app.app)
  const get = (path: string, headers = {}) => fetch(`http://127.0.0.1:${port}/api/${path}`, { headers })
  const etags = []
  for (const [quantity, expected] of [
    [1, 'true,true'],
    [0, 'false,true'],
    [2, 'true,true'],
  ] as const) {
    await setStock(app, 'SHIRT-S', quantity)
    // The third request is a cache hit.
    for (let count = 0; count < 3; count += 1)
      for (const path of ['products/shirt', 'products?q=linen'])
        expect(listAvailable(await (await get(path)).text())).toBe(expected)
    for (const path of ['products/shirt', 'products?q=linen', 'events?after=oldest&types=product&limit=1'])
      expect(listAvailable((await fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin })).text)).toBe(
        expected,
      )
    const etag = (await get('products/shirt')).headers.get('etag')
    const statuses = [etags.at(-1) ?? '"0"', etag].map(
      async (tag) => (await get('products/shirt', { 'if-none-match': tag })).status,
    )
    expect(await Promise.all(statuses)).toEqual([200, 304])
    etags.push(etag)
  }
})

test('a product can be PUT back with its ETag after a variant has sold out, even if its texts look like JSON', async () => {
  const { app } = await stockedShop()
  const path = '/api/admin/products/shirt'
  const odd = { title: '\\","options":{', options: { id: 'a', sku: 'b', title: 'c', options: '{' } }
  const variants = shirt.variants.map((variant, at) => ({ ...variant, ...odd, id: `"\\${at}` }))
  const created = await fetchFrom(app, path, {
    method: 'PUT',
    headers: asAdmin,
    json: { ...shirt, variants },
  })
  expect(created.json['variants']).toMatchObject([0, 1].map(() => ({ ...odd, available: true })))
  await setStock(app, 'SHIRT-M', 0)
  const { json, headers } = await fetchFrom(app, path, { headers: asAdmin })
  expect(json['variants']).toMatchObject([
    { ...odd, available: true },
    { ...odd, available: false },
  ])
  await setStock(app, 'SHIRT-S', 0)
  const back = await fetchFrom(app, path, {
    method: 'PUT',
    headers: { ...asAdmin, 'if-match': headers.get('etag')! },
    json,
  })
  expect(back.json['catalogVersion']).toEqual(json['catalogVersion'])
  expect(listAvailable(back.text)).toBe('false,false')
  expect((await fetchFrom(app, '/api/suggestions?q=linen')).json['products']).toMatchObject([
    { available: false },
  ])
})

test('the product page preselects a variant that is in stock, and pages mark what is sold out', async () => {
  const { app } = await stockedShop()
  const get = async (path: string) => (await fetchFrom(app, path)).text.replace(/\s+/g, ' ')
  await setStock(app, 'SHIRT-S', 0)
  const page = await get('/products/shirt')
  expect(page).toMatch(
    /<span ?>S <small[^>]*>Sold out<\/small>.*value="M" checked.*<button id="add" ?> ?Add to cart/,
  )
  expect(page.match(/schema.org\/\w+Stock/g)).toEqual(['schema.org/OutOfStock', 'schema.org/InStock'])
  const type = 'application/x-www-form-urlencoded'
  const posted = await fetchFrom(app, '/cart/items', {
    type,
    body: 'product=shirt&option1=S&quantity=1&key=k',
  })
  expect(await get(posted.headers.get('location')!)).toMatch(
    /value="S" checked.*<button id="add" disabled ?> ?Sold out/,
  )
  expect(await get('/')).not.toContain('Sold out')
  await setStock(app, 'SHIRT-M', 0)
  expect((await get('/')).match(/Sold out/g)).toHaveLength(1)
})
