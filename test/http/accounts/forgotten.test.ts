/** A shopper who forgot the password gets a link by mail, which is good for an hour and for one new password. */
import { describe, expect, test } from 'vitest'
import { asAdmin, ask, startShop, stockedShop } from '../../worlds/shop.ts'
import type { Answered, Door, Json, Shop, ShopOptions } from '../../worlds/shop.ts'
import { Shopper } from '../../worlds/shopper.ts'

const account = { email: 'ada@example.org', password: 'correct horse' }
const asksPerHour = 3
const hourMs = 3_600_000
const eventsPath = '/api/admin/events?types=account.password-forgotten'

async function begin(options?: ShopOptions): Promise<Shop> {
  const shop = await startShop(options)
  await ask(shop.door, '/api/accounts', { json: account })
  return shop
}

async function forget(door: Door, email = account.email, from?: string): Promise<number> {
  const origin = from === undefined ? {} : { from }
  return (await ask(door, '/api/password-resets', { json: { email }, ...origin })).status
}

/** The events that a mailer gets. */
async function told(door: Door): Promise<readonly Json[]> {
  return (await ask(door, eventsPath, { headers: asAdmin })).json['items']!
}

const linkOf = (event: Json | undefined): string => String(event?.['data']?.['reset']?.['url'])
const tokenOf = (link: string): string => new URL(link).searchParams.get('token')!
const finish = (door: Door, token: string, password: string): Promise<Answered> =>
  ask(door, '/api/password-resets/finish', { json: { token, password } })
const logOn = async (door: Door, password: string): Promise<number> =>
  (await ask(door, '/api/session', { json: { ...account, password } })).status

test('a shopper asks for a mail, follows its link without scripts, and is logged on with a new password', async () => {
  const { door, logged } = await stockedShop({ nodes: 2 })
  const atHome = new Shopper(door)
  await atHome.open('/register')
  await atHome.send('/register', account)
  const shopper = new Shopper(door)
  await shopper.post('/cart/items', { sku: 'LAMP', quantity: '1', key: 'a' })
  await shopper.open('/log-on')
  expect(shopper.text).toContain('href="/forgot"')
  await shopper.open('/forgot')
  expect((await shopper.send('/forgot', { email: 'ada' })).status).toBe(400)
  const sent = await shopper.send('/forgot', { email: ' ADA@example.org ' })
  expect([sent.status, sent.text]).toEqual([200, expect.stringContaining('Check your inbox')])
  const [event] = await told(door)
  expect(event).toMatchObject({
    type: 'account.password-forgotten',
    data: { account: { email: account.email } },
  })
  const { pathname, search } = new URL(linkOf(event))
  expect((await shopper.open(pathname + search)).text).toContain(account.email)
  expect((await shopper.send('/new-password', { password: 'short' })).status).toBe(400)
  await shopper.send('/new-password', { password: 'battery staple' })
  expect([shopper.path, shopper.text]).toEqual([
    '/account?changed=password',
    expect.stringContaining('The password is changed.'),
  ])
  expect((await shopper.open('/cart')).text).toContain('Brass Lamp')
  expect((await atHome.open('/account')).text).toContain('action="/log-on"')
  expect([await logOn(door, account.password), await logOn(door, 'battery staple')]).toEqual([401, 200])
  expect((await shopper.open(pathname + search)).status).toBe(410)
  expect((await told(door))[0]?.['data']).not.toHaveProperty('reset')
  expect(JSON.stringify(logged)).not.toContain(tokenOf(linkOf(event)))
})

describe('a link', () => {
  test('is good for one password, also when its answer was lost and the form comes again', async () => {
    const { door } = await begin()
    await forget(door)
    await forget(door)
    const tokens = (await told(door)).map((event) => tokenOf(linkOf(event)))
    expect(tokens.length).toBe(2)
    const statuses = []
    for (const token of [...tokens, 'x', ''])
      for (const password of ['battery staple', 'battery staple', 'another one'])
        statuses.push((await finish(door, token, password)).status)
    expect(statuses).toEqual([200, 200, 403, 200, 200, 403, 403, 403, 403, 400, 400, 400])
  })

  test('ends after an hour, for the shopper and for whoever reads the feed later', async () => {
    const { door } = await begin()
    await forget(door)
    const token = tokenOf(linkOf((await told(door))[0]))
    const laterMs = door.replica.logTime.nowMs() + hourMs
    Object.assign(door.replica, { logTime: { nowMs: () => laterMs } })
    expect((await finish(door, token, 'battery staple')).status).toBe(403)
    expect((await told(door))[0]?.['data']).not.toHaveProperty('reset')
  })

  test('leads to the address of the shop, whatever the shopper’s request calls it', async () => {
    const { door } = await begin({ http: { publicUrl: 'https://shop.example' } })
    const headers = { host: 'evil.test', 'x-forwarded-host': 'evil.test' }
    await ask(door, '/api/password-resets', { json: { email: account.email }, headers })
    expect(linkOf((await told(door))[0])).toMatch(/^https:\/\/shop\.example\/new-password\?token=/)
  })

  test.each(['orders', 'reader'])('is not for keys with the role %s', async (role) => {
    const { door } = await begin()
    await forget(door)
    const made = { method: 'PUT', headers: asAdmin, json: { role } }
    const token = String((await ask(door, '/api/admin/keys/mailer', made)).json['key'])
    const [event] = (await ask(door, eventsPath, { token })).json['items']!
    expect(event?.['data']).toEqual({
      account: { id: event?.['data']?.['account']?.['id'], email: account.email },
    })
    expect(linkOf((await told(door))[0])).toContain('/new-password?token=')
  })
})

test('nobody learns whether there is an account: the answer and the work are the same', async () => {
  const { door } = await begin()
  const { log } = door.host.running.stores
  const work = async (email: string): Promise<unknown> => {
    const before = log.lastIndex()
    const answer = await ask(door, '/api/password-resets', { json: { email } })
    return [answer.status, answer.text, log.lastIndex() - before]
  }
  expect(await work('nobody@example.org')).toEqual(await work(account.email))
  expect((await told(door)).length).toBe(1)
})

test('an account gets a few mails an hour, and an address may ask for some', async () => {
  const { door } = await begin({ http: { shoppersPerAddress: 250 } })
  const statuses = []
  for (let asked = 0; asked < 11; asked += 1) statuses.push(await forget(door, account.email, '203.0.113.7'))
  expect(statuses).toEqual([...Array<number>(10).fill(204), 429])
  expect((await told(door)).length).toBe(asksPerHour)
  const shopper = new Shopper(door)
  await shopper.open('/forgot')
  const typed = new URLSearchParams({ ...shopper.form('/forgot'), email: account.email }).toString()
  const type = 'application/x-www-form-urlencoded'
  const refused = await ask(door, '/forgot', { body: typed, type, from: '203.0.113.7' })
  expect([refused.status, refused.text]).toEqual([429, expect.stringContaining('There were many attempts.')])
  expect(await forget(door, account.email, '203.0.113.8')).toBe(204)
})
