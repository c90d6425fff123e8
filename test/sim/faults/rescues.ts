/**
 * The disaster procedures, performed with the mistakes that invite new harm. Each returns its violations of
 * P28.
 */

import { mailSetting } from '#node/shop/mail/mail.ts'
import { recoverHost } from '#test/fixtures/recovered-host.ts'
import type { SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import {
  bootFromBucket,
  restore,
  sell,
  sellAndCopy,
  startShop,
  waitForCopy,
} from '#test/node/ops/backup/bucket-shop.ts'
import type { SimBucket } from '#test/sim/machines/bucket.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { minuteMs } from '#util/durations.ts'
import { isSoukError } from '#util/errors.ts'

/** A disaster and its rescue. */
export type Rescue = (seed: number) => Promise<string[]>

const webhookUrl = 'https://warehouse.test/orders'
/**
 * Longer than the interval at which a cluster checks its bucket, and than the first retries of a delivery.
 */
const observationMs = 40_000
/** Retention that deletes everything it may within a minute. */
const shortRetention = { everyMs: 10_000, keep: 1 }

/** Connects a cluster to an SMTP server and a warehouse. Returns what has left the cluster since. */
function watchOutput({ network }: SimulatedCluster, bucket: SimBucket): () => string[] {
  const mails = network.mailServer.mails.length
  const writes = bucket.writes.length
  const webhooks: string[] = []
  network.hasSmtp = () => true
  network.mailServer.isDown = false
  network.receivers.set(webhookUrl, () => ({ status: 200, text: String(webhooks.push('a webhook')) }))
  return () => [
    ...network.mailServer.mails.slice(mails).map(() => 'an email'),
    ...webhooks,
    ...bucket.writes.slice(writes).map(() => 'a write to the bucket'),
  ]
}

/** Starts a shop with an order whose emails and webhook are waiting, because their receivers are down. */
async function startBusyShop(nodes: number, seed: number) {
  const { cluster, bucket } = await startShop(nodes, {}, { seed })
  const { api } = cluster.primary!
  cluster.network.hasSmtp = () => true
  cluster.network.mailServer.isDown = true
  const addresses = { senderAddress: 'shop@sim.test', merchantAddress: 'merchant@sim.test' }
  await cluster.run(api.settings.update(mailSetting, () => addresses))
  await cluster.run(api.webhooks.save('warehouse', { url: webhookUrl, events: ['order'], isOn: true }))
  await cluster.waitFor('email is on', () => cluster.up.every((host) => host.api.mail.isConfigured()))
  await sellAndCopy(cluster)
  return { cluster, bucket }
}

/** Returns violations unless a shop takes an order, and sends its email and its webhook. */
async function checkLive(cluster: SimulatedCluster, bucket: SimBucket, after: string): Promise<string[]> {
  const listOutput = watchOutput(cluster, bucket)
  await cluster.runFor(observationMs)
  if (cluster.up.length < cluster.hosts.length) return [`P28: the live shop has stopped after ${after}`]
  await sell(cluster)
  const hasSent = await cluster.until(() =>
    ['an email', 'a webhook'].every((one) => listOutput().includes(one)),
  )
  return hasSent ? [] : [`P28: the live shop sends nothing after ${after}`]
}

/**
 * All hosts are down during a restore. They come back before their network does, and share only the bucket.
 */
const oldHostsReturn: Rescue = async (seed) => {
  const { cluster, bucket } = await startBusyShop(3, seed)
  for (const host of cluster.hosts) host.kill()
  await bootFromBucket({ bucket }, cluster.nowMs + 1_000)
  bucket.findFault = () => 'down'
  for (const host of cluster.hosts) host.start()
  await cluster.waitFor('the old cluster has a primary', () => cluster.primary !== null)
  bucket.findFault = () => null
  const listOutput = watchOutput(cluster, bucket)
  await cluster.runFor(observationMs)
  return [
    ...listOutput().map((output) => `P28: a replaced cluster has caused ${output}`),
    ...cluster.up.map(({ name }) => `P28: ${name} still runs, although its cluster was replaced`),
  ]
}

/** A copy runs beside the shop, with all the shop's secrets and settings. */
const rehearsal: Rescue = async (seed) => {
  const { cluster, bucket } = await startBusyShop(1, seed)
  const copy = await bootFromBucket({ bucket }, cluster.nowMs + 1_000, { isCopy: true })
  const listOutput = watchOutput(copy, bucket)
  await copy.run(copy.primary!.api.review.finish({ issueDocuments: true, notify: true }))
  await sell(copy)
  await copy.runFor(observationMs)
  await copy.run(copy.primary!.stop())
  const leaks = listOutput().map((output) => `P28: a copy has caused ${output}`)
  return [...leaks, ...(await checkLive(cluster, bucket, 'a rehearsal'))]
}

/** Somebody with the bucket's key, and another cluster secret, takes over. */
const burglary: Rescue = async (seed) => {
  const { cluster, bucket } = await startBusyShop(1, seed)
  await bootFromBucket({ bucket }, cluster.nowMs + 1_000, { keys: ['burglar'] })
  return await checkLive(cluster, bucket, 'a takeover without its secret')
}

/** The shop restarts while its bucket hangs. */
const outage: Rescue = async (seed) => {
  const { cluster, bucket } = await startBusyShop(1, seed)
  bucket.findFault = () => 'hung'
  cluster.host('n1').kill()
  cluster.host('n1').start()
  return await checkLive(cluster, bucket, 'a restart without its bucket')
}

/** One host dies, orders follow, and the other two are lost. Returns the first host, which is down. */
async function loseHostsInTurn(seed: number) {
  const { cluster, bucket } = await startShop(3, shortRetention, { seed })
  const survivor = cluster.hosts.find((host) => host !== cluster.primary) as Host
  await sellAndCopy(cluster)
  survivor.kill()
  return { cluster, bucket, survivor }
}

async function startRecovered(cluster: SimulatedCluster, survivor: Host): Promise<void> {
  survivor.start()
  await cluster.waitFor('the survivor is the primary', () => cluster.primary === survivor)
}

/** A host that died before the last orders is recovered. It gets them, or the recovery is refused. */
const laggingSurvivor: Rescue = async (seed) => {
  const { cluster, bucket, survivor } = await loseHostsInTurn(seed)
  const { id } = await sellAndCopy(cluster)
  for (const host of cluster.hosts) host.kill()
  const report = await recoverHost(cluster, survivor, { bucket }).catch((error: unknown) => {
    if (isSoukError(error) && error.code === 'needs-confirmation') return null
    throw error
  })
  if (report === null) return []
  await startRecovered(cluster, survivor)
  return survivor.stores.shop.orders.get(id) === null ? ['P28: a recovery lacks an order of the bucket'] : []
}

/** The same host is recovered without `--backup-to`, and its cluster then applies retention. */
const blindRecovery: Rescue = async (seed) => {
  const { cluster, bucket, survivor } = await loseHostsInTurn(seed)
  const { id } = await sellAndCopy(cluster)
  const old = survivor.stores.shop.clusterId()
  for (const host of cluster.hosts) host.kill()
  await recoverHost(cluster, survivor)
  await startRecovered(cluster, survivor)
  for (let round = 0; round < 3; round += 1) {
    await sell(cluster)
    await cluster.runFor(minuteMs / 4)
  }
  await waitForCopy(cluster)
  const kept = await restore(bucket, { cluster: old }).catch(() => null)
  if (!kept?.shop.orders.get(id)) return ['P28: the last copy of an order was deleted']
  const { troubles } = survivor.api.cluster.view().condition
  return troubles.some(({ kind }) => kind === 'backup-abandoned')
    ? []
    : ['P28: nobody is told of a lost order']
}

/** Every rescue, by name. */
export const rescues = { oldHostsReturn, rehearsal, burglary, outage, laggingSurvivor, blindRecovery }
