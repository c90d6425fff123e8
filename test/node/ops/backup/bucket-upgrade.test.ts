/** Restores from a bucket that was written before, across and after a rise of the feature level. */

import { expect, onTestFinished, test, vi } from 'vitest'
import { application } from '../../../../node/modules.ts'
import type { SimulatedCluster } from '../../../fixtures/simulated-cluster.ts'
import { listKeys, restore, sellAndCopy, startShop } from './bucket-shop.ts'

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

test('each release restores what it has the rules for, and otherwise names the release to use', async () => {
  const { cluster, bucket } = await startShop(1)
  await sellAndCopy(cluster)
  await upgrade(cluster)
  await sellAndCopy(cluster)
  const beforeSwitch = { toMs: cluster.host('n1').stores.shop.lastChange().atMs }
  await cluster.runFor(2_000)
  const fullBackups = listKeys(bucket, 'full').length
  await cluster.run(cluster.host('n1').api.cluster.finalizeUpgrade())
  await cluster.poll('a full backup follows', () => listKeys(bucket, 'full').length > fullBackups)
  await sellAndCopy(cluster)
  cluster.host('n1').kill()

  expect(await restore(bucket)).toMatchObject({ orders: 3 })
  expect(await restore(bucket, beforeSwitch)).toMatchObject({ orders: 2 })

  becomeRelease(2)
  expect(await restore(bucket)).toMatchObject({ orders: 3 })
  await expect(restore(bucket, beforeSwitch)).rejects.toThrow(
    /does not have the rules of log entry \d+; restore with Souk 1.0.0/,
  )

  becomeRelease(0)
  await expect(restore(bucket)).rejects.toThrow('restore it with Souk 2.0.0 or later')
  expect(await restore(bucket, beforeSwitch)).toMatchObject({ orders: 2 })

  // Without the full backup after the switch, the replay has to cross it.
  bucket.objects.delete(listKeys(bucket, 'full').at(-1)!)
  await expect(restore(bucket)).rejects.toThrow('restore with Souk 2.0.0')
  becomeRelease(1)
  expect(await restore(bucket)).toMatchObject({ orders: 3 })
})

test('a restore under a rule that has changed without a branch names the release to use', async () => {
  const { cluster, bucket } = await startShop(1)
  await sellAndCopy(cluster)
  await cluster.runFor(25_000)
  await sellAndCopy(cluster)
  cluster.host('n1').kill()
  const definition = commands.byKind.get('order.place')!
  const { apply } = definition
  const spy = vi
    .spyOn(definition, 'apply')
    .mockImplementation((rows, body, position) => apply(rows, body, { ...position, atMs: position.atMs + 1 }))
  onTestFinished(() => spy.mockRestore())
  await expect(restore(bucket)).rejects.toThrow(/gives other rows than the cluster had; .* with Souk 1.0.0/)
})
