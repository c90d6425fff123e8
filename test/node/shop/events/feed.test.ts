// @module-tag quick

/** The feed delivers each event once, in one order, on every node and across failovers. */

import { expect, test } from 'vitest'
import type { ShopEvent } from '#node/api.ts'
import { forkTimeline } from '#node/ops/backup/fork.ts'
import type { FeedPage } from '#node/shop/events/event.ts'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { createStateMachine, replace, variant } from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { ClusterId, OrderId, UserId } from '#util/ids.ts'

const password = 'correct horse'

/** Reads all events after a cursor, each page from a different node. */
async function readAll(cluster: SimulatedCluster, after: number | null, limit = 3): Promise<ShopEvent[]> {
  const events: ShopEvent[] = []
  for (let turn = 0, place = after; ; turn += 1) {
    const { api } = cluster.up[turn % cluster.up.length] as Host
    const page: FeedPage = await cluster.run(api.feed.read({ after: place, types: [], limit }))
    events.push(...page.events)
    place = page.next
    if (page.isEnd) return events
  }
}

async function order(cluster: SimulatedCluster, user: UserId, key: string): Promise<OrderId> {
  const { api } = cluster.up[0] as Host
  await cluster.add(user, cluster.up[0] as Host)
  const request = { key, hash: '*', contact: { name: 'Ada' } }
  return (await cluster.run(api.orders.place(user, request))).order.id
}

test('each change of an order adds an event of the matching type, and a new tracking number is order.changed rather than a second order.shipped', async () => {
  const cluster = await stockedCluster(3)
  const { api } = cluster.hosts[0] as Host
  const start = await cluster.run(api.feed.read({ after: 'latest', types: [], limit: 1 }))
  const id = await order(cluster, cluster.guest(), 'one')
  const changes: OrderChange[] = [
    { to: 'shipped', shipment: { tracking: '1' } },
    { to: 'shipped', shipment: { tracking: '2' }, revision: 3 },
    { to: 'paid', reference: 'pi_1' },
    { to: 'refunded', reference: 're_1' },
  ]
  for (const change of changes) await cluster.run(api.orders.change(id, change))
  const events = await readAll(cluster, start.next)
  expect(events.map(({ type, order: then }) => [type, then?.status, then?.payment])).toEqual([
    ['order.placed', 'placed', undefined],
    ['order.shipped', 'shipped', undefined],
    ['order.changed', 'shipped', undefined],
    ['order.paid', 'shipped', 'paid'],
    ['order.refunded', 'refunded', 'refunded'],
  ])
})

test('any node serves the order, account and product events, and each order event shows the order as it was at that time', async () => {
  const cluster = await stockedCluster(5, { eligible: 3 })
  const { api } = cluster.hosts[4] as Host
  const start = await cluster.run(api.feed.read({ after: 'latest', types: [], limit: 1 }))
  expect(start.events).toEqual([])
  const account = await cluster.run(api.users.register({ email: 'ada@example.test', password }))
  const ada = account.user.id
  const placed = await order(cluster, ada, 'one')
  await cluster.run(api.orders.change(placed, { to: 'shipped' }))
  await cluster.changeCatalog(replace('lamp', { variants: [variant('LAMP', 900)] }))
  const next = `${password} battery`
  await cluster.run(api.users.changePassword({ user: ada, current: password, password: next }))
  const events = await readAll(cluster, start.next)
  expect(events.map(({ type, subject }) => [type, subject])).toEqual([
    ['account.created', ada],
    ['order.placed', placed],
    ['order.shipped', placed],
    ['product.updated', 'lamp'],
    ['account.password-changed', ada],
  ])
  // Both status and history are as of the event.
  expect(events.slice(1, 3).map(({ order: then }) => then?.status)).toEqual(['placed', 'shipped'])
  expect(publishHistory(events[1]!.order!).map(({ status }) => status)).toEqual(['pending', 'placed'])
  expect(events[1]?.order?.contact).toEqual({ name: 'Ada' })
  const filtered = await cluster.run(
    api.feed.read({ after: start.next, types: ['order.shipped', 'account'], limit: 10 }),
  )
  expect(filtered.events.map(({ type }) => type)).toEqual([
    'account.created',
    'order.shipped',
    'account.password-changed',
  ])

  // Erased data disappears from every event.
  await cluster.run(api.erasures.deleteAccount({ user: ada, password: next }))
  const after = await readAll(cluster, start.next)
  expect(after.at(-1)?.type).toBe('account.deleted')
  expect(JSON.stringify(after)).not.toMatch(/Ada|ada@example/)
})

test('a client that reads the feed from different nodes during failovers gets every event once and in the same order', async () => {
  const cluster = await stockedCluster(3)
  const guests = [cluster.guest(), cluster.guest()] as const
  const placed: string[] = []
  const read: ShopEvent[] = await readAll(cluster, null)
  for (let turn = 0; turn < 4; turn += 1) {
    for (const [index, guest] of guests.entries())
      placed.push(await order(cluster, guest, `${turn}-${index}`))
    read.push(...(await readAll(cluster, read.at(-1)?.number ?? null, 2)))
    const dead = cluster.primary as Host
    dead.kill()
    await cluster.waitFor('there is another primary', () => cluster.primary !== null)
    placed.push(await order(cluster, guests[0], `${turn}-failover`))
    await cluster.bringBack(dead)
    await cluster.waitForVoters()
  }
  read.push(...(await readAll(cluster, read.at(-1)?.number ?? null)))
  const orders = read.filter(({ type }) => type === 'order.placed')
  expect(orders.map(({ subject }) => subject)).toEqual(placed)
  expect(read.map(({ number }) => number)).toEqual(read.map((_event, index) => index + 1))
  const rows = cluster.up.map(({ stores }) => JSON.stringify(stores.shop.events.after(0, 1_000)))
  expect(new Set(rows).size).toBe(1)
})

test('the feed rejects a cursor that has expired or is from another shop', async () => {
  const cluster = await stockedCluster(1)
  const { stores, api } = cluster.hosts[0] as Host
  // The feed retains two million events, so this expires the first.
  stores.shop.events.skipTo(2_000_001)
  const read = (after: number | null) => cluster.run(api.feed.read({ after, types: [], limit: 10 }))
  const { events } = await read(null)
  const newest = events.at(-1)?.number
  await expect(read(0)).rejects.toMatchObject({ code: 'too-old', data: { newest } })
  expect((await read(1)).events).toEqual(events)
  await expect(read((newest ?? 0) + 1)).rejects.toMatchObject({ code: 'other-timeline', data: { newest } })
})

test('event numbers that a restore skipped do not count toward the feed’s retention limit', () => {
  const { shop } = createStateMachine()
  shop.transaction((tables) => {
    const { events } = tables
    for (const id of ['7', 'a'].map((digit) => digit.repeat(32) as ClusterId))
      forkTimeline(tables, { id, parent: id, members: [] })
    const [, second] = events.after(0, 3)
    // Three events so far. Without a timeline, skipped numbers count as events.
    events.skipTo(events.newest() + 2_000_000 - 3)
    expect(events.oldest()).toBe(1)
    events.skipTo(events.newest() + 1)
    expect(events.oldest()).toBe(second?.number)
  })
})

test('a page of the feed ends at about a megabyte, even if its orders have long histories', async () => {
  const cluster = await stockedCluster(1)
  const { api } = cluster.hosts[0] as Host
  const id = await order(cluster, cluster.guest(), 'key')
  for (let count = 0; count < 98; count += 1)
    await cluster.run(
      api.orders.change(id, { to: 'paid', amount: 1, reference: `${count}`.padEnd(200, 'x') }),
    )
  const { events, isEnd } = await cluster.run(api.feed.read({ after: null, types: [], limit: 200 }))
  expect(JSON.stringify(events).length).toBeLessThan(1_100_000)
  expect(isEnd).toBe(false)
})
