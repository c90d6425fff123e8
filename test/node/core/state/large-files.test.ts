// @module-tag isolated

/**
 * Large files are flushed and freed in steps. The files here are sparse, and the flushes are only recorded.
 */

import * as fs from 'node:fs'
import { join } from 'node:path'
import Database from 'better-sqlite3'
import { beforeEach, expect, test, vi } from 'vitest'
import { openStores } from '#node/core/state/databases.ts'
import {
  createFlushCounter,
  flushWhile,
  removeInSteps,
  removeInStepsSync,
  stepSizeBytes,
} from '#node/core/state/large-files.ts'
import {
  TestStateMachine,
  copySnapshot,
  memoryStores,
  options,
  setCluster,
  temporaryDirectory,
} from '#test/fixtures/stores.ts'

const disk = vi.hoisted(() => ({ flushedSizes: [] as number[], failure: null as Error | null }))

vi.mock('node:fs', async (load) => {
  const real = await load<typeof fs>()
  const fdatasync = (descriptor: number, done: (error: Error | null) => void): void => {
    disk.flushedSizes.push(real.fstatSync(descriptor).size)
    done(disk.failure)
  }
  return { ...real, fdatasync }
})

beforeEach(() => void Object.assign(disk, { flushedSizes: [], failure: null }))

const flushedSteps = (): number[] => disk.flushedSizes.map((size) => size / stepSizeBytes)

function createFile(steps: number): string {
  const path = join(temporaryDirectory(), 'large')
  fs.writeFileSync(path, '')
  fs.truncateSync(path, steps * stepSizeBytes)
  return path
}

test('the flush counter asks for a flush each time another stepSizeBytes have been written', () => {
  const isFlushDue = createFlushCounter()
  const dueHalves = [1, 2, 3, 4].filter(() => isFlushDue(stepSizeBytes / 2))
  expect(dueHalves).toEqual([2, 4])
})

const removers: ((path: string) => Promise<void> | void)[] = [removeInSteps, removeInStepsSync]

test.each(removers)(
  '%o deletes a large file by truncating and flushing it one step at a time',
  async (remove) => {
    const path = createFile(4)
    await remove(path)
    expect(fs.existsSync(path)).toBe(false)
    await expect.poll(flushedSteps).toEqual([3, 2, 1])
    await remove(path)
  },
)

test.each([fs.linkSync, fs.symlinkSync])(
  'deleting a link (%o) does not truncate the file that it points to',
  async (link) => {
    const path = createFile(4)
    link(path, `${path}.link`)
    await removeInSteps(`${path}.link`)
    // Files are freed in order, so this one comes last.
    await removeInSteps(createFile(2))
    await expect.poll(flushedSteps).toEqual([1])
    expect(fs.existsSync(`${path}.link`)).toBe(false)
    expect(fs.statSync(path).size).toEqual(4 * stepSizeBytes)
  },
)

/** Creates a file, and appends to it until it was flushed `count` times. */
async function writeUntilFlushed(path: string, count: number): Promise<string> {
  await fs.promises.writeFile(path, '')
  await fs.promises.truncate(path, stepSizeBytes)
  await vi.waitUntil(
    () => {
      fs.appendFileSync(path, 'x')
      return disk.flushedSizes.length >= count
    },
    { timeout: 20_000, interval: 10 },
  )
  return 'written'
}

test('flushWhile flushes a file repeatedly while another writer fills it, and rejects if a flush fails', async () => {
  const path = join(temporaryDirectory(), 'large')
  expect(await flushWhile(path, writeUntilFlushed(path, 3))).toBe('written')
  Object.assign(disk, { flushedSizes: [], failure: new Error('I/O error') })
  await expect(flushWhile(path, writeUntilFlushed(path, 1))).rejects.toThrow('I/O error')
})

test.each([
  { isOpenElsewhere: false, steps: [2, 1] },
  { isOpenElsewhere: true, steps: [] },
])(
  'a database that a snapshot has replaced is truncated in steps, unless another connection has it open: %o',
  async ({ isOpenElsewhere, steps }) => {
    const source = memoryStores()
    new TestStateMachine(source.shop).begin()
    const directory = join(temporaryDirectory(), 'n1')
    const stores = openStores(directory, options())
    setCluster(stores)
    stores.connections.shop.database.exec(`CREATE TABLE filler AS SELECT zeroblob(${2 * stepSizeBytes})`)
    const reader = new Database(join(directory, 'shop.db'), { readonly: true })
    reader.prepare('SELECT count(*) FROM filler').get()
    if (!isOpenElsewhere) reader.close()
    disk.flushedSizes = []
    await copySnapshot(source.shop, stores.shop, 'full')
    await removeInSteps(createFile(1.5))
    await expect.poll(() => flushedSteps().at(-1)).toBe(0.5)
    expect(flushedSteps().slice(0, -1).map(Math.ceil)).toEqual(steps)
    reader.close()
    stores.close()
  },
)
