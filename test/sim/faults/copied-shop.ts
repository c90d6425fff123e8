/**
 * A shop whose hosts get copied, the operator who handles that, and the checks of P28 and P29.
 * `host-copies.ts` has the stories that use it.
 */

import { productionLimits } from '#node/core/log/limits.ts'
import type { SerializedStores } from '#node/core/state/storage.ts'
import { listBucket } from '#node/ops/backup/bucket/listing.ts'
import { listHistories, type History } from '#node/ops/backup/history/histories.ts'
import type { TakeoverPorts } from '#node/ops/backup/history/takeover.ts'
import { mailSetting } from '#node/shop/mail/mail.ts'
import { isInReview } from '#node/shop/orders/ledger/holds.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { attachBucket, isCopied, restoreInMemory, type BucketSpec } from '#test/fixtures/buckets.ts'
import { recoverHost } from '#test/fixtures/recovered-host.ts'
import { SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { replace, variant } from '#test/fixtures/stores.ts'
import { SimBucket } from '#test/sim/machines/bucket.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { SimKeyring } from '#test/sim/machines/network.ts'
import { seededRandom, type SeededRandom } from '#test/sim/machines/random.ts'
import { Scheduler } from '#test/sim/machines/scheduler.ts'
import { hourMs } from '#util/durations.ts'
import { ignoreExpected } from '#util/errors.ts'
import { findForkIndex } from '#util/generations.ts'
import type { OrderId, Sku } from '#util/ids.ts'

/** A copy of one host's disk, with the member id and the machine that the host had. */
export type Disk = Pick<Host, 'diskCount' | 'machineId'> & { readonly image: SerializedStores }

/** The disks of all hosts, and how many orders the shop had when they were copied. */
export type Snapshot = { readonly disks: readonly Disk[]; readonly orderCount: number }

/** Where a snapshot boots: on the machines that it was taken of, on other ones, or on ones without an id. */
export type Machines = 'same' | 'other' | 'unknown'

/** The address that gets the shop's alerts. */
export const owner = 'owner@sim.test'

/** Returns a copy of a host's disk. */
export function copyDisk(host: Host): Disk {
  return { image: host.image(), diskCount: host.diskCount, machineId: host.machineId }
}

/** Returns whether a host's status says that the shop is on hold. */
export function isOnHold(host: Host): boolean {
  return host.api.cluster.view().condition.troubles[0]?.kind === 'on-hold'
}

/**
 * Returns how many sides a cluster is partitioned into, or 1 if all of its running nodes reach each other.
 * Snapshots of different moments can partition a cluster, because nodes refuse a peer whose data went back in
 * time.
 */
function countSides(cluster: SimulatedCluster): number {
  const sides = cluster.up.map(({ id, parts }) => [id, ...parts.failureDetector.livePeers()].sort().join())
  return new Set(sides).size
}

/** A shop, its bucket, and what its shoppers have been told. */
export class CopiedShop {
  readonly random: SeededRandom
  readonly bucket = new SimBucket()
  readonly #scheduler = new Scheduler()
  readonly #backup: BucketSpec
  readonly #trace: boolean
  readonly #clusters: SimulatedCluster[] = []
  /** The clusters that can't reach the bucket. */
  readonly offline = new Set<SimulatedCluster>()
  /** The hosts that the operator means to be the shop. */
  live: SimulatedCluster
  /** Snapshots of the live shop. The shop has sold something since each of them. */
  snapshots: Snapshot[] = []
  /** The orders that the shop must have. */
  readonly orders: OrderId[] = []
  /** The orders of other histories, which the shop must not have. */
  readonly foreignOrders: OrderId[] = []
  /** The foreign orders that the bucket must keep, because it has their only copy. */
  readonly keptOrders: OrderId[] = []
  /** The numbers that shoppers of the live shop have been told. */
  readonly #numbers = new Set<string | null>()
  /** How many uploads and deletions each cluster has sent to the bucket. */
  readonly #writeCounts = new Map<SimulatedCluster, number>()
  #machineCount = 0

  constructor(seed: number, { nodes = 0, trace = false } = {}) {
    this.random = seededRandom(seed).fork('copies of hosts')
    this.#trace = trace
    const retention = this.random.pick([
      { everyMs: 10_000, keep: 2 },
      { everyMs: hourMs, keep: 24 },
    ])
    this.#backup = { bucket: this.bucket, ...retention }
    this.bucket.findFault = (node) =>
      this.offline.has(this.#clusters[Number.parseInt(node)]!) ? 'down' : null
    this.live = this.createCluster(nodes || this.random.pick([1, 3]))
  }

  /** Returns stopped hosts on a network of their own. */
  createCluster(nodes = this.live.hosts.length): SimulatedCluster {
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
    const countWrite = () => this.#writeCounts.set(cluster, (this.#writeCounts.get(cluster) ?? 0) + 1)
    cluster.network.connectBucket = (node, clock) => {
      const { bucket, ...settings } = connectBucket(`${number} ${node}`, clock)!
      const put: typeof bucket.put = (key, bytes) => (countWrite(), bucket.put(key, bytes))
      const remove: typeof bucket.delete = (key) => (countWrite(), bucket.delete(key))
      return { ...settings, bucket: { ...bucket, put, delete: remove } }
    }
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
      await live.poll('email is on', () => live.up.every(({ api }) => api.mail.isConfigured()))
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

  /**
   * Fills a cart at a host and checks out. Returns the order, which may be pending, or null after an error.
   */
  async checkOut(cluster: SimulatedCluster, { api }: Host) {
    const user = cluster.guest()
    const place = async () => {
      await api.carts.change(user, { kind: 'add', sku: 'LAMP' as Sku, quantity: 1 })
      const contact = { name: 'Guest', email: `${user}@sim.test` }
      return (await api.orders.place(user, { key: user, hash: '*', contact })).order
    }
    return await cluster.finish(place().catch(ignoreExpected), 15_000)
  }

  /** Returns an order that a cluster has confirmed, or null. */
  async trySelling(cluster: SimulatedCluster): Promise<OrderRecord | null> {
    const findReady = () => (cluster.primary?.api.cluster.ready().ready === true ? cluster.primary : null)
    for (let tries = 0; tries < 200 && cluster.up.length > 0 && findReady() === null; tries += 1)
      await cluster.runFor(100)
    const host = findReady()
    const order = host && (await this.checkOut(cluster, host))
    return order?.status === 'placed' ? order : null
  }

  /** Sells at the live shop. Only a shop that can't know better may give a number again. */
  async sell({ mayRepeat = false } = {}): Promise<OrderRecord> {
    const order = (await this.trySelling(this.live)) ?? (await this.trySelling(this.live))
    if (order === null)
      throw new Error(`the shop ${this.live.up.some(isOnHold) ? 'is on hold' : 'does not sell'}`)
    this.#addOrder(order, mayRepeat)
    return order
  }

  #addOrder({ id, number }: OrderRecord, mayRepeat = false): void {
    if (this.#numbers.has(number) && !mayRepeat) throw new Error(`${number} was given twice`)
    this.#numbers.add(number)
    this.orders.push(id)
  }

  async waitForCopy(): Promise<void> {
    await this.live.poll('the bucket has all changes', () => isCopied(this.live))
  }

  takeSnapshot(): Snapshot {
    return { disks: this.live.hosts.map(copyDisk), orderCount: this.orders.length }
  }

  /** An ordinary day: a snapshot, orders, perhaps a power failure, and time for retention. */
  async trade(): Promise<void> {
    this.snapshots.push(this.takeSnapshot())
    for (let count = 1 + this.random.below(3); count > 0; count -= 1) {
      await this.sell()
      if (this.random.chance(0.3)) this.crashAndStart([this.live.primary!])
      await this.live.runFor(this.random.pick([0, 3_000, 12_000]))
    }
    await this.waitForCopy()
  }

  /** Kills hosts or cuts their power, and starts them again. */
  crashAndStart(hosts: readonly Host[]): void {
    for (const host of hosts) host.kill({ dark: this.random.chance(0.5) })
    for (const host of hosts) host.start()
  }

  /** Returns the id of a machine that no host has used. */
  createMachineId(): string {
    return `machine ${(this.#machineCount += 1)}`
  }

  /** Boots the hosts of a cluster from copies of disks. */
  boot(cluster: SimulatedCluster, disks: readonly Disk[], machines: Machines): void {
    for (const host of cluster.hosts) host.kill()
    for (const [position, host] of cluster.hosts.entries()) {
      const { image, diskCount, machineId } = disks[position]!
      host.restore(image)
      host.diskCount = diskCount
      host.machineId = { same: machineId, other: this.createMachineId(), unknown: null }[machines]
      host.start()
    }
  }

  /**
   * Waits until a cluster is on hold, and watches it for as long as its operator takes to react. Call it
   * before the cluster can have sent anything. Returns the order that a shopper has left pending.
   * @throws If the cluster does not go on hold, leaves the hold, closes its carts, or sends anything but
   * one alert. Each side of a partition may send its own alert (see node/ops/alerts/README.md).
   */
  async expectHold(cluster: SimulatedCluster): Promise<OrderId> {
    const { mails } = cluster.network.mailServer
    const mailCount = mails.length
    const isHeld = () => cluster.up.length > 0 && cluster.primary === null && cluster.up.every(isOnHold)
    await cluster.poll('the shop is on hold', isHeld)
    const writeCount = this.#writeCounts.get(cluster)
    await cluster.runFor(this.random.pick([0, 15_000, 40_000]))
    if (this.random.chance(0.3)) {
      // A restart must not end the hold, even if the bucket can't repeat its evidence.
      const wasOnline = !this.offline.has(cluster)
      this.offline.add(cluster)
      for (const host of cluster.up) await cluster.run(host.stop().then(() => host.start()))
      await cluster.runFor(12_000)
      if (wasOnline) this.offline.delete(cluster)
    }
    if (!isHeld()) throw new Error('the hold has ended by itself')
    const order = await this.checkOut(cluster, cluster.up[0]!)
    if (order?.status !== 'pending')
      throw new Error(`an order during the hold is ${order?.status ?? 'refused'}`)
    // A restart can repeat an email under the same Message-ID, which mail programs show once.
    const sent = [...new Map(mails.slice(mailCount).map((mail) => [mail.messageId, mail.subject])).values()]
    if (sent.length > countSides(cluster) || sent.some((subject) => !subject.includes('on hold')))
      throw new Error(`a shop on hold has sent: ${sent.join('; ')}`)
    if (this.#writeCounts.get(cluster) !== writeCount)
      throw new Error('a shop on hold has written to the bucket')
    return order.id
  }

  /** Runs the simulation while a command waits. Shoppers keep buying, and the shop must keep their orders. */
  async #sellFor(durationMs: number): Promise<void> {
    const { live } = this
    const endMs = live.nowMs + durationMs
    while (live.nowMs < endMs) {
      const order = live.primary && (await this.checkOut(live, live.primary))
      if (order?.status === 'placed') this.orders.push(order.id)
      await live.runFor(this.random.between(100, 2_000))
    }
  }

  /**
   * Returns the ports of a command on a host that reaches only the bucket. Virtual time passes only while the
   * command sleeps, because a recovery also waits for real threads.
   */
  createTakeoverPorts(isForced: boolean): TakeoverPorts {
    return {
      bucket: this.bucket,
      random: this.random,
      sleep: (delayMs) => (isForced ? this.#sellFor(delayMs) : this.live.runFor(delayMs)),
      isListening: async () => false,
      askShop: async () => null,
      signer: new SimKeyring(),
      isForced,
      report: (line) => this.live.note(line),
    }
  }

  /** Runs `souk recover` on a stopped host of the live shop. */
  runRecover(host: Host, { isForced = false, isMove = false } = {}): Promise<string> {
    const takeover = this.createTakeoverPorts(isForced)
    const withoutBackup = !isMove && this.keptOrders.length > 0
    return recoverHost(this.live, host, { bucket: this.bucket, takeover, withoutBackup, isMove })
  }

  /**
   * Waits until an order that arrived during a hold is placed, and checks that it is an ordinary new order: it
   * has a new number, is not in the review, and gets its confirmation.
   */
  async expectPlaced(id: OrderId): Promise<void> {
    const find = () => this.live.primary?.stores.shop.orders.get(id) ?? null
    await this.live.poll('the pending order is placed', () => find() !== null)
    this.#addOrder(find()!)
    if (isInReview(find()!)) throw new Error('an order that arrived during the hold is in the review')
    const { mails } = this.live.network.mailServer
    await this.live.poll('the order that arrived during the hold is confirmed', () =>
      mails.some(({ to, subject }) => to === find()?.contact?.email && subject === `order.placed ${id}`),
    )
  }

  /**
   * Does what the guide says about a shop that is on hold: stops all nodes, recovers from the first host that
   * was running, and joins the others again with empty disks.
   */
  async recover(pending: OrderId): Promise<void> {
    const { live } = this
    const host = live.up[0]!
    for (const one of live.up) await live.run(one.stop())
    await this.runRecover(host)
    await this.rejoinAround(host)
    await this.expectPlaced(pending)
  }

  /** Starts a recovered host, and lets the other hosts join it with empty disks. */
  async rejoinAround(host: Host): Promise<void> {
    const { live } = this
    this.snapshots = []
    live.heal()
    for (const other of live.hosts) if (other !== host) other.wipe([host.nodeConfig.p2p])
    for (const one of live.hosts) one.start()
    await live.poll('all hosts are voters', () => live.voters().length === live.hosts.length)
  }

  #lacks(id: OrderId): boolean {
    return !this.live.primary?.stores.shop.orders.get(id)
  }

  async #listHistories() {
    return await listHistories(this.bucket, (await listBucket(this.bucket)).timelines)
  }

  /**
   * Returns the `--cluster` that restores the live shop. It is null unless the bucket has a second history.
   */
  async findRestoreChoice(): Promise<string | null> {
    if (this.keptOrders.length === 0) return null
    const { shop } = this.live.primary!.stores
    const isOwn = ({ cluster, generations }: History): boolean =>
      cluster === shop.clusterId() &&
      shop.lastChange().index <= findForkIndex(shop.generations(), generations)
    return (await this.#listHistories()).find(isOwn)!.name
  }

  /** Returns those of `ids` that a restore has. */
  async #listRestored(cluster: string | null, ids: readonly OrderId[]): Promise<OrderId[]> {
    const { stores } = await restoreInMemory(new SimBucket(this.bucket.objects), { cluster })
    const found = ids.filter((id) => stores.shop.orders.get(id) !== null)
    stores.close(false)
    return found
  }

  async #checkRestores(): Promise<void> {
    const all = [...this.orders, ...this.foreignOrders]
    const choice = await this.findRestoreChoice()
    // With two histories, a restore without `--cluster` may refuse, but it must not take the wrong history.
    const unasked = choice === null ? null : await this.#listRestored(null, all).catch(ignoreExpected)
    for (const restored of [await this.#listRestored(choice, all), unasked ?? this.orders])
      if (restored.join() !== this.orders.join()) throw new Error('a restore has other orders than the shop')
    const found = new Set<OrderId>()
    for (const { name } of choice === null ? [] : await this.#listHistories())
      for (const id of (await this.#listRestored(name, this.keptOrders).catch(ignoreExpected)) ?? [])
        found.add(id)
    if (found.size < new Set(this.keptOrders).size) throw new Error('the last copy of an order was deleted')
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
    if (this.orders.some((one) => this.#lacks(one))) throw new Error('the shop lacks a confirmed order')
    if (this.foreignOrders.some((one) => !this.#lacks(one))) throw new Error('the shop has a foreign order')
    await this.#checkRestores()
    if (this.keptOrders.length > 0)
      await live.poll('the fork is a trouble', () => live.up[0]!.parts.bucketPeers.listAbandoned().length > 0)
  }
}
