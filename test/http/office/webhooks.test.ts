/** Webhooks over HTTP, and in the back office. */
import { expect, test, vi } from 'vitest'
import { WebhookReceiver } from '../../sim/clients/webhook-receiver.ts'
import { asAdmin, ask, guest, stockedShop } from '../../worlds/shop.ts'
import type { Answered, Ask, Door, Shop } from '../../worlds/shop.ts'
import { Clerk } from './clerk.ts'

const path = '/api/admin/webhooks'
const call = (door: Door, address: string, options: Ask = {}): Promise<Answered> =>
  ask(door, `${path}${address}`, { headers: asAdmin, ...options })

function receiverOf({ cluster }: Shop): WebhookReceiver {
  return new WebhookReceiver(cluster, cluster.random.fork('receiver'))
}

async function order(door: Door): Promise<string> {
  const { token } = await guest(door)
  await ask(door, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
  const headers = { 'idempotency-key': token.slice(-20) }
  return String((await ask(door, '/api/orders', { token, headers, json: { hash: '*' } })).json['id'])
}

test('a webhook is made, tested, changed, replayed and deleted, at any node', async () => {
  const shop = await stockedShop({ nodes: 3 })
  const [one, other] = shop.doors as [Door, Door]
  const receiver = receiverOf(shop)
  const wish = { url: receiver.url, events: ['order'] }
  const made = await call(one, '/books', { method: 'PUT', json: wish })
  expect([made.status, made.json]).toMatchObject([201, { name: 'books', enabled: true, ...wish }])
  expect(String(made.json['secret'])).toMatch(/^whsec_.{40,}$/)
  const tested = await call(other, '/books/test', { method: 'POST' })
  expect(tested.json).toMatchObject({ event: null, type: 'webhook.test', status: 200, answer: 'thanks' })
  const id = await order(one)
  const seen = await vi.waitFor(async () => {
    const found = await call(other, '/books')
    expect(found.json['deliveries']).toHaveLength(2)
    return found
  }, 10_000)
  expect(seen.text).not.toContain('whsec_')
  expect(seen.json['state']).toMatchObject({ givenUp: [], failingSince: null })
  const sent = seen.json['deliveries']?.map(({ type, subject }) => `${type as string} ${subject as string}`)
  expect(sent?.toSorted()).toEqual([`order.placed ${id}`, 'webhook.test books'])
  const again = await call(other, '/books', { method: 'PUT', json: { ...wish, enabled: false } })
  expect([again.status, again.json]).toMatchObject([200, { enabled: false }])
  expect(again.json['secret']).toBeUndefined()
  expect((await call(one, '/books/replay', { json: { after: 'oldest' } })).status).toBe(204)
  const renewed = await call(one, '/books/secret', { method: 'POST' })
  expect(String(renewed.json['secret'])).toMatch(/^whsec_.{40,}$/)
  expect(renewed.json['secret']).not.toBe(made.json['secret'])
  expect((await call(one, '/books', { method: 'DELETE' })).status).toBe(204)
  expect((await call(one, '')).json['items']).toEqual([])
  expect((await call(one, '/books')).status).toBe(404)
  // Every object has something of this name.
  expect((await call(one, '/constructor')).status).toBe(404)
  expect((await call(one, '/constructor', { method: 'PUT', json: wish })).status).toBe(201)
})

test('what can be no webhook is refused, and changes nothing', async () => {
  const { door } = await stockedShop()
  const url = 'https://example.com/'
  const wishes = [
    {},
    { url: 'ftp://example.com/' },
    { url: 'https://user:password@example.com/' },
    { url: 'books' },
    { url, events: ['orders'] },
  ]
  for (const json of wishes) expect((await call(door, '/books', { method: 'PUT', json })).status).toBe(400)
  expect((await call(door, '/Books', { method: 'PUT', json: { url } })).status).toBe(404)
  for (const action of ['secret', 'test'])
    expect((await call(door, `/books/${action}`, { method: 'POST' })).status).toBe(404)
  expect((await call(door, '/books/replay', { json: { after: 'yesterday' } })).status).toBe(400)
  expect((await ask(door, path)).status).toBe(401)
  expect((await call(door, '')).json['items']).toEqual([])
})

test('the first page says when a webhook was switched off, and not when an operator did it', async () => {
  const shop = await stockedShop()
  const receiver = receiverOf(shop)
  receiver.answers = () => 410
  const clerk = await Clerk.at(shop.door)
  await call(shop.door, '/books', { method: 'PUT', json: { url: receiver.url } })
  await call(shop.door, '/mail', { method: 'PUT', json: { url: receiver.url, enabled: false } })
  await order(shop.door)
  await vi.waitFor(async () => {
    const { text } = await clerk.get('/admin')
    expect(text).toMatch(/The webhook books was\s+switched off/)
    expect(text).not.toContain('The webhook mail')
  }, 10_000)
})

test('an operator makes a webhook in the back office, and sees what it answered', async () => {
  const shop = await stockedShop()
  const { door } = shop
  const receiver = receiverOf(shop)
  const clerk = await Clerk.at(door)
  const page = '/admin/webhooks'
  expect((await clerk.get(page)).text).toContain('New webhook')
  const wrong = await clerk.post(page, { name: 'Books!', url: receiver.url })
  expect([wrong.status, wrong.text]).toEqual([400, expect.stringContaining('small letters')])
  const form = {
    name: 'books',
    url: receiver.url,
    'event.order': 'on',
    'event.account': 'on',
    'event.account.password-forgotten': 'on',
    key: 'form-1',
  }
  const secretIn = ({ text }: Answered): string => /whsec_[^<"]+/.exec(text)?.[0] ?? ''
  const made = await clerk.post(page, form)
  expect(secretIn(made)).toMatch(/^whsec_.{40,}$/)
  // Its answer was lost.
  expect(secretIn(await clerk.post(page, form))).toBe(secretIn(made))
  expect((await call(door, '/books')).json['events']).toEqual([
    'order',
    'account',
    // It brings links that open accounts, but only when it is named.
    'account.password-forgotten',
  ])
  const taken = await clerk.post(page, { ...form, url: 'https://other.example/', key: 'form-2' })
  expect([taken.status, taken.text]).toEqual([
    409,
    expect.stringContaining('There is a webhook books already.'),
  ])
  expect(taken.text).toContain('value="form-2"')
  expect((await call(door, '/books')).json['url']).toBe(receiver.url)
  const typed = { url: 'https://books.example/#typed', 'event.product.updated': 'on' }
  const refused = await clerk.post(`${page}/books`, typed)
  expect([refused.status, refused.text]).toEqual([400, expect.stringContaining(`value="${typed.url}"`)])
  expect(refused.text).toMatch(/name="event.product.updated" checked/)
  receiver.answers = () => 500
  const done = await clerk.post(`${page}/books/test`, {})
  const shown = await clerk.get(String(done.headers.get('location')))
  expect(shown.text).toMatch(/A test was sent[^]*a test[^]*500[^]*thanks/)
  expect((await clerk.post(`${page}/books/replay`, { after: 'x' })).status).toBe(400)
  expect((await clerk.post(`${page}/books/replay`, { after: 'latest' })).status).toBe(303)
  // A browser sends a form again when its answer was lost.
  for (let times = 0; times < 2; times += 1) await clerk.post(`${page}/books/off`, {})
  expect((await clerk.get(page)).text).toMatch(/books[^]*off/)
  await clerk.post(`${page}/books/delete`, {})
  expect((await clerk.get(`${page}/books`)).status).toBe(404)
})

test('a URL that delivery would refuse is not saved, and its webhook can still be switched off', async () => {
  const { door, cluster } = await stockedShop()
  const url = 'https://inside.example/'
  await call(door, '/old', { method: 'PUT', json: { url } })
  cluster.network.refusedUrls.set(url, 'it has a private address')
  const refused = await call(door, '/new', { method: 'PUT', json: { url } })
  expect(refused.json).toMatchObject({ status: 400, errors: [{ path: 'url' }] })
  const page = await (await Clerk.at(door)).post('/admin/webhooks', { name: 'new', url, key: 'k' })
  expect([page.status, page.text]).toEqual([400, expect.stringContaining('it has a private address')])
  expect((await call(door, '/new')).status).toBe(404)
  expect((await call(door, '/old', { method: 'PUT', json: { url, enabled: false } })).status).toBe(200)
})
