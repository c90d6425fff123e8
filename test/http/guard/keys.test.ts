/** Keys of people and programs: who has one gets in at every node, and whoever lost it gets in nowhere. */
import { expect, test } from 'vitest'
import { asAdmin, ask, lamp, startShop, stockedShop } from '../../worlds/shop.ts'
import type { Answered, Ask, Door } from '../../worlds/shop.ts'
import { Clerk, order } from '../office/clerk.ts'

const keys = '/api/admin/keys'
const patience = { timeout: 10_000, interval: 20 }
const put = async (door: Door, name: string, json: unknown, more: Ask = {}): Promise<Answered> =>
  await ask(door, `${keys}/${name}`, { method: 'PUT', headers: asAdmin, json, ...more })
const keyOf = async (door: Door, name: string, role: string): Promise<string> =>
  String((await put(door, name, { role })).json['key'])

test('a key is shown once, and again to the same request whose answer was lost, at any node', async () => {
  const { doors } = await startShop({ nodes: 2 })
  const [one, other] = doors as [Door, Door]
  const again = { headers: { ...asAdmin, 'idempotency-key': 'mailer-1' } }
  const made = await put(one, 'mailer', { role: 'orders' }, again)
  expect([made.status, made.json]).toEqual([
    201,
    expect.objectContaining({ name: 'mailer', role: 'orders', by: 'admin', ends: null, lastUsedOn: null }),
  ])
  const repeated = await put(other, 'mailer', { role: 'orders' }, again)
  expect([repeated.status, repeated.json['key']]).toEqual([200, made.json['key']])
  // Somebody else who sets the same thing neither sees the key nor ends it.
  const set = await put(other, 'mailer', { role: 'reader' })
  expect([set.status, 'key' in set.json, set.json['role']]).toEqual([200, false, 'reader'])
  const list = await ask(one, keys, { headers: asAdmin })
  expect(list.json['items']).toMatchObject([{ name: 'mailer' }])
  expect(list.text).not.toContain(String(made.json['key']).slice(5))
  expect((await ask(one, '/api/admin/orders', { token: String(made.json['key']) })).status).toBe(200)
  // After it was revoked, the same request makes another key.
  await ask(one, `${keys}/mailer`, { method: 'DELETE', headers: asAdmin })
  const anew = await put(one, 'mailer', { role: 'orders' }, again)
  expect([anew.status, anew.json['key'] === made.json['key']]).toEqual([201, false])
})

test('a revoked key stops at once at the asked node, and soon at all, also in a stream that goes on', async () => {
  const { doors } = await stockedShop({ nodes: 3 })
  const [one, other] = doors as [Door, Door]
  const token = await keyOf(one, 'clerk', 'catalog')
  const statusAt = async (door: Door): Promise<number> =>
    (await ask(door, '/api/admin/products', { token })).status
  await expect.poll(() => statusAt(other), patience).toBe(200)
  const body = '{"handle":"lamp","vendor":"Atelier"}\n'
  const job = await ask(one, '/api/admin/import', {
    token,
    body,
    type: 'application/jsonl',
    headers: { prefer: 'respond-async' },
  })
  const stream = ask(one, `${String(job.headers.get('location'))}/events`, { token })
  expect((await ask(other, `${keys}/clerk`, { method: 'DELETE', headers: asAdmin })).status).toBe(204)
  expect(await statusAt(other)).toBe(401)
  await expect.poll(() => statusAt(one), patience).toBe(401)
  expect((await stream).text).toContain('event: progress')
})

test('a node that is cut off from the primary accepts no keys until it is back, but the administrator token', async () => {
  const { doors, cluster } = await startShop({ nodes: 3 })
  const [one, other] = doors as [Door, Door]
  const token = await keyOf(one, 'clerk', 'catalog')
  const status = async (): Promise<number> => (await ask(other, '/api/admin/products', { token })).status
  await expect.poll(status, patience).toBe(200)
  cluster.silence(other.host)
  await expect.poll(status, patience).toBe(503)
  expect((await ask(other, '/api/admin/products', { headers: asAdmin })).status).toBe(200)
  cluster.heal()
  await expect.poll(status, patience).toBe(200)
})

test('histories name the key, whatever its user says; the first use of a day is noted', async () => {
  const { door } = await stockedShop()
  const token = await keyOf(door, 'Ada%20L.', 'catalog')
  const headers = { 'souk-admin': 'Somebody' }
  await ask(door, '/api/admin/products/lamp', {
    method: 'PUT',
    token,
    headers,
    json: { ...lamp, vendor: 'X' },
  })
  const history = await ask(door, '/api/admin/history', { token })
  expect(history.json['items']?.[0]).toMatchObject({ handle: 'lamp', by: 'Ada L.' })
  const { id } = await order(door, 'Grace')
  const seller = await keyOf(door, 'till', 'orders')
  const path = `/api/admin/orders/${id}`
  const shipped = await ask(door, path, { method: 'PATCH', token: seller, json: { status: 'shipped' } })
  expect(shipped.json['history']?.at(-1)).toMatchObject({ status: 'shipped', by: 'admin', name: 'till' })
  const lastUse = async (): Promise<unknown> =>
    (await ask(door, keys, { headers: asAdmin })).json['items']?.[0]?.['lastUsedOn']
  await expect.poll(lastUse, patience).toMatch(/^\d{4}-\d\d-\d\d$/)
})

test('nobody makes a key that can do more than their own, or with a name that misleads', async () => {
  const { door } = await startShop()
  const now = door.replica.logTime.nowMs()
  const soon = new Date(now + 3_600_000).toISOString()
  const later = new Date(now + 7_200_000).toISOString()
  const { json } = await put(door, 'guest', { role: 'operator', ends: soon })
  const asGuest = { headers: {}, token: String(json['key']) }
  for (const [name, ends] of [
    ['more', null],
    ['more', later],
    ['guest', later],
  ] as const)
    expect((await put(door, name, { role: 'reader', ends }, asGuest)).status).toBe(403)
  expect((await put(door, 'less', { role: 'reader', ends: soon }, asGuest)).status).toBe(201)
  for (const name of ['admin', 'System', '%20', '..%2f'])
    expect([400, 404]).toContain((await put(door, name, { role: 'reader' })).status)
  expect((await put(door, 'late', { role: 'reader', ends: '2020-01-01T00:00:00Z' })).status).toBe(400)
})

test('staff log on with their key, see what their role allows, and learn when it is over', async () => {
  const { door } = await stockedShop()
  const clerk = new Clerk(door)
  await clerk.post('/admin/log-on', { token: await keyOf(door, 'Zo%C3%AB', 'catalog') })
  expect((await clerk.get('/admin')).headers.get('location')).toBe('/admin/products')
  const products = await clerk.get('/admin/products')
  expect(products.text).toContain('href="/admin/import"')
  expect(products.text).not.toMatch(/href="\/admin\/(orders|keys|webhooks)"/)
  const found = await clerk.get('/admin/search?q=lamp')
  expect([found.status, found.text.includes('Orders')]).toEqual([200, false])
  const refused = await clerk.get('/admin/orders')
  expect([refused.status, refused.text]).toEqual([403, expect.stringContaining('It has the role catalog.')])
  await ask(door, `${keys}/Zo%C3%AB`, { method: 'DELETE', headers: asAdmin })
  const gone = await clerk.get('/admin/products')
  expect(gone.headers.get('location')).toBe('/admin/log-on?next=%2Fadmin%2Fproducts&over=true')
  const entry = await clerk.get(String(gone.headers.get('location')))
  expect(entry.text).toContain('You are logged off, because your key is no longer valid.')
  const wrong = await clerk.post('/admin/log-on', {
    token: 'souk_wrong',
    name: 'Ada',
    next: '/admin/products',
  })
  expect([wrong.status, wrong.text]).toEqual([401, expect.stringContaining('value="Ada"')])
  expect(wrong.text).not.toContain('souk_wrong')
})

test('the page for keys makes one, once, and revokes it', async () => {
  const { door } = await startShop()
  const clerk = await Clerk.at(door)
  const form = { name: 'till', role: 'orders', ends: '', key: 'form-1' }
  const secretOf = ({ text }: Answered): string | undefined => /value="(souk_[^"]+)"/.exec(text)?.[1]
  const made = await clerk.post('/admin/keys', form)
  expect(secretOf(made)).toMatch(/^souk_[\w-]{43}$/)
  expect(secretOf(await clerk.post('/admin/keys', form))).toBe(secretOf(made))
  const taken = await clerk.post('/admin/keys', { ...form, key: 'form-2' })
  expect([taken.status, taken.text]).toEqual([409, expect.stringContaining('Till has a key already.')])
  // Whether a key was made may be unknown, so the form stays the same one.
  expect(taken.text).toContain('value="form-2"')
  expect((await clerk.post('/admin/keys/till', { role: 'reader', ends: '2999-12-31' })).status).toBe(303)
  expect((await clerk.get('/admin/keys')).text).toContain('after <time datetime="3000-01-01T00:00:00.000Z"')
  expect((await clerk.post('/admin/keys/till/revoke', {})).status).toBe(303)
  expect((await clerk.get('/admin/keys')).text).toContain('Nobody has a key of their own yet.')
})
