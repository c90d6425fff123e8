/** What a cluster does if its bucket is a directory. */

import { expect, test } from 'vitest'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { SimBucket } from '#test/sim/machines/bucket.ts'
import { SoukError } from '#util/errors.ts'
import { listKeys, restore, sellAndCopy } from './bucket-shop.ts'

/** Starts three nodes. Each has one of two directories, by its number in `mounts`, or else none mounted. */
async function startWithMounts(mounts: Record<string, number>) {
  const cluster = await stockedCluster(3)
  const buckets = [new SimBucket(), new SimBucket()] as const
  const world = { sleep: (ms: number) => cluster.sleep(ms), random: cluster.random.fork('bucket') }
  cluster.network.connectBucket = (node, clock) => {
    const bucket = buckets[mounts[node]!]!
    const directory = {
      async identify() {
        if (!(node in mounts)) throw new SoukError('storage-failed', 'not mounted')
        return String(mounts[node])
      },
    }
    const connected = { ...bucket.connect(node, clock, world), url: `/mnt/${node}` }
    return { bucket: connected, directory, everyMs: 10_000, keep: 1, keepDays: 0 }
  }
  for (const host of cluster.hosts) host.kill()
  for (const host of cluster.hosts) host.start()
  const waitForHealth = (sentence: string) =>
    cluster.poll(sentence, () => cluster.up.every(({ api }) => api.cluster.health().sentence === sentence))
  return { cluster, buckets, waitForHealth }
}

test('if one node has a different backup directory, the status reports that, and each directory still gets a complete backup', async () => {
  const { cluster, buckets, waitForHealth } = await startWithMounts({ n1: 1, n2: 0, n3: 0 })
  await waitForHealth('The backup directory is not shared with n1.')
  await sellAndCopy(cluster)
  await cluster.runFor(10_000)
  for (const bucket of buckets) expect((await restore(bucket)).orders).toBe(1)
})

test('three nodes that mount one backup directory at different paths are healthy except while a node can’t read it, and retention keeps the directory’s records of erased personal data', async () => {
  const mounts: Record<string, number> = { n1: 0, n2: 0, n3: 0 }
  const { cluster, buckets, waitForHealth } = await startWithMounts(mounts)
  await waitForHealth('The cluster is healthy.')
  await sellAndCopy(cluster, 'ada@example.test')
  await cluster.run(cluster.primary!.api.erasures.erase('ada@example.test'))
  delete mounts['n3']
  await waitForHealth('The backup directory is not shared with n3.')
  mounts['n3'] = 0
  await waitForHealth('The cluster is healthy.')
  await cluster.runFor(30_000)
  expect(listKeys(buckets[0], 'erased')).toHaveLength(1)
})
