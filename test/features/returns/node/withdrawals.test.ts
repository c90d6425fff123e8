import { expect, test } from 'vitest'
import { receiveWithdrawal } from '#features/returns/node/commands.ts'
import type { Withdrawal } from '#features/returns/node/withdrawal.ts'
import type { Command } from '#node/core/log/commands.ts'
import { runCommand } from '#node/core/state/apply.ts'
import { application } from '#server/modules.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { buyerContact, invoicingSettings } from '#test/fixtures/invoices.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { place, sell, setInvoicing } from '#test/node/shop/invoices/sales.ts'
import { dayMs } from '#util/durations.ts'
import type { CommandId, OrderId } from '#util/ids.ts'

const toId = (count: number) => `o${String(count).padStart(32, '0')}` as OrderId
const toStatement = (email: string) => ({ name: 'Walter Widerruf', email, order: 'S-000001' })

async function withdraw(
  cluster: SimulatedCluster,
  count: number,
  { email = buyerContact.email, host = cluster.primary! } = {},
): Promise<Withdrawal> {
  const id = toId(count)
  const submission = {
    id,
    statement: toStatement(email),
    orderNumber: 'S-000001',
    account: null,
    periodDays: 14,
  }
  await cluster.run(host.api.withdrawals.receive(submission))
  return await cluster.run(host.api.withdrawals.get(id))
}

async function isInFilesAfterPurge(cluster: SimulatedCluster, text: string): Promise<boolean> {
  const index = cluster.primary!.stores.shop.accounts.erasedIndex()
  await cluster.waitFor('all have purged', () =>
    cluster.up.every(({ stores }) => stores.local.revocations.purgedIndex() >= index),
  )
  return cluster.up
    .flatMap(({ stores }) => Object.values(stores.serialize()))
    .some((bytes) => bytes.includes(text))
}

test('a withdrawal that is submitted again after a failover is recorded once, with its original time of receipt', async () => {
  const cluster = await stockedCluster(3)
  const order = await place(cluster)
  const first = await withdraw(cluster, 1, { email: 'ERIKA@example.org' })
  expect(first).toMatchObject({ order: { id: order, number: 'S-000001' }, isLate: false, receipt: 'short' })
  cluster.primary!.kill()
  await cluster.waitFor('a new primary', () => Boolean(cluster.primary))
  const host = cluster.up.find((one) => one !== cluster.primary)!
  expect(await withdraw(cluster, 1, { email: 'ERIKA@example.org', host })).toEqual(first)
  const { events } = await cluster.run(host.api.feed.read({ after: null, types: ['withdrawal'], limit: 10 }))
  expect(events).toMatchObject([{ type: 'withdrawal.received', withdrawal: first }])
})

test('an order is on hold until all its withdrawals are resolved', async () => {
  const cluster = await stockedCluster(1)
  const order = await place(cluster)
  const { api, stores } = cluster.primary!
  for (const { id } of [await withdraw(cluster, 1), await withdraw(cluster, 2)]) {
    expect(stores.shop.orders.get(order)?.holds).toEqual(['withdrawn'])
    await cluster.run(api.withdrawals.update(id, { isResolved: true, periodDays: 14 }))
  }
  expect(stores.shop.orders.get(order)).not.toHaveProperty('holds')
})

test('a withdrawal is marked as late only once both the delivery time and the withdrawal period have passed', async () => {
  const cluster = await stockedCluster(1)
  const rate = { ...invoicingSettings.shippingRates[0]!, deliveryDays: { min: 1, max: 3 } }
  await setInvoicing(cluster, { shippingRates: [rate] })
  const shipped = await sell(cluster)
  const unshipped = await place(cluster)
  const { shop } = cluster.primary!.stores
  const shippedAtMs = Date.parse(shop.orders.get(shipped)!.history.at(-1)!.at)
  const isLate = (count: number, order: OrderId, days: number) => {
    const id = toId(count)
    const emailKey = buyerContact.email
    const body = { id, statement: toStatement(emailKey), emailKey, order, account: null, periodDays: 14 }
    const envelope = {
      v: 1,
      id: `late-${count}` as CommandId,
      atMs: shippedAtMs + days * dayMs,
      clusterTimeMs: 0,
    }
    const command = { ...envelope, body: { kind: receiveWithdrawal.kind, ...body } }
    runCommand(application.commands, shop, command as Command, shop.applied().index + count)
    return shop.withdrawals.get(id)?.isLate
  }
  expect(isLate(1, shipped, 17.9)).toBe(false)
  expect(isLate(2, shipped, 18.1)).toBe(true)
  expect(isLate(3, unshipped, 400)).toBe(false)
})

test('emailed receipts are rate-limited, and withdrawals that match no paid order don’t use up a paying customer’s limit', async () => {
  const cluster = await stockedCluster(1)
  const receipts: string[] = []
  const send = async (email: string) =>
    receipts.push((await withdraw(cluster, receipts.length, { email })).receipt)
  for (let count = 0; count < 3; count++) await send(buyerContact.email)
  expect(receipts).toEqual(['short', 'short', 'none'])
  for (let count = 0; count < 19; count++) await send(`victim+${count}@example.org`)
  expect(receipts.slice(-2)).toEqual(['short', 'none'])
  const order = await place(cluster)
  await send(buyerContact.email)
  expect(receipts.at(-1)).toBe('none')
  await cluster.run(cluster.primary!.api.orders.change(order, { to: 'paid', reference: 'p' }))
  for (let count = 0; count < 6; count++) await send(buyerContact.email)
  expect(receipts.slice(-6)).toEqual(['full', 'full', 'full', 'full', 'full', 'none'])
  expect(await cluster.run(cluster.primary!.api.withdrawals.countOpen())).toBe(29)
})

test('an erased customer’s withdrawal text is kept while its order is open, and erased when the order closes', async () => {
  const cluster = await stockedCluster(1)
  const { erasures, orders, withdrawals } = cluster.primary!.api
  const order = await place(cluster)
  const { id, statement, receivedAt } = await withdraw(cluster, 1)
  expect(await cluster.run(erasures.erase(buyerContact.email))).toMatchObject({
    rowsByModule: { withdrawals: 1 },
  })
  expect(await cluster.run(withdrawals.get(id))).toMatchObject({ statement })
  await cluster.run(orders.change(order, { to: 'cancelled' }))
  await cluster.run(withdrawals.update(id, { isResolved: true, periodDays: 14 }))
  expect(await cluster.run(withdrawals.get(id))).toMatchObject({ receivedAt, order: { id: order } })
  expect(await isInFilesAfterPurge(cluster, 'Walter Widerruf')).toBe(false)
})

test('a withdrawal that matches no order is erased by its email address, and stays erased after a restore from an older backup', async () => {
  const cluster = await stockedCluster(1)
  await withdraw(cluster, 1, { email: 'walter@example.org' })
  await withdraw(cluster, 2, { email: 'other@example.org' })
  const file = await cluster.run(takeBackup(cluster.primary!))
  await cluster.run(cluster.primary!.api.erasures.erase('Walter@example.org'))
  const erased = cluster.primary!.stores.shop.erasures.since(0, 10).flatMap(({ orders }) => orders)
  for (const one of [cluster, await restoredCluster(file, { nodes: 1, erased })]) {
    expect(await isInFilesAfterPurge(one, 'walter@example.org')).toBe(false)
    expect(await isInFilesAfterPurge(one, 'other@example.org')).toBe(true)
  }
})
