/** The event feed over HTTP: pagination, streaming and expired cursors. */

import { expect, test, vi } from 'vitest'
import { streamQueueSizeBytesMax } from '#http/core/routes/event-streams.ts'
import { asAdmin, fetchFrom, guest, stockedShop, type TestNode, type Json } from '#test/fixtures/shop.ts'

const path = '/api/admin/events'

async function order(app: TestNode, key: string): Promise<string> {
  const { token } = await guest(app)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
  const headers = { 'idempotency-key': key }
  return String((await fetchFrom(app, '/api/orders', { token, headers, json: { hash: '*' } })).json['number'])
}

const toOrderNumbers = (items: Json): string[] => items.map(({ data }) => String(data?.['order']?.['number']))

/** Reads a given number of server-sent events, then closes the stream. */
async function frames(
  app: TestNode,
  count: number,
  headers: { [name: string]: string },
  query = 'order',
): Promise<string[]> {
  const request = new Request(`${app.url}${path}?types=${query}`, {
    headers: { ...asAdmin, accept: 'text/event-stream', ...headers },
  })
  const { body } = await app.app.fetch(request, {})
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

test('a client of the event feed reads each order once, page by page, and resumes from its cursor', async () => {
  const { app } = await stockedShop()
  const start = (await fetchFrom(app, `${path}?after=latest`, { headers: asAdmin })).json
  expect(start).toMatchObject({ items: [], more: false })
  const placed = [await order(app, 'a'), await order(app, 'b'), await order(app, 'c')]
  const first = (await fetchFrom(app, `${path}?after=${start['next']}&limit=2`, { headers: asAdmin })).json
  expect(toOrderNumbers(first['items']!)).toEqual(placed.slice(0, 2))
  expect(first['more']).toBe(true)
  const rest = (await fetchFrom(app, `${path}?after=${first['next']}`, { headers: asAdmin })).json
  expect(toOrderNumbers(rest['items']!)).toEqual(placed.slice(2))
  expect(rest['more']).toBe(false)
  const products = await fetchFrom(app, `${path}?types=product`, { headers: asAdmin })
  expect(products.json['items']?.map(({ type, data }) => [type, data?.['product']?.['handle']])).toEqual([
    ['product.created', 'shirt'],
    ['product.created', 'lamp'],
    ['product.created', 'secret'],
  ])
})

test('a stream sends past and live events, and resumes after Last-Event-ID', async () => {
  const { app } = await stockedShop()
  const placed = [await order(app, 'a')]
  const both = frames(app, 2, {})
  placed.push(await order(app, 'b'))
  const got = await both
  expect(got.map((frame) => /"number":"(S-\d+)"/.exec(frame)?.[1])).toEqual(placed)
  const id = /^id: (\d+)$/m.exec(got[0]!)?.[1]
  const [next] = await frames(app, 1, { 'last-event-id': id! })
  expect(next).toBe(got[1])
})

test('a stream continues after a page that exceeds its queue limit', async () => {
  const { app } = await stockedShop()
  // Each event contains the product's current state.
  const changes = 5
  for (let change = 1; change <= changes; change += 1) {
    const json = { vendor: `Kiln ${change}`, description: 'x'.repeat(streamQueueSizeBytesMax / 4) }
    const changed = await fetchFrom(app, '/api/admin/products/lamp', {
      method: 'PATCH',
      headers: asAdmin,
      json,
    })
    expect(changed.status).toBe(200)
  }
  expect(await frames(app, changes, {}, 'product.updated&limit=4')).toHaveLength(changes)
})

test('a stream that is catching up yields to the event loop after each page, even if no event matches', async () => {
  const { app } = await stockedShop()
  await order(app, 'a')
  const read = app.node.feed.read.bind(app.node.feed)
  const hadTicked: boolean[] = []
  let hasTicked = true
  vi.spyOn(app.node.feed, 'read').mockImplementation(async (query) => {
    if (hadTicked.length === 10) return await read({ ...query, after: null })
    hadTicked.push(hasTicked)
    hasTicked = false
    setImmediate(() => (hasTicked = true))
    return { events: [], next: hadTicked.length, isEnd: false }
  })
  await frames(app, 1, {})
  expect(hadTicked).not.toContain(false)
})

test('an expired cursor gets an error with the export URLs from which the client can resynchronize', async () => {
  const { app } = await stockedShop()
  const credentials = { email: 'ada@example.test', password: 'correct horse' }
  expect((await fetchFrom(app, '/api/accounts', { json: credentials })).status).toBe(201)
  app.host.running.stores.shop.events.skipTo(3_000_000)
  const { status, json } = await fetchFrom(app, `${path}?after=0`, { headers: asAdmin })
  expect(status).toBe(410)
  expect(json['type']).toBe('/problems/too-old')
  expect(Object.keys(json['exports'] as object)).toEqual(['orders', 'accounts', 'products'])
  for (const address of Object.values(json['exports'] as object) as string[])
    expect((await fetchFrom(app, address, { headers: asAdmin })).status).toBe(200)
  const accounts = await fetchFrom(app, String(json['exports']?.['accounts']), { headers: asAdmin })
  expect(JSON.parse(accounts.text)).toEqual({
    id: expect.stringMatching(/^a/),
    email: 'ada@example.test',
    createdAt: expect.stringMatching(/Z$/),
  })
  const going = await fetchFrom(app, `${path}?after=${json['latest']}`, { headers: asAdmin })
  expect(going.json).toMatchObject({ items: [], more: false })
})

test('the feed needs staff credentials, and rejects an invalid cursor', async () => {
  const { app } = await stockedShop()
  expect((await fetchFrom(app, path)).status).toBe(401)
  expect((await fetchFrom(app, path, { token: (await guest(app)).token })).status).toBe(403)
  for (const query of ['after=yesterday', 'after=-1', 'limit=0', 'limit=1001', 'types=%22', 'types=orders'])
    expect((await fetchFrom(app, `${path}?${query}`, { headers: asAdmin })).status).toBe(400)
})
