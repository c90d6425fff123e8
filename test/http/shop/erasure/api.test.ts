import { expect, test } from 'vitest'
import { adminToken, fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
import { AdminClient, placeGuestOrder } from '#test/http/admin-client.ts'

const email = 'Ada@Example.org'

test('the erasure API previews and erases a person’s data, defers it for an open order until that ships, and never logs the email address', async () => {
  const { app, logged } = await stockedShop()
  const { id } = await placeGuestOrder(app, 'Ada')
  const path = `/api/admin/orders/${id}`
  const send = (to: string, json: object) => fetchFrom(app, to, { token: adminToken, json })
  const report = {
    account: null,
    formerAccounts: [],
    closedOrders: 0,
    openOrders: 1,
    pending: [{ id, number: expect.any(String), waitsFor: ['delivery'] }],
    withdrawals: 0,
    giftCards: 0,
    isSubscriber: false,
    isMember: false,
    records: 0,
    invoices: 0,
    invoicesRetainedUntil: null,
    unpaid: [],
  }
  expect((await send('/api/admin/erasures/preview', { email })).json).toEqual(report)
  expect((await fetchFrom(app, path, { token: adminToken })).json['erasure']).toBeUndefined()
  expect((await send('/api/admin/erasures', { email: '   ' })).status).toBe(400)
  expect((await send('/api/admin/erasures', { email })).json).toEqual(report)
  const open = await fetchFrom(app, path, { token: adminToken })
  expect(open.json).toMatchObject({ erasure: 'pending', contact: { name: 'Ada' } })
  const shipped = await fetchFrom(app, path, {
    method: 'PATCH',
    token: adminToken,
    json: { status: 'shipped' },
  })
  expect(shipped.status).toBe(200)
  expect(shipped.json['contact']).toBeUndefined()
  expect(shipped.json['erasure']).toBeUndefined()
  expect((await send('/api/admin/erasures', { email })).json).toMatchObject({
    openOrders: 0,
    closedOrders: 0,
  })
  expect(JSON.stringify(logged)).toContain('erased a person')
  expect(JSON.stringify(logged)).not.toMatch(/ada@/i)
})

test('the admin page erases a customer’s data only after staff confirm the preview', async () => {
  const { app } = await stockedShop()
  const { id } = await placeGuestOrder(app, 'Ada')
  const clerk = await AdminClient.at(app)
  const preview = async (given: string): Promise<string> =>
    (await clerk.post('/admin/erasures/preview', { email: given })).text
  expect(await preview('eve@example.org')).toContain('No account or orders')
  expect(await preview(email)).toMatch(new RegExp(`/admin/orders/${id}[^]*Not shipped[^]*Yes, erase`))
  expect((await clerk.get('/admin/orders?sort=newest')).text).not.toContain('Erasure pending')
  expect((await clerk.post('/admin/erasures', { email })).text).toContain('Customer data erased')
  for (const path of ['/admin/orders?sort=newest', `/admin/orders/${id}`])
    expect((await clerk.get(path)).text).toMatch(/^(?=[^]*Ada)[^]*Erasure pending/)
})
