/**
 * A power failure rolls back recently applied rows, so the log must retain the entries needed to replay them.
 */

import { cpSync, statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test, vi } from 'vitest'
import { productionLimits } from '#node/core/log/limits.ts'
import { openStores } from '#node/core/state/databases.ts'
import { LocalDatabase } from '#node/core/state/local.ts'
import { appendCommands, applyLog } from '#test/fixtures/log-entries.ts'
import { hashReplicatedRows } from '#test/fixtures/replicated-rows.ts'
import { changeCatalog, startCluster } from '#test/fixtures/simulated-cluster.ts'
import {
  memberJoin,
  memoryStores,
  options,
  replace,
  setCluster,
  temporaryDirectory,
  type OpenedStores,
} from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'

/** Applies one entry per transaction, as under light load. */
function changeProduct(stores: OpenedStores, index: number): void {
  const body =
    index === 1
      ? { kind: 'cluster.create', currency: 'USD', currencyDigits: 2, member: memberJoin('n1') }
      : { kind: 'catalog.write', changes: [replace(`lamp-${index}`)], by: 'test' }
  appendCommands(stores, [body])
  applyLog(stores)
}

test('wherever a power failure cuts off the WAL of shop.db, its rows are consistent, and replaying the log restores the rest', () => {
  const directory = join(temporaryDirectory(), 'n1')
  const stores = openStores(directory, options())
  setCluster(stores)
  stores.shop.setReplicationMode('log')
  const writeAheadLog = (of: string): string => join(of, 'shop.db-wal')
  for (let index = 1; index <= 20; index += 1) changeProduct(stores, index)
  stores.shop.flush()
  const flushedBytes = statSync(writeAheadLog(directory)).size
  for (let index = 21; index <= 40; index += 1) changeProduct(stores, index)
  const writtenBytes = statSync(writeAheadLog(directory)).size
  const digest = hashReplicatedRows(stores.shop)
  const found = new Set<number>()
  for (let part = 0; part <= 10; part += 1) {
    const image = join(temporaryDirectory(), 'n1')
    cpSync(directory, image, { recursive: true, filter: (path) => !path.endsWith('-shm') })
    const endBytes = flushedBytes + Math.floor(((writtenBytes - flushedBytes) * part) / 10)
    truncateSync(writeAheadLog(image), endBytes)
    const after = openStores(image, options())
    const { index } = after.shop.applied()
    // The first entry begins the cluster, and each later one is a version.
    expect(after.shop.versions.current().version).toBe(index - 1)
    found.add(index)
    applyLog(after)
    expect(hashReplicatedRows(after.shop)).toBe(digest)
    after.close()
  }
  stores.close()
  expect(Math.min(...found)).toBe(20)
  expect(Math.max(...found)).toBe(40)
  expect(found.size).toBeGreaterThan(5)
})

test('after a power failure, a single node still has every acknowledged write, although its log was compacted', async () => {
  const limits = { ...productionLimits, logEntriesMax: 10, logStepEntriesMax: 5 }
  const cluster = await startCluster({ nodes: 1, limits })
  const [host] = cluster.hosts as [Host]
  let version = 0
  // The last changes follow the last compaction, which fsyncs the rows.
  for (let change = 0; change < 34; change += 1) version = await cluster.run(changeCatalog(host))
  expect(host.stores.log.snapshotIndex()).toBeGreaterThan(10)
  host.kill({ dark: true })
  expect(host.stores.shop.versions.current().version).toBeLessThan(version)
  host.start()
  await cluster.waitFor('the catalog is whole again', () => host.api.catalog.version() === version)
})

test('the log is not compacted until shop.db has been fsynced', async () => {
  const limits = { ...productionLimits, logEntriesMax: 10, logStepEntriesMax: 5 }
  const cluster = await startCluster({ nodes: 1, limits })
  const [host] = cluster.hosts as [Host]
  const { log, connections } = host.stores
  const fsync = Promise.withResolvers<void>()
  const flushed = connections.shop.flushed.bind(connections.shop)
  connections.shop.flushed = () => fsync.promise.then(flushed)
  const before = log.snapshotIndex()
  for (let change = 0; change < 30; change += 1) await cluster.run(changeCatalog(host))
  expect(log.snapshotIndex()).toBe(before)
  fsync.resolve()
  await cluster.waitFor('the log is compacted', () => log.snapshotIndex() > before)
})

test('a restarted node does not become primary until the writes of its previous process are durable', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const [host] = cluster.hosts as [Host]
  host.kill()
  const fsync = Promise.withResolvers<void>()
  using _held = vi.spyOn(LocalDatabase.prototype, 'flushed').mockReturnValueOnce(fsync.promise)
  host.start()
  await cluster.runFor(5_000)
  expect(cluster.primary).not.toBe(host)
  fsync.resolve()
  await cluster.waitFor('it is primary again', () => cluster.primary === host)
})

test('members reconnect after all of them lose power', async () => {
  const cluster = await startCluster({ nodes: 3 })
  await cluster.waitForVoters()
  const version = await cluster.run(changeCatalog(cluster.primary as Host))
  for (const host of cluster.hosts) host.kill({ dark: true })
  for (const host of cluster.hosts) {
    expect(host.stores.shop.members.all()).toHaveLength(3)
    host.start()
  }
  await cluster.waitFor('all have the catalog', () =>
    cluster.up.every(({ api }) => api.catalog.version() === version),
  )
})

test('a power failure right after a restart does not undo the previous process’s unflushed writes', async () => {
  const cluster = await startCluster({ nodes: 1 })
  const [host] = cluster.hosts as [Host]
  const { local } = host.stores
  local.transaction(() => local.sales.setWatermark(1_000), { isFlushed: false })
  host.kill()
  host.start()
  await cluster.waitFor('it is primary again', () => cluster.primary === host)
  host.kill({ dark: true })
  expect(host.stores.local.sales.watermark()).toBe(1_000)
})

test.each(['log', 'shop', 'local'] as const)(
  'flushed() on %s.db does not resolve until the fsync has finished',
  async (name) => {
    const stores = memoryStores()
    const fsync = Promise.withResolvers<void>()
    stores.connections[name].flushed = () => fsync.promise
    const flushed = stores[name].flushed()
    expect(await Promise.race([flushed, nextTurn('waits')])).toBe('waits')
    fsync.resolve()
    await flushed
  },
)

test('the log store reports an increased incarnation age only once that age is durable', async () => {
  const stores = openStores(join(temporaryDirectory(), 'n1'), options())
  const { log } = stores
  const earlier = log.flushed()
  log.saveIncarnations(true, new Map(), { isFlushed: false })
  await earlier
  expect(log.incarnation().age).toBe(0)
  await log.flushed()
  expect(log.incarnation().age).toBe(1)
  stores.close()
})

test('catalog changes, log compaction and heartbeats never block the event loop on an fsync', async () => {
  const limits = { ...productionLimits, logEntriesMax: 10, logStepEntriesMax: 5 }
  const cluster = await startCluster({ nodes: 1, limits })
  const [host] = cluster.hosts as [Host]
  await cluster.runFor(5_000)
  let blocking = 0
  for (const connection of Object.values(host.stores.connections)) {
    const transaction = connection.transaction.bind(connection)
    const run = connection.run.bind(connection)
    connection.flush = () => void (blocking += 1)
    connection.transaction = (work, durability) => {
      if (!connection.database.inTransaction && durability?.isFlushed !== false) blocking += 1
      return transaction(work, durability)
    }
    connection.run = (sql, ...values) => {
      if (!connection.database.inTransaction) blocking += 1
      return run(sql, ...values)
    }
  }
  const { age } = host.stores.log.incarnation()
  for (let change = 0; change < 30; change += 1) await cluster.run(changeCatalog(host))
  await cluster.runFor(3_000)
  expect(host.stores.log.snapshotIndex()).toBeGreaterThan(10)
  expect(host.stores.log.incarnation().age).toBeGreaterThan(age)
  expect(blocking).toBe(0)
})
