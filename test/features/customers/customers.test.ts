import { describe, expect, test } from 'vitest'
import { asAdmin, fetchFrom, followLink, type TestNode, type TestRequest } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { contact, mailingShop, order, readMails } from '#test/http/shop/mail/mailbox.ts'
import type { OrderId } from '#util/ids.ts'

const password = 'correct horse'
const call = (app: TestNode, path: string, request: TestRequest = {}) =>
  fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin, ...request })
const orderAs = async (app: TestNode, email: string, more = {}): Promise<OrderId> =>
  (await order(app, { contact: { ...contact, email, ...more } })).id

async function register(app: TestNode, email: string): Promise<string> {
  return String((await fetchFrom(app, '/api/accounts', { json: { email, password } })).json['token'])
}

test('orders and accounts are grouped into one customer per email address, ignoring case, with the sums of their orders', async () => {
  const app = await mailingShop()
  await register(app, 'new@example.org')
  await register(app, contact.email)
  const first = await orderAs(app, contact.email)
  await orderAs(app, 'bob@example.org', { name: 'Bob' })
  await app.node.orders.change(await orderAs(app, contact.email), { to: 'cancelled' })
  const last = await orderAs(app, 'ADA@example.org', { address: '2 Side Street' })
  await app.node.orders.change(first, { to: 'paid', reference: 'a', amount: 11_380 })
  await app.node.orders.change(last, { to: 'shipped' })

  const emails = []
  for (let cursor: string | null = ''; cursor !== null;) {
    const { json } = await call(app, `customers?limit=1${cursor && `&cursor=${cursor}`}`)
    emails.push(...json['items']!.map((customer) => customer['email']))
    cursor = json['next'] as string | null
  }
  expect(emails).toEqual(['ADA@example.org', 'bob@example.org', 'new@example.org'])
  expect((await call(app, `customers/${last}`)).json).toMatchObject({
    id: first,
    orderCount: 3,
    spent: { amount: 22_560 },
    paid: { amount: 11_280 },
    amountDue: { amount: 11_280 },
    refundDue: { amount: 100 },
    account: { isEmailVerified: false },
    addresses: [{ address: '2 Side Street' }, { address: '1 Main Street' }],
  })
  for (const [q, email] of [
    ['BOB', 'bob@example.org'],
    ['new@', 'new@example.org'],
  ])
    expect((await call(app, `customers?q=${q}`)).json['items']).toMatchObject([{ email }])
  expect((await call(app, `orders?email=${contact.email}`)).json['items']).toHaveLength(3)
})

test('searching for a complete email address finds only that customer, and not addresses that contain it', async () => {
  const app = await mailingShop()
  for (const email of ['bob@example.org', 'jimbob@example.org']) await orderAs(app, email)
  const find = async (q: string) => (await call(app, `customers?q=${q}`)).json['items']
  expect(await find('Bob@example.org')).toMatchObject([{ email: 'bob@example.org' }])
  expect(await find('bob@example')).toHaveLength(2)
})

test('a note about a customer is attached to their paid order, and not to an earlier unpaid order that may be deleted as spam', async () => {
  const app = await mailingShop()
  const spam = await orderAs(app, contact.email)
  const id = await orderAs(app, contact.email)
  await app.node.orders.change(id, { to: 'paid', reference: 'a' })
  await (await AdminClient.at(app)).post(`/admin/customers/${spam}/notes`, { text: 'Regular', key: 'k' })
  expect(app.host.stores.shop.notes.list(id)).toMatchObject([{ text: 'Regular' }])
})

test('a staff note is stored once despite a retry, is visible only to staff, and is deleted when the customer is erased', async () => {
  const app = await mailingShop()
  const clerk = await AdminClient.at(app)
  const id = await orderAs(app, contact.email)
  for (const _ of [1, 2]) await clerk.post(`/admin/orders/${id}/notes`, { text: 'Called twice', key: 'k' })
  const later = await orderAs(app, contact.email)
  await clerk.post(`/admin/customers/${later}/notes`, { text: 'Prefers the phone', key: 'k' })
  const { json } = await call(app, `orders/${id}/notes`)
  expect(json['items']).toMatchObject([{ text: 'Called twice', by: 'Zoë' }])
  expect(
    (await clerk.get(`/admin/customers/${id}`)).text.match(/Called twice|Prefers the phone/g),
  ).toHaveLength(1)
  expect(JSON.stringify(await app.node.orders.get(id))).not.toContain('Called')
  const wrongKind = await call(app, `customers/${id}/notes/${String(json['items']![0]!['id'])}`, {
    method: 'DELETE',
  })
  expect(wrongKind.status).toBe(404)

  await app.node.erasures.erase(contact.email)
  expect([(await call(app, 'customers')).json['items'], (await call(app, `customers/${id}`)).status]).toEqual(
    [[], 404],
  )
  await app.node.orders.change(id, { to: 'cancelled' })
  expect(app.host.stores.shop.notes.list(id)).toEqual([])
})

test('when an order’s email address is corrected, notes about the customer move to another order with the old address, if there is one', async () => {
  const app = await mailingShop()
  const ids = [await orderAs(app, contact.email), await orderAs(app, contact.email)] as const
  await call(app, `customers/${ids[1]}/notes`, { json: { text: 'Prefers the phone' } })
  for (const [index, id] of ids.entries()) {
    await call(app, `orders/${id}/contact`, {
      method: 'PUT',
      json: { ...contact, email: `${index}@example.org` },
    })
    const found = await Promise.all(ids.map((one) => app.node.customers.get(one)))
    expect(found.map(({ notes }) => notes.length)).toEqual([0, 1])
  }
})

describe('verifying an account’s email address', () => {
  const listOrders = async (app: TestNode, token: string) =>
    (await fetchFrom(app, '/api/orders', { token })).json['items']!.map((item) => item['id'])

  async function requestToken(app: TestNode, token: string): Promise<string> {
    await fetchFrom(app, '/api/account/verifications', { method: 'POST', token })
    return /verify-email\?token=(\S+)/.exec((await readMails(app)).at(-1)!.text)![1]!
  }
  const finish = async (app: TestNode, token: string, link: string) =>
    (await fetchFrom(app, '/api/account/verifications/finish', { token, json: { token: link } })).status

  test('a visitor who opens the verification link while logged out is sent back to it after logging in', async () => {
    const { text } = await followLink(await mailingShop(), '/verify-email?token=abc')
    expect(text).toContain(`/login?next=${encodeURIComponent('/verify-email?link=')}`)
  })

  test('an account can see the guest orders placed with its email address only while that address is verified', async () => {
    const app = await mailingShop()
    const id = await orderAs(app, 'ADA@example.org')
    const foreign = await orderAs(app, 'bob@example.org')
    const token = await register(app, contact.email)
    const open = async (order: string, as = token) =>
      (await fetchFrom(app, `/api/orders/${order}`, { token: as })).status
    const link = await requestToken(app, token)
    expect(await listOrders(app, token)).toEqual([])
    expect(await open(id)).toBe(404)
    expect(await finish(app, await register(app, 'eve@example.org'), link)).toBe(403)
    const reset = await fetchFrom(app, '/api/password-resets/finish', { json: { token: link, password } })
    expect(reset.status).toBe(403)
    expect(await finish(app, token, link)).toBe(204)
    expect(await listOrders(app, token)).toEqual([id])
    expect(await open(id)).toBe(200)
    expect(await open(foreign)).toBe(404)
    expect((await fetchFrom(app, `/api/orders/${id}/cancel`, { method: 'POST', token })).status).toBe(200)

    const json = { email: 'bob@example.org', password }
    const moved = String(
      (await fetchFrom(app, '/api/account/email', { method: 'PUT', token, json })).json['token'],
    )
    expect(await finish(app, moved, link)).toBe(403)
    expect(await listOrders(app, moved)).toEqual([])
    expect(await open(foreign, moved)).toBe(404)
  })

  test.each([true, false])(
    'deleting an account erases the guest orders with its email address only if the address is verified (verified: %s)',
    async (isVerified) => {
      const app = await mailingShop()
      const id = await orderAs(app, contact.email)
      await app.node.orders.change(id, { to: 'cancelled' })
      const token = await register(app, contact.email)
      if (isVerified) await finish(app, token, await requestToken(app, token))
      await fetchFrom(app, '/api/account', { method: 'DELETE', token, json: { password } })
      expect((await app.node.orders.get(id)).order.contact === undefined).toBe(isVerified)
    },
  )
})
