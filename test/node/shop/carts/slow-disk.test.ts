/** Background work on carts that are not cached keeps every tick of the event loop short. */

import { expect, test } from 'vitest'
import type { CartContent } from '#node/shop/carts/carts-table.ts'
import { takeBackup } from '#test/fixtures/backups.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { dayMs } from '#util/durations.ts'
import type { UserId } from '#util/ids.ts'

const cartCount = 250
const readMs = 2
/** One time slice of reads, or one query of a range. */
const readsPerTickMax = 10

/** Returns three nodes with the same carts. `toSequence` numbers them. */
async function createCluster(toSequence = (_index: number) => 0): Promise<SimulatedCluster> {
  const cluster = await stockedCluster(3)
  const first = cluster.guest()
  const { home } = await cluster.add(first, cluster.host('n1'))
  // Let the nodes store cursors that are past the first cart.
  await cluster.runFor(10_000)
  const content = home.stores.local.carts.content(first) as CartContent
  const users = Array.from({ length: cartCount }, () => cluster.guest())
  for (const { local } of cluster.hosts.map(({ stores }) => stores))
    local.transaction(() =>
      users.forEach((user, index) => local.carts.put({ ...content, user, sequence: toSequence(index) })),
    )
  return cluster
}

/**
 * Makes the first access to each cart take `readMs`. Returns a function that checks how many of them shared a
 * tick.
 */
function slowDown(cluster: SimulatedCluster, hosts: readonly Host[]): () => void {
  const readsByTick = new Map<number, number>()
  const caches = hosts.map(({ running: { clock, disk } }) => {
    const { local } = disk.stores as Host['stores']
    const cached = new Set<UserId>()
    const monotonicMs = clock.monotonicMs.bind(clock)
    clock.monotonicMs = () => monotonicMs() + cached.size * readMs
    const touch = (user: UserId): void => {
      const tick = cluster.scheduler.processed
      if (!cached.has(user)) readsByTick.set(tick, (readsByTick.get(tick) ?? 0) + 1)
      cached.add(user)
    }
    for (const name of ['head', 'content', 'records', 'contents', 'prefetch', 'delete'] as const) {
      const access = local.carts[name].bind(local.carts)
      const slowAccess = (users: UserId | UserId[], purpose: never) => {
        for (const user of [users].flat()) touch(user)
        return access(users as never, purpose)
      }
      Object.assign(local.carts, { [name]: slowAccess })
    }
    const bySequence = local.carts.bySequence.bind(local.carts)
    local.carts.bySequence = (...range) => {
      const rows = bySequence(...range)
      for (const { user } of rows) touch(user)
      return rows
    }
    return cached
  })
  return () => {
    expect(Math.min(...caches.map(({ size }) => size))).toBeGreaterThan(cartCount / 2)
    expect(Math.max(...readsByTick.values())).toBeLessThanOrEqual(readsPerTickMax)
  }
}

test('on a slow disk, a backup reads only a few carts per event loop tick', async () => {
  const cluster = await createCluster()
  const expectShortTicks = slowDown(cluster, cluster.hosts)
  await cluster.run(takeBackup(cluster.host('n1')))
  expectShortTicks()
})

test('on a slow disk, a hand-off reads only a few carts per event loop tick, at both the senders and the receiver', async () => {
  const cluster = await createCluster()
  cluster.addHost().start()
  const expectShortTicks = slowDown(cluster, cluster.hosts)
  const countReplicas = (): number =>
    cluster.hosts.reduce((sum, { stores }) => sum + stores.local.carts.count(), 0)
  await cluster.waitFor('it has begun', () => countReplicas() > 3 * (cartCount + 1))
  await cluster.waitFor('it is through', () => cluster.host('n1').parts.members.placements().length === 1)
  expectShortTicks()
})

test('on a slow disk, a restarted node that checks its unconfirmed changes reads only a few carts per event loop tick', async () => {
  const cluster = await createCluster((index) => 10 + index)
  const node = cluster.host('n1')
  node.kill()
  node.start()
  const expectShortTicks = slowDown(cluster, cluster.hosts)
  await cluster.waitFor('it has begun', () => !cluster.areCartsSettled())
  await cluster.waitFor('it is through', () => cluster.areCartsSettled())
  expectShortTicks()
})

test('on a slow disk, deleting expired guests reads only a few carts per event loop tick', async () => {
  const cluster = await createCluster()
  const expectShortTicks = slowDown(cluster, cluster.hosts)
  cluster.setClusterTime(38 * dayMs)
  await cluster.waitFor('all are deleted', () =>
    cluster.up.every(({ stores }) => stores.local.carts.count() === 0),
  )
  expectShortTicks()
})
