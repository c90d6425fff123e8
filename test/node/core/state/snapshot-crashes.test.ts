/**
 * A node killed while creating or installing a snapshot keeps the old rows or the new, and no temporary
 * files.
 */

import { randomBytes } from 'node:crypto'
import { cpSync, mkdirSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { openStores } from '#node/core/state/databases.ts'
import { stepSizeBytes } from '#node/core/state/large-files.ts'
import {
  TestStateMachine,
  memoryStores,
  options,
  replace,
  setCluster,
  temporaryDirectory,
} from '#test/fixtures/stores.ts'

/** Copies the directory as a crash image. Files may vanish during the copy. */
function copyCrashImage(directory: string): string {
  const image = join(temporaryDirectory(), 'image')
  mkdirSync(image, { mode: 0o700 })
  for (const name of readdirSync(directory).filter((one) => !one.endsWith('-shm'))) {
    try {
      cpSync(join(directory, name), join(image, name), { recursive: true })
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    }
  }
  return image
}

function listTemporaryFiles(directory: string): string[] {
  return readdirSync(directory).filter((name) => /incoming|snapshot/.test(name))
}

test('a large snapshot is decompressed while it arrives, and is installed only if it is whole', async () => {
  const source = memoryStores()
  new TestStateMachine(source.shop).begin().change(replace('new'))
  source.connections.shop.run('CREATE TABLE padding AS SELECT ? AS bytes', randomBytes(1.25 * stepSizeBytes))
  const copy = await source.shop.snapshot('full')
  const directory = join(temporaryDirectory(), 'n1')
  const stores = openStores(directory, options())
  onTestFinished(() => stores.close())
  setCluster(stores)
  const receivePart = async () => {
    expect(listTemporaryFiles(directory)).toEqual([])
    const sink = stores.shop.receive('full')
    await sink.write(await copy.read(0, stepSizeBytes))
    await expect.poll(() => listTemporaryFiles(directory), { timeout: 20_000 }).toHaveLength(2)
    return sink
  }
  await (await receivePart()).abandon()
  await expect((await receivePart()).install()).rejects.toThrow('truncated')
  const sink = await receivePart()
  await sink.write(await copy.read(stepSizeBytes, copy.sizeBytes))
  await sink.install()
  expect(stores.shop.versions.current()).toEqual(copy.catalog)
  // Closing ends a thread that waits for more bytes.
  const interrupted = await receivePart()
  stores.close()
  await expect(interrupted.install()).rejects.toThrow('stopped')
})

test('a node that is killed at any moment of a snapshot install restarts with either the old rows or the new rows', async () => {
  const source = memoryStores()
  const applying = new TestStateMachine(source.shop).begin()
  for (let number = 0; number < 40; number += 1) applying.change(replace(`new-${number}`))
  const directory = join(temporaryDirectory(), 'n1')
  const stores = openStores(directory, options())
  setCluster(stores)
  const own = new TestStateMachine(stores.shop).begin()
  own.change(replace('old'))
  const before = stores.shop.versions.current()
  const after = source.shop.versions.current()
  const copy = await source.shop.snapshot('full')
  const sink = stores.shop.receive('full')
  await sink.write(await copy.read(0, copy.sizeBytes))
  let ended = false
  const installing = sink.install().finally(() => (ended = true))
  const images = [copyCrashImage(directory)]
  let seen = listTemporaryFiles(directory).join()
  while (!ended) {
    await setImmediate()
    const now = listTemporaryFiles(directory).join()
    if (now === seen) continue
    seen = now
    images.push(copyCrashImage(directory))
  }
  await installing
  images.push(copyCrashImage(directory))
  const found = new Set<number>()
  for (const image of images) {
    const reopened = openStores(image, options())
    expect([before, after]).toContainEqual(reopened.shop.versions.current())
    expect(reopened.shopWasRebuilt).toBe(false)
    expect(listTemporaryFiles(image)).toEqual([])
    found.add(reopened.shop.versions.current().version)
    reopened.close()
  }
  expect([...found].sort((a, b) => a - b)).toEqual([before.version, after.version])
  expect(listTemporaryFiles(directory)).toEqual([])
  stores.close()
})

test('closing the databases while a snapshot is being created or validated changes no rows, and the next start deletes the temporary files', async () => {
  const source = memoryStores()
  new TestStateMachine(source.shop).begin().change(replace('new'))
  const directory = join(temporaryDirectory(), 'n1')
  const stores = openStores(directory, options())
  setCluster(stores)
  const copy = await source.shop.snapshot('catalog')
  const sink = stores.shop.receive('catalog')
  await sink.write(await copy.read(0, copy.sizeBytes))
  const outcomes = Promise.allSettled([stores.shop.snapshot('full'), sink.install()])
  stores.close()
  expect((await outcomes).map(({ status }) => status)).toEqual(['rejected', 'rejected'])
  const reopened = openStores(directory, options())
  expect(reopened.shop.versions.current().version).toBe(0)
  expect(listTemporaryFiles(directory)).toEqual([])
  reopened.close()
})

test('deleting the data directory during a snapshot download only rejects the snapshot, without a fatal storage error', async () => {
  const directory = join(temporaryDirectory(), 'n1')
  const stores = openStores(directory, options())
  const sink = stores.shop.receive('catalog')
  rmSync(directory, { recursive: true })
  await expect(sink.write(Buffer.from('soukcop1'))).rejects.toMatchObject({ code: 'conflict' })
  await sink.abandon()
  stores.close()
})
