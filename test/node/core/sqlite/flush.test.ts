/** A failed async fsync is always fatal. */

import type * as FileSystem from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { Connection } from '../../../../node/core/sqlite/connection.ts'
import { openFile } from '../../../../node/core/sqlite/open.ts'
import { application } from '../../../../node/shop/modules.ts'
import { StorageError } from '../../../../node/util/errors.ts'
import { temporaryDirectory } from '../../../fixtures/stores.ts'

vi.mock('node:fs', async (load) => ({
  ...(await load<typeof FileSystem>()),
  fdatasync: (_file: number, done: (error: Error) => void) =>
    done(Object.assign(new Error('no space left on device'), { code: 'ENOSPC', errno: -28 })),
}))

test('an fsync that fails with ENOSPC is fatal, because the state on disk is unknown', async () => {
  const path = join(temporaryDirectory(), 'local.db')
  const connection = new Connection(path, openFile(path, application.layout.schemas.local, true))
  const failures: StorageError[] = []
  connection.onFailure((failure) => failures.push(failure))
  await expect(connection.flushed()).rejects.toThrow(StorageError)
  expect(failures).toHaveLength(1)
  connection.close()
})
