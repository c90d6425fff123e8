/** Orders with and without continuous backup, in two clusters of this tree that take turns. */

import { until } from '../../test/fixtures/real-cluster.ts'
import { startS3Server } from '../../test/fixtures/s3-server.ts'
import { defineScenario } from '../scenario.ts'
import { putLamp } from '../shop.ts'
import { measureOrders } from './writes.ts'

const rounds = 3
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
  },
  async run(run) {
    await using cleanup = new AsyncDisposableStack()
    const server = cleanup.adopt(await startS3Server('seaweedfs'), ({ stop }) => stop())
    const env = {
      SOUK_BACKUP_TO: server.url,
      SOUK_S3_ENDPOINT: server.endpoint,
      SOUK_S3_CREDENTIALS_FILE: server.credentialsFile,
    }
    const plain = run.clusters.head
    const shipping = cleanup.use(await plain.prepareAnother({ nodes, env }))
    await shipping.launch('up', String(nodes), '--no-sample')
    await putLamp(shipping)
    const waitForCopy = () =>
      until('the bucket has everything', async () =>
        (await shipping.views()).every((view) => view.backup?.copiedAt && view.backup.lagMs === 0),
      )
    await waitForCopy()
    const head = []
    // Long enough for several segments.
    const counts = { warmUp: run.scale(500), count: run.scale(1_500) }
    for (let round = 0; round < run.scale(rounds); round += 1) {
      const off = await measureOrders(run, plain, counts)
      const on = await measureOrders(run, shipping, counts)
      await waitForCopy()
      head.push({
        without: off.perSecond,
        with: on.perSecond,
        rate: on.perSecond / off.perSecond,
        cpu: on.cpuMs / off.cpuMs,
      })
    }
    return { base: [], head }
  },
})
