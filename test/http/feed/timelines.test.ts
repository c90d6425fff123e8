/** What clients have kept from another timeline of the shop is recognized over HTTP: cursors, revisions and entity tags. */
import { expect, test } from 'vitest'
import type { ClusterId } from '../../../node/kit/ids.ts'
import { forkTimeline } from '../../../node/state/fork.ts'
import { asAdmin, ask, guest, stockedShop } from '../../worlds/shop.ts'
import type { Door, Json } from '../../worlds/shop.ts'

const get = (door: Door, path: string, headers = {}) =>
  ask(door, path, { headers: { ...asAdmin, ...headers } })

async function order(door: Door): Promise<Json> {
  const { token } = await guest(door)
  await ask(door, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
  const headers = { 'idempotency-key': 'key' }
  return (await ask(door, '/api/orders', { token, headers, json: { hash: '*' } })).json
}

/** Changes the rows of the only node as a restore does. */
function fork({ host }: Door): void {
  const [id, parent] = ['7', '1'].map((digit) => digit.repeat(32)) as [ClusterId, ClusterId]
  host.stores.shop.transaction((tables) => forkTimeline(tables, { id, parent, members: [] }))
}

test('a reader with a lost event learns where to continue, on a page and on a stream', async () => {
  const { door } = await stockedShop()
  const kept = String((await get(door, '/api/admin/events?after=latest')).json['next'])
  const lost = String(Number(kept) + 1)
  fork(door)
  const stream = { accept: 'text/event-stream', 'last-event-id': lost }
  const refusal = { type: '/problems/other-timeline', status: 410, fork: kept, latest: expect.any(String) }
  expect((await get(door, `/api/admin/events?after=${lost}`)).json).toMatchObject(refusal)
  expect((await get(door, '/api/admin/events', stream)).json).toMatchObject(refusal)
  expect((await get(door, '/api/admin/events', { ...stream, 'last-event-id': 'x' })).status).toBe(400)
  const { json } = await get(door, `/api/admin/events?after=${kept}`)
  expect(json['items']).toMatchObject([{ type: 'shop.restored', data: { fork: kept } }])
})

test('an order’s entity tag and a cursor of the order list hold in one timeline only', async () => {
  const { door } = await stockedShop()
  const path = `/api/admin/orders/${(await order(door))['id']}`
  await order(door)
  const before = (await get(door, path)).headers.get('etag')
  const cursor = (await get(door, '/api/admin/orders?limit=1')).json['next']
  fork(door)
  expect((await get(door, `/api/admin/orders?limit=1&cursor=${cursor}`)).status).toBe(400)
  const cancel = async (tag: string | null): Promise<number> => {
    const headers = { ...asAdmin, 'if-match': String(tag) }
    return (await ask(door, path, { method: 'PATCH', headers, json: { status: 'cancelled' } })).status
  }
  expect(await cancel(before)).toBe(412)
  expect(await cancel((await get(door, path)).headers.get('etag'))).toBe(200)
})
