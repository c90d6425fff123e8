import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom, guest, signer, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { dayMs } from '#util/durations.ts'
import { SoukError } from '#util/errors.ts'

const account = { email: 'Ada@Example.org', password: 'correct horse', name: 'Ada' }

describe('sessions', () => {
  test('a visitor can start a guest session, register, log in, and log out, which invalidates the token', async () => {
    const { app: n1 } = await stockedShop()
    const visitor = await fetchFrom(n1, '/api/guests', { method: 'POST' })
    expect(visitor.status).toBe(201)
    expect(visitor.json).toMatchObject({
      user: { kind: 'guest' },
      home: { node: 'n1', url: 'http://n1.test' },
      epoch: 1,
    })
    expect(visitor.headers.get('set-cookie')).toMatch(
      /^souk_session=.*Max-Age=\d+; Path=\/; HttpOnly; SameSite=Lax$/,
    )
    const made = await fetchFrom(n1, '/api/accounts', { json: account })
    expect([made.status, made.json['user']]).toMatchObject([
      201,
      { kind: 'account', email: 'ada@example.org', name: 'Ada' },
    ])
    expect((await fetchFrom(n1, '/api/accounts', { json: account })).json['type']).toBe(
      '/problems/email-taken',
    )
    const { email, password } = account
    const on = await fetchFrom(n1, '/api/session', { json: { email, password } })
    expect(on.status).toBe(200)
    expect(on.json['token'] === made.json['token']).toBe(false)
    const token = String(on.json['token'])
    expect((await fetchFrom(n1, '/api/session', { token })).json).toMatchObject({
      token,
      user: { name: 'Ada' },
    })
    expect((await fetchFrom(n1, '/api/session', { method: 'DELETE', token })).status).toBe(204)
    expect((await fetchFrom(n1, '/api/session', { token })).status).toBe(401)
    expect((await fetchFrom(n1, '/api/cart', { token })).status).toBe(401)
    expect((await fetchFrom(n1, '/api/session', { json: { email, password: 'wrong' } })).status).toBe(401)
  })

  test('a password change that was committed returns 504 (outcome unknown), not a rejection, if the new session cannot be loaded afterward', async () => {
    const { app: n1 } = await stockedShop()
    const { email, password } = account
    const token = String((await fetchFrom(n1, '/api/accounts', { json: account })).json['token'])
    n1.node.users.describe = () => Promise.reject(new SoukError('no-home', 'nobody'))
    const json = { current: password, password: 'battery staple' }
    expect((await fetchFrom(n1, '/api/account/password', { method: 'PUT', token, json })).status).toBe(504)
    const again = { email, password: 'battery staple' }
    expect((await fetchFrom(n1, '/api/session', { json: again })).status).toBe(200)
  })

  test('changing the password and logging out everywhere each revoke all earlier sessions of the account', async () => {
    const { app: n1 } = await stockedShop()
    const { email, password } = account
    const made = await fetchFrom(n1, '/api/accounts', { json: account })
    const other = String((await fetchFrom(n1, '/api/session', { json: { email, password } })).json['token'])
    const token = String(made.json['token'])
    const put = async (json: object, as = token) =>
      await fetchFrom(n1, '/api/account/password', { method: 'PUT', token: as, json })
    expect((await put({ current: 'wrong horse', password: 'battery staple' })).json['type']).toBe(
      '/problems/forbidden',
    )
    expect((await put({ current: password, password: 'short' })).status).toBe(400)
    const changed = await put({ current: password, password: 'battery staple' })
    expect([changed.status, changed.json['user']]).toMatchObject([200, { kind: 'account' }])
    const fresh = String(changed.json['token'])
    const statuses = async (...tokens: string[]): Promise<number[]> =>
      await Promise.all(
        tokens.map(async (one) => (await fetchFrom(n1, '/api/session', { token: one })).status),
      )
    expect(await statuses(token, other, fresh)).toEqual([401, 401, 200])
    const again = { email, password: 'battery staple' }
    const second = String((await fetchFrom(n1, '/api/session', { json: again })).json['token'])
    const off = await fetchFrom(n1, '/api/session?everywhere=true', { method: 'DELETE', token: second })
    expect(off.status).toBe(204)
    expect(await statuses(fresh, second)).toEqual([401, 401])
    expect((await fetchFrom(n1, '/api/session', { json: again })).status).toBe(200)
  })

  test('deleting an account needs its password, ends its session, and prevents further logins', async () => {
    const { app: n1 } = await stockedShop()
    const { email, password } = account
    const token = String((await fetchFrom(n1, '/api/accounts', { json: account })).json['token'])
    const erase = async (given: string) =>
      await fetchFrom(n1, '/api/account', { method: 'DELETE', token, json: { password: given } })
    expect((await erase('wrong')).status).toBe(403)
    const erased = await erase(password)
    expect(erased.status).toBe(204)
    expect(erased.headers.get('set-cookie')).toEqual(expect.stringMatching(/Max-Age=0/))
    expect((await fetchFrom(n1, '/api/session', { token })).status).toBe(401)
    expect((await fetchFrom(n1, '/api/session', { json: { email, password } })).status).toBe(401)
  })

  test('the email address of a deleted account can register again on every node, even with the same idempotency key', async () => {
    const { apps } = await stockedShop({ nodes: 3 })
    const { email, password } = account
    const register = async (app: TestNode): Promise<string> => {
      const headers = { 'idempotency-key': 'ada-1' }
      const made = await fetchFrom(app, '/api/accounts', { json: { email, password }, headers })
      expect(made.status).toBe(201)
      return String(made.json['token'])
    }
    const [n1, n2] = apps as [TestNode, TestNode]
    const erase = { method: 'DELETE', token: await register(n1), json: { password } }
    expect((await fetchFrom(n2, '/api/account', erase)).status).toBe(204)
    for (const app of apps) {
      const token = await register(app)
      expect((await fetchFrom(app, '/api/session', { token })).status).toBe(200)
    }
  })

  test('a wrong current password counts as a failed login', async () => {
    const { app: n1 } = await stockedShop()
    const token = String((await fetchFrom(n1, '/api/accounts', { json: account })).json['token'])
    const json = { current: 'wrong horse', password: 'battery staple' }
    const attempt = async (): Promise<number> =>
      (await fetchFrom(n1, '/api/account/password', { method: 'PUT', token, json })).status
    let status = await attempt()
    for (let count = 1; status === 403 && count < 100; count += 1) status = await attempt()
    expect(status).toBe(429)
  })

  test.each([
    { ...account, password: 'short' },
    { ...account, password: 'x'.repeat(201) },
    { ...account, email: 'nobody' },
    { email: account.email },
    [],
    null,
  ])('rejects a registration with the invalid fields %j', async (json) => {
    const { app: n1 } = await stockedShop()
    expect((await fetchFrom(n1, '/api/accounts', { json })).status).toBe(400)
  })

  test('registering with a guest’s session cookie merges the guest’s cart into the new account', async () => {
    const { app: n1 } = await stockedShop()
    const { token } = await guest(n1)
    await fetchFrom(n1, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 2 } })
    const made = await fetchFrom(n1, '/api/accounts', {
      json: account,
      headers: { cookie: `souk_session=${token}` },
    })
    const cart = await fetchFrom(n1, '/api/cart', { token: String(made.json['token']) })
    expect(cart.json['items']).toMatchObject([{ sku: 'LAMP', quantity: 2 }])
  })

  test('forged, expired and old guest tokens are rejected', async () => {
    const { app: n1 } = await stockedShop()
    const { token } = await guest(n1)
    const [version, payload, signature] = token.split('.')
    const old = Buffer.from(
      JSON.stringify({ t: 'x', u: 'g1-' + 'a'.repeat(24), k: 'guest', i: 1, e: 9e15 }),
    ).toString('base64url')
    const signed = `${version}.${old}`
    const [good] = signer.sign('session', signed)
    const wrong = [
      '',
      'x',
      `${version}.${payload}`,
      `${version}.${payload}.x`,
      `${version}.${old}.${signature}`,
      `${signed}.${good}`,
    ]
    for (const bad of wrong) expect((await fetchFrom(n1, '/api/cart', { token: bad })).status).toBe(401)
    expect((await fetchFrom(n1, '/api/cart', { headers: { cookie: 'souk_session=%' } })).status).toBe(401)
    expect((await fetchFrom(n1, '/api/cart')).status).toBe(401)
    expect((await fetchFrom(n1, '/api/cart', { headers: asAdmin })).status).toBe(403)
    const laterMs = n1.node.clusterTime.nowMs() + 31 * dayMs
    Object.assign(n1.node, { clusterTime: { nowMs: () => laterMs } })
    expect((await fetchFrom(n1, '/api/cart', { token })).status).toBe(401)
  })

  test('repeated wrong passwords are rate limited', async () => {
    const { app: n1 } = await stockedShop()
    const wrong = { email: 'ada@example.org', password: 'wrong-wrong' }
    const statuses = []
    for (let attempt = 0; attempt < 21; attempt += 1)
      statuses.push((await fetchFrom(n1, '/api/session', { json: wrong })).status)
    expect(new Set(statuses.slice(0, 20))).toEqual(new Set([401]))
    const last = await fetchFrom(n1, '/api/session', { json: wrong })
    expect(last.status).toBe(429)
    expect(Number(last.headers.get('retry-after'))).toBeGreaterThan(0)
  })

  test('cross-site writes with the cookie are rejected (CSRF)', async () => {
    const { app: n1 } = await stockedShop()
    const { token } = await guest(n1)
    const cookie = `souk_session=${token}`
    const json = { sku: 'LAMP', quantity: 1 }
    const add = async (headers: { [name: string]: string }) =>
      (await fetchFrom(n1, '/api/cart/items', { json, headers: { cookie, ...headers } })).status
    expect(await add({ 'sec-fetch-site': 'cross-site' })).toBe(403)
    expect(await add({ 'sec-fetch-site': 'same-site' })).toBe(403)
    expect(await add({ origin: 'http://evil.test' })).toBe(403)
    expect(await add({ origin: 'null' })).toBe(403)
    expect(await add({ 'sec-fetch-site': 'same-origin' })).toBe(200)
    expect(await add({ origin: 'http://n1.test' })).toBe(200)
    expect(await add({})).toBe(200)
    const form = await fetchFrom(n1, '/api/cart/items', {
      body: 'sku=LAMP&quantity=1',
      type: 'application/x-www-form-urlencoded',
      headers: { cookie },
    })
    expect(form.status).toBe(415)
    expect(form.headers.get('accept')).toBe('application/json')
  })
})
