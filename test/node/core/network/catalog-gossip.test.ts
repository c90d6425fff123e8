/** Catalog versions travel by gossipsub, whatever their size, and never on the lanes. */

import { expect, onTestFinished, test, vi } from 'vitest'
import { Link } from '#node/core/network/link.ts'
import type { CatalogVersionRecord } from '#node/shop/catalog/product.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { createStateMachine, replace } from '#test/fixtures/stores.ts'
import { Libp2pFixture } from './libp2p-fixture.ts'
import { mesh, type TestNode } from './transport-fixture.ts'

test('on libp2p, even a small catalog version is sent through gossipsub, and not on the direct streams', async () => {
  const fixture = new Libp2pFixture()
  const laneSends = vi.spyOn(Link.prototype, 'send')
  onTestFinished(async () => {
    laneSends.mockRestore()
    await fixture.close()
  })
  const [author, other] = (await mesh(fixture, 2)) as [TestNode, TestNode]
  const version = createStateMachine().change(replace('lamp')).version as CatalogVersionRecord
  // Gossipsub drops messages published before it knows of the subscription.
  await fixture.until(() => {
    author.transport.publish('catalog', version)
    return other.handlers.gossiped.length > 0
  }, 'the version arrives')
  expect(other.handlers.gossiped[0]).toEqual({ topic: 'catalog', message: version, from: author.id })
  expect(laneSends.mock.calls.filter(([{ kind }]) => kind === 'gossip')).toEqual([])
})

test.each([1, 200])(
  'a catalog version with %i products reaches a non-voter by the broadcast, so the non-voter need not fetch it',
  async (count) => {
    const cluster = await stockedCluster(4, { eligible: 3 })
    const { metrics } = cluster.host('n4').parts
    await cluster.runFor(1_000)
    const pulls = metrics.value('catalog_pulls_total')
    await cluster.changeCatalog(...Array.from({ length: count }, (_, index) => replace(`thing-${index}`)))
    expect(metrics.value('catalog_pulls_total')).toBe(pulls)
  },
)
