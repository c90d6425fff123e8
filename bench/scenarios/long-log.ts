/** Restarts of a node whose bucket has two weeks of segments, because its key can't delete. */

import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { readProcField, type Cluster } from '#bench/cluster.ts'
import { defineScenario, type Run } from '#bench/scenario.ts'
import { addLamp, createGuests, createOrder, putLamp } from '#bench/shop.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { S3StandIn, createSegmentKey, fillerBytes } from '#test/fixtures/s3-stand-in.ts'
import type { ClusterId } from '#util/ids.ts'

const rounds = 3
const pageDelayMs = 250
const watchMs = 30_000
const timeoutMs = 300_000
const aim = { max: 1.2 } as const

/** Places an order. Returns when the order was placed, and when the bucket had it, by `performance.now`. */
async function sell(cluster: Cluster): Promise<{ placedAtMs: number; copiedAtMs: number }> {
  const guests = await createGuests(cluster, 1)
  await addLamp(cluster, guests, 0)
  const order = createOrder(guests[0]!)
  const before = new Date().toISOString()
  const isPlaced = async () => (await cluster.http.send(guests[0]!.home, '/api/orders', order)).status === 201
  await until('the order is placed', isPlaced, timeoutMs)
  const placedAtMs = performance.now()
  const isCopied = async () => ((await cluster.views())[0]!.backup?.copiedAt ?? '') >= before
  await until('the order is copied', isCopied, timeoutMs)
  return { placedAtMs, copiedAtMs: performance.now() }
}

/** Starts a shop with its own bucket, and adds old segments to the bucket. */
async function startShop(run: Run, segmentCount: number, cleanup: AsyncDisposableStack): Promise<Cluster> {
  const standIn = new S3StandIn({ pageDelayMs })
  standIn.canDelete = false
  const server = cleanup.use(createServer(standIn.listener).listen(0, '127.0.0.1'))
  await once(server, 'listening')
  const env = {
    SOUK_BACKUP_TO: 's3://backups',
    SOUK_S3_ENDPOINT: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    AWS_ACCESS_KEY_ID: 'id',
    AWS_SECRET_ACCESS_KEY: 'secret',
  }
  const cluster = cleanup.use(await run.clusters.head.prepareAnother({ nodes: 1, env }))
  await cluster.launch('up', '1', '--no-sample')
  await putLamp(cluster)
  await sell(cluster)
  const manifest = standIn.listKeys().find((key) => key.includes('/full/'))!
  const [, origin, id] = manifest.split('/') as [string, ClusterId, ClusterId]
  // The shop's log is short, so index 0 is the only place for this many segments before its backup.
  for (let count = 0; count < segmentCount; count += 1)
    standIn.write(createSegmentKey({ origin, cluster: id }, 0), fillerBytes)
  // The stand-in sorts its keys for the next listing, which must not be one that is measured.
  await (await fetch(`${env.SOUK_S3_ENDPOINT}/backups?list-type=2`)).arrayBuffer()
  return cluster
}

async function restart(run: Run, cluster: Cluster) {
  await cluster.launcher.command('stop', 'n1')
  const readyMs = await cluster.timeStart('/readyz')
  const startedAtMs = performance.now() - readyMs
  const { placedAtMs, copiedAtMs } = await sell(cluster)
  await sleep(run.scale(watchMs))
  return {
    orderMs: placedAtMs - startedAtMs,
    copiedMs: copiedAtMs - startedAtMs,
    peakMib: readProcField(cluster.nodes[0]!.pid, 'status', 'VmHWM') / 1_024,
  }
}

/** A restart with 600,000 old segments in the bucket (head), and with 100 (base). */
export const longLog = defineScenario({
  cluster: { nodes: 1 },
  ownBase: '100 segments',
  figures: {
    orderMs: { name: 'until the first order', unit: 'ms', ratio: aim },
    copiedMs: { name: 'until that order is in the bucket', unit: 'ms', showsRatio: true },
    peakMib: { name: 'peak memory', unit: 'MiB', ratio: aim },
  },
  async run(run) {
    await using cleanup = new AsyncDisposableStack()
    const short = await startShop(run, 100, cleanup)
    const long = await startShop(run, run.scale(600_000), cleanup)
    const [base, head] = [[], []] as [
      Awaited<ReturnType<typeof restart>>[],
      Awaited<ReturnType<typeof restart>>[],
    ]
    for (let round = 0; round < run.scale(rounds); round += 1) {
      base.push(await restart(run, short))
      head.push(await restart(run, long))
    }
    return { base, head }
  },
})
