/** The feed over HTTP: pages that a program goes on from, a stream, and what a reader is told that comes too late. */
import { expect, test } from 'vitest'
import { streamQueueSizeBytesMax } from '../../../http/kit/limits.ts'
import { asAdmin, ask, guest, stockedShop } from '../../worlds/shop.ts'
import type { Door, Json } from '../../worlds/shop.ts'

const path = '/api/admin/events'

async function order(door: Door, key: string): Promise<string> {
  const { token } = await guest(door)
  await ask(door, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
  const headers = { 'idempotency-key': key }
  return String((await ask(door, '/api/orders', { token, headers, json: { hash: '*' } })).json['number'])
}

const numbersOf = (items: Json): string[] => items.map(({ data }) => String(data?.['order']?.['number']))

/** Reads frames until there are so many, and ends the stream. */
async function frames(
  door: Door,
  count: number,
  headers: { [name: string]: string },
  query = 'order',
): Promise<string[]> {
  const request = new Request(`${door.url}${path}?types=${query}`, {
    headers: { ...asAdmin, accept: 'text/event-stream', ...headers },
  })
  const { body } = await door.door.fetch(request, {})
  let text = ''
  const whole = (): string[] =>
    text
      .split('\n\n')
      .slice(0, -1)
      .filter((frame) => !frame.startsWith(':'))
  for await (const chunk of body as ReadableStream<Uint8Array>) {
    text += Buffer.from(chunk).toString()
    if (whole().length >= count) break
  }
  return whole()
}

test('a program reads each order once, page by page, and goes on where it was', async () => {
  const { door } = await stockedShop()
  const start = (await ask(door, `${path}?after=latest`, { headers: asAdmin })).json
  expect(start).toMatchObject({ items: [], more: false })
  const placed = [await order(door, 'a'), await order(door, 'b'), await order(door, 'c')]
  const first = (await ask(door, `${path}?after=${start['next']}&limit=2`, { headers: asAdmin })).json
  expect([numbersOf(first['items']!), first['more']]).toEqual([placed.slice(0, 2), true])
  const rest = (await ask(door, `${path}?after=${first['next']}`, { headers: asAdmin })).json
  expect([numbersOf(rest['items']!), rest['more']]).toEqual([placed.slice(2), false])
  const products = await ask(door, `${path}?types=product`, { headers: asAdmin })
  expect(products.json['items']?.map(({ type, data }) => [type, data?.['product']?.['handle']])).toEqual([
    ['product.created', 'shirt'],
    ['product.created', 'lamp'],
    ['product.created', 'secret'],
  ])
})

test('a stream has what was before and what comes, and goes on after the last event that arrived', async () => {
  const { door } = await stockedShop()
  const placed = [await order(door, 'a')]
  const both = frames(door, 2, {})
  placed.push(await order(door, 'b'))
  const got = await both
  expect(got.map((frame) => /"number":"(S-\d+)"/.exec(frame)?.[1])).toEqual(placed)
  const id = /^id: (\d+)$/m.exec(got[0]!)?.[1]
  const [next] = await frames(door, 1, { 'last-event-id': id! })
  expect(next).toBe(got[1])
})

test('a stream goes on after a page that is larger than what may wait for a client', async () => {
  const { door } = await stockedShop()
  // Each event has the product as it is now.
  const changes = 5
  for (let change = 1; change <= changes; change += 1) {
    const json = { vendor: `Kiln ${change}`, description: 'x'.repeat(streamQueueSizeBytesMax / 4) }
    const changed = await ask(door, '/api/admin/products/lamp', { method: 'PATCH', headers: asAdmin, json })
    expect(changed.status).toBe(200)
  }
  expect(await frames(door, changes, {}, 'product.updated&limit=4')).toHaveLength(changes)
})

test('a reader that comes too late learns which exports to begin with', async () => {
  const { door } = await stockedShop()
  const credentials = { email: 'ada@example.test', password: 'correct horse' }
  expect((await ask(door, '/api/accounts', { json: credentials })).status).toBe(201)
  door.host.running.stores.shop.events.skipTo(3_000_000)
  const { status, json } = await ask(door, `${path}?after=0`, { headers: asAdmin })
  expect([status, json['type']]).toEqual([410, '/problems/too-old'])
  expect(Object.keys(json['exports'] as object)).toEqual(['orders', 'accounts', 'products'])
  for (const address of Object.values(json['exports'] as object) as string[])
    expect((await ask(door, address, { headers: asAdmin })).status).toBe(200)
  const accounts = await ask(door, String(json['exports']?.['accounts']), { headers: asAdmin })
  expect(JSON.parse(accounts.text)).toEqual({
    id: expect.stringMatching(/^a/),
    email: 'ada@example.test',
    createdAt: expect.stringMatching(/Z$/),
  })
  const going = await ask(door, `${path}?after=${json['latest']}`, { headers: asAdmin })
  expect(going.json).toMatchObject({ items: [], more: false })
})

test('it is for administrators, and refuses what is no place', async () => {
  const { door } = await stockedShop()
  expect((await ask(door, path)).status).toBe(401)
  expect((await ask(door, path, { token: (await guest(door)).token })).status).toBe(403)
  for (const query of ['after=yesterday', 'after=-1', 'limit=0', 'limit=1001', 'types=%22', 'types=orders'])
    expect((await ask(door, `${path}?${query}`, { headers: asAdmin })).status).toBe(400)
})
