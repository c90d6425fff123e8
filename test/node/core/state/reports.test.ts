/** The report thread, on real files: its bounds, and what happens to the file while it reads. */

import { readFileSync, rmSync } from 'node:fs'
import { expect, onTestFinished, test, vi } from 'vitest'
import { reportTimeoutMs } from '#node/core/log/limits.ts'
import { cacheLengthMax, readCached } from '#node/core/state/reports/cache.ts'
import { createReportRunner, overdueMs, reportsMax } from '#node/core/state/reports/runner.ts'
import { SnapshotThreads } from '#node/core/state/snapshots/thread.ts'
import { copySnapshot, fileBackend, setCluster } from '#test/fixtures/stores.ts'
import type { Clock } from '#util/clock.ts'
import { UnlinkedFileError, type StorageError } from '#util/errors.ts'
import { testReport } from './test-report.ts'

function setUp() {
  const failures: StorageError[] = []
  const stores = fileBackend().open({ onFailure: (failure) => failures.push(failure) })
  setCluster(stores)
  const timers = new Set<{ delayMs: number; callback: () => void }>()
  const time = { nowMs: 0 }
  const clock = {
    monotonicMs: () => time.nowMs,
    defer: setImmediate,
    timer: (delayMs: number, callback: () => void) => {
      const timer = { delayMs, callback }
      timers.add(timer)
      return () => timers.delete(timer)
    },
  } as unknown as Clock
  const fire = (delayMs: number): void =>
    timers.forEach((timer) => timer.delayMs === delayMs && timer.callback())
  const runner = createReportRunner({ clock, shop: stores.shop })
  const run = (sql = 'SELECT id AS name FROM records', steps = 1) => runner.run(testReport, { sql, steps })
  const endless = (sql?: string) => run(sql, Infinity).catch((error: unknown) => error)
  const connection = stores.connections.shop
  const put = (name: string) =>
    connection.run("INSERT INTO records SELECT 'a', count(*), ?, 1, '', '{}', '' FROM records", name)
  const count = async (stamp: string) =>
    (await runner.run(testReport, { sql: 'SELECT id FROM records', steps: 1, stamp })).rows.length
  return { stores, connection, failures, time, fire, run, endless, put, count }
}

test('a report runs read-only on a reused worker thread, and sees every earlier commit', async () => {
  const { run, put, failures } = setUp()
  const { threadId } = await run()
  expect(threadId).not.toBe(0)
  put('a')
  expect(await run()).toEqual({ rows: [{ name: 'a' }], threadId })
  await expect(run('DELETE FROM records RETURNING id')).rejects.toThrow('READONLY')
  expect((await run()).threadId).toBe(threadId)
  expect(failures).toEqual([])
})

test('concurrent reports take turns, and fail with overloaded beyond the limit or after the timeout', async () => {
  const { run, endless, fire } = setUp()
  const running = Array.from({ length: reportsMax - 1 }, () => endless())
  await run()
  running.push(endless())
  await expect(run()).rejects.toMatchObject({ code: 'overloaded' })
  fire(reportTimeoutMs)
  for (const error of await Promise.all(running)) expect(error).toMatchObject({ code: 'overloaded' })
  await expect.poll(() => run()).toMatchObject({ rows: [] })
})

test('a report is notified when it is overdue, and can then return early instead of timing out', async () => {
  const { run, time } = setUp()
  let hasEnded = false
  const running = run(undefined, Infinity).finally(() => (hasEnded = true))
  time.nowMs = overdueMs - 1
  await run(undefined, 4)
  expect(hasEnded).toBe(false)
  time.nowMs = overdueMs
  expect(await running).toMatchObject({ rows: [] })
})

test('running reports don’t hold up a wipe of deleted data, and they fail when the database is closed', async () => {
  const { stores, connection, run, endless, put } = setUp()
  put('a secret')
  const slow =
    'WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 50000) SELECT count(*) FROM n, meta'
  const running = [endless(slow), endless(slow)]
  await run()
  connection.run('DELETE FROM records')
  let pauses = 0
  await stores.shop.wipe(async () => void (pauses += 1))
  expect(pauses).toBe(1)
  stores.close()
  for (const error of await Promise.all(running)) expect(error).toMatchObject({ code: 'internal' })
  expect(readFileSync(connection.file).includes('a secret')).toBe(false)
})

test('a running report fails if a snapshot replaces shop.db, and the next report reads the new rows', async () => {
  const from = setUp()
  const to = setUp()
  from.put('new')
  const running = to.endless()
  await to.run()
  await copySnapshot(from.stores.shop, to.stores.shop, 'catalog')
  to.stores.shop.replaced.emit('catalog')
  expect(await running).toMatchObject({ code: 'overloaded' })
  expect((await to.run()).rows).toEqual([{ name: 'new' }])
})

test('the thread caches a value until its stamp changes, or a snapshot replaces the rows', async () => {
  const from = setUp()
  const { stores, put, count } = setUp()
  expect(await count('first')).toBe(0)
  put('a')
  expect(await count('first')).toBe(0)
  expect(await count('second')).toBe(1)
  await copySnapshot(from.stores.shop, stores.shop, 'catalog')
  stores.shop.replaced.emit('catalog')
  expect(await count('second')).toBe(0)
})

test('the cache forgets its oldest values beyond its limit', () => {
  const reader = {}
  const compute = vi.fn<() => string>(() => 'x'.repeat(cacheLengthMax / 3))
  for (const key of ['a', 'b', 'c', 'c', 'b']) readCached(reader, key, 'same', compute)
  expect(compute).toHaveBeenCalledTimes(3)
  readCached(reader, 'a', 'same', compute)
  expect(compute).toHaveBeenCalledTimes(4)
})

test('reports still run while a snapshot install waits for a long-running reader of shop.db', async () => {
  const from = setUp()
  const to = setUp()
  const waiting = vi.spyOn(SnapshotThreads.prototype, 'waitForReaders')
  onTestFinished(() => waiting.mockRestore())
  const reader = Promise.withResolvers<void>()
  const reading = to.stores.shop.whileReading(reader.promise)
  const installing = copySnapshot(from.stores.shop, to.stores.shop, 'catalog')
  await vi.waitUntil(() => waiting.mock.calls.length > 0, { timeout: 30_000 })
  expect((await to.run()).rows).toEqual([])
  reader.resolve()
  await Promise.all([reading, installing])
})

test('running a report after shop.db was deleted causes a storage failure', async () => {
  const { connection, run, failures } = setUp()
  rmSync(connection.file)
  await expect(run()).rejects.toThrow(UnlinkedFileError)
  expect(failures).toHaveLength(1)
})

test('corruption that the report thread finds causes a storage failure', async () => {
  const { connection, run, failures } = setUp()
  connection.database.unsafeMode().exec(`PRAGMA writable_schema = ON;
    UPDATE sqlite_schema SET sql = 'CREATE garbage' WHERE name = 'records'`)
  await expect(run()).rejects.toThrow('SQLITE_CORRUPT')
  expect(failures.map(({ constructor }) => constructor.name)).toEqual(['CorruptShopError'])
})
