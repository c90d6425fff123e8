/** A request is a repeat only if it is the same request, and a repeat reveals no secret to another sender. */

import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { createKey } from '#test/http/staff.ts'
import { callAdmin, contact, euros, issue, order, readBalance, startCardShop } from './card-shop.ts'

const sale = { reference: 'receipt-1', amount: euros(5_000) }
const printed = 'ABCD-EFGH-JKMN-PQRS'
const reused = { status: 422, type: '/problems/key-reused' }

/** Returns the function with which a sender calls the admin's API, and gets the response's JSON. */
function sendAs(app: TestNode, credentials: object = asAdmin) {
  return async (path: string, json: object, key?: string, method = 'POST') => {
    const headers = { ...credentials, ...(key !== undefined && { 'idempotency-key': key }) }
    return (await fetchFrom(app, `/api/admin/${path}`, { method, headers, json })).json
  }
}

describe('a till’s sale', () => {
  test('of a printed card that was sold before is refused', async () => {
    const { app } = await startCardShop()
    const { id } = await issue(app, 5_000, { code: printed })
    await callAdmin(app, `gift-cards/${id}/debits`, { reference: 'spent', amount: euros(5_000) })
    expect(await sendAs(app)('gift-cards', { ...sale, code: printed })).toMatchObject(reused)
  })

  test('is refused if its reference has sold something else', async () => {
    const { app } = await startCardShop()
    const till = sendAs(app)
    const first = { ...sale, code: printed }
    const { id } = await till('gift-cards', first)
    for (const other of [
      { code: 'ZZZZ-EFGH-JKMN-PQRS' },
      { code: undefined },
      { note: 'Bo' },
      { email: 'bo@example.org' },
    ])
      expect(await till('gift-cards', { ...first, ...other })).toMatchObject(reused)
    expect(await till('gift-cards', first)).toMatchObject({ id })
  })

  test('may be repeated with the code that it has got', async () => {
    const { app } = await startCardShop()
    const { id, code } = await issue(app, 5_000, sale)
    expect(await sendAs(app)('gift-cards', { ...sale, code })).toMatchObject({ id })
  })

  test('shows its code to no other API key, and shows no later code', async () => {
    const { app } = await startCardShop()
    const till = sendAs(app, await createKey(app, 'till', 'orders'))
    const accountant = sendAs(app, await createKey(app, 'books', 'accountant'))
    const { id, code } = await till('gift-cards', sale)
    expect(await accountant('gift-cards', sale)).toMatchObject(reused)
    expect((await till('gift-cards', sale))['code']).toBe(code)
    await sendAs(app)(`gift-cards/${String(id)}/replace`, { email: 'bo@example.org' })
    expect(await accountant('gift-cards', sale)).toMatchObject(reused)
    const repeated = await till('gift-cards', sale)
    expect([repeated['id'], repeated['code']]).toEqual([id, undefined])
  })

  test('counts once after the till’s key was rotated, but the new key gets no code', async () => {
    const { app } = await startCardShop()
    const { id } = await sendAs(app, await createKey(app, 'till', 'orders'))('gift-cards', sale)
    await callAdmin(app, 'keys/till', undefined, 'DELETE')
    const repeated = await sendAs(app, await createKey(app, 'till', 'orders'))('gift-cards', sale)
    expect([repeated['id'], repeated['code']]).toEqual([id, undefined])
  })
})

test('a debit with the receipt’s number of another till, or with another note, is refused', async () => {
  const { app } = await startCardShop()
  const { id } = await issue(app, 5_000)
  const [path, debit] = [`gift-cards/${id}/debits`, { reference: '1', amount: euros(1_000) }]
  await sendAs(app)(path, debit)
  expect(await sendAs(app, await createKey(app, 'till', 'orders'))(path, debit)).toMatchObject(reused)
  expect(await sendAs(app)(path, { ...debit, note: 'Socks' })).toMatchObject(reused)
  expect(await readBalance(app, id)).toBe(4_000)
})

test('a repeated replacement shows only its own code, and another sender’s is a new replacement', async () => {
  const { app } = await startCardShop()
  const path = `gift-cards/${(await issue(app, 5_000)).id}/replace`
  const [one, other] = [sendAs(app), sendAs(app, await createKey(app, 'manager', 'manager'))]
  const { code } = await one(path, {}, 'key')
  expect((await one(path, {}, 'key'))['code']).toBe(code)
  const { code: later } = await other(path, {}, 'key')
  expect(later).not.toBe(code)
  expect(await one(path, {}, 'key')).not.toHaveProperty('code')
  expect(await sendAs(app)('gift-cards/lookup', { code: later })).toMatchObject({ status: 'active' })
})

describe('another sender with the same Idempotency-Key', () => {
  test('changes the stock too, even at the same time', async () => {
    const { app } = await startCardShop()
    const senders = [sendAs(app), sendAs(app, await createKey(app, 'depot'))]
    await callAdmin(app, 'stock', { changes: [{ sku: 'MUG', tracked: true }] })
    const changes = [{ sku: 'MUG', delta: 5 }]
    for (const _ of [1, 2]) await Promise.all(senders.map((send) => send('stock', { changes }, '1')))
    expect((await callAdmin(app, 'stock/MUG')).json).toMatchObject({ quantity: 10 })
  })

  test('gets neither the secret of an API key nor that of a webhook', async () => {
    const { app } = await startCardShop()
    const [one, other] = [sendAs(app), sendAs(app, await createKey(app, 'other'))]
    const put = (send: typeof one) => send('keys/mailer', { role: 'reader' }, 'key', 'PUT')
    const { key } = await put(one)
    expect(await put(other)).not.toHaveProperty('key')
    expect(await put(one)).toHaveProperty('key', key)

    await one('webhooks/erp', { url: 'https://erp.example/souk', events: [] }, undefined, 'PUT')
    const rotate = async (send: typeof one) => (await send('webhooks/erp/secret', {}, 'key'))['secret']
    const secret = await rotate(one)
    expect(secret).toMatch(/^whsec_/)
    expect(await rotate(other)).not.toBe(secret)
    expect(await rotate(one)).toBe(secret)
  })
})

test('a staff order with another payment method is no repeat', async () => {
  const { app } = await startCardShop()
  const draft = { contact, lines: [{ sku: 'MUG', quantity: 1 }] }
  const { id } = await sendAs(app)('orders', draft, 'key')
  expect(id).toBeDefined()
  expect(await sendAs(app)('orders', draft, 'key')).toMatchObject({ id })
  expect(await sendAs(app)('orders', { ...draft, paymentMethod: 'bank-transfer' }, 'key')).toMatchObject(
    reused,
  )
})

test('an order in which a card pays another amount is no repeat', async () => {
  const { app } = await startCardShop()
  const { code } = await issue(app, 1_000)
  const { quote, token } = await order(app, { BOOK: 1 }, [code])
  const json = { hash: quote['hash'], contact, giftCards: [{ code, amount: euros(500) }] }
  const headers = { 'idempotency-key': 'key' }
  expect((await fetchFrom(app, '/api/orders', { token, json, headers })).json).toMatchObject(reused)
})

const oneMug = { lines: [{ line: 0, quantity: 1 }] }

test.for([
  ['refunds', { amount: euros(500) }, { amount: euros(500), isStoreCredit: true }],
  ['refunds', { amount: euros(500), isStoreCredit: true }, { amount: euros(500) }],
  ['refunds', oneMug, { amount: euros(1_100) }],
  ['refunds', oneMug, { ...oneMug, restock: false }],
  ['credits', { ...oneMug, isReturn: true }, { ...oneMug, isReturn: true, awaitsReturn: true }],
  ['shipments', { ...oneMug, tracking: 'A' }, { ...oneMug, tracking: 'B' }],
  ['shipments', oneMug, {}],
] as const)('the reference of %s with %j is refused for %j', async ([kind, first, second]) => {
  const { app } = await startCardShop()
  const { id } = await order(app, { MUG: 4 })
  const post = async (path: string, body: object, reference = 'same') =>
    (await callAdmin(app, `orders/${id}/${path}`, { reference, ...body })).status
  await post('payments', { amount: euros(5_490) }, 'bank')
  await post('shipments', oneMug, 'first')
  expect([await post(kind, first), await post(kind, second), await post(kind, first)]).toEqual([
    200, 409, 200,
  ])
})
