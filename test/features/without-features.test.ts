/** A shop that has no optional module and no optional feature. */

import { describe, expect, onTestFinished, test } from 'vitest'
import { subscribersModule } from '#features/subscribers/node/module.ts'
import { essentialFeatures } from '#http/features.ts'
import { openStores } from '#node/core/state/databases.ts'
import { defineShop } from '#node/modules.ts'
import { toProductId } from '#node/shop/records/product-ids.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { adminToken, createTestNode, fetchFrom, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { options } from '#test/fixtures/stores.ts'
import { placeGuestOrder } from '#test/http/admin-client.ts'
import type { Handle, OrderId } from '#util/ids.ts'

const application = defineShop([])
const http = { features: essentialFeatures }
const email = 'ada@example.org'

/** Restores a backup into a new shop without optional features, and returns that shop's only node. */
async function restoreShop(file: Uint8Array, erased: readonly OrderId[] = []): Promise<TestNode> {
  const cluster = await restoredCluster(file, { nodes: 1, application, erased })
  const node = createTestNode(cluster.primary!, http)
  const stop = cluster.scheduler.runInRealTime(20)
  onTestFinished(async () => {
    await node.app.close()
    await stop()
  })
  return node
}

/** Lets Ada buy two lamps through HTTP, ships them, and takes a backup. */
async function sellAndBackUp() {
  const { app } = await stockedShop({ application, http })
  const { id } = await placeGuestOrder(app, 'Ada')
  const path = `/api/admin/orders/${id}`
  await fetchFrom(app, path, { method: 'PATCH', token: adminToken, json: { status: 'shipped' } })
  const readOrder = async (node: TestNode) => (await fetchFrom(node, path, { token: adminToken })).json
  return { id: id as OrderId, order: await readOrder(app), readOrder, file: await takeBackup(app.host) }
}

test('without optional features, an order survives a backup and restore, and its customer can then be erased', async () => {
  const { order, readOrder, file } = await sellAndBackUp()
  expect(order).toMatchObject({ number: 'S-000001', status: 'shipped', contact: { email } })

  const restored = await restoreShop(file)
  const { number, status, contact, lines, total } = order
  expect(await readOrder(restored)).toMatchObject({ number, status, contact, lines, total })

  const erasure = await fetchFrom(restored, '/api/admin/erasures', { token: adminToken, json: { email } })
  expect(erasure.json).toMatchObject({ closedOrders: 1, withdrawals: 0, isSubscriber: false })
  expect(await readOrder(restored)).not.toHaveProperty('contact')
})

test('a restore repeats an erasure that happened after the backup', async () => {
  const { id, readOrder, file } = await sellAndBackUp()
  const order = await readOrder(await restoreShop(file, [id]))
  expect(order).toMatchObject({ number: 'S-000001' })
  expect(order).not.toHaveProperty('contact')
})

test('a renamed product keeps the id by which collections and discounts name it', async () => {
  const cluster = await stockedCluster(1, { application })
  const { api, stores } = cluster.primary!
  const rename = {
    op: 'merge',
    previousHandle: 'lamp' as Handle,
    handle: 'light' as Handle,
    fields: {},
  } as const
  await cluster.run(api.catalog.change([rename], 'Ada'))
  expect(toProductId(stores.shop.records, 'light')).toBe('lamp')
})

test('asking for the services of a module that is not installed throws an error', async () => {
  const { api } = (await stockedCluster(1, { application })).primary!
  expect(() => api.servicesOf(subscribersModule)).toThrow('the node has the module subscribers')
})

describe('a build without an optional module, given the data of a shop that had it,', () => {
  const refusal = 'table subscribers has rows, but this program lacks the modules subscribers'

  async function startWithList(addresses: readonly string[]) {
    const cluster = await stockedCluster(1, { application: defineShop([subscribersModule]) })
    const host = cluster.primary!
    for (const address of addresses)
      await cluster.run(
        host.api.subscribers.request(address, { source: 'footer', wording: 'Yes', client: 'c' }),
      )
    const open = () => openStores({ memory: host.image() }, { ...options(), application }).close()
    return { open, file: await cluster.run(takeBackup(host)) }
  }

  test('rejects both the data directory and a backup if the module’s tables have rows', async () => {
    const { open, file } = await startWithList([email])
    expect(open).toThrow(refusal)
    await expect(restoreShop(file)).rejects.toThrow(refusal)
  })

  test('accepts the data directory if the module’s tables are empty', async () => {
    const { open } = await startWithList([])
    expect(open).not.toThrow()
  })
})
