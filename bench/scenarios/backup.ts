/**
 * Orders without backup, with it, and with encrypted backup, in three clusters of this tree that take turns.
 */

import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Cluster, Load } from '#bench/cluster.ts'
import { defineScenario } from '#bench/scenario.ts'
import { putLamp } from '#bench/shop.ts'
import { createBackupKey } from '#server/backup/backup-key.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { startS3Server } from '#test/fixtures/s3-server.ts'
import { measureOrders } from './writes.ts'

const rounds = 4
const nodes = 3

/** The cost of shipping the log to SeaweedFS, which shares the machine. */
export const backup = defineScenario({
  cluster: { nodes },
  ownBase: 'none',
  figures: {
    without: { name: 'orders without backup', unit: '/s' },
    with: { name: 'orders with continuous backup', unit: '/s' },
    rate: { name: 'rate with / without', unit: '', value: { min: 0.9 } },
    cpu: { name: 'CPU time of one, with / without', unit: '' },
    encryptedRate: { name: 'rate encrypted / not', unit: '', value: { min: 0.9 } },
    encryptedCpu: { name: 'CPU time of one, encrypted / not', unit: '' },
  },
  async run(run) {
    await using cleanup = new AsyncDisposableStack()
    const server = cleanup.adopt(await startS3Server('seaweedfs'), ({ stop }) => stop())
    const keyFile = join(dirname(server.credentialsFile), 'backup-key')
    writeFileSync(keyFile, await createBackupKey())
    const plain = run.clusters.head
    const start = async (prefix: string, more = {}) => {
      const env = {
        SOUK_BACKUP_TO: `${server.url}/${prefix}`,
        SOUK_S3_ENDPOINT: server.endpoint,
        SOUK_S3_CREDENTIALS_FILE: server.credentialsFile,
        ...more,
      }
      const cluster = cleanup.use(await plain.prepareAnother({ nodes, env }))
      await cluster.launch('up', String(nodes), '--no-sample')
      await putLamp(cluster)
      return cluster
    }
    const shipping = await start('plain')
    const encrypting = await start('encrypted', { SOUK_BACKUP_KEY_FILE: keyFile })
    const waitForCopy = () =>
      until('the bucket has everything', async () =>
        [...(await shipping.views()), ...(await encrypting.views())].every(
          (view) => view.backup?.copiedAt && view.backup.lagMs === 0,
        ),
      )
    await waitForCopy()
    const head = []
    // Long enough for several segments.
    const counts = { warmUp: run.scale(500), count: run.scale(1_500) }
    for (let round = 0; round < run.scale(rounds); round += 1) {
      const off = await measureOrders(run, plain, counts)
      const loads = new Map<Cluster, Load>()
      // What a cluster does after its turn slows the next one down, so neither may always come last.
      for (const cluster of round % 2 === 0 ? [shipping, encrypting] : [encrypting, shipping]) {
        loads.set(cluster, await measureOrders(run, cluster, counts))
        await waitForCopy()
      }
      const on = loads.get(shipping)!
      const encrypted = loads.get(encrypting)!
      head.push({
        without: off.perSecond,
        with: on.perSecond,
        rate: on.perSecond / off.perSecond,
        cpu: on.cpuMs / off.cpuMs,
        encryptedRate: encrypted.perSecond / on.perSecond,
        encryptedCpu: encrypted.cpuMs / on.cpuMs,
      })
    }
    return { base: [], head }
  },
})
