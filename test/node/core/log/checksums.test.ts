// @module-tag quick

/** A log entry that has changed on disk is never applied or replicated. */

import { expect, onTestFinished, test, vi } from 'vitest'
import { LogStore } from '#node/core/log/store.ts'
import { changeCatalog, startCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { CorruptDatabaseError } from '#util/errors.ts'

async function begin(nodes: number): Promise<SimulatedCluster> {
  const cluster = await startCluster({ nodes })
  cluster.mayLog = /fails its checksum/
  await cluster.waitForVoters()
  return cluster
}

async function change(cluster: SimulatedCluster, host = cluster.primary as Host): Promise<void> {
  const version = await cluster.run(changeCatalog(host))
  await cluster.waitFor('all have the change', () =>
    cluster.up.every(({ api }) => api.catalog.version() === version),
  )
}

/**
 * Kills a host and edits its first catalog change. With `isRebuilt`, it also loses `shop.db`, and must replay
 * its log.
 */
function damage(host: Host, assignment: string, isRebuilt: boolean): void {
  host.kill()
  const first = `SELECT min("index") FROM entries WHERE data LIKE '%catalog.write%'`
  const edit = host.stores.connections.log.database.prepare(
    `UPDATE entries SET ${assignment} WHERE "index" = (${first})`,
  )
  expect(edit.run().changes).toBe(1)
  if (isRebuilt) host.restore({ ...host.image(), shop: undefined })
}

const unreadable = `data = 'z' || substr(data, 2)`
const otherPrice = `data = replace(data, 'amount\\":100', 'amount\\":101')`

test.for([unreadable, otherPrice])(
  'a voter that must rebuild its rows from a log with a damaged entry gets a snapshot instead (damage: %s)',
  async (assignment) => {
    const cluster = await begin(3)
    await change(cluster)
    await change(cluster)
    const host = cluster.hosts.find((one) => one !== cluster.primary) as Host
    const products = [...host.api.catalog.allProducts()]
    damage(host, assignment, true)
    host.start()
    await cluster.waitFor('it is ready', () => host.api.cluster.ready().ready)
    expect([...host.api.catalog.allProducts()]).toEqual(products)
    expect(host.stores.log.damagedIndex()).toBe(0)
    await cluster.makePrimary(host)
    await change(cluster)
  },
)

test('a primary whose log has a damaged entry sends a snapshot to a voter that lacks that entry', async () => {
  const cluster = await begin(3)
  const primary = cluster.primary as Host
  const [lagging, other] = cluster.hosts.filter((host) => host !== primary) as [Host, Host]
  lagging.kill()
  await change(cluster)
  other.kill()
  const products = [...primary.api.catalog.allProducts()]
  damage(primary, otherPrice, false)
  // Compaction is late, so the log still has the entry when the voter asks for it.
  const compact = vi.spyOn(LogStore.prototype, 'compact').mockReturnValue()
  onTestFinished(() => compact.mockRestore())
  primary.start()
  cluster.scheduler.after(10_000, () => compact.mockRestore())
  lagging.start()
  await cluster.waitFor('it has caught up', () => lagging.api.catalog.version() === 1)
  expect(cluster.events.filter((event) => event.includes('malformed frame'))).toEqual([])
  expect([...lagging.api.catalog.allProducts()]).toEqual(products)
  expect(lagging.parts.metrics.value('snapshots_installed_total')).toBe(1)
})

test('a single node drops a damaged log entry that it has already applied, and keeps taking orders', async () => {
  const cluster = await begin(1)
  const [host] = cluster.hosts as [Host]
  await change(cluster)
  damage(host, unreadable, false)
  expect(host.start().stores.log.damagedIndex()).toBeGreaterThan(0)
  await cluster.waitFor('the entry is compacted', () => host.stores.log.damagedIndex() === 0)
  await change(cluster, host)
})

test('a single node that still has to apply a damaged log entry halts, and says why', async () => {
  const cluster = await begin(1)
  const [host] = cluster.hosts as [Host]
  await change(cluster)
  await change(cluster)
  damage(host, unreadable, true)
  host.start()
  await cluster.runFor(10_000)
  expect(host.api.cluster.ready().reason).toMatch(/log entry \d+ is damaged/)
  expect(cluster.primary).toBeNull()
  expect(host.api.catalog.version()).toBe(0)
})

test.for(['term = term + 1', `kind = 'noop'`, '"index" = "index" + 1000'])(
  'a node does not start if the index, term or kind of a log entry is damaged: %s',
  async (assignment) => {
    const cluster = await begin(1)
    const [host] = cluster.hosts as [Host]
    await change(cluster)
    damage(host, assignment, false)
    expect(() => host.start()).toThrow(CorruptDatabaseError)
  },
)

test.for(['term = term - 1', 'vote = NULL', 'snapshot_term = snapshot_term + 1'])(
  'a node does not start if its stored term, its vote or the start of its log is damaged: %s',
  async (assignment) => {
    const [host] = (await begin(1)).hosts as [Host]
    host.kill()
    host.stores.connections.log.database.exec(`UPDATE node SET ${assignment}`)
    expect(() => host.start()).toThrow(/fails its checksum; wipe this node/)
  },
)
