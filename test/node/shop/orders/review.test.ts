/** After a restore or recovery, the shop does nothing by itself for older orders until staff release them. */

import { expect, test } from 'vitest'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { recoverHost } from '#test/fixtures/recovered-host.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { listInvoices, place, sell, setInvoicing } from '#test/node/shop/invoices/sales.ts'
import { hourMs } from '#util/durations.ts'
import type { OrderId } from '#util/ids.ts'

const quietly = { issueDocuments: false, notify: false }

function createStaff(cluster: SimulatedCluster) {
  const { api, stores } = cluster.primary!
  const after = stores.shop.events.newest()
  return {
    cluster,
    api,
    get: (id: OrderId) => stores.shop.orders.get(id)!,
    change: (id: OrderId, change: OrderChange) => cluster.run(api.orders.change(id, change)),
    listReview: async () =>
      (await cluster.run(api.orders.list({ review: true, oldest: true, limit: 10 }))).items.map(
        ({ id }) => id,
      ),
    /** Returns the types of an order's events since the restore, without those of its holds. */
    listEvents: async (id: OrderId) =>
      (await cluster.run(api.feed.read({ after, types: ['order'], limit: 100 }))).events
        .filter(({ subject, type }) => subject === id && !['order.held', 'order.released'].includes(type))
        .map(({ type }) => type),
  }
}

/** Restores a shop that issues invoices, and has an unpaid order with an hour to pay, and a shipped one. */
async function restoreShop() {
  const original = await stockedCluster(1)
  await setInvoicing(original, { payWithinHours: 1 })
  const unpaid = await place(original)
  const shipped = await sell(original)
  const file = await original.run(takeBackup(original.primary!))
  return { ...createStaff(await restoredCluster(file, { nodes: 1 })), unpaid, shipped }
}

test('after a restore, an unpaid order does not expire until staff release it, and then gets a full new deadline', async () => {
  const { cluster, api, get, listReview, unpaid } = await restoreShop()
  const fresh = await place(cluster)
  expect(await listReview()).toEqual([unpaid])
  cluster.setClusterTime(2 * hourMs)
  await cluster.waitFor('the new order expires', () => get(fresh).status === 'cancelled')
  expect(get(unpaid)).toMatchObject({ status: 'placed', holds: ['restored'] })
  await expect(cluster.run(api.orders.cancel(get(unpaid).user, unpaid))).rejects.toThrow('contact it')
  expect(await cluster.run(api.review.finish(quietly))).toEqual({ isOpen: false, orders: 0 })
  await cluster.runFor(15_000)
  expect(get(unpaid).status).toBe('placed')
  cluster.setClusterTime(4 * hourMs)
  await cluster.waitFor('the old order expires', () => get(unpaid).status === 'cancelled')
})

test('a payment that staff re-enter during the review after a restore causes no event and no invoice, even after the release', async () => {
  const { cluster, api, change, listEvents, unpaid } = await restoreShop()
  await change(unpaid, { to: 'paid', reference: 'transfer' })
  expect((await cluster.run(api.orders.list({ open: 'to-ship', limit: 10 }))).items).toEqual([])
  await cluster.run(api.review.finish(quietly))
  expect(await listEvents(unpaid)).toEqual([])
  await change(unpaid, { to: 'shipped' })
  expect(await listEvents(unpaid)).toEqual(['order.shipped'])
  expect(await listInvoices(cluster)).toHaveLength(1)
})

test('releasing an order from the review can publish its withheld events and issue its documents, and does so only once', async () => {
  const { cluster, api, change, listEvents, unpaid } = await restoreShop()
  await change(unpaid, { to: 'paid', reference: 'transfer' })
  await change(unpaid, { to: 'shipped' })
  for (const _ of [1, 2])
    await cluster.run(api.review.release([unpaid], { issueDocuments: true, notify: true }))
  expect(await listEvents(unpaid)).toEqual(['order.paid', 'order.shipped'])
  expect((await listInvoices(cluster)).filter(({ order }) => order === unpaid)).toHaveLength(1)
})

test.for([true, false])(
  'erasing the customer of an order in review waits until staff decide whether to issue its invoice (issued: %s)',
  async (issueDocuments) => {
    const { cluster, api, get, change, unpaid } = await restoreShop()
    const { name, email } = get(unpaid).contact!
    await cluster.run(api.erasures.erase(email!))
    await change(unpaid, { to: 'paid', reference: 'transfer' })
    await change(unpaid, { to: 'shipped' })
    await cluster.run(api.review.release([unpaid], { issueDocuments, notify: false }))
    const invoices = (await listInvoices(cluster)).filter(({ order }) => order === unpaid)
    expect(invoices).toMatchObject(issueDocuments ? [{ buyer: { name }, erasure: 'retained' }] : [])
    expect(get(unpaid).contact).toBeUndefined()
  },
)

test('a finished order is added to the review when it changes, and only credits after its release get credit notes', async () => {
  const { cluster, api, change, listReview, listEvents, unpaid, shipped } = await restoreShop()
  await change(shipped, { to: 'credited', reference: 'lost', amount: 1 })
  expect(await listReview()).toEqual([unpaid, shipped])
  expect(await listEvents(shipped)).toEqual([])
  await cluster.run(api.review.finish(quietly))
  await change(shipped, { to: 'credited', reference: 'new', amount: 2 })
  expect(await listInvoices(cluster)).toMatchObject([{ kind: 'invoice' }, { kind: 'credit-note', total: 2 }])
})

test('an order that is deleted as spam is removed from the review after a restore', async () => {
  const { cluster, api, unpaid } = await restoreShop()
  await cluster.run(api.orders.delete(unpaid, 'Zoë'))
  expect(await cluster.run(api.review.get())).toEqual({ isOpen: true, orders: 0 })
})

test('a recovery puts the open orders in review, and also the orders that were still pending in a cart', async () => {
  const cluster = await stockedCluster(3, { nodeConfig: { orderWaitMs: 1_000 } })
  const placed = await place(cluster)
  const guest = cluster.guest()
  const { home } = await cluster.add(guest, cluster.primary!)
  await cluster.waitFor('it has the first order', () => home.stores.shop.orders.get(placed) !== null)
  for (const host of cluster.up) if (host !== home) host.kill()
  await cluster.waitFor('there is no primary', () => cluster.primary === null)
  const { order } = await cluster.run(home.api.orders.place(guest, { key: 'k', hash: '*' }))
  expect(order.status).toBe('pending')
  home.kill()
  await recoverHost(cluster, home)
  home.start()
  await cluster.waitFor('the order is placed', () => home.stores.shop.orders.get(order.id) !== null)
  await place(cluster)
  expect(await createStaff(cluster).listReview()).toEqual([placed, order.id])
})
