/** Counts the work that orders cause at the voters. */

import { expect, test, vi } from 'vitest'
import { applyEntry } from '../../../../node/core/state/apply.ts'
import type { OpenedStores } from '../../../../node/core/state/databases.ts'
import { application } from '../../../../node/shop/modules.ts'
import type { CommandId } from '../../../../node/util/ids.ts'
import { stockedCluster } from '../../../fixtures/simulated-cluster.ts'
import { TestStateMachine, intent, memoryStores, orderId, replace, tag } from '../../../fixtures/stores.ts'
import { Customer } from './customer.ts'

/** Starts recording the SQL statements on each node's `shop.db`. Returns a function that lists them. */
function recordStatements(nodes: readonly OpenedStores[]): () => string[] {
  const methods = ['one', 'all', 'run', 'numbers'] as const
  const spies = nodes.flatMap(({ connections }) => methods.map((name) => vi.spyOn(connections.shop, name)))
  return () => spies.flatMap(({ mock }) => mock.calls.map(([sql]) => sql))
}

test('applying an order takes eight statements, and a batch writes the counters once', () => {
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
      const command = { v: 1, id: `order:${number}` as CommandId, atMs: 0, logTimeMs: 0, body } as const
      applyEntry(application.commands, shop, command, stateMachine.index + number)
    }
  })
  expect(statements()).toHaveLength(10 * 8 + 2)
  expect(shop.orders.newestNumber()).toBe('S-000011')
})

test('an order makes no voter look for new settings, revocations or erasures', async () => {
  const customer = new Customer(await stockedCluster(3), 3)
  await customer.add()
  const statements = recordStatements(customer.homes.map(({ stores }) => stores))
  await customer.place('key')
  await customer.cluster.runFor(100)
  const newestQueries = statements().filter((sql) => sql.startsWith('SELECT max('))
  expect(newestQueries).toEqual(Array(3).fill('SELECT max(changed_index) AS max FROM orders'))
})

test.for([
  { nodes: 3, announcements: 0 },
  { nodes: 4, announcements: 1 },
])('an order is announced at once only to non-voters: $nodes nodes', async ({ nodes, announcements }) => {
  const customer = new Customer(await stockedCluster(nodes), nodes)
  await customer.add()
  await customer.cluster.runFor(100)
  const spies = customer.homes.map(({ parts }) => vi.spyOn(parts.announcer, 'announceSoon'))
  await customer.place('key')
  await customer.cluster.runFor(100)
  expect(spies.flatMap(({ mock }) => mock.calls)).toHaveLength(announcements)
})
