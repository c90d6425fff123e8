// @module-tag quick

import { expect, test } from 'vitest'
import { buyerContact, configure } from '#test/fixtures/invoices.ts'
import { stockedShop } from '#test/fixtures/shop.ts'
import type { Sku } from '#util/ids.ts'

test('a member’s orders on invoice share one limit, at whichever node and under whichever contact', async () => {
  const { app, apps } = await stockedShop({ nodes: 2 })
  const { groups, payments, users, customers, debts } = app.node
  const email = 'dealer@example.org'
  const method = { enabled: true, instructions: 'Loom Bank' }
  await configure(app)
  await payments.configure({ bankTransfer: method, onDelivery: method }, null)
  // A lamp costs 134.89 with shipping, so the second one reaches the limit exactly.
  await groups.put({ id: 'trade', name: 'Trade', creditLimit: 26_978 })
  await groups.addMembers('trade', [email])
  const { user } = await users.register({ email, password: 'correct horse battery' })
  await customers.verifyEmail(user.id, 0)
  const outcomes: string[] = []
  for (const [index, { node }] of [...apps, app].entries()) {
    await node.carts.change(user.id, { kind: 'add', sku: 'LAMP' as Sku, quantity: 1 })
    const contact = { ...buyerContact, email: `${index}@example.org` }
    const { order } = await node.orders.place(user.id, {
      key: `${index}`,
      hash: '*',
      contact,
      isOnInvoice: true,
    })
    outcomes.push(order.reason ?? order.status)
  }
  expect(outcomes).toEqual(['placed', 'placed', 'credit-limit'])
  expect(await debts.sum(email)).toBe(26_978)
})
