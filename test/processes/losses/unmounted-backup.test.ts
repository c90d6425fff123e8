/** A real node starts from an old snapshot while its backup directory is not mounted. */

import { cpSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { until, withCluster } from '#test/fixtures/real-cluster.ts'
import { souk } from '#test/fixtures/souk.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { fetchStatus } from '#test/processes/cluster-state.ts'
import { listNumbers, openShop, sell } from './backed-up-shop.ts'

test('a node that starts from an old disk snapshot while its backup directory is unmounted goes on hold once the directory is mounted and shows later orders', async () => {
  const directory = join(temporaryDirectory(), 'backups')
  const snapshot = temporaryDirectory()
  await withCluster({ nodes: 1, env: { SOUK_BACKUP_TO: directory } }, async (cluster) => {
    const data = join(cluster.directory, 'n1')
    const restart = async (from: string, to: string): Promise<void> => {
      await cluster.crash('n1')
      rmSync(to, { recursive: true })
      cpSync(from, to, { recursive: true })
      await cluster.restart('n1')
    }
    await openShop(cluster)
    await sell(cluster)
    await restart(data, snapshot)
    await sell(cluster)

    renameSync(directory, `${directory}.unmounted`)
    await restart(snapshot, data)
    expect(await listNumbers(cluster)).toEqual(['S-000001'])
    renameSync(`${directory}.unmounted`, directory)
    const isOnHold = async () => (await fetchStatus(cluster, 'n1')).condition.troubles[0]?.kind === 'on-hold'
    await until('the shop is on hold', isOnHold)

    const refused = await souk('restore', directory, '--take-over', '--data', temporaryDirectory())
    expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('n1 responds at') })
  })
})
