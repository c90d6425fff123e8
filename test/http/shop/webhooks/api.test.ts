import { expect, test, vi } from 'vitest'
import {
  asAdmin,
  fetchFrom,
  guest,
  stockedShop,
  type TestResponse,
  type TestRequest,
  type TestNode,
  type TestShop,
} from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { WebhookReceiver } from '#test/sim/clients/webhook-receiver.ts'

const path = '/api/admin/webhooks'
const call = (app: TestNode, address: string, options: TestRequest = {}): Promise<TestResponse> =>
  fetchFrom(app, `${path}${address}`, { headers: asAdmin, ...options })

function createReceiver({ cluster }: TestShop): WebhookReceiver {
  return new WebhookReceiver(cluster, cluster.random.fork('receiver'))
}

async function order(app: TestNode): Promise<string> {
  const { token } = await guest(app)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
  const headers = { 'idempotency-key': token.slice(-20) }
  return String((await fetchFrom(app, '/api/orders', { token, headers, json: { hash: '*' } })).json['id'])
}

test('a webhook can be created, tested, updated, replayed and deleted on any node', async () => {
  const shop = await stockedShop({ nodes: 3 })
  const [one, other] = shop.apps as [TestNode, TestNode]
  const receiver = createReceiver(shop)
  const wish = { url: receiver.url, events: ['order'] }
  const made = await call(one, '/books', { method: 'PUT', json: wish })
  expect([made.status, made.json]).toMatchObject([201, { name: 'books', enabled: true, ...wish }])
  expect(String(made.json['secret'])).toMatch(/^whsec_.{40,}$/)
  // A node reads webhooks locally, and the other node gets the new one a moment after the response.
  await expect.poll(async () => (await call(other, '/books')).status).toBe(200)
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
  // `constructor` is inherited from Object.prototype, and must not be mistaken for a webhook.
  expect((await call(one, '/constructor')).status).toBe(404)
  expect((await call(one, '/constructor', { method: 'PUT', json: wish })).status).toBe(201)
})

test('an invalid webhook is rejected and changes nothing', async () => {
  const { app } = await stockedShop()
  const url = 'https://example.com/'
  const wishes = [
    {},
    { url: 'ftp://example.com/' },
    { url: 'https://user:password@example.com/' },
    { url: 'books' },
    { url, events: ['orders'] },
  ]
  for (const json of wishes) expect((await call(app, '/books', { method: 'PUT', json })).status).toBe(400)
  expect((await call(app, '/Books', { method: 'PUT', json: { url } })).status).toBe(404)
  for (const action of ['secret', 'test'])
    expect((await call(app, `/books/${action}`, { method: 'POST' })).status).toBe(404)
  expect((await call(app, '/books/replay', { json: { after: 'yesterday' } })).status).toBe(400)
  expect((await fetchFrom(app, path)).status).toBe(401)
  expect((await call(app, '')).json['items']).toEqual([])
})

test('the dashboard reports a webhook that was disabled automatically, but not one that an operator disabled', async () => {
  const shop = await stockedShop()
  const receiver = createReceiver(shop)
  receiver.statusFor = () => 410
  const clerk = await AdminClient.at(shop.app)
  await call(shop.app, '/books', { method: 'PUT', json: { url: receiver.url } })
  await call(shop.app, '/mail', { method: 'PUT', json: { url: receiver.url, enabled: false } })
  await order(shop.app)
  await vi.waitFor(async () => {
    const { text } = await clerk.get('/admin')
    expect(text).toMatch(/Webhook books was\s+disabled/)
    expect(text).not.toContain('Webhook mail')
  }, 10_000)
})

test('an operator creates a webhook in the admin UI and sees the receiver’s response', async () => {
  const shop = await stockedShop()
  const { app } = shop
  const receiver = createReceiver(shop)
  const clerk = await AdminClient.at(app)
  const page = '/admin/webhooks'
  expect((await clerk.get(page)).text).toContain('New webhook')
  const wrong = await clerk.post(page, { name: 'Books!', url: receiver.url })
  expect(wrong.status).toBe(400)
  expect(wrong.text).toEqual(expect.stringContaining('lowercase letters'))
  const form = {
    name: 'books',
    url: receiver.url,
    'event.order': 'on',
    'event.account': 'on',
    'event.account.password-forgotten': 'on',
    key: 'form-1',
  }
  const secretIn = ({ text }: TestResponse): string => /whsec_[^<"]+/.exec(text)?.[0] ?? ''
  const made = await clerk.post(page, form)
  expect(secretIn(made)).toMatch(/^whsec_.{40,}$/)
  // A retry after a lost response shows the same secret.
  expect(secretIn(await clerk.post(page, form))).toBe(secretIn(made))
  const rotate = async (key: string) => secretIn(await clerk.post(`${page}/books/secret`, { key }))
  const rotated = await rotate('rotation-1')
  expect(rotated).not.toBe(secretIn(made))
  expect(await rotate('rotation-1')).toBe(rotated)
  expect(await rotate('rotation-2')).not.toBe(rotated)
  expect(secretIn(await clerk.get(`${page}/books?done=secret`))).toBe('')
  expect((await call(app, '/books')).json['events']).toEqual([
    'order',
    'account',
    // Reset links are credentials, so they are delivered only if this type is listed explicitly.
    'account.password-forgotten',
  ])
  const taken = await clerk.post(page, { ...form, url: 'https://other.example/', key: 'form-2' })
  expect(taken.status).toBe(409)
  expect(taken.text).toEqual(expect.stringContaining('The webhook books already exists.'))
  expect(taken.text).toContain('value="form-2"')
  expect((await call(app, '/books')).json['url']).toBe(receiver.url)
  const typed = { url: 'https://books.example/#typed', 'event.product.updated': 'on' }
  const refused = await clerk.post(`${page}/books`, typed)
  expect(refused.status).toBe(400)
  expect(refused.text).toEqual(expect.stringContaining(`value="${typed.url}"`))
  expect(refused.text).toMatch(/name="event.product.updated" checked/)
  expect((await clerk.post(`${page}/books/replay`, { after: 'x' })).status).toBe(400)
  expect((await clerk.post(`${page}/books/replay`, { after: 'oldest' })).status).toBe(303)
  // A browser may resubmit a form after a lost response.
  for (let times = 0; times < 2; times += 1) await clerk.post(`${page}/books/off`, {})
  expect((await clerk.get(page)).text).toMatch(/books[^]*off/)
  await clerk.post(`${page}/books/delete`, {})
  expect((await clerk.get(`${page}/books`)).status).toBe(404)
})

test('the admin reports the outcome of a test event, and calls a webhook healthy only after a success', async () => {
  const shop = await stockedShop()
  const receiver = createReceiver(shop)
  const clerk = await AdminClient.at(shop.app)
  await call(shop.app, '/books', { method: 'PUT', json: { url: receiver.url, events: ['order'] } })
  const readList = async () => (await clerk.get('/admin/webhooks')).text
  const sendTest = () => clerk.post('/admin/webhooks/books/test', {})
  await expect.poll(readList).toContain('no recent deliveries')
  receiver.isDead = true
  expect((await sendTest()).text).toMatch(/The test failed: the endpoint did not respond[^]*>test failed</)
  expect(await readList()).toContain('>test failed<')
  receiver.isDead = false
  receiver.statusFor = () => 500
  expect((await sendTest()).text).toContain('responded with status 500')
  receiver.statusFor = () => 200
  const { text } = await clerk.get((await sendTest()).headers.get('location')!)
  expect(text).toMatch(/The endpoint accepted the test event[^]*>healthy</)
})

test('a failed delivery names its event and its order, and can be retried', async () => {
  const shop = await stockedShop()
  const receiver = createReceiver(shop)
  const clerk = await AdminClient.at(shop.app)
  await call(shop.app, '/books', { method: 'PUT', json: { url: receiver.url, events: ['order'] } })
  const page = '/admin/webhooks/books'
  receiver.statusFor = () => 500
  await order(shop.app)
  await expect.poll(async () => (await clerk.get(page)).text, { timeout: 10_000 }).toContain('>failing<')
  const { text } = await clerk.get(page)
  expect(text).toMatch(/Retry now[^]*order\.placed[^]*Order S-000001[^]*Event \d+/)
  const retry = async () => (await clerk.post(`${page}/retry`, {})).headers.get('location')
  expect(await retry()).toBe(`${page}?done=retried`)
  expect((await call(shop.app, '/books/retry', { method: 'POST' })).json).toEqual({ waiting: 1 })
  expect((await clerk.post(`${page}/skip`, {})).status).toBe(303)
  expect(await retry()).toBe(`${page}?done=idle`)
})

test('a webhook cannot be saved with a URL that delivery would reject, but an existing webhook with such a URL can be disabled', async () => {
  const { app, cluster } = await stockedShop()
  const url = 'https://inside.example/'
  await call(app, '/old', { method: 'PUT', json: { url } })
  cluster.network.refusedUrls.set(url, 'it has a private address')
  const refused = await call(app, '/new', { method: 'PUT', json: { url } })
  expect(refused.json).toMatchObject({ status: 400, errors: [{ path: 'url' }] })
  const page = await (await AdminClient.at(app)).post('/admin/webhooks', { name: 'new', url, key: 'k' })
  expect(page.status).toBe(400)
  expect(page.text).toEqual(expect.stringContaining('it has a private address'))
  expect((await call(app, '/new')).status).toBe(404)
  expect((await call(app, '/old', { method: 'PUT', json: { url, enabled: false } })).status).toBe(200)
})
