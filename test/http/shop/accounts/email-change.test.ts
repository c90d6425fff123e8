/** Customers change their email address, in the storefront and through the API. */

import { expect, test } from 'vitest'
import { asAdmin, fetchFrom, startShop, type TestNode } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'

const password = 'correct horse'

async function register(app: TestNode, email: string): Promise<string> {
  return String((await fetchFrom(app, '/api/accounts', { json: { email, password } })).json['token'])
}
const change = (app: TestNode, token: string, email: string, more = {}) =>
  fetchFrom(app, '/api/account/email', { method: 'PUT', token, json: { email, password, ...more } })
const logIn = async (app: TestNode, email: string): Promise<number> =>
  (await fetchFrom(app, '/api/session', { json: { email, password } })).status

async function listTold(app: TestNode): Promise<unknown[]> {
  const { json } = await fetchFrom(app, '/api/admin/events?types=account.email-changed', { headers: asAdmin })
  return json['items']!.map((event) => event['data']?.['previousEmail'])
}

test('changing the email address through the API needs the password and an unused address, and afterward only the new address logs in', async () => {
  const { app } = await startShop()
  const token = await register(app, 'ada@example.org')
  await register(app, 'eve@example.org')
  expect((await change(app, token, 'eve@example.org', { password: 'wrong' })).status).toBe(403)
  expect((await change(app, token, ' EVE@example.org')).status).toBe(409)
  expect((await change(app, token, 'nobody')).status).toBe(400)
  expect(await listTold(app)).toEqual([])

  const { json } = await change(app, token, 'Ada@Example.com')
  expect(json['user']).toMatchObject({ email: 'ada@example.com' })
  expect(await logIn(app, 'ada@example.org')).toBe(401)
  expect(await logIn(app, 'ada@example.com')).toBe(200)
  expect((await change(app, String(json['token']), 'ada@example.com')).status).toBe(200)
  expect(await listTold(app)).toEqual(['ada@example.org'])
  const exported = await fetchFrom(app, '/api/admin/accounts/export', { headers: asAdmin })
  expect(exported.text).toContain('"previousEmails":["ada@example.org"]')
  expect(await register(app, 'ada@example.org')).not.toBe('undefined')
})

test('if two accounts change to the same email address at once, only one succeeds', async () => {
  const { app } = await startShop()
  const tokens = [await register(app, 'ada@example.org'), await register(app, 'eve@example.org')]
  const responses = await Promise.all(tokens.map((token) => change(app, token, 'both@example.org')))
  expect(responses.map(({ status }) => status).toSorted((a, b) => a - b)).toEqual([200, 409])
})

test('a fourth email change in a row is refused, so that every previous address still gets its notification', async () => {
  const { app } = await startShop()
  let token = await register(app, 'a@example.org')
  for (const name of ['b', 'c', 'd'])
    token = String((await change(app, token, `${name}@example.org`)).json['token'])
  expect((await change(app, token, 'e@example.org')).status).toBe(429)
  expect(await listTold(app)).toEqual(['a@example.org', 'b@example.org', 'c@example.org'])
})

test('the page that changes the email address shows each error at its field, keeps the typed address, and leaves the customer logged in after the change', async () => {
  const { app } = await startShop()
  await register(app, 'eve@example.org')
  const shopper = new Shopper(app)
  await shopper.open('/register')
  await shopper.send('/register', { email: 'ada@example.org', password })
  expect((await shopper.open('/account')).text).toContain('href="/account/email"')
  await shopper.open('/account/email')
  for (const [email, typed, status, input] of [
    ['nobody', password, 400, 'email'],
    ['ADA@example.org', password, 400, 'email'],
    ['eve@example.org', password, 409, 'email'],
    ['ada@example.com', 'wrong', 403, 'password'],
  ] as const) {
    const page = await shopper.send('/account/email', { email, password: typed })
    expect(page.status).toBe(status)
    expect(page.text).toContain(`id="${input}-error"`)
    expect(page.text).toContain(`value="${email}"`)
  }
  const { text } = await shopper.send('/account/email', { email: 'ada@example.com', password })
  expect(text).toContain('Your email address has been changed.')
  expect(text).toContain('ada@example.com')
})
