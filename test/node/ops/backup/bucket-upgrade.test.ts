/** Restores from a bucket that was written before, across and after a rise of the feature level. */

import { expect, onTestFinished, test, vi } from 'vitest'
import { application } from '#server/modules.ts'
import type { SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { restore, sellAndCopy, startShop } from './bucket-shop.ts'

const { commands } = application
const { featureLevel } = commands

/** Makes this process the release that has a level `steps` above the real one. */
function becomeRelease(steps: number): void {
  Object.assign(commands, { featureLevel: featureLevel + steps })
  onTestFinished(() => void Object.assign(commands, { featureLevel }))
}

async function upgrade(cluster: SimulatedCluster): Promise<void> {
  const host = cluster.host('n1')
  host.kill()
  becomeRelease(1)
  host.release = '2.0.0'
  host.start()
  await cluster.poll('the upgrade is pending', () => host.api.cluster.view().upgrade.state === 'pending')
}

test('a later release can restore from a bucket, and a release that is too old for the backup says which release to install', async () => {
  const { cluster, bucket } = await startShop(1)
  await sellAndCopy(cluster)
  await upgrade(cluster)
  await sellAndCopy(cluster)
  const beforeSwitch = { toMs: cluster.host('n1').stores.shop.lastChange().atMs }
  await cluster.runFor(2_000)
  await cluster.run(cluster.host('n1').api.cluster.finalizeUpgrade())
  await sellAndCopy(cluster)
  cluster.host('n1').kill()

  expect(await restore(bucket)).toMatchObject({ orders: 3 })
  expect(await restore(bucket, beforeSwitch)).toMatchObject({ orders: 2 })

  becomeRelease(12)
  expect(await restore(bucket)).toMatchObject({ orders: 3 })
  expect(await restore(bucket, beforeSwitch)).toMatchObject({ orders: 2 })

  becomeRelease(0)
  await expect(restore(bucket)).rejects.toThrow('install 2.0.0 or later')
  expect(await restore(bucket, beforeSwitch)).toMatchObject({ orders: 2 })
})

test('a restore replays the stored rows without running any command again', async () => {
  const { cluster, bucket } = await startShop(1)
  const { id, number, total } = await sellAndCopy(cluster)
  cluster.host('n1').kill()
  using apply = vi.spyOn(commands.get({ kind: 'order.place' }), 'apply')
  expect((await restore(bucket)).shop.orders.get(id)).toMatchObject({ number, total })
  expect(apply).not.toHaveBeenCalled()
})
