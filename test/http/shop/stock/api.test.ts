/** The admin API for stock. */

import { expect, test, vi } from 'vitest'
import { asAdmin, fetchFrom, lamp, startShop, stockedShop, type TestNode } from '#test/fixtures/shop.ts'

const get = (app: TestNode, path: string) => fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin })

function send(app: TestNode, name: string, json: object, key?: string) {
  const headers = { ...asAdmin, ...(key === undefined ? {} : { 'idempotency-key': key }) }
  return name === ''
    ? fetchFrom(app, '/api/admin/stock', { headers, json })
    : fetchFrom(app, `/api/admin/stock/${name}`, { method: 'PATCH', headers, json })
}

const put = (app: TestNode, handle: string, json: object) =>
  fetchFrom(app, `/api/admin/products/${handle}`, { method: 'PUT', headers: asAdmin, json })

test('a node that is cut off from the cluster returns 503, not 404, for a variant that it does not know', async () => {
  const { cluster, apps } = await startShop({ nodes: 3 })
  const [first, , last] = apps as [TestNode, TestNode, TestNode]
  await vi.waitUntil(() => cluster.voters().length === 3, 10_000)
  cluster.isolate(cluster.host('n3'))
  await put(first, 'lamp', lamp)
  const change = { quantity: 3, expectedQuantity: '*' }
  expect((await send(last, 'LAMP', change)).status).toBe(503)
  expect((await send(first, 'VASE', change)).status).toBe(404)
})

test('setting a quantity requires the current one as `expectedQuantity`, or `*` to overwrite any', async () => {
  const { app } = await stockedShop()
  const { json: first } = await get(app, 'stock/LAMP')
  expect(first).toMatchObject({
    sku: 'LAMP',
    handle: 'lamp',
    tracked: false,
    quantity: null,
    available: true,
  })
  expect((await send(app, 'LAMP', { quantity: 3 })).json).toMatchObject({
    status: 400,
    errors: [{ path: 'expectedQuantity' }],
  })
  expect((await send(app, 'LAMP', { quantity: 3, expectedQuantity: null })).json).toMatchObject({
    tracked: true,
    quantity: 3,
  })
  expect(
    (await send(app, String(first['variant']), { quantity: 9, expectedQuantity: 4 })).json,
  ).toMatchObject({
    status: 412,
    conflicts: [{ variant: first['variant'], sku: 'LAMP', quantity: 3 }],
    errors: [{ path: 'expectedQuantity' }],
  })
  expect((await send(app, 'LAMP', { quantity: 0, expectedQuantity: '*' })).json).toMatchObject({
    available: false,
  })
  expect((await send(app, 'LAMP', { allowsOversell: true })).json).toMatchObject({
    quantity: 0,
    available: true,
  })
  expect((await send(app, 'LAMP', { tracked: false })).json).toEqual(first)
  const { json } = await get(app, 'events?after=oldest&types=stock')
  expect(json['items']?.map((event) => event['type']).join(' ')).toBe(
    'stock.updated stock.updated stock.sold-out stock.updated stock.available stock.updated',
  )
  expect(json['items']?.[0]?.['data']).toEqual({ stock: { variant: first['variant'], now: first } })
})

test('a stock `delta` needs an idempotency key and a tracked variant, and is applied once per key', async () => {
  const { app } = await stockedShop()
  expect((await send(app, 'LAMP', { delta: -1 }, 'a')).json).toMatchObject({
    status: 412,
    errors: [{ path: 'tracked' }],
  })
  await send(app, 'LAMP', { tracked: true })
  expect((await send(app, 'LAMP', { delta: 5 })).json).toMatchObject({
    errors: [{ path: 'Idempotency-Key' }],
  })
  const quantities = []
  for (const key of ['b', 'c', 'b'])
    quantities.push((await send(app, 'LAMP', { delta: 5 }, key)).json['quantity'])
  expect([...quantities, (await get(app, 'stock/LAMP')).json['quantity']]).toEqual([5, 10, 5, 10])
  expect((await send(app, 'LAMP', { delta: 1e9 }, 'd')).status).toBe(409)
})

test('a batch changes all of its variants or none, and names the change at fault', async () => {
  const { app } = await stockedShop()
  await put(app, 'twin', lamp)
  const good = { sku: 'SHIRT-S', quantity: 4, expectedQuantity: null }
  for (const [bad, status, path] of [
    [{ sku: 'SHIRT-M', quantity: 1, expectedQuantity: 2 }, 412, 'changes.1.tracked'],
    [{ sku: 'NONE', tracked: true }, 404, 'changes.1.sku'],
    [{ variant: 'none', tracked: true }, 404, 'changes.1.variant'],
    [{ sku: 'LAMP', tracked: true }, 409, 'changes.1.sku'],
    [good, 400, 'changes.1.variant'],
    [{ sku: 'SHIRT-M', tracked: false, allowsOversell: true }, 400, 'changes.1.tracked'],
    [{ sku: 'SHIRT-M' }, 400, 'changes.1.quantity'],
  ] as const)
    expect((await send(app, '', { changes: [good, bad] })).json).toMatchObject({ status, errors: [{ path }] })
  const { json } = await send(app, '', { changes: [good, { sku: 'SHIRT-M', tracked: true }] })
  expect(json).toMatchObject({ items: [{ quantity: 4 }, { quantity: 0 }] })
})

test('every filter of the stock list returns each matching variant exactly once, with any page size', async () => {
  const { app } = await stockedShop()
  const set = (sku: string, quantity: number) => ({ sku, quantity, expectedQuantity: null })
  await send(app, '', { changes: [set('SHIRT-S', 0), set('SHIRT-M', 5), set('LAMP', 6)] })
  for (const [query, skus] of Object.entries({
    '': 'LAMP SHIRT-S SHIRT-M SECRET',
    'state=tracked': 'SHIRT-S SHIRT-M LAMP',
    'state=low': 'SHIRT-S SHIRT-M',
    'state=sold-out': 'SHIRT-S',
    'state=untracked': 'SECRET',
    'q=linen': 'SHIRT-S SHIRT-M',
    'q=linen&state=sold-out': 'SHIRT-S',
    'handle=shirt&state=low': 'SHIRT-S SHIRT-M',
    'sku=SHIRT-M': 'SHIRT-M',
    'handle=none': '',
  }))
    for (const limit of [1, 2, 200]) {
      const found = []
      for (let cursor = ''; ;) {
        const { json } = await get(app, `stock?limit=${limit}&${query}${cursor}`)
        found.push(...json['items']!.map((item) => item['sku']))
        if (json['next'] === null) break
        cursor = `&cursor=${String(json['next'])}`
      }
      expect(found.join(' '), query).toEqual(skus)
    }
  expect((await get(app, 'stock?cursor=v.AA')).status).toBe(400)
})
