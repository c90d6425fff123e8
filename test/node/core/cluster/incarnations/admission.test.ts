/** A member whose disk was rolled back is rejected. */

import { expect, test } from 'vitest'
import { changeCatalog, startCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'

const isRefused = (cluster: { events: readonly string[] }): boolean =>
  cluster.events.some((event) => event.includes('went back in time'))

test('a node that starts from an old copy of its disk, which lacks entries that it had acknowledged, is rejected', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const primary = cluster.primary as Host
  const victim = cluster.hosts.find((host) => host !== primary) as Host
  const copy = victim.stores.serialize()
  await cluster.run(changeCatalog(primary))
  await cluster.runFor(1_000)
  victim.kill()
  await cluster.runFor(1_000)
  victim.restore(copy)
  victim.start()
  await cluster.waitFor('it is refused', () => isRefused(cluster))
  expect(primary.parts.failureDetector.alive(victim.id)).toBe(false)
})

test('a restarted member whose disk is current is accepted, even if its log has entries that were never committed', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await cluster.waitFor('three voters', () => cluster.voters().length === 3)
  const old = cluster.primary as Host
  const others = cluster.hosts.filter((host) => host !== old)
  cluster.network.partition([[old.id], others.map(({ id }) => id)])
  changeCatalog(old).catch(() => undefined)
  await cluster.waitFor('another primary', () => others.includes(cluster.primary as Host))
  await cluster.run(changeCatalog(cluster.primary as Host))
  old.kill()
  cluster.network.heal()
  old.start()
  await cluster.waitFor('it has caught up', () => {
    const versions = cluster.hosts.map((host) => host.stores.shop.versions.current().version)
    return versions.every((version) => version === Math.max(...versions) && version > 0)
  })
  expect(isRefused(cluster)).toBe(false)
})
