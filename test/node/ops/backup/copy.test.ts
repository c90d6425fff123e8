import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { openStores } from '#node/core/state/databases.ts'
import { createSnapshotFile } from '#node/core/state/snapshots/jobs.ts'
import { application } from '#server/modules.ts'
import { options, temporaryDirectory } from '#test/fixtures/stores.ts'

test('with little free disk space, a snapshot for a backup fails with disk-full, but a snapshot for another member is still created', async () => {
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
