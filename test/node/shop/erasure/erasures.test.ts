// @module-tag quick

/** Erasure in simulated clusters. The tests search the raw bytes of each node's databases. */

import { expect, test } from 'vitest'
import type { OrderIntent } from '#crdt/types.ts'
import { placeOrder } from '#node/shop/orders/commands.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { hashReplicatedRows } from '#test/fixtures/replicated-rows.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { intent, orderId } from '#test/fixtures/stores.ts'
import { newCustomer } from '#test/node/shop/orders/customer.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { OrderId, UserId } from '#util/ids.ts'

const email = 'ada@example.test'
const password = 'correct horse'

/** Returns the databases that contain the email address, labeled like `n1 log`. */
function findAddress(cluster: SimulatedCluster): string[] {
  return cluster.hosts.flatMap(({ name, stores }) =>
    Object.entries(stores.serialize())
      .filter(([, bytes]) => bytes.toString('latin1').toLowerCase().includes(email))
      .map(([store]) => `${name} ${store}`),
  )
}

/** Waits up to the documented limit of one minute until every node has purged all erasures. */
async function expectPurged(cluster: SimulatedCluster): Promise<void> {
  const index = Math.max(...cluster.up.map(({ stores }) => stores.shop.accounts.erasedIndex()))
  expect(index).toBeGreaterThan(0)
  await cluster.waitFor('all have purged', () =>
    cluster.up.every(({ stores }) => stores.local.revocations.purgedIndex() >= index),
  )
  expect(findAddress(cluster)).toEqual([])
}

async function buy(cluster: SimulatedCluster, user: UserId, address?: string): Promise<OrderId> {
  const at = cluster.host('n1')
  await cluster.add(user, at)
  const contact = { name: 'Ada', ...(address === undefined ? {} : { email: address }) }
  const request = { key: cluster.random.bytes(8).toHex(), hash: '*', contact }
  return (await cluster.run(at.api.orders.place(user, request))).order.id
}

async function read(cluster: SimulatedCluster, id: OrderId): Promise<OrderRecord> {
  return (await cluster.run(cluster.host('n1').api.orders.get(id))).order
}

test('when staff erase an email address, its account, guests and orders are erased and nothing else, even on a member that was down', async () => {
  const cluster = await stockedCluster(4, { eligible: 3 })
  const { api } = cluster.host('n1')
  const linked = cluster.guest()
  const unlinked = cluster.guest()
  const closed = [await buy(cluster, linked), await buy(cluster, unlinked, ' ADA@Example.test')]
  const { user } = await cluster.run(api.users.register({ email, password, guest: linked }))
  const open = await buy(cluster, user.id, email)
  const other = await buy(cluster, unlinked, 'eve@example.test')
  for (const id of [...closed, other]) await cluster.run(api.orders.change(id, { to: 'shipped' }))
  const away = cluster.host('n3')
  away.kill()
  const report = { account: user.id, closedOrders: 2, openOrders: 1, pending: [{ id: open }] }
  const { erasures } = cluster.host('n4').api
  expect(await cluster.run(erasures.preview('Ada@example.TEST'))).toMatchObject(report)
  expect(findAddress(cluster)).toEqual(expect.arrayContaining(['n1 log', 'n3 log', 'n3 shop']))
  expect(await cluster.run(erasures.erase('Ada@example.TEST'))).toMatchObject(report)
  for (const id of closed) expect((await read(cluster, id)).contact).toBeUndefined()
  expect((await read(cluster, other)).contact?.email).toBe('eve@example.test')
  expect(await read(cluster, open)).toMatchObject({ contact: { email }, erasure: 'pending' })
  await cluster.run(api.orders.change(open, { to: 'shipped' }))
  await cluster.bringBack(away)
  await expectPurged(cluster)
  for (const { api: node } of cluster.hosts)
    for (const one of [user.id, linked, unlinked])
      expect(node.users.isRevoked({ id: 'any', user: one, since: 0 })).toBe(true)
  await cluster.runFor(30_000)
  expect(
    new Set(cluster.voters().map((name) => hashReplicatedRows(cluster.host(name).stores.shop))).size,
  ).toBe(1)
})

test('an idle shop finishes erasing an account with many orders in the background, and purges its data from a long Raft log', async () => {
  const limits = { logEntriesMax: 20_000, logStepEntriesMax: 20, snapshotChunkSizeBytes: 65_536 }
  const cluster = await stockedCluster(1, { limits })
  const { api, parts } = cluster.host('n1')
  const user = (await cluster.run(api.users.register({ email, password }))).user.id
  const refused = (number: number): OrderIntent => intent({ id: orderId(number), user, contact: { email } })
  const placing = Array.from({ length: 450 }, (_, number) =>
    parts.log.propose(placeOrder, parts.log.freshCommandId(), { intent: refused(number) }),
  )
  await cluster.run(Promise.all(placing))
  expect(await cluster.run(api.erasures.preview(email))).toMatchObject({ closedOrders: 450 })
  await cluster.run(api.erasures.deleteAccount({ user, password }))
  await cluster.waitFor('the job is done', () => parts.shop.erasures.nextJob() === null)
  await expectPurged(cluster)
})

test('after an erasure, a former voter purges its leftover rows and Raft log, and can later become a voter again', async () => {
  const cluster = await stockedCluster(4)
  const { api } = cluster.primary as Host
  const user = (await cluster.run(api.users.register({ email, password }))).user.id
  const former = cluster.host(cluster.voters().find((name) => name !== api.self.node) ?? '')
  await cluster.run(api.cluster.patchMember(former.name, { eligible: false }))
  await cluster.waitFor('it left the log', () => former.stores.shop.replicationMode() === 'broadcast')
  expect(findAddress(cluster)).toEqual(expect.arrayContaining([`${former.name} log`, `${former.name} shop`]))
  await cluster.run(api.erasures.deleteAccount({ user, password }))
  await expectPurged(cluster)
  await cluster.run(api.cluster.patchMember(former.name, { eligible: true }))
  await cluster.join()
  await cluster.waitFor('it votes again', () => cluster.voters().includes(former.name))
})

test('a former primary that discards its Raft log after an erasure restarts the log from a committed entry, not from its own uncommitted last entry', async () => {
  const cluster = await stockedCluster(4)
  const former = cluster.primary as Host
  const others = cluster.hosts.filter((host) => host !== former)
  const user = (await cluster.run(former.api.users.register({ email, password }))).user.id
  const lostTerm = former.parts.raftDriver.raft.term
  cluster.network.partition([[former.id], others.map(({ id }) => id)])
  former.api.users.logOutEverywhere(user).catch(() => undefined)
  await cluster.waitFor('another one leads', () => others.some(({ parts }) => parts.raftDriver.isPrimary()))
  former.kill()
  const { api } = cluster.primary as Host
  await cluster.run(api.cluster.patchMember(former.name, { eligible: false }))
  await cluster.waitFor(
    'it votes no more',
    () => cluster.voters().length > 0 && !cluster.voters().includes(former.name),
  )
  await cluster.run(api.erasures.deleteAccount({ user, password }))
  cluster.network.heal()
  await cluster.bringBack(former)
  await expectPurged(cluster)
  expect(former.stores.log.snapshotTerm()).toBeGreaterThan(lostTerm)
  await cluster.run(api.cluster.patchMember(former.name, { eligible: true }))
  await cluster.join()
  await cluster.waitFor('it votes again', () => cluster.voters().includes(former.name))
})

test('erasing an email address removes it from another account’s cart, where a refused or delayed order had stored it as the contact', async () => {
  const customer = await newCustomer(2)
  const { cluster, home } = customer
  cluster.mayLog = /Orders are waiting/
  const user = cluster.account()
  const place = async (key: string, hash: string): Promise<OrderRecord> =>
    (await cluster.run(home.api.orders.place(user, { key, hash, contact: { email } }))).order
  await cluster.add(user, home)
  const { hash } = await cluster.run(home.api.carts.view(user))
  await customer.setPrice('LAMP', 2_000)
  expect((await place('refused', hash)).status).toBe('refused')
  await cluster.runFor(5_000)
  expect((await cluster.run(home.api.carts.view(user))).items).toMatchObject([{ previousPrice: 1_000 }])
  customer.loseVoters()
  const { id, status } = await place('late', '*')
  expect(status).toBe('pending')
  expect(findAddress(cluster)).toEqual(expect.arrayContaining(['n1 local', 'n2 local']))
  customer.regainVoters()
  await cluster.waitFor('it is decided', () => customer.decided().length === 2)
  await cluster.run(home.api.orders.cancel(user, id))
  await cluster.add(user, home, 3)
  await cluster.run(home.api.erasures.erase(email))
  await expectPurged(cluster)
  expect(cluster.quantities(user).slice(0, 2)).toEqual([3, 3])
})

test('a restore repeats the erasures made since the backup, but an order that is open in the backup keeps its contact data until it closes', async () => {
  const cluster = await stockedCluster(1)
  const host = cluster.host('n1')
  const user = cluster.account()
  const closed = await buy(cluster, user, email)
  const open = await buy(cluster, user, email)
  await cluster.run(host.api.orders.change(closed, { to: 'shipped' }))
  const file = await cluster.run(takeBackup(host))
  const restored = await restoredCluster(file, { nodes: 1, erased: [closed, open] })
  expect((await read(restored, closed)).contact).toBeUndefined()
  expect(await read(restored, open)).toMatchObject({ contact: { email }, erasure: 'pending' })
  await restored.run(restored.host('n1').api.orders.change(open, { to: 'cancelled' }))
  await expectPurged(restored)
})

test.each(['previous', 'current'])(
  'after an account changed its email address, erasing the %s address purges the old address from all files',
  async (which) => {
    const cluster = await stockedCluster(3)
    const { users, erasures } = cluster.host('n1').api
    const { user } = await cluster.run(users.register({ email, password }))
    const current = 'ada@example.com'
    await cluster.run(users.changeEmail(user.id, { email: current, password }))
    await cluster.run(erasures.erase('unknown@example.com'))
    expect(findAddress(cluster)).toContain('n1 shop')
    const isPrevious = which === 'previous'
    expect(await cluster.run(erasures.erase(isPrevious ? email.toUpperCase() : current))).toMatchObject(
      isPrevious ? { account: null, formerAccounts: [user.id] } : { account: user.id, formerAccounts: [] },
    )
    await expectPurged(cluster)
    expect(await cluster.run(users.listAfter(null))).toMatchObject(isPrevious ? [{ email: current }] : [])
  },
)
