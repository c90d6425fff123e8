/** Each replica of a cart pulls order outcomes itself, and again after a crash. */

import { expect, test } from 'vitest'
import { frameSizeBytesMax } from '../../../../node/core/network/frames.ts'
import type { CartHead } from '../../../../node/shop/carts/carts-table.ts'
import { cartPushRpc } from '../../../../node/shop/carts/messages.ts'
import { orderOutcomesRpc } from '../../../../node/shop/orders/messages.ts'
import { stockedCluster, type SimulatedCluster } from '../../../fixtures/simulated-cluster.ts'
import { orderId, tag } from '../../../fixtures/stores.ts'
import type { Host } from '../../../sim/machines/host.ts'
import { Customer } from './customer.ts'

/** Returns a customer whose cart has one lamp and three replicas. */
async function withLamp(cluster: SimulatedCluster): Promise<Customer> {
  const customer = new Customer(cluster, 3)
  await customer.add()
  await cluster.waitFor('all is delivered', () => cluster.areCartsSettled())
  await cluster.runFor(5_000)
  return customer
}

test('every replica removes the sold entries without replication, and the next change is sent only once', async () => {
  const cluster = await stockedCluster(3)
  const customer = await withLamp(cluster)
  const carried = (): number =>
    cluster.sent.filter(
      ({ request }) =>
        'items' in request && cartPushRpc.request.parse(request).items.some(({ bytes }) => bytes !== null),
    ).length
  cluster.sent.length = 0
  expect((await customer.place('key-1')).order.status).toBe('placed')
  await cluster.runFor(10_000)
  expect(carried()).toBe(0)
  const hashes = cluster.hosts.map(({ stores }) => stores.local.carts.head(customer.user)?.hash)
  expect(new Set(hashes).size).toBe(1)
  expect(cluster.quantities(customer.user)).toEqual([0, 0, 0])
  expect(cluster.areCartsSettled()).toBe(true)
  await customer.add('SHADE')
  expect(carried()).toBe(2)
  expect(cluster.quantities(customer.user)).toEqual([1, 1, 1])
})

test('a crash at any write only causes an outcome to be pulled again', async () => {
  const cluster = await stockedCluster(3)
  for (const at of [1, 2, 3, 4, 5])
    for (const after of [false, true]) {
      const customer = await withLamp(cluster)
      const serving = await cluster.findHome(customer.user, customer.home)
      const other = cluster.hosts.find((host) => host !== serving && host !== cluster.primary) as Host
      const { carts } = other.stores.local
      const before = { hash: carts.head(customer.user)?.hash, mark: carts.soldWatermark() }
      other.running.disk.failAtWrite(at, { kind: 'kill', after })
      await customer.place(`key-${at}-${after}`, {}, serving)
      await cluster.waitFor(`it crashes at write ${at}`, () => !other.isUp)
      // The watermark is never ahead of the carts.
      const { carts: left } = other.start().stores.local
      const isMarked = left.soldWatermark() > before.mark
      expect(isMarked && left.head(customer.user)?.hash === before.hash).toBe(false)
      await cluster.waitFor('all copies lost it', () =>
        cluster.quantities(customer.user).every((quantity) => quantity === 0),
      )
    }
})

test('anti-entropy repairs a replica that missed an outcome', async () => {
  const cluster = await stockedCluster(3)
  const customer = await withLamp(cluster)
  const serving = await cluster.findHome(customer.user, customer.home)
  const other = cluster.hosts.find((host) => host !== serving) as Host
  other.parts.carts.applyOrderOutcome = async () => undefined
  await customer.place('key-1', {}, serving)
  const areEmpty = (): boolean => cluster.quantities(customer.user).every((quantity) => quantity === 0)
  expect(await cluster.until(areEmpty)).toBe(true)
})

test('the outcomes of many large orders are split into messages that fit a frame', async () => {
  const cluster = await stockedCluster(1)
  const node = cluster.host('n1')
  const customer = await withLamp(cluster)
  const { order } = await customer.place('key-1')
  const begin = node.stores.shop.orders.newestIndex()
  const tags = Array.from({ length: 1_000 }, (_, number) => tag(`k:${String(number).padStart(24, '0')}`))
  node.stores.shop.transaction(({ orders }) => {
    for (let number = 1; number <= 400; number += 1)
      orders.insert({ ...order, id: orderId(number) }, begin + number, tags)
  })
  let notifications = 0
  for (let afterIndex = begin; afterIndex < begin + 400;) {
    const page = await cluster.request(node, node, orderOutcomesRpc, { afterIndex, limit: 500 })
    expect(JSON.stringify(page).length).toBeLessThan(frameSizeBytesMax)
    expect(page.throughIndex).toBeGreaterThan(afterIndex)
    notifications += page.items.length
    afterIndex = page.throughIndex
  }
  expect(notifications).toBe(400)
})

test('a corrupt cart does not block the outcomes of other orders', async () => {
  const cluster = await stockedCluster(3)
  cluster.mayLog = /a stored cart is corrupt/
  const customer = await withLamp(cluster)
  const member = cluster.hosts.find((host) => host !== cluster.primary && host !== customer.home) as Host
  member.kill()
  const { carts } = member.start().stores.local
  carts.put({ ...(carts.head(customer.user) as CartHead), state: Buffer.from('damaged') })
  await customer.place('key-1')
  const newest = (cluster.primary as Host).stores.shop.orders.newestIndex()
  expect(await cluster.until(() => carts.soldWatermark() === newest)).toBe(true)
})

test.each(['voter', 'non-voter'])(
  'a %s that takes a cart over shows no sold entries, even before it pulls the outcome',
  async (role) => {
    const cluster = await stockedCluster(3, { hasOwnVoters: role === 'non-voter' })
    const customer = await withLamp(cluster)
    // During bootstrap the home server may have been the whole server set; its crash would leave the cart incomplete.
    await cluster.waitFor('earlier server sets are forgotten', () =>
      cluster.hosts.every(({ stores }) => stores.shop.members.placements().length === 1),
    )
    const home = await cluster.findHome(customer.user, customer.home)
    if (role === 'voter') await cluster.makePrimary(home)
    const others = customer.homes.filter((host) => host !== home)
    // Stop the other members from pulling outcomes.
    for (const { stores } of others) stores.local.carts.setSoldWatermark(Number.MAX_SAFE_INTEGER)
    expect((await customer.place('key-1', {}, home)).order.status).toBe('placed')
    home.kill()
    const view = await cluster.run((others[0] as Host).api.carts.view(customer.user))
    expect([view.items, view.complete]).toEqual([[], true])
  },
)

test('a member that was down gets the sold entries that a takeover found in a merged guest cart', async () => {
  const cluster = await stockedCluster(3)
  const guest = await withLamp(cluster)
  const owner = new Customer(cluster, 3, cluster.account())
  await cluster.run(owner.home.parts.carts.mergeGuest(guest.user, owner.user))
  expect((await owner.place('key-1')).order.status).toBe('placed')
  await cluster.waitFor('all is delivered', () => cluster.areCartsSettled())
  // Until every member knows that the others have the cart.
  await cluster.runFor(10_000)
  expect(cluster.quantities(guest.user)).toEqual([1, 1, 1])
  const home = await cluster.findHome(guest.user, guest.home)
  home.kill()
  const view = await cluster.run((cluster.up[0] as Host).api.carts.view(guest.user))
  expect(view.items).toEqual([])
  await cluster.runFor(10_000)
  home.start()
  await cluster.waitFor('all copies agree', () => cluster.quantities(guest.user).join() === '0,0,0')
})
