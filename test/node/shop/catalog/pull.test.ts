/** Catching up with the catalog by paginated pulls, in a simulated cluster. */

import { expect, test, vi } from 'vitest'
import { versionsPerPullMax } from '#node/shop/catalog/messages.ts'
import { fullSnapshotWaitMsMax, replayedSizeBytesMax } from '#node/shop/catalog/replicator.ts'
import { changeCatalog, startCluster } from '#test/fixtures/simulated-cluster.ts'
import { replace } from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { SoukError } from '#util/errors.ts'

test('if a new member’s full snapshot never arrives, it eventually pulls the catalog instead, in several requests', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const primary = cluster.primary as Host
  for (let count = 0; count <= versionsPerPullMax + 100; count += 50) {
    const some = Array.from({ length: 50 }, () => changeCatalog(primary))
    await cluster.run(Promise.all(some))
  }
  const { version } = primary.parts.catalogReplicator.state()
  expect(version).toBeGreaterThan(versionsPerPullMax)
  const newcomer = cluster.addHost()
  const { metrics, primaryTracker } = newcomer.start().replica.parts
  vi.spyOn(primaryTracker, 'receive').mockReturnValue()
  await cluster.fastForward(0.9 * fullSnapshotWaitMsMax)
  expect(metrics.value('catalog_pulls_total')).toBe(0)
  const has = (): boolean => newcomer.incarnation?.replica.parts.catalogReplicator.state().version === version
  await cluster.waitFor('the newcomer has them all', has)
})

test.for([
  ['replays a short history', replayedSizeBytesMax, 0, false],
  ['gets a snapshot instead of a long history', replayedSizeBytesMax + 1, 1, false],
  ['turns to the primary if no other disk has space for a snapshot', replayedSizeBytesMax + 1, 1, true],
] as const)('to get the catalog, a new non-voter %s', async ([, sizeBytes, snapshots, areDisksFull]) => {
  const cluster = await startCluster({ nodes: 3 })
  await cluster.waitForVoters()
  await cluster.changeCatalog(replace('thing'))
  for (const host of cluster.hosts) {
    vi.spyOn(host.parts.shop.versions, 'sizeBytes').mockReturnValue(sizeBytes)
    if (areDisksFull && host !== cluster.primary)
      vi.spyOn(host.parts.shop, 'snapshot').mockRejectedValue(new SoukError('disk-full', 'no space'))
  }
  const { digest } = (cluster.primary as Host).parts.catalogReplicator.state()
  const { catalogReplicator, metrics } = cluster.addHost().start().replica.parts
  await cluster.waitFor('the newcomer has the catalog', () => catalogReplicator.state().digest === digest)
  expect(metrics.value('snapshots_installed_total')).toBe(snapshots)
})

test('a member that missed the broadcast of a catalog version pulls it as soon as it is announced', async () => {
  const cluster = await startCluster({ nodes: 2, hasOwnVoters: true })
  await cluster.waitForVoters()
  const pulls = (): number => cluster.host('n1').running.replica.parts.metrics.value('catalog_pulls_total')
  const pullsBefore = pulls()
  const products = Array.from({ length: 100 }, (_, number) => replace(`thing-${number}`))
  const transport = cluster.network.node((cluster.primary as Host).id)!
  const publish = transport.publish.bind(transport)
  transport.publish = (topic, message, to) => {
    if (topic !== 'catalog') publish(topic, message, to)
  }
  const startMs = cluster.nowMs
  await cluster.changeCatalog(...products)
  expect(cluster.nowMs - startMs).toBeLessThan(400)
  expect(pulls()).toBe(pullsBefore + 1)
})
