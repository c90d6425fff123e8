// @module-tag isolated

/** The log is reset to an installed snapshot, so the snapshot's content and name must be durable by then. */

import * as fs from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { openStores } from '#node/core/state/databases.ts'
import { prepareSnapshotFile } from '#node/core/state/snapshots/jobs.ts'
import { SnapshotThreads } from '#node/core/state/snapshots/thread.ts'
import {
  TestStateMachine,
  copySnapshot,
  memoryStores,
  options,
  setCluster,
  temporaryDirectory,
} from '#test/fixtures/stores.ts'

vi.mock(import('node:fs'), { spy: true })

test('installing a snapshot fsyncs the new file, then the deletion of the old WAL, and then the rename', async () => {
  const source = memoryStores()
  new TestStateMachine(source.shop).begin()
  const directory = join(temporaryDirectory(), 'n1')
  const file = join(directory, 'shop.db')
  const stores = openStores(directory, options())
  onTestFinished(() => stores.close())
  setCluster(stores)
  // The mock of node:fs does not reach a worker thread.
  vi.spyOn(SnapshotThreads.prototype, 'prepare').mockImplementation(async (job) => prepareSnapshotFile(job))
  const old = fs.statSync(file).ino
  const fsyncs: object[] = []
  vi.mocked(fs.fsyncSync).mockImplementation((descriptor) => {
    const isRenamed = fs.statSync(file).ino !== old
    fsyncs.push({ of: fs.fstatSync(descriptor).ino, isRenamed, hasWal: fs.existsSync(`${file}-wal`) })
  })
  await copySnapshot(source.shop, stores.shop, 'full')
  expect(fsyncs.slice(0, 3)).toEqual([
    { of: fs.statSync(file).ino, isRenamed: false, hasWal: true },
    { of: fs.statSync(directory).ino, isRenamed: false, hasWal: false },
    { of: fs.statSync(directory).ino, isRenamed: true, hasWal: false },
  ])
})
