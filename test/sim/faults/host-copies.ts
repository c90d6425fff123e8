/**
 * Snapshots, clones and mistaken takeovers, in any order. After each, the shop and its backup must have one
 * history with every confirmed order (P29). They need several clusters, so they have a run of their own.
 */

import { productionLimits } from '../../../node/core/log/limits.ts'
import type { SerializedStores } from '../../../node/core/state/storage.ts'
import { listBucket } from '../../../node/ops/backup/bucket/listing.ts'
import { listHistories } from '../../../node/ops/backup/history/histories.ts'
import { fenceShop, type TakeoverPorts } from '../../../node/ops/backup/history/takeover.ts'
import { mailSetting } from '../../../node/shop/mail/mail.ts'
import type { OrderRecord } from '../../../node/shop/orders/order.ts'
import { dayMs, hourMs } from '../../../node/util/durations.ts'
import { ignoreExpected, isSoukError } from '../../../node/util/errors.ts'
import type { ClusterId, OrderId, Sku } from '../../../node/util/ids.ts'
import { attachBucket, isCopied, restoreInMemory, type BucketSpec } from '../../fixtures/buckets.ts'
import { recoverHost } from '../../fixtures/recovered-host.ts'
import { SimulatedCluster } from '../../fixtures/simulated-cluster.ts'
import { replace, variant } from '../../fixtures/stores.ts'
import { SimBucket } from '../machines/bucket.ts'
import type { Host } from '../machines/host.ts'
import { SimKeyring } from '../machines/network.ts'
import { seededRandom, type SeededRandom } from '../machines/random.ts'
import { Scheduler, wallStartMs } from '../machines/scheduler.ts'

/** The disks of all hosts at one moment, and how many orders the shop had. */
type Snapshot = { readonly disks: readonly SerializedStores[]; readonly orderCount: number }

/** Two checks of the bucket by each side. */
const noticeMs = 25_000
const bootMs = 20_000
const faultsPerRun = 3
const owner = 'owner@sim.test'

/** A shop, its bucket, and what its shoppers have been told. */
class CopiedShop {
  readonly random: SeededRandom
  readonly bucket = new SimBucket()
  readonly #scheduler = new Scheduler()
  readonly #backup: BucketSpec
  readonly #trace: boolean
  readonly #clusters: SimulatedCluster[] = []
  /** The clusters that can't reach the bucket. */
  readonly #offline = new Set<SimulatedCluster>()
  live: SimulatedCluster
  #snapshots: Snapshot[] = []
  /** The orders that the shop must have. */
  readonly #orders: OrderRecord[] = []
  /** The orders of other histories, which the shop must not have. */
  readonly #foreign: OrderId[] = []
  /** Those of them that the bucket must keep. */
  readonly #kept: OrderId[] = []
  readonly #numbers = new Set<string | null>()

  constructor(seed: number, { nodes = 0, trace = false } = {}) {
    this.random = seededRandom(seed).fork('copies of hosts')
    this.#trace = trace
    const retention = this.random.pick([
      { everyMs: 10_000, keep: 2 },
      { everyMs: hourMs, keep: 24 },
    ])
    this.#backup = { bucket: this.bucket, ...retention }
    this.bucket.findFault = (node) =>
      this.#offline.has(this.#clusters[Number.parseInt(node)]!) ? 'down' : null
    this.live = this.#createCluster(nodes || this.random.pick([1, 3]))
  }

  /** Returns stopped hosts on a network of their own. */
  #createCluster(nodes: number): SimulatedCluster {
    const cluster = new SimulatedCluster({
      seed: this.random.below(2 ** 30),
      nodes,
      eligible: nodes,
      trace: this.#trace,
      scheduler: this.#scheduler,
      limits: { ...productionLimits, ...this.random.pick([{}, { logEntriesMax: 8, logStepEntriesMax: 2 }]) },
    })
    const number = this.#clusters.push(cluster) - 1
    attachBucket(cluster, this.#backup)
    const { connectBucket } = cluster.network
    cluster.network.connectBucket = (node, clock) => connectBucket(`${number} ${node}`, clock)
    cluster.network.hasSmtp = () => true
    cluster.expectedError = /^no member accepts this node/
    return cluster
  }

  /** Opens the shop, runs `story`, and returns the violations and the trace. */
  async run(story: (shop: this) => Promise<void>): Promise<{ violations: string[]; events: string[] }> {
    try {
      const { live } = this
      await live.boot(hourMs)
      await live.waitForVoters()
      await live.changeCatalog(replace('lamp', { variants: [variant('LAMP', 1_000)] }))
      const addresses = { senderAddress: 'shop@sim.test', merchantAddress: owner }
      await live.run(live.up[0]!.api.settings.update(mailSetting, () => addresses))
      await live.poll('e-mail is on', () => live.up.every(({ api }) => api.mail.isConfigured()))
      await this.trade()
      await story(this)
    } catch (error) {
      this.live.violation(`P29: ${(error as Error).message}`)
    }
    for (const cluster of this.#clusters) cluster.close()
    const events = this.#clusters.flatMap((one, number) => one.events.map((line) => `${line} [${number}]`))
    return {
      violations: this.#clusters.flatMap(({ violations }) => violations),
      events: events.toSorted((one, other) => Number.parseFloat(one) - Number.parseFloat(other)),
    }
  }

  /** Returns an order that a cluster has confirmed, or null. */
  async #trySelling(cluster: SimulatedCluster): Promise<OrderRecord | null> {
    const findReady = () => (cluster.primary?.api.cluster.ready().ready === true ? cluster.primary : null)
    for (let tries = 0; tries < 200 && cluster.up.length > 0 && findReady() === null; tries += 1)
      await cluster.runFor(100)
    const api = findReady()?.api
    if (api === undefined) return null
    const user = cluster.guest()
    const place = async (): Promise<OrderRecord> => {
      await api.carts.change(user, { kind: 'add', sku: 'LAMP' as Sku, quantity: 1 })
      const contact = { name: 'Guest', email: `${user}@sim.test` }
      return (await api.orders.place(user, { key: user, hash: '*', contact })).order
    }
    const order = await cluster.finish(place().catch(ignoreExpected), 10_000)
    return order?.status === 'placed' ? order : null
  }

  /** Sells at the live shop. Only one that can't know better may give a number again. */
  async sell({ mayRepeat = false } = {}): Promise<OrderRecord> {
    const order = (await this.#trySelling(this.live)) ?? (await this.#trySelling(this.live))
    if (order === null) throw new Error('the shop does not sell')
    if (this.#numbers.has(order.number) && !mayRepeat) throw new Error(`${order.number} was given twice`)
    this.#numbers.add(order.number)
    this.#orders.push(order)
    return order
  }

  async waitForCopy(): Promise<void> {
    await this.live.poll('the bucket has all changes', () => isCopied(this.live))
  }

  takeSnapshot(): void {
    this.#snapshots.push({
      disks: this.live.hosts.map((host) => host.image()),
      orderCount: this.#orders.length,
    })
  }

  /** An ordinary day: a snapshot, orders, perhaps a power failure, and time for retention. */
  async trade(): Promise<void> {
    this.takeSnapshot()
    for (let count = 1 + this.random.below(3); count > 0; count -= 1) {
      await this.sell()
      if (this.random.chance(0.3)) this.#restart(this.live.primary)
      await this.live.runFor(this.random.pick([0, 3_000, 12_000]))
    }
    await this.waitForCopy()
  }

  #restart(host: Host | null): void {
    host?.kill({ dark: this.random.chance(0.5) })
    host?.start()
  }

  #boot(cluster: SimulatedCluster, disks: Snapshot['disks']): void {
    for (const host of cluster.hosts) host.kill()
    for (const [position, host] of cluster.hosts.entries()) {
      host.restore(disks[position]!)
      host.start()
    }
  }

  #lacks({ id }: Pick<OrderRecord, 'id'>): boolean {
    return !this.live.primary?.stores.shop.orders.get(id)
  }

  #checkOrders(): void {
    if (this.#orders.some((order) => this.#lacks(order))) throw new Error('the shop lacks a confirmed order')
  }

  /** All hosts go back to a snapshot. The bucket responds at once, before the first order, or after it. */
  async bootSnapshot(bucket: 'up' | 'late' | 'down'): Promise<void> {
    const { live } = this
    const snapshot = this.random.pick(this.#snapshots)
    if (bucket !== 'up') this.#offline.add(live)
    this.#boot(live, snapshot.disks)
    if (bucket === 'up') return
    await live.waitFor('the shop opens without its bucket', () => live.primary !== null)
    if (bucket === 'down') {
      const lost = this.#orders.splice(snapshot.orderCount).map(({ id }) => id)
      this.#foreign.push(...lost)
      this.#kept.push(...lost)
      this.#snapshots.length = this.#snapshots.indexOf(snapshot) + 1
      await this.sell({ mayRepeat: true })
      if (this.random.chance(0.3)) this.#restart(live.primary)
    }
    this.#offline.delete(live)
    await live.runFor(noticeMs)
    await live.poll('the shop has caught up', () => !this.#lacks(this.#orders.at(-1)!))
  }

  /** One host goes back to a snapshot, and forms a majority with one that was away. The third returns. */
  async bootOneSnapshot(): Promise<void> {
    const { live } = this
    const [reverted, away, third] = live.hosts as [Host, Host, Host]
    const leave = (host: Host) => (this.random.chance(0.5) ? host.kill() : live.isolate(host))
    leave(away)
    await live.runFor(3_000)
    const disk = reverted.image()
    await this.sell()
    await this.waitForCopy()
    // The third host gets entries that the bucket never has, because they are no change.
    if (this.random.chance(0.5)) await live.makePrimary(live.primary === third ? reverted : third)
    await live.runFor(1_000)
    reverted.kill()
    live.heal()
    leave(third)
    await live.runFor(bootMs)
    reverted.restore(disk)
    reverted.start()
    away.start()
    await live.runFor(3_000)
    await this.sell()
    this.#checkOrders()
    await this.waitForCopy()
    live.heal()
    third.start()
    await live.runFor(2 * noticeMs)
    if (reverted.isUp) return
    // The third host knows that its carts and votes are old. A takeover gives the run new hosts.
    await this.sell()
    await this.takeOver()
  }

  /** Clones of all hosts take test orders, and are deleted or forgotten. */
  async bootClone({ orders = 3, isDeleted = true, isOffline = false, hasRestart = false }): Promise<void> {
    const { live, random } = this
    if (random.chance(0.5)) this.takeSnapshot()
    const clone = this.#createCluster(live.hosts.length)
    if (isOffline) this.#offline.add(clone)
    if (random.chance(0.3)) for (const host of clone.hosts) host.setClock(-dayMs)
    this.#boot(clone, random.pick(this.#snapshots).disks)
    for (let count = 0; count < orders; count += 1) {
      const order = await this.#trySelling(clone)
      if (order !== null) this.#foreign.push(order.id)
      if (random.chance(0.5)) await this.sell()
    }
    if (hasRestart) {
      await live.runFor(bootMs)
      for (const host of live.hosts) this.#restart(host)
      await this.sell()
      await this.waitForCopy()
    }
    if (live.hosts.length > 1 && random.chance(0.5)) await live.makePrimary(random.pick(live.hosts))
    this.#offline.delete(clone)
    await live.poll('the clone has written', () => clone.up.length < clone.hosts.length || isCopied(clone))
    if (!isDeleted)
      await live.poll('the clone has stepped back', () => clone.up.length <= clone.hosts.length / 2)
    for (const host of clone.hosts) host.kill()
    await live.runFor(noticeMs)
  }

  /** The operator's host reaches only the bucket. */
  #createTakeoverPorts(isForced: boolean): TakeoverPorts {
    return {
      bucket: this.bucket,
      random: this.random,
      sleep: (delayMs) => this.live.sleep(delayMs),
      isListening: async () => false,
      askShop: async () => null,
      signer: new SimKeyring(),
      isForced,
      report: (line) => this.live.note(line),
    }
  }

  async #expectRefusal(command: Promise<unknown>): Promise<void> {
    const outcome = await this.live.run(command).catch((error: unknown) => error)
    if (!isSoukError(outcome) || outcome.code !== 'conflict') throw new Error('a running shop was replaced')
  }

  /** Keeps selling until a forced command ends. The old shop must have stopped, and told its owner. */
  async #sellDuring<T>(command: Promise<T>): Promise<T> {
    const { live } = this
    let isOver = false
    const ended = command.finally(() => (isOver = true))
    ended.catch(() => undefined)
    while (!(await live.until(() => isOver, this.random.between(100, 2_000)))) {
      const order = await this.#trySelling(live)
      if (order !== null) this.#orders.push(order)
    }
    await live.poll('the replaced hosts have stopped', () => live.up.length === 0)
    if (
      !live.network.mailServer.mails.some(
        ({ to, subject }) => to === owner && /stopped for good/.test(subject),
      )
    )
      throw new Error('the owner was not told of a takeover')
    return await ended
  }

  #moveTo(disk: SerializedStores): void {
    this.live = this.#createCluster(1)
    this.#snapshots = []
    this.#boot(this.live, [disk])
  }

  /** `souk restore --take-over` beside the live shop. */
  async takeOver({ isForced = true } = {}): Promise<void> {
    const { live } = this
    const identity = { memberId: live.hosts[0]!.id, privateKey: new Uint8Array([1]) }
    const cluster = this.random.bytes(16).toHex() as ClusterId
    const restore = async () => {
      const nowMs = wallStartMs + Math.round(live.nowMs)
      const { stores } = await restoreInMemory(
        new SimBucket(this.bucket.objects),
        {},
        { identity, cluster, nowMs },
      )
      const { timelines } = stores.shop
      const result = { disk: stores.serialize(), origin: timelines.origin()!, timeline: timelines.current()! }
      stores.close(true)
      return result
    }
    // An idle shop is the hardest to notice.
    if (!isForced) await live.runFor(noticeMs)
    const first = await restore()
    const fencing = fenceShop({ ...first, members: [] }, first.timeline, this.#createTakeoverPorts(isForced))
    if (!isForced) return await this.#expectRefusal(fencing)
    this.#moveTo(
      (await this.#sellDuring(fencing.then((wasRunning) => (wasRunning ? restore() : first)))).disk,
    )
  }

  /** `souk recover` on a host that a firewall has cut off. */
  async recoverCutOff({ isForced = true } = {}): Promise<void> {
    const { live, bucket } = this
    const host = live.hosts[0]!
    host.kill()
    await this.sell()
    await this.waitForCopy()
    const takeover = this.#createTakeoverPorts(isForced)
    const recovery = recoverHost(live, host, { bucket, takeover, withoutBackup: this.#kept.length > 0 })
    if (!isForced) return await this.#expectRefusal(recovery).then(() => live.bringBack(host))
    const report = await this.#sellDuring(recovery.catch(ignoreExpected))
    // Retention has deleted the log that this host lacks, so the command advises a restore.
    if (report === null || this.#backup.everyMs !== hourMs) return await this.takeOver()
    const disk = host.start().stores.serialize()
    host.kill()
    this.#moveTo(disk)
  }

  async #listRestored(cluster: string | null, ids: readonly OrderId[]): Promise<OrderId[]> {
    const { stores } = await restoreInMemory(new SimBucket(this.bucket.objects), { cluster })
    const found = ids.filter((id) => stores.shop.orders.get(id) !== null)
    stores.close(false)
    return found
  }

  /** @throws If the shop or its backup is not what its shoppers have been told. */
  async check(): Promise<void> {
    const { live } = this
    if (live.up.length < live.hosts.length) throw new Error('a host of the live shop has stopped')
    const { id } = await this.sell()
    await live.poll('all hosts have the order', () =>
      live.up.every(({ stores }) => stores.shop.orders.get(id)),
    )
    await this.waitForCopy()
    this.#checkOrders()
    if (this.#foreign.some((one) => !this.#lacks({ id: one })))
      throw new Error('the shop has a foreign order')
    const own = this.#orders.map((order) => order.id)
    if ((await this.#listRestored(null, [...own, ...this.#foreign])).join() !== own.join())
      throw new Error('a restore has other orders than the shop')
    if (this.#kept.length === 0) return
    const found = new Set<OrderId>()
    for (const { name } of await listHistories(this.bucket, (await listBucket(this.bucket)).timelines))
      for (const one of (await this.#listRestored(name, this.#kept).catch(ignoreExpected)) ?? [])
        found.add(one)
    if (found.size < new Set(this.#kept).size) throw new Error('the last copy of an order was deleted')
    await live.poll('the fork is a trouble', () => live.up[0]!.parts.bucketPeers.listAbandoned().length > 0)
  }
}

/** What an operator may do, by name. Those with `three` in the name need three hosts. */
export const copyFaults = {
  snapshot: (shop) => shop.bootSnapshot('up'),
  'snapshot, with a late bucket': (shop) => shop.bootSnapshot('late'),
  'snapshot, without the bucket': (shop) => shop.bootSnapshot('down'),
  'snapshot of one host of three': (shop) => shop.bootOneSnapshot(),
  'deleted clone': (shop) => shop.bootClone({}),
  'forgotten clone': (shop) => shop.bootClone({ orders: shop.random.below(3), isDeleted: false }),
  'clone without the bucket': (shop) =>
    shop.bootClone({ orders: shop.random.below(3), isDeleted: shop.random.chance(0.5), isOffline: true }),
  'clone without the bucket, while the shop restarts': (shop) =>
    shop.bootClone({ orders: shop.random.below(3), isDeleted: false, isOffline: true, hasRestart: true }),
  'mistaken takeover': (shop) => shop.takeOver({ isForced: false }),
  'forced takeover': (shop) => shop.takeOver(),
  'mistaken recovery of one of three': (shop) => shop.recoverCutOff({ isForced: false }),
  'forced recovery of one of three': (shop) => shop.recoverCutOff(),
} satisfies Record<string, (shop: CopiedShop) => Promise<void>>

/** The name of a fault. */
export type CopyFault = keyof typeof copyFaults

/** Runs some faults, or else random ones. Returns the violations, the trace, and the faults. */
export async function runHostCopies(
  seed: number,
  { trace = false, chosen = [] as readonly CopyFault[] } = {},
) {
  const needsThree = (name: string): boolean => name.includes('three')
  const nodes = chosen.length === 0 ? 0 : chosen.some(needsThree) ? 3 : 1
  const faults: CopyFault[] = []
  const result = await new CopiedShop(seed, { nodes, trace }).run(async (shop) => {
    while (faults.length < (chosen.length || faultsPerRun)) {
      if (faults.length > 0) await shop.trade()
      const possible = Object.keys(copyFaults).filter(
        (one) => !needsThree(one) || shop.live.hosts.length === 3,
      )
      const name = chosen[faults.length] ?? (shop.random.pick(possible) as CopyFault)
      faults.push(name)
      shop.live.note(`FAULT ${name}`)
      await copyFaults[name](shop)
      await shop.check()
    }
  })
  return { ...result, faults }
}
