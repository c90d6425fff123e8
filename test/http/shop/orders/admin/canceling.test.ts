/** Canceling orders in bulk, and deleting spam. */

import { expect, test } from 'vitest'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { setStock } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { mailingShop, order, readMails } from '#test/http/shop/mail/mailbox.ts'

/** Selects orders for an action, and returns a function that confirms it. */
async function select(app: TestNode, action: string, orders: readonly OrderRecord[]) {
  const clerk = await AdminClient.at(app)
  const path = `/admin/orders/${action}`
  const { text } = await clerk.post(path, Object.fromEntries(orders.map(({ id }) => [`pick.${id}`, 'on'])))
  return () => clerk.post(path, readFormFields(text, 'selectable'))
}

const read = async (app: TestNode, path: string) =>
  (await fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin })).json

test('a bulk cancellation restocks only once if it is resubmitted, and skips an order that was paid after the confirmation page was shown', async () => {
  const app = await mailingShop()
  await setStock(app.node, 'SHIRT-S', 10)
  const one = await order(app)
  const two = await order(app)
  const paid = await order(app)
  const confirm = await select(app, 'cancel', [one, two, paid])
  expect(await read(app, 'stock/SHIRT-S')).toMatchObject({ quantity: 4 })
  await app.node.orders.change(paid.id, { to: 'paid', reference: 'p' })
  for (const { status, text } of [await confirm(), await confirm()]) {
    expect(status).toBe(409)
    expect(text).toEqual(expect.stringMatching(/2 of 3 orders canceled[^]*S-000003/))
  }
  expect(await read(app, 'stock/SHIRT-S')).toMatchObject({ quantity: 8 })
  expect((await readMails(app)).filter(({ subject }) => subject.includes('canceled'))).toHaveLength(2)
})

test('an order deleted as spam is restocked, erased and hidden from lists without an email, and reappears if a payment arrives', async () => {
  const app = await mailingShop()
  await setStock(app.node, 'SHIRT-S', 10)
  const open = await order(app, { note: 'Buy pills' })
  const canceled = await order(app)
  const refused = await order(app, { discountCode: 'UNKNOWN' })
  await app.node.orders.change(canceled.id, { to: 'cancelled' })
  const confirm = await select(app, 'delete', [open, canceled, refused])
  for (const { headers } of [await confirm(), await confirm()])
    expect(headers.get('location')).toBe('/admin/orders?deleted=3')
  expect(await read(app, 'stock/SHIRT-S')).toMatchObject({ quantity: 10 })
  expect(await readMails(app)).toEqual([])
  expect(JSON.stringify(await read(app, `orders/${open.id}`))).not.toMatch(/pills|Lovelace/)
  for (const query of ['', 'status=cancelled', 'q=1', 'q=shirt', 'from=2020-01-01'])
    expect((await read(app, `orders?${query}`))['items']).toEqual([])
  await app.node.orders.change(open.id, { to: 'paid', reference: 'late' })
  expect((await read(app, 'orders?payment=refund-due'))['items']).toMatchObject([{ id: open.id }])
})

test('an order that has a payment or an invoice, or has shipped, cannot be deleted as spam', async () => {
  const app = await mailingShop()
  const { orders } = app.node
  const all = [await order(app), await order(app), await order(app), await order(app)] as const
  await orders.change(all[0].id, { to: 'paid', reference: 'part', amount: 1 })
  await orders.change(all[1].id, { to: 'shipped' })
  await orders.issueInvoice(all[2].id, 'Shop')
  const statuses = []
  for (const { id } of all)
    statuses.push(
      (await fetchFrom(app, `/api/admin/orders/${id}`, { method: 'DELETE', headers: asAdmin })).status,
    )
  expect(statuses).toEqual([409, 409, 409, 204])
  expect((await read(app, 'orders?q=lovelace'))['items']).toHaveLength(3)
})
