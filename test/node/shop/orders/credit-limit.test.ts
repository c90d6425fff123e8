// @module-tag quick

import { expect, test } from 'vitest'
import { createAccount } from '#node/shop/accounts/commands.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { putCode } from '#test/fixtures/checkout.ts'
import { buyerContact, configure, invoicingSettings } from '#test/fixtures/invoices.ts'
import { stockedShop } from '#test/fixtures/shop.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { createAccountId, type Sku } from '#util/ids.ts'

const email = 'dealer@example.org'
const dealer = createAccountId(new Uint8Array(16).fill(7))

test('a member’s orders on invoice share one limit, at whichever node and under whichever contact', async () => {
  const { app, apps } = await stockedShop({ nodes: 2 })
  const { groups, payments, users, customers, debts } = app.node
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

/** Starts a cluster whose dealer pays 7.00 for a lamp, and may owe 20.00. */
async function startTrade(nodes: number): Promise<SimulatedCluster> {
  const cluster = await stockedCluster(nodes)
  const { api, parts } = cluster.primary!
  const method = { enabled: true, instructions: 'Loom Bank' }
  const value = { type: 'percent', percent: '30' } as const
  const createdAt = '2026-01-01T00:00:00.000Z'
  const account = { id: dealer, email, passwordHash: 'hash', createdAt, isEmailVerified: true } as const
  await cluster.run(api.quotes.configure({ ...invoicingSettings, shippingRates: [] }))
  await cluster.run(api.payments.configure({ bankTransfer: method, onDelivery: method }, null))
  await cluster.run(api.groups.put({ id: 'trade', name: 'Trade', creditLimit: 2_000 }))
  await cluster.run(api.groups.addMembers('trade', [email]))
  await cluster.run(putCode(api, 'TRADE', { isAutomatic: true, group: 'trade', value }))
  await cluster.run(parts.log.submit(createAccount, { account }, { waitLocal: true }))
  await cluster.runFor(2_000)
  return cluster
}

/** Orders lamps on invoice, at the total that the host quotes. */
async function orderLamps(cluster: SimulatedCluster, host: Host, quantity: number, key: string) {
  const { carts, orders, quotes } = host.api
  await cluster.run(carts.change(dealer, { kind: 'clear' }))
  await cluster.add(dealer, host, quantity)
  const cart = await cluster.run(carts.view(dealer))
  const { hash } = await cluster.run(quotes.quote(cart, { destination: buyerContact }))
  return (await cluster.run(orders.place(dealer, { key, hash, contact: buyerContact, isOnInvoice: true })))
    .order
}

test('a non-voter, which stores neither members nor debts, places an order on invoice only within the limit', async () => {
  const cluster = await startTrade(4)
  const host = cluster.hosts.find(({ name }) => !cluster.voters().includes(name))!
  const first = await orderLamps(cluster, host, 2, 'first')
  expect(first).toMatchObject({
    status: 'placed',
    total: 1_400,
    group: 'trade',
    isOnInvoice: true,
  })
  expect((await orderLamps(cluster, host, 1, 'second')).reason).toBe('credit-limit')
  expect([host.api.debts.findTermDays('USD'), await cluster.run(host.api.debts.sum(email))]).toEqual([
    14, 1_400,
  ])
  const { groups, orders } = host.stores.shop
  expect([groups.countMembers('trade'), orders.debts.getDebtor(first.id)]).toEqual([0, null])
})

test('a restored backup has the groups, the members and their debts, so the limit still holds', async () => {
  const original = await startTrade(1)
  const { id } = await orderLamps(original, original.primary!, 2, 'first')
  const cluster = await restoredCluster(await original.run(takeBackup(original.primary!)), { nodes: 1 })
  const host = cluster.primary!
  const { debts, groups, orders, review } = host.api
  expect(await cluster.run(groups.findForUser(dealer))).toMatchObject({ group: { creditLimit: 2_000 } })
  expect(await cluster.run(debts.sum(email))).toBe(1_400)
  expect((await orderLamps(cluster, host, 1, 'second')).reason).toBe('credit-limit')
  await cluster.run(review.finish({ issueDocuments: false, notify: false }))
  await cluster.run(orders.change(id, { to: 'paid', reference: 'a', amount: 100 }))
  expect(await orderLamps(cluster, host, 1, 'third')).toMatchObject({ status: 'placed', total: 700 })
  expect(await cluster.run(debts.sum(email))).toBe(2_000)
})
