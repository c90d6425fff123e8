/**
 * A node that is far behind skips the order outcomes that it missed, and asks the voters about each cart
 * instead.
 */

import { expect, onTestFinished, test, vi } from 'vitest'
import { productionLimits } from '#node/core/log/limits.ts'
import { OrderTable } from '#node/shop/orders/orders-table.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { Customer } from './customer.ts'

const limits = { ...productionLimits, logEntriesMax: 10, logStepEntriesMax: 5 }
const ordersCount = 15
const updatesSince = Reflect.get(OrderTable.prototype, 'updatesSince')

/** Returns a cluster whose members serve one outcome per page, so that a few orders make a long history. */
async function withSmallPages(nodes: number, hasOwnVoters: boolean): Promise<SimulatedCluster> {
  const spy = vi.spyOn(OrderTable.prototype, 'updatesSince')
  onTestFinished(() => spy.mockRestore())
  spy.mockImplementation(function (this: OrderTable, afterIndex, limit) {
    const [first] = updatesSince.call(this, afterIndex, 1)
    // A page counts as complete unless it has `limit` rows.
    return first === undefined ? [] : Array.from({ length: limit }, () => first)
  })
  return await stockedCluster(nodes, { hasOwnVoters, limits })
}

async function placeOrders(cluster: SimulatedCluster, at: Host): Promise<void> {
  const customer = new Customer(cluster, 0, cluster.findGuestWithServerSet(at.name))
  for (let number = 0; number < ordersCount; number += 1) {
    await customer.add('LAMP', 1, at)
    await customer.place(`key-${number}`, {}, at)
  }
}

/** Waits until the node's stored watermark, which `souk recover` reads, is the index of the newest order. */
async function waitUntilCurrent(cluster: SimulatedCluster, host: Host): Promise<void> {
  const newest = (cluster.primary as Host).stores.shop.orders.newestIndex()
  await cluster.waitFor('it is current', () => host.stores.local.sales.watermark() === newest)
}

const countPulls = ({ sent }: SimulatedCluster, { id }: Host): number =>
  sent.filter(({ from, request }) => from === id && request.kind === 'order-outcome-changes').length

/** Keeps the node from pulling outcomes until the returned function is called. */
function blockPulls({ parts: { rpc } }: Host): () => void {
  const request = rpc.request.bind(rpc)
  rpc.request = (to, called, body, options) =>
    request(to, called, called.kind === 'order-outcome-changes' ? { ...body, limit: 0 } : body, options)
  return () => void (rpc.request = request)
}

test('a new node skips old order outcomes after one page, and still hides the sold items of the carts that it gets later', async () => {
  const cluster = await withSmallPages(3, false)
  const customer = new Customer(cluster, 3)
  await placeOrders(cluster, customer.home)
  await customer.add()
  await customer.place('key')
  const added = await cluster.join()
  await waitUntilCurrent(cluster, added)
  expect(countPulls(cluster, added)).toBe(1)
  for (const host of customer.homes)
    await cluster.run(added.api.cluster.patchMember(host.name, { capacity: 0 }))
  await cluster.waitFor('the cart has arrived', () => added.parts.carts.peek(customer.user) !== null)
  expect(await cluster.run(added.api.carts.view(customer.user))).toMatchObject({
    home: { node: added.name },
    items: [],
    complete: true,
  })
})

test.each([false, true])(
  'a voter that becomes a non-voter fetches the outcome of only one earlier order again, not of all (a shopper has an open event stream: %s)',
  async (listens) => {
    const cluster = await withSmallPages(3, false)
    const voter = cluster.hosts.find((host) => host !== cluster.primary) as Host
    await placeOrders(cluster, voter)
    await cluster.runFor(1_000)
    if (listens) new Customer(cluster, 3).listen(voter)
    const seen = new Set<string>()
    voter.parts.carts.applyOrderOutcome = async (_user, order) => void seen.add(order)
    await cluster.run(voter.api.cluster.patchMember(voter.name, { eligible: false }))
    await waitUntilCurrent(cluster, voter)
    expect(seen.size).toBe(1)
  },
)

test('a home server that skips the outcome of an order for one of its carts still hides the sold items', async () => {
  const cluster = await withSmallPages(3, true)
  const customer = new Customer(cluster, 3)
  await customer.add()
  const home = await cluster.findHome(customer.user, customer.home)
  const unblock = blockPulls(home)
  await placeOrders(cluster, home)
  // As if another home server had sold the cart.
  home.parts.carts.recordSales = () => undefined
  await customer.place('key', {}, home)
  const view = () => cluster.run(home.api.carts.view(customer.user))
  await cluster.runFor(2_000)
  expect(await view()).toMatchObject({ total: 1_000 })
  unblock()
  await waitUntilCurrent(cluster, home)
  expect(await view()).toMatchObject({ items: [], complete: true })
})

test('a node skips no order outcome while a shopper is listening for order events there', async () => {
  const cluster = await withSmallPages(3, true)
  const customer = new Customer(cluster, 3)
  await customer.add()
  const home = await cluster.findHome(customer.user, customer.home)
  const other = customer.homes.find((host) => host !== home) as Host
  const received = customer.listen(other)
  const { order } = await customer.place('key', {}, home)
  await waitUntilCurrent(cluster, other)
  const unblock = blockPulls(other)
  await placeOrders(cluster, home)
  await cluster.run(home.api.orders.cancel(customer.user, order.id))
  await placeOrders(cluster, home)
  await cluster.runFor(2_000)
  unblock()
  expect(await cluster.until(() => received.at(-1)?.status === 'cancelled')).toBe(true)
})
