import { expect, test } from 'vitest'
import { buyerContact, buyLamps, configure, returnLamp } from '#test/fixtures/invoices.ts'
import { asAdmin, fetchFrom, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'

function reissue(app: TestNode, number: string) {
  return fetchFrom(app, `/api/admin/invoices/${number}/reissue`, { method: 'POST', headers: asAdmin })
}

test('after the buyer’s name is corrected, the order page offers to reissue the invoice, and a double click reissues it only once', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  await configure(app)
  const { id } = await buyLamps(app)
  await returnLamp(app, id)
  const isOffered = async () =>
    (await clerk.get(`/admin/orders/${id}`)).text.includes('before your correction')
  await app.node.orders.correctContact(id, { contact: { ...buyerContact, email: 'max@example.org' } })
  expect(await isOffered()).toBe(false)
  await app.node.orders.correctContact(id, { contact: { ...buyerContact, name: 'Max' } })
  expect(await isOffered()).toBe(true)
  const before = (await app.node.orders.get(id)).order

  await Promise.all([1, 2].map(() => clerk.post('/admin/invoices/INV-000001/reissue', {})))
  expect((await reissue(app, 'INV-000001')).json).toMatchObject({
    number: 'INV-000002',
    replaces: 'INV-000001',
  })
  const { items } = await app.node.invoices.list({ oldest: true, limit: 9 })
  expect(items.map(({ number, corrects, total, buyer }) => [number, corrects, total, buyer?.name])).toEqual([
    ['INV-000001', null, 26_488, buyerContact.name],
    ['CN-000001', 'INV-000001', 12_999, buyerContact.name],
    ['CN-000002', 'INV-000001', 13_489, buyerContact.name],
    ['INV-000002', null, 13_489, 'Max'],
  ])
  expect((await app.node.orders.get(id)).order).toEqual({
    ...before,
    voidedDocuments: 3,
    invoicedRevision: before.history.length,
  })
  expect(await isOffered()).toBe(false)
  expect((await clerk.get('/admin/invoices/CN-000002')).text).toContain('withdraws invoice INV-000001')
})

test('a credit note cannot be reissued, nor can the invoice of a canceled order or an erased customer', async () => {
  const { app } = await stockedShop()
  await configure(app)
  const canceled = await buyLamps(app)
  const erased = await buyLamps(app)
  await app.node.orders.change(canceled.id, { to: 'cancelled' })
  await app.node.orders.change(erased.id, { to: 'shipped' })
  await fetchFrom(app, '/api/admin/erasures', { headers: asAdmin, json: { email: buyerContact.email } })
  const responses = await Promise.all(
    ['CN-000001', 'INV-000001', 'INV-000002'].map((one) => reissue(app, one)),
  )
  expect(responses.map(({ status }) => status)).toEqual([404, 409, 409])
  expect((await app.node.invoices.list({ limit: 9 })).items).toHaveLength(3)
})
