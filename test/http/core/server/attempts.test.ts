/** Brute-force protection: a guessing client is throttled, while the owner at another IP address is not. */

import { describe, expect, test } from 'vitest'
import { adminGuessesMax } from '#http/core/auth/auth.ts'
import {
  attackedAccountFailuresMin,
  attackedAccountLoginFailuresMax,
  loginFailuresMax,
} from '#http/core/server/rate-limits/attempt-limiter.ts'
import { computeIpLimits } from '#http/core/server/rate-limits/ip-limits.ts'
import { WindowCounter } from '#http/core/server/rate-limits/window-counter.ts'
import {
  adminToken,
  asAdmin,
  fetchFrom,
  guest,
  startShop,
  stockedShop,
  type TestNode,
} from '#test/fixtures/shop.ts'
import { SoukError } from '#util/errors.ts'

const ada = { email: 'ada@example.org', password: 'correct horse' }
const attackerIp = (number: number): string => `192.0.2.${number}`

describe('passwords', () => {
  async function shop(): Promise<{
    app: TestNode
    logOn: (from: string, password?: string) => Promise<number>
  }> {
    const { app } = await startShop()
    expect((await fetchFrom(app, '/api/accounts', { json: ada })).status).toBe(201)
    const logOn = async (from: string, password = ada.password): Promise<number> =>
      (await fetchFrom(app, '/api/session', { json: { ...ada, password }, from })).status
    return { app, logOn }
  }

  test('an attacker who guesses passwords does not lock the owner out', async () => {
    const { logOn } = await shop()
    for (let count = 0; count < loginFailuresMax; count += 1)
      expect(await logOn(attackerIp(1), 'wrong')).toBe(401)
    // The correct password is throttled too, or the response would reveal it.
    expect(await logOn(attackerIp(1))).toBe(429)
    expect(await logOn(attackerIp(2))).toBe(200)
  })

  test('in a distributed attack, each IP address gets a few attempts, and the owner can log in', async () => {
    const { logOn } = await shop()
    for (let count = 0; count < attackedAccountFailuresMin; count += 1)
      expect(await logOn(attackerIp(count), 'wrong')).toBe(401)
    const another = '198.51.100.1'
    for (let count = 0; count < attackedAccountLoginFailuresMax; count += 1)
      expect(await logOn(another, 'wrong')).toBe(401)
    expect(await logOn(another, 'wrong')).toBe(429)
    expect(await logOn('198.51.100.2')).toBe(200)
  })

  test('failed logins with different Unicode spellings of an email address count against the same account', async () => {
    const { app } = await shop()
    const wide = (text: string): string => text.replace('a', '\uff41')
    const statuses: number[] = []
    for (let count = 0; count <= loginFailuresMax; count += 1) {
      const email = count % 2 === 0 ? ada.email : wide(ada.email)
      const json = { email, password: 'wrong wrong' }
      statuses.push((await fetchFrom(app, '/api/session', { json, from: attackerIp(1) })).status)
    }
    expect(statuses.at(-1)).toBe(429)
  })

  test('concurrent login attempts do not bypass the limit, and unrelated errors do not count as failed attempts', async () => {
    const { app, logOn } = await shop()
    const { users } = app.node
    const real = users.logIn.bind(users)
    users.logIn = async () => await Promise.reject(new SoukError('no-primary', 'there is no primary'))
    for (let count = 0; count < 2 * loginFailuresMax; count += 1) expect(await logOn(attackerIp(1))).toBe(503)
    users.logIn = real
    const statuses = await Promise.all(
      Array.from({ length: 3 * loginFailuresMax }, async () => await logOn(attackerIp(1), 'wrong')),
    )
    expect(statuses.filter((status) => status === 401)).toHaveLength(loginFailuresMax)
  })
})

describe('the administrator token', () => {
  const guess = async (app: TestNode, from: string, token: string): Promise<number> =>
    (await fetchFrom(app, '/api/admin/orders', { token, from })).status

  test('guesses of the admin token are limited per minute and IP address, and logged once without the token', async () => {
    const shop = await startShop()
    const { app } = shop
    const from = attackerIp(1)
    for (let count = 1; count < adminGuessesMax; count += 1)
      expect(await guess(app, from, `a-wrong-token-${count}`)).toBe(401)
    const form = { body: 'token=a-wrong-token-too', type: 'application/x-www-form-urlencoded', from }
    expect((await fetchFrom(app, '/admin/login', form)).status).toBe(401)
    expect(await guess(app, from, adminToken)).toBe(429)
    expect((await fetchFrom(app, '/admin/login', form)).status).toBe(429)
    // The cookie holds only sessions, so it can't test a guess.
    const cookie = `souk_admin=${adminToken}`
    expect((await fetchFrom(app, '/admin', { headers: { cookie }, from })).status).toBe(303)
    // Store endpoints are throttled too, because their response would also reveal a correct token.
    expect((await fetchFrom(app, '/api/cart', { token: adminToken, from })).status).toBe(429)
    expect(await guess(app, attackerIp(2), adminToken)).toBe(200)
    expect(shop.logged).toMatchObject([
      { level: 'warn', data: { address: from } },
      { level: 'info', message: 'left a repeated login or refusal out of the audit log' },
    ])
    expect(JSON.stringify(shop.logged)).not.toContain('a-wrong-token')
  })

  test('retries with the same outdated admin token do not count as guesses', async () => {
    const { app } = await startShop()
    for (let count = 0; count < 2 * adminGuessesMax; count += 1)
      expect(await guess(app, attackerIp(1), 'the-old-token')).toBe(401)
    expect(await guess(app, attackerIp(1), adminToken)).toBe(200)
  })

  test('expired sessions do not count as guesses of the admin token', async () => {
    const { app } = await startShop()
    const { token } = await guest(app)
    const from = attackerIp(1)
    await fetchFrom(app, '/api/session', { method: 'DELETE', token })
    for (let count = 0; count < 2 * adminGuessesMax; count += 1)
      expect((await fetchFrom(app, '/api/cart', { token, from })).status).toBe(401)
    expect((await fetchFrom(app, '/api/admin/orders', { headers: asAdmin, from })).status).toBe(200)
  })
})

describe('guests', () => {
  test('new guests are limited per IP address and hour, through both the API and forms', async () => {
    const { app } = await stockedShop({ http: { shoppersPerAddress: 1 } })
    const from = attackerIp(1)
    const form = { body: 'sku=LAMP&quantity=1&key=k', type: 'application/x-www-form-urlencoded' }
    expect((await fetchFrom(app, '/cart/items', { ...form, from })).status).toBeLessThan(400)
    for (let count = 1; count < computeIpLimits(1).guestsPerHour; count += 1)
      expect((await fetchFrom(app, '/api/guests', { method: 'POST', from })).status).toBe(201)
    const refused = await fetchFrom(app, '/api/guests', { method: 'POST', from })
    expect(refused.status).toBe(429)
    expect(Number(refused.headers.get('retry-after'))).toBeGreaterThan(60)
    expect((await fetchFrom(app, '/cart/items', { ...form, from })).status).toBe(429)
    expect((await fetchFrom(app, '/api/guests', { method: 'POST', from: attackerIp(2) })).status).toBe(201)
  })

  test('a client that only reads pages gets no guest session', async () => {
    const { app } = await stockedShop()
    for (const path of [
      '/',
      '/?q=lamp',
      '/products/lamp',
      '/cart',
      '/orders',
      '/login',
      '/account',
      '/cluster',
    ])
      expect((await fetchFrom(app, path, { headers: { accept: 'text/html' } })).status).toBeLessThan(400)
    expect(app.host.stores.local.assignments.count(app.host.id)).toBe(0)
  })
})

test('window counters expire with their window, and are then evicted', () => {
  let nowMs = 0
  const allowances = new WindowCounter(1_000, () => nowMs)
  allowances.increment('a')
  nowMs = 500
  allowances.increment('a')
  allowances.increment('b')
  expect(() => allowances.requireBelow('a', 2)).toThrow(expect.objectContaining({ retryAfterSeconds: 1 }))
  nowMs = 1_000
  allowances.requireBelow('a', 1)
  expect(allowances.count('a')).toBe(0)
  expect(allowances.count('b')).toBe(1)
  allowances.decrement('b')
  expect(allowances.count('b')).toBe(0)
})
