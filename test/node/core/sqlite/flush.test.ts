// @module-tag isolated

/** What waits for an async fsync, what that fsync needs, and how it fails. */

import * as fs from 'node:fs'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { Connection } from '#node/core/sqlite/connection.ts'
import { FileFlusher } from '#node/core/sqlite/file-flusher.ts'
import { openFile, reopenFile } from '#node/core/sqlite/open.ts'
import { application } from '#server/modules.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { closing } from '#util/closing.ts'
import { StorageError, UnlinkedFileError } from '#util/errors.ts'

/** The asynchronous fsyncs that have begun. Each lasts until the test ends it. */
const fsyncs = vi.hoisted(() => [] as { descriptor: number; end: (error?: Error) => void }[])

vi.mock('node:fs', async (load) => {
  const real = await load<typeof fs>()
  return {
    ...real,
    fsyncSync: vi.fn<(descriptor: number) => void>(),
    writeSync: vi.fn<typeof real.writeSync>(real.writeSync),
    fdatasync: (descriptor: number, end: () => void) => void fsyncs.push({ descriptor, end }),
  }
})
vi.mock('#node/core/sqlite/fsync-threads.ts', () => ({
  fsyncOnOwnThread: (descriptor: number) =>
    new Promise<void>((resolve, reject) => {
      fsyncs.push({ descriptor, end: (error) => (error === undefined ? resolve() : reject(error)) })
    }),
}))

beforeEach(() => void fsyncs.splice(0))

const schema = application.layout.schemas.local

function open(): Connection {
  const path = join(temporaryDirectory(), 'local.db')
  const connection = new Connection(path, openFile(path, schema, true)).watchFiles()
  onTestFinished(() => connection.close())
  return connection
}

/**
 * Waits for the next fsync, and checks that it is one of `path` and that nothing else happens before it ends.
 */
async function expectFsync(path: string, isAcknowledged: () => boolean): Promise<void> {
  await vi.waitUntil(() => fsyncs.length > 0, { timeout: 20_000, interval: 1 })
  await nextTurn()
  expect(isAcknowledged()).toBe(false)
  expect(fsyncs.map(({ descriptor }) => fs.fstatSync(descriptor).ino)).toEqual([fs.statSync(path).ino])
  fsyncs.shift()?.end()
}

test('a writer never shares an fsync that has already begun, because that fsync may have missed its write', async () => {
  const flusher = new FileFlusher(open().file, '-wal')
  onTestFinished(() => flusher.closeLater())
  const acknowledged: string[] = []
  const write = (name: string): void => void flusher.flushed().then(() => acknowledged.push(name))
  write('first')
  await nextTurn()
  write('second')
  write('third')
  await nextTurn()
  expect(fsyncs.length).toBe(1)
  expect(acknowledged).toEqual([])
  fsyncs[0]?.end()
  await nextTurn()
  expect(fsyncs.length).toBe(2)
  expect(acknowledged).toEqual(['first'])
  fsyncs[1]?.end()
  await nextTurn()
  expect(fsyncs.length).toBe(2)
  expect(acknowledged).toEqual(['first', 'second', 'third'])
})

test('a connection reports its writes as durable only once the fsync of the WAL has ended', async () => {
  const connection = open()
  let isDurable = false
  const flushed = connection.flushed().then(() => (isDurable = true))
  await expectFsync(`${connection.file}-wal`, () => isDurable)
  await flushed
})

test('erasing deleted rows waits for each fsync of the WAL restart, and then for an fsync of the database file', async () => {
  const connection = open()
  connection.flush()
  let isWiped = false
  const wiped = connection.wipe(async () => undefined).then(() => (isWiped = true))
  for (const suffix of ['-wal', '', '-wal', '']) await expectFsync(connection.file + suffix, () => isWiped)
  await wiped
})

test('an fsync that fails with ENOSPC is fatal, because the state on disk is unknown', async () => {
  const connection = open()
  const failures: StorageError[] = []
  connection.onFailure((failure) => failures.push(failure))
  const flushed = connection.flushed()
  await nextTurn()
  fsyncs[0]?.end(Object.assign(new Error('no space left on device'), { code: 'ENOSPC', errno: -28 }))
  await expect(flushed).rejects.toThrow(StorageError)
  expect(failures).toHaveLength(1)
})

test('a WAL that is deleted before its first fsync is reported as a lost file, so that the open database can be saved', async () => {
  const connection = open()
  fs.rmSync(`${connection.file}-wal`)
  await expect(connection.flushed()).rejects.toThrow(UnlinkedFileError)
})

test('opening a database makes the directory entry of its new WAL durable', () => {
  const path = join(temporaryDirectory(), 'local.db')
  openFile(path, schema, true).close()
  let count = 0
  vi.mocked(fs.fsyncSync).mockImplementation((descriptor) => {
    if (fs.fstatSync(descriptor).isDirectory() && fs.existsSync(`${path}-wal`)) count += 1
  })
  openFile(path, schema, false).close()
  reopenFile(path, schema).close()
  expect(count).toBe(2)
})

test('commits after a process restart survive a power failure, even if an fsync failed before the restart', () => {
  const paths = ['running', 'restarted', 'disk'].map(() => join(temporaryDirectory(), 'local.db'))
  const [running, restarted, disk] = paths as [string, string, string]
  const copy = (from: string, to: string): void => {
    for (const suffix of ['', '-wal']) fs.copyFileSync(from + suffix, to + suffix)
  }
  using first = closing(openFile(running, schema, true))
  first.exec('CREATE TABLE notes (text TEXT)')
  const gapStart = fs.statSync(`${running}-wal`).size
  first.exec("INSERT INTO notes VALUES ('its fsync failed')")
  // The kernel's cache has these bytes as clean pages, and the disk has zeros until they are written and
  // fsynced again.
  const gap = Buffer.alloc(fs.statSync(`${running}-wal`).size - gapStart)
  copy(running, restarted)
  vi.mocked(fs.writeSync).mockClear()
  vi.mocked(fs.fsyncSync).mockImplementation((descriptor) => {
    if (fs.fstatSync(descriptor).ino !== fs.statSync(`${restarted}-wal`).ino) return
    const writes = vi.mocked(fs.writeSync).mock.calls as unknown as [number, Buffer, 0, number, number][]
    for (const [written, bytes, , sizeBytes, position] of writes)
      if (written === descriptor && position <= gapStart) bytes.copy(gap, 0, gapStart - position, sizeBytes)
  })
  using second = closing(openFile(restarted, schema, false))
  vi.mocked(fs.fsyncSync).mockReset()
  second.exec("INSERT INTO notes VALUES ('acknowledged')")
  copy(restarted, disk)
  const wal = fs.readFileSync(`${disk}-wal`)
  gap.copy(wal, gapStart)
  fs.writeFileSync(`${disk}-wal`, wal)
  using third = closing(openFile(disk, schema, false))
  expect(third.prepare('SELECT text FROM notes').pluck().all()).toContain('acknowledged')
})
