/** Fsyncs wait for no other work of the process. */

import { execFileSync } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { fsyncOnOwnThread } from '#node/core/sqlite/fsync-threads.ts'
import { openStores } from '#node/core/state/databases.ts'
import { options, temporaryDirectory } from '#test/fixtures/stores.ts'
import { closing } from '#util/closing.ts'

test('all three databases are flushed while every thread of libuv’s pool is blocked', async () => {
  using stores = closing(openStores(temporaryDirectory(), options()))
  const pipe = join(temporaryDirectory(), 'pipe')
  execFileSync('mkfifo', [pipe])
  // Opening a named pipe blocks until it has a writer.
  const blocked = Array.from({ length: 64 }, () => open(pipe, 'r'))
  let isFlushed = false
  void Promise.all([stores.log, stores.shop, stores.local].map((store) => store.flushed())).then(
    () => (isFlushed = true),
  )
  try {
    await expect.poll(() => isFlushed, { timeout: 20_000 }).toBe(true)
  } finally {
    const writer = openSync(pipe, 'r+')
    for (const file of await Promise.all(blocked)) await file.close()
    closeSync(writer)
  }
})

test('a failed fsync is reported with the system’s reason', async () => {
  await expect(fsyncOnOwnThread(1_000_000)).rejects.toThrow('EBADF')
})

test('each fsync gets its own result, even while idle fsync threads are exiting', async () => {
  const descriptor = openSync(join(temporaryDirectory(), 'file'), 'w')
  // These spare threads end as soon as they are idle, which races with their next fsync.
  const flushOften = async (): Promise<void> => {
    for (let count = 0; count < 20; count += 1) await fsyncOnOwnThread(descriptor, 0)
    await expect(fsyncOnOwnThread(1_000_000, 0)).rejects.toThrow('EBADF')
  }
  await Promise.all([flushOften(), flushOften()])
  await fsyncOnOwnThread(descriptor)
  closeSync(descriptor)
})

test('an fsync still runs if the process has no file descriptors left to start a thread', () => {
  const moduleUrl = new URL('../../../../node/core/sqlite/fsync-threads.ts', import.meta.url).href
  const script = `
    import { openSync } from 'node:fs'
    import { fsyncOnOwnThread } from '${moduleUrl}'
    const descriptor = openSync(process.argv[1], 'w')
    const { stdout } = process
    try {
      for (;;) openSync('/dev/null', 'r')
    } catch (error) {
      if (error.code !== 'EMFILE') throw error
    }
    await fsyncOnOwnThread(descriptor)
    await fsyncOnOwnThread(1_000_000).catch(({ code }) => stdout.write(code))`
  const node = [process.execPath, '--input-type=module', '-e', script, join(temporaryDirectory(), 'file')]
  const limited = ['-c', 'ulimit -n 100 && exec "$@"', 'sh', ...node]
  expect(execFileSync('sh', limited, { encoding: 'utf8' })).toBe('EBADF')
})
