/** What a large, quiet shop uploads in a day, and how long its restore then takes. */

import { execFile } from 'node:child_process'
import { mkdtempDisposableSync, renameSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Cluster } from '#bench/cluster.ts'
import { fill, findBaseShop } from '#bench/large/fill.ts'
import { toSize } from '#bench/large/rows.ts'
import { defineScenario, mapBoth, type Run } from '#bench/scenario.ts'
import { addLamp, createGuests, createOrder, putLamp } from '#bench/shop.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { startS3Server, type S3Server } from '#test/fixtures/s3-server.ts'
import { dayMs, hourMs, minuteMs } from '#util/durations.ts'

const ordersBefore = 100_000
const ordersPerDay = 91
const cartsPerOrder = 4
const hours = 24
const timeoutMs = 10 * minuteMs

/** A shop of one tree. `setClock` sets its wall clock that far ahead of the real one. */
type Shop = {
  readonly cluster: Cluster
  readonly source: string[]
  readonly setClock: (offsetMs: number) => void
}

async function prepareShop(run: Run, side: 'base' | 'head', server: S3Server, cleanup: AsyncDisposableStack) {
  const clockFile = join(cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'souk-'))).path, 'clock')
  const setClock = (offsetMs: number): void => {
    writeFileSync(`${clockFile}.new`, String(offsetMs))
    renameSync(`${clockFile}.new`, clockFile)
  }
  setClock(0)
  const env = {
    NODE_OPTIONS: `--import=${import.meta.resolve('#bench/shifted-clock.ts')}`,
    BENCH_CLOCK_FILE: clockFile,
    SOUK_BACKUP_TO: `${server.url}/${side}`,
    SOUK_S3_ENDPOINT: server.endpoint,
    SOUK_S3_CREDENTIALS_FILE: server.credentialsFile,
    SOUK_ORDER_WAIT: '20s',
  }
  const cluster = cleanup.use(
    await run.clusters[side].prepareAnother({ nodes: 1, env, disablesBudgets: true }),
  )
  const { base } = run.clusters
  await fill(cluster, base, await findBaseShop(base, toSize(run.scale(ordersBefore))))
  return { cluster, source: [env.SOUK_BACKUP_TO, ...server.args], setClock }
}

async function readCounter({ http, urls }: Cluster, name: string): Promise<number> {
  const { body } = await http.expect(200, urls[0]!, '/metrics')
  return Number(new RegExp(`^souk_${name} (.+)$`, 'm').exec(body)?.[1] ?? 0)
}

async function waitForCopy(cluster: Cluster): Promise<void> {
  const isCopied = async () => (await cluster.views()).every(({ backup }) => backup?.lagMs === 0)
  await until('the bucket has everything', isCopied, timeoutMs)
}

/** Fills some carts, and orders one of them. As on a real day, the order has a segment of its own. */
async function sell(cluster: Cluster): Promise<void> {
  const guests = await createGuests(cluster, cartsPerOrder)
  for (const number of guests.keys()) await addLamp(cluster, guests, number)
  await cluster.http.expect(201, guests[0]!.home, '/api/orders', createOrder(guests[0]!))
  await waitForCopy(cluster)
}

/** Runs a UTC day, which ends as long after its first backup as possible. Returns the megabytes uploaded. */
async function runDay({ cluster, setClock }: Shop, run: Run): Promise<number> {
  await cluster.launch('start', 'n1')
  await putLamp(cluster)
  // Head may have new tables to fill, which is no part of an ordinary day.
  await cluster.waitForRest()
  await waitForCopy(cluster)
  const bytesBefore = await readCounter(cluster, 'backup_uploaded_bytes_total')
  const startMs = Math.ceil((Date.now() + hourMs) / dayMs) * dayMs + minuteMs
  let offsetMs = startMs - Date.now()
  for (let hour = 1, sold = 0; hour <= Math.max(2, run.scale(hours)); hour += 1, offsetMs += hourMs) {
    for (; sold < (ordersPerDay * hour) / hours; sold += 1) await sell(cluster)
    const taken = await readCounter(cluster, 'backups_taken_total')
    setClock(offsetMs)
    const isTaken = async () => (await readCounter(cluster, 'backups_taken_total')) > taken
    await until(`backup ${hour} is taken`, isTaken, timeoutMs)
  }
  await waitForCopy(cluster)
  const bytes = (await readCounter(cluster, 'backup_uploaded_bytes_total')) - bytesBefore
  await cluster.launcher.crash('n1')
  return bytes / 1e6
}

async function restore({ cluster, source }: Shop) {
  using data = mkdtempDisposableSync(join(tmpdir(), 'souk-'))
  const souk = join(cluster.launcher.release, 'scripts/souk')
  const command = [souk, 'restore', ...source, '--data', data.path, '--copy']
  const { stdout, stderr } = await promisify(execFile)('bash', ['-c', 'time -p "$@"', 'bash', ...command])
  const read = (label: string): number => Number(new RegExp(`${label} ([\\d.]+)`).exec(stdout + stderr)![1])
  return {
    restoreSeconds: read('real'),
    restoreCpuSeconds: read('user') + read('sys'),
    orders: read('orders:'),
    carts: read('carts:'),
  }
}

/** A day with 91 orders in a shop with 100,000, on a clock that jumps from hour to hour. */
export const backupDay = defineScenario({
  cluster: { nodes: 1 },
  figures: {
    uploadedMb: {
      name: 'uploaded in a day',
      unit: 'MB',
      ratio: { max: 1.25 },
      ratioToFixedBase: { max: 0.15 },
    },
    restoreSeconds: { name: 'a restore at its end', unit: 's', ratio: { max: 1.25 } },
    restoreCpuSeconds: { name: 'its CPU time', unit: 's', ratio: { max: 1.25 } },
    orders: { name: 'orders restored', unit: '', ratio: { min: 1 } },
    carts: { name: 'carts restored', unit: '', showsRatio: true },
  },
  async run(run) {
    await using cleanup = new AsyncDisposableStack()
    const server = cleanup.adopt(await startS3Server('rclone'), ({ stop }) => stop())
    const shops = {
      base: await prepareShop(run, 'base', server, cleanup),
      head: await prepareShop(run, 'head', server, cleanup),
    }
    const uploadedMb = await mapBoth(shops, (shop) => runDay(shop, run))
    return await run.alternate(2, async (tree) => {
      const side = tree === run.clusters.head ? 'head' : 'base'
      return { uploadedMb: uploadedMb[side], ...(await restore(shops[side])) }
    })
  },
})
