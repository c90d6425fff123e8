/** What an async fsync of the WAL needs, and how it fails. */

import * as fs from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { Connection } from '../../../../node/core/sqlite/connection.ts'
import { openFile, reopenFile } from '../../../../node/core/sqlite/open.ts'
import { application } from '../../../../node/shop/modules.ts'
import { StorageError, UnlinkedFileError } from '../../../../node/util/errors.ts'
import { temporaryDirectory } from '../../../fixtures/stores.ts'

vi.mock('node:fs', async (load) => ({
  ...(await load<typeof fs>()),
  fsyncSync: vi.fn<(descriptor: number) => void>(),
  fdatasync: (_file: number, done: (error: Error) => void) =>
    done(Object.assign(new Error('no space left on device'), { code: 'ENOSPC', errno: -28 })),
}))

const schema = application.layout.schemas.local

test('an fsync that fails with ENOSPC is fatal, because the state on disk is unknown', async () => {
  const path = join(temporaryDirectory(), 'local.db')
  const connection = new Connection(path, openFile(path, schema, true))
  const failures: StorageError[] = []
  connection.onFailure((failure) => failures.push(failure))
  await expect(connection.flushed()).rejects.toThrow(StorageError)
  expect(failures).toHaveLength(1)
  connection.close()
})

test('a WAL that was deleted before its first fsync is reported as lost, so that the database is rescued', async () => {
  const path = join(temporaryDirectory(), 'local.db')
  const connection = new Connection(path, openFile(path, schema, true)).watchFiles()
  fs.rmSync(`${path}-wal`)
  await expect(connection.flushed()).rejects.toThrow(UnlinkedFileError)
  connection.close()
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
