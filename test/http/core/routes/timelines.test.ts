/** Cursors, revisions and ETags from another timeline (before a restore) are detected over HTTP. */

import { expect, test } from 'vitest'
import { forkTimeline } from '#node/ops/backup/fork.ts'
import { asAdmin, fetchFrom, guest, stockedShop, type TestNode, type Json } from '#test/fixtures/shop.ts'
import type { ClusterId } from '#util/ids.ts'

const get = (app: TestNode, path: string, headers = {}) =>
  fetchFrom(app, path, { headers: { ...asAdmin, ...headers } })

async function order(app: TestNode): Promise<Json> {
  const { token } = await guest(app)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
  const headers = { 'idempotency-key': 'key' }
  return (await fetchFrom(app, '/api/orders', { token, headers, json: { hash: '*' } })).json
}

/** Forks the only node's timeline, as a restore does. */
function fork({ host }: TestNode): void {
  const [id, parent] = ['7', '1'].map((digit) => digit.repeat(32)) as [ClusterId, ClusterId]
  host.stores.shop.transaction((tables) => forkTimeline(tables, { id, parent, members: [] }))
}

test('an event cursor that a restore has made invalid gets 410 with the last surviving event, in both lists and streams', async () => {
  const { app } = await stockedShop()
  const kept = String((await get(app, '/api/admin/events?after=latest')).json['next'])
  const lost = String(Number(kept) + 1)
  fork(app)
  const stream = { accept: 'text/event-stream', 'last-event-id': lost }
  const refusal = { type: '/problems/other-timeline', status: 410, fork: kept, latest: expect.any(String) }
  expect((await get(app, `/api/admin/events?after=${lost}`)).json).toMatchObject(refusal)
  expect((await get(app, '/api/admin/events', stream)).json).toMatchObject(refusal)
  expect((await get(app, '/api/admin/events', { ...stream, 'last-event-id': 'x' })).status).toBe(400)
  const { json } = await get(app, `/api/admin/events?after=${kept}`)
  expect(json['items']).toMatchObject([{ type: 'shop.restored', data: { fork: kept } }])
})

test('an order’s ETag and a cursor of the order list become invalid after a restore', async () => {
  const { app } = await stockedShop()
  const path = `/api/admin/orders/${(await order(app))['id']}`
  await order(app)
  const before = (await get(app, path)).headers.get('etag')
  const cursor = (await get(app, '/api/admin/orders?limit=1')).json['next']
  fork(app)
  expect((await get(app, `/api/admin/orders?limit=1&cursor=${cursor}`)).status).toBe(400)
  const cancel = async (tag: string | null): Promise<number> => {
    const headers = { ...asAdmin, 'if-match': String(tag) }
    return (await fetchFrom(app, path, { method: 'PATCH', headers, json: { status: 'cancelled' } })).status
  }
  expect(await cancel(before)).toBe(412)
  expect(await cancel((await get(app, path)).headers.get('etag'))).toBe(200)
})
