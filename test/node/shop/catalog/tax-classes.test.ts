import { expect, test } from 'vitest'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { createStateMachine, handle, merge, variant } from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'

const desk = (taxClass: string | null) =>
  merge('desk', { title: 'Desk', variants: [{ ...variant('DESK'), taxClass }] })

test('a product’s stored JSON omits the standard tax class and a missing unit price', () => {
  const voter = createStateMachine()
  voter.change(desk(null))
  expect(voter.shop.products.text(handle('desk'))).not.toMatch(/taxClass|unitPrice/)
})

test('a variant’s tax class is replicated to a non-voter', async () => {
  const cluster = await stockedCluster(4)
  const { api } = cluster.hosts.find(({ parts }) => parts.stores.shop.replicationMode() !== 'log') as Host
  await cluster.changeCatalog(desk('reduced'))
  expect(api.catalog.product(handle('desk'))?.variants[0]?.taxClass).toBe('reduced')
})
