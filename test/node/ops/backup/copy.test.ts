import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { openStores } from '#node/core/state/databases.ts'
import { createSnapshotFile } from '#node/core/state/snapshots/jobs.ts'
import { application } from '#server/modules.ts'
import { options, temporaryDirectory } from '#test/fixtures/stores.ts'

test('a backup leaves the last free disk space to the log, but a member’s snapshot may use it', async () => {
  const directory = temporaryDirectory()
  openStores(directory, options()).close()
  const job = { kind: 'make', shopFile: join(directory, 'shop.db'), path: join(directory, 'copy') } as const
  const before = readdirSync(directory)
  const make = (snapshot: 'backup' | 'full') =>
    createSnapshotFile({ ...job, snapshot, layout: application.layout }, () => 100_000)
  await expect(make('backup')).rejects.toMatchObject({ code: 'disk-full' })
  expect(readdirSync(directory)).toEqual(before)
  await make('full')
})
