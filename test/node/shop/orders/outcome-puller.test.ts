/**
 * An order writes no cart. Each replica looks up the sold entries, and a non-voter pulls them for that
 * purpose.
 */

import { expect, test } from 'vitest'
import { frameSizeBytesMax } from '#node/core/network/frames.ts'
import type { CartHead } from '#node/shop/carts/carts-table.ts'
import { orderOutcomesRpc } from '#node/shop/orders/messages.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { storedCart } from '#test/fixtures/stored-cart.ts'
import { orderId, tag } from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { Tag } from '#util/ids.ts'
import { noPrimary } from '#util/timing.ts'
import { Customer } from './customer.ts'

/** Returns a customer whose cart has one lamp and three replicas. */
async function withLamp(cluster: SimulatedCluster): Promise<Customer> {
  const customer = new Customer(cluster, 3)
  await customer.add()
  await cluster.waitFor('all is delivered', () => cluster.areCartsSettled())
  await cluster.runFor(5_000)
  return customer
}

const isEmpty = (customer: Customer, at: Host): boolean => Object.keys(customer.items(at)).length === 0

test.each(['voters', 'non-voters'])(
  'placing an order does not write or replicate the cart on %s, and the next edit of the cart is pushed only once',
  async (role) => {
    const cluster = await stockedCluster(3, { hasOwnVoters: role === 'non-voters' })
    const customer = await withLamp(cluster)
    const readHeads = () => customer.homes.map(({ stores }) => stores.local.carts.head(customer.user))
    const countPushes = (): number =>
      cluster.sent.filter(({ request }) => request.kind === 'cart-push').length
    const before = readHeads()
    cluster.sent.length = 0
    expect((await customer.place('key-1')).order.status).toBe('placed')
    await cluster.runFor(10_000)
    expect(countPushes()).toBe(0)
    expect(readHeads()).toEqual(before)
    expect(cluster.quantities(customer.user).slice(0, 3)).toEqual([0, 0, 0])
    await customer.add('SHADE')
    await cluster.runFor(10_000)
    expect(countPushes()).toBe(2)
    // The edit has stored the sale with it.
    const stored = customer.homes.map(
      ({ stores }) => storedCart(stores.local, customer.user)?.contents().lines,
    )
    expect(stored).toEqual(customer.homes.map(() => [{ variant: 'SHADE', quantity: 1 }]))
  },
)

test.each([false, true])(
  'after a non-voter crashes while storing a sale, it has both the sale and its position in the outcomes, or neither (write completed: %s)',
  async (after) => {
    const cluster = await stockedCluster(3, { hasOwnVoters: true })
    const customer = await withLamp(cluster)
    const serving = await cluster.findHome(customer.user, customer.home)
    const other = customer.homes.find((host) => host !== serving) as Host
    // Count only the writes to `local.db`: a periodic write to another database would use the fault up.
    const { local } = other.stores.connections
    const transaction = local.transaction.bind(local)
    local.transaction = (work, durability) => {
      local.transaction = transaction
      other.running.disk.failAtWrite(1, { kind: 'kill', after })
      return transaction(work, durability)
    }
    await customer.place('key-1', {}, serving)
    await cluster.waitFor('the node has crashed', () => !other.isUp)
    const { sales } = other.start().stores.local
    const newest = (cluster.primary as Host).stores.shop.orders.newestIndex()
    expect([isEmpty(customer, other), sales.watermark()]).toEqual(after ? [true, newest] : [false, 0])
    await cluster.waitFor('no replica shows the lamp', () =>
      customer.homes.every((host) => isEmpty(customer, host)),
    )
  },
)

test('a cart’s replica that missed an order’s outcome learns of the sale with the cart’s next edit', async () => {
  const cluster = await stockedCluster(3, { hasOwnVoters: true })
  const customer = await withLamp(cluster)
  const serving = await cluster.findHome(customer.user, customer.home)
  const other = customer.homes.find((host) => host !== serving) as Host
  other.parts.carts.applyOrderOutcome = async () => undefined
  await customer.place('key-1', {}, serving)
  await customer.add('SHADE', 1, serving)
  await cluster.waitFor('all is delivered', () => cluster.areCartsSettled())
  expect(customer.items(other)).toEqual({ SHADE: 1 })
})

test('a home server that has not applied an order yet hides the sold items, even after it reloads the cart', async () => {
  const cluster = await stockedCluster(3)
  const customer = await withLamp(cluster)
  const home = await cluster.findHome(customer.user, customer.home)
  home.parts.carts.sold.findApplied = () => null
  home.parts.carts.applyOrderOutcome = async () => undefined
  await customer.place('key-1', {}, home)
  // A failed change evicts the cart.
  await expect(customer.add('NONE', 1, home)).rejects.toMatchObject({ code: 'not-found' })
  expect(await cluster.run(home.api.carts.view(customer.user))).toMatchObject({ items: [], complete: true })
})

test('a new home server reports a cart as incomplete until the voters have confirmed which of its items are sold', async () => {
  const cluster = await stockedCluster(3, { hasOwnVoters: true })
  const customer = await withLamp(cluster)
  await cluster.waitFor('earlier server sets are forgotten', () =>
    cluster.hosts.every(({ stores }) => stores.shop.members.placements().length === 1),
  )
  const home = await cluster.findHome(customer.user, customer.home)
  const others = customer.homes.filter((host) => host !== home)
  for (const { parts } of others) parts.carts.applyOrderOutcome = async () => undefined
  await customer.place('key-1', {}, home)
  home.kill()
  for (const { parts } of others) parts.log.query = () => Promise.reject(noPrimary('no quorum'))
  const view = () => cluster.run((others[0] as Host).api.carts.view(customer.user))
  expect(await view()).toMatchObject({ total: 1_000, complete: false })
  for (const { parts } of others) Reflect.deleteProperty(parts.log, 'query')
  await cluster.waitFor('it is complete', () =>
    others.some(({ parts }) => parts.homes.isHome(customer.user) && parts.carts.isComplete(customer.user)),
  )
  expect(await view()).toMatchObject({ total: 0, complete: true })
})

test('the outcomes of many large orders are split into messages that each fit a network frame', async () => {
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
  const cluster = await stockedCluster(3, { hasOwnVoters: true })
  cluster.mayLog = /a stored cart is corrupt/
  const customer = await withLamp(cluster)
  const member = customer.homes[1] as Host
  member.kill()
  const { carts, sales } = member.start().stores.local
  carts.put({ ...(carts.head(customer.user) as CartHead), state: Buffer.from('damaged') })
  await customer.place('key-1')
  const newest = (cluster.primary as Host).stores.shop.orders.newestIndex()
  expect(await cluster.until(() => sales.watermark() === newest)).toBe(true)
})

test.each(['voter', 'non-voter'])(
  'a %s that becomes a cart’s home server shows no sold items, even before it has pulled the order’s outcome',
  async (role) => {
    const cluster = await stockedCluster(3, { hasOwnVoters: role === 'non-voter' })
    const customer = await withLamp(cluster)
    // During bootstrap the home server may have been the whole server set; its crash would leave the cart
    // incomplete.
    await cluster.waitFor('earlier server sets are forgotten', () =>
      cluster.hosts.every(({ stores }) => stores.shop.members.placements().length === 1),
    )
    const home = await cluster.findHome(customer.user, customer.home)
    if (role === 'voter') await cluster.makePrimary(home)
    const others = customer.homes.filter((host) => host !== home)
    // Make the other members ignore the outcomes that they pull.
    for (const { parts } of others) parts.carts.applyOrderOutcome = async () => undefined
    expect((await customer.place('key-1', {}, home)).order.status).toBe('placed')
    home.kill()
    const view = await cluster.run((others[0] as Host).api.carts.view(customer.user))
    expect(view.items).toEqual([])
    expect(view.complete).toBe(true)
  },
)

test.each(['voter', 'non-voter'])(
  'a %s that becomes the home server of a guest’s merged cart hides the items that the account has bought',
  async (role) => {
    const cluster = await stockedCluster(3, { hasOwnVoters: role === 'non-voter' })
    const guest = await withLamp(cluster)
    const owner = new Customer(cluster, 3, cluster.account())
    await cluster.run(owner.home.parts.carts.mergeGuest(guest.user, owner.user))
    expect((await owner.place('key-1')).order.status).toBe('placed')
    for (let takeover = 0; takeover < 2; takeover += 1) {
      await cluster.waitFor('all is delivered', () => cluster.areCartsSettled())
      const home = await cluster.findHome(guest.user, guest.home)
      home.kill()
      expect((await cluster.run((cluster.up[0] as Host).api.carts.view(guest.user))).items).toEqual([])
      await cluster.bringBack(home)
    }
  },
)

test('a non-voter hides sold items that are replicated to it only after it has become the cart’s home server', async () => {
  const cluster = await stockedCluster(3, { hasOwnVoters: true })
  await cluster.waitFor('earlier server sets are forgotten', () =>
    cluster.hosts.every(({ stores }) => stores.shop.members.placements().length === 1),
  )
  const customer = new Customer(cluster, 3)
  const home = await cluster.findHome(customer.user, customer.home)
  const others = customer.homes.filter((host) => host !== home) as [Host, Host]
  for (const other of others) other.kill()
  await customer.add('LAMP', 1, home)
  expect((await customer.place('key-1', {}, home)).order.status).toBe('placed')
  home.kill()
  for (const other of others) await cluster.bringBack(other)
  await cluster.runFor(5_000)
  const view = () => cluster.run(others[0].api.carts.view(customer.user))
  expect(await view()).toMatchObject({ items: [], complete: true })
  await cluster.bringBack(home)
  await cluster.runFor(15_000)
  expect(await view()).toMatchObject({ items: [], complete: true })
})

test('a voter that becomes a non-voter pulls the sales that it used to look up in its own order table', async () => {
  const cluster = await stockedCluster(3)
  const customer = await withLamp(cluster)
  const { order } = await customer.place('key-1')
  const voter = cluster.hosts.find((host) => host !== cluster.primary) as Host
  const [sold] = (cluster.primary as Host).stores.shop.orders.getSoldTags(order.id) as [Tag]
  await cluster.runFor(1_000)
  expect(voter.stores.local.sales.soldTo(customer.user, sold)).toBeNull()
  await cluster.run(voter.api.cluster.patchMember(voter.name, { eligible: false }))
  await cluster.waitFor(
    'it has the sale',
    () => voter.stores.local.sales.soldTo(customer.user, sold) === order.id,
  )
})
