/** Counts the work that orders cause at the voters. */

import { expect, test, vi } from 'vitest'
import { z } from 'zod'
import { runCommand } from '#node/core/state/apply.ts'
import type { OpenedStores } from '#node/core/state/databases.ts'
import { application } from '#server/modules.ts'
import { appendCommands, applyLog } from '#test/fixtures/log-entries.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import {
  TestStateMachine,
  intent,
  memberJoin,
  memoryStores,
  orderId,
  replace,
  tag,
} from '#test/fixtures/stores.ts'
import { drawCheckoutSettings } from '#test/sim/clients/checkout-settings.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { seededRandom } from '#test/sim/machines/random.ts'
import type { CommandId } from '#util/ids.ts'
import { Customer } from './customer.ts'

/** Starts recording the SQL statements on each node's `shop.db`. Returns a function that lists them. */
function recordStatements(nodes: readonly OpenedStores[]): () => string[] {
  const methods = ['one', 'all', 'run', 'numbers'] as const
  const spies = nodes.flatMap(({ connections }) => methods.map((name) => vi.spyOn(connections.shop, name)))
  return () => spies.flatMap(({ mock }) => mock.calls.map(([sql]) => sql))
}

test('placing an order takes seventeen SQL statements at the primary', () => {
  const stores = memoryStores()
  const { shop } = stores
  const stateMachine = new TestStateMachine(shop).begin()
  stateMachine.change(replace('lamp'))
  stateMachine.place()
  const statements = recordStatements([stores])
  shop.transaction(() => {
    for (let number = 2; number <= 11; number += 1) {
      const order = intent({ id: orderId(number), tags: [tag(`x.${number}`)], note: 'Ring twice.' })
      const body = { kind: 'order.place', intent: order }
      const command = { id: `order:${number}` as CommandId, atMs: 0, clusterTimeMs: 0, body } as const
      runCommand(application.commands, shop, command, stateMachine.index + number)
    }
  })
  // Three are for its event, two for its counters, one for its balance, and one for its committed units. The
  // batch reads four counters.
  expect(statements()).toHaveLength(10 * 17 + 4)
  expect(shop.orders.newestNumber()).toBe('S-000011')
})

test('storing a batch of orders writes their counters once', () => {
  const stores = memoryStores()
  const create = { kind: 'cluster.create', currency: 'USD', currencyDigits: 2, member: memberJoin('n1') }
  const orders = [1, 2, 3].map((number) => ({
    kind: 'order.place',
    intent: intent({ id: orderId(number), tags: [tag(`x.${number}`)] }),
  }))
  appendCommands(stores, [
    create,
    { kind: 'catalog.write', changes: [replace('lamp')], by: 'test' },
    ...orders,
  ])
  const runEach = vi.spyOn(stores.connections.shop, 'runEach')
  applyLog(stores)
  expect(stores.shop.orders.newestNumber()).toBe('S-000003')
  expect(runEach.mock.calls.flatMap(([sql, rows]) => (sql.includes('order_hours') ? rows : []))).toHaveLength(
    1,
  )
})

test('stock, shipping, tax and a discount code add eight SQL statements to placing an order', () => {
  const stores = memoryStores()
  const { shop } = stores
  const stateMachine = new TestStateMachine(shop).begin()
  const { variant, quantity } = intent().lines[0]!
  const settings = drawCheckoutSettings(seededRandom(1))
  const conditions = {
    isEnabled: true,
    subtotalMin: null,
    startsAt: null,
    endsAt: null,
    isOncePerCustomer: false,
  }
  const fields = {
    code: 'FLASH',
    value: { type: 'percent', percent: '10' },
    usesMax: 11,
    ...conditions,
  } as const
  stateMachine.change(replace('lamp'))
  stateMachine.run({ kind: 'checkout.configure', settings, revision: 0 })
  stateMachine.run({ kind: 'stock.update', changes: [{ variant, quantity: 11 * quantity + 1 }] })
  stateMachine.run({ kind: 'discount.put', fields })
  const submit = (number: number) => {
    const details = {
      contact: { email: 'ada@example.com', country: 'DE' },
      terms: { discountCode: 'FLASH', availabilityIndex: 0 },
    }
    const order = intent({ id: orderId(number), tags: [tag(`x.${number}`)], ...details })
    return { kind: 'order.place', intent: order } as const
  }
  stateMachine.run(submit(1))
  const statements = recordStatements([stores])
  shop.transaction(() => {
    for (let number = 2; number <= 11; number += 1) {
      const command = {
        id: `order:${number}` as CommandId,
        atMs: 0,
        clusterTimeMs: 0,
        body: submit(number),
      } as const
      runCommand(application.commands, shop, command, stateMachine.index + number)
    }
  })
  // The one order that leaves five units or fewer also marks the stock as low, with four statements.
  // Six more fill the caches that the previous batch has reset. Two of the eight are for the history of stock.
  expect(statements()).toHaveLength(10 * (17 + 8) + 4 + 6)
  expect(shop.stock.get(variant)?.quantity).toBe(1)
  expect(shop.discounts.get('FLASH')?.uses).toBe(11)
})

test('placing an order does not make any voter query for new settings, revocations or erasures', async () => {
  const customer = new Customer(await stockedCluster(3), 3)
  await customer.add()
  const statements = recordStatements(customer.homes.map(({ stores }) => stores))
  await customer.place('key')
  await customer.cluster.runFor(100)
  const newestQueries = statements().filter((sql) => sql.startsWith('SELECT max('))
  expect(newestQueries.sort()).toEqual([
    ...customer.homes.map(() => 'SELECT max(changed_index) FROM orders'),
    'SELECT max(number) FROM shop_events',
  ])
})

test('the primary does not announce each order, and non-voters pull order outcomes in pages from the followers', async () => {
  const cluster = await stockedCluster(3, { hasOwnVoters: true })
  const customers = Array.from({ length: 50 }, () => new Customer(cluster, 3))
  for (const customer of customers) await customer.add()
  const primary = cluster.primary as Host
  let announcements = 0
  primary.parts.announcer.announced.on(() => (announcements += 1))
  cluster.sent.length = 0
  for (const customer of customers) {
    await customer.place('key')
    await cluster.runFor(100)
  }
  const pulls = cluster.sent.filter(({ request }) => request.kind === 'order-outcome-changes')
  const followers = cluster.hosts.slice(3).filter((host) => host !== primary)
  expect(announcements).toBeLessThan(10)
  expect(new Set(pulls.map(({ to }) => to))).toEqual(new Set(followers.map(({ id }) => id)))
  expect(pulls.length).toBeLessThanOrEqual(3 * announcements)
})

test.for([
  { nodes: 3, announcements: 0 },
  { nodes: 4, announcements: 1 },
])(
  'a changed setting is announced immediately only if the cluster has non-voters ($nodes nodes)',
  async ({ nodes, announcements }) => {
    const cluster = await stockedCluster(nodes)
    await cluster.runFor(100)
    const spies = cluster.hosts.map(({ parts }) => vi.spyOn(parts.announcer, 'announceSoon'))
    const setting = { name: 'test', schema: z.string(), initial: '' }
    await cluster.run(cluster.host('n1').api.settings.update(setting, () => 'changed'))
    await cluster.runFor(100)
    expect(spies.flatMap(({ mock }) => mock.calls)).toHaveLength(announcements)
  },
)

test('an order causes just one database lookup on a non-voter that does not store its cart', async () => {
  const cluster = await stockedCluster(4, { hasOwnVoters: true })
  const customer = new Customer(cluster, 4)
  const set = cluster.serverSet(customer.user)
  const other = customer.homes.find((host) => !set.includes(host)) as Host
  await customer.add('LAMP', 1, set[0])
  const statements = vi.spyOn(other.stores.connections.local, 'one')
  await customer.place('key', {}, set[0])
  await cluster.runFor(2_000)
  expect(statements.mock.calls.filter(([, user]) => user === customer.user)).toHaveLength(1)
})
