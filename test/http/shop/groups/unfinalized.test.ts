/** Until an upgrade is finalized, the shop stores nothing that a node of the previous release would misread. */

import { expect, onTestFinished, test } from 'vitest'
import { application } from '#server/modules.ts'
import { callAdmin, contact, order, startCardShop } from '#test/features/gift-cards/card-shop.ts'
import { asAdmin, fetchFrom, type TestNode, type TestResponse } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { ada } from './club.ts'

const promotion = { automatic: true, value: { type: 'percent', percent: '20' }, quantityMin: 2 }
const page = { name: 'terms', title: 'Terms', text: 'Text' }

/** Starts a shop that runs this release, in a cluster that was created at `level`. */
async function startAt(level: number) {
  const { commands } = application
  const { featureLevel } = commands
  onTestFinished(() => void Object.assign(commands, { featureLevel }))
  Object.assign(commands, { featureLevel: level })
  const { app } = await startCardShop()
  Object.assign(commands, { featureLevel })
  expect(app.host.stores.shop.clusterLevel()!.level).toBe(level)
  await callAdmin(app, 'collections/books', { title: 'Books', products: ['book'] }, 'PUT')
  await callAdmin(app, 'discounts/TWO', promotion, 'PUT')
  await callAdmin(app, 'pages/terms', page, 'PUT')
  const { id } = await order(app, { JACKET: 1 })
  const token = String((await fetchFrom(app, '/api/accounts', { json: ada })).json['token'])
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'MUG', quantity: 1 } })
  return { app, id, token }
}

type Shop = Awaited<ReturnType<typeof startAt>>

async function readAll(app: TestNode, token: string) {
  const paths = ['customer-groups', 'discounts', 'orders', 'pages', 'stock', 'audit-log', 'events']
  const responses = await Promise.all(paths.map((path) => callAdmin(app, path)))
  expect(responses.map(({ status }) => status)).toEqual(paths.map(() => 200))
  return [
    ...responses.map(({ json }) => json),
    (await fetchFrom(app, '/api/session', { token })).json['user'],
  ]
}

/** Returns the requests that need level 5, in a sequence in which all of them succeed at that level. */
function listRequests({ app, id, token }: Shop): Record<string, () => Promise<TestResponse>> {
  const put = (path: string, json: object) => () => callAdmin(app, path, json, 'PUT')
  const members = { emails: [ada.email] }
  const create = (key: string, more: object) => () =>
    fetchFrom(app, '/api/admin/orders', {
      headers: { ...asAdmin, 'idempotency-key': key },
      json: { lines: [{ sku: 'MUG', quantity: 1 }], contact, ...more },
    })
  return {
    group: put('customer-groups/club', { id: 'club', name: 'Club' }),
    'added members': () => callAdmin(app, 'customer-groups/club/members', members),
    'removed members': () => callAdmin(app, 'customer-groups/club/members/remove', members),
    'group of a promotion': put('discounts/CLUB', { ...promotion, group: 'club' }),
    exceptCollections: put('discounts/TWO', { ...promotion, exceptCollections: ['books'] }),
    products: put('discounts/MUGS', { ...promotion, products: ['mug'] }),
    'order with a group': create('group', { group: 'club' }),
    'order on invoice': create('invoice', { isOnInvoice: true }),
    'change to invoice': put(`orders/${id}/payment-method`, {
      paymentMethod: 'bank-transfer',
      isOnInvoice: true,
    }),
    receivedOn: () =>
      callAdmin(app, `orders/${id}/payments`, {
        reference: 'a',
        amount: { amount: 100, currency: 'EUR' },
        receivedOn: '2025-01-02',
      }),
    'draft of a page': put('pages/terms', { ...page, isDraft: true }),
    'name of an account': () =>
      fetchFrom(app, '/api/account/name', { method: 'PUT', token, json: { name: 'Ada King' } }),
  }
}

test('the API refuses what needs level 5, and changes nothing', async () => {
  const shop = await startAt(4)
  const { app, token } = shop
  const before = await readAll(app, token)
  const statuses: Record<string, number> = {}
  for (const [name, send] of Object.entries(listRequests(shop))) {
    const { status, text } = await send()
    statuses[name] = status
    expect.soft(text, name).toMatch(/finalized|no such customer group/)
  }
  expect(Object.entries(statuses).filter(([, status]) => status !== 409 && status !== 404)).toEqual([])
  const json = { hash: '*', contact, isOnInvoice: true }
  const placed = await fetchFrom(app, '/api/orders', { token, headers: { 'idempotency-key': 'k' }, json })
  expect(placed.json['errors']).toMatchObject([{ path: 'isOnInvoice' }])
  expect(await readAll(app, token)).toEqual(before)
})

test('the same requests succeed at level 5', async () => {
  for (const [name, send] of Object.entries(listRequests(await startAt(5)))) {
    const { status, text } = await send()
    expect.soft(status, `${name}: ${text}`).toBeLessThan(300)
  }
})

test('the forms say that the upgrade must be finalized, and change nothing', async () => {
  const { app, id, token } = await startAt(4)
  const [clerk, shopper] = [await AdminClient.at(app), new Shopper(app)]
  await shopper.open('/login')
  await shopper.send('/login', ada)
  const save = async (path: string, changes: Record<string, string>) =>
    await clerk.post(path, { ...readFormFields((await clerk.get(path)).text, 'settings-form'), ...changes })
  const orderPath = `/admin/orders/${id}`
  for (const path of [orderPath, '/admin/orders/new'])
    expect((await clerk.get(path)).text).not.toContain('value="on-invoice"')
  const before = await readAll(app, token)
  await shopper.open('/account/name')
  const responses = {
    group: await save('/admin/customer-groups/new', { name: 'Club', percent: '15', addresses: ada.email }),
    page: await save('/admin/pages/terms', { status: 'draft' }),
    invoice: await clerk.post(`${orderPath}/payment-method`, { paymentMethod: 'on-invoice', revision: '2' }),
    day: await clerk.post(orderPath, {
      status: 'paid',
      amount: '2',
      reference: 'b',
      receivedOn: '2025-01-02',
    }),
  }
  for (const [name, { text }] of Object.entries(responses))
    expect.soft(text, name).toMatch(/upgrade is finalized/)
  expect((await shopper.send('/account/name', { name: 'Ada King' })).status).toBe(409)
  expect(await readAll(app, token)).toEqual(before)
})
