/** One seeded run: a cluster serves clients while the nemesis injects faults, then heals and is checked. */

import type { UserId } from '#util/ids.ts'
import { checkShopBooks, checkUnpaidUnits } from './checkers/book-checks.ts'
import { BucketChecker } from './checkers/bucket-checks.ts'
import { checkCatalogRows, checkOrderPrices } from './checkers/catalog-checks.ts'
import { InvariantChecker } from './checkers/checkers.ts'
import { checkCarts, checkSessions, checkTakeover } from './checkers/client-checks.ts'
import {
  checkOrders,
  findUndecidedIntent,
  findCartDivergence,
  findDivergence,
  findPrimaryProblem,
} from './checkers/convergence.ts'
import { checkCutLink } from './checkers/cut-link.ts'
import { checkImages } from './checkers/image-checks.ts'
import { checkSlowHost } from './checkers/slow-host.ts'
import { AccountOwner } from './clients/account-owner.ts'
import { BackupClient } from './clients/backup-client.ts'
import { Cashier } from './clients/cashier.ts'
import { Clerk } from './clients/clerk.ts'
import { Client } from './clients/client.ts'
import { EventConsumers } from './clients/event-consumers.ts'
import { Hoarder } from './clients/hoarder.ts'
import { ImageUploader } from './clients/image-uploader.ts'
import { Mailboxes } from './clients/mailboxes.ts'
import { Merchant } from './clients/merchant.ts'
import { PrivacyOfficer } from './clients/privacy-officer.ts'
import { RecordEditor } from './clients/record-editor.ts'
import { SimShopper } from './clients/shopper.ts'
import { StoreManager } from './clients/store-manager.ts'
import { Till } from './clients/till.ts'
import { drawClusterOptions } from './cluster-options.ts'
import { attachFaultyBucket } from './faults/bucket-faults.ts'
import { breaksMajority, findSoleReplicas } from './faults/losses.ts'
import { Nemesis } from './faults/nemesis.ts'
import { mixReleases } from './faults/releases.ts'
import { Scene } from './faults/scene.ts'
import { restoreTwice } from './faults/second-restore.ts'
import { slowHostKinds } from './faults/slow-hosts.ts'
import { Cluster, type Tally } from './machines/cluster.ts'
import type { Host } from './machines/host.ts'

/** The virtual duration of the fault phase. It extends up to the maximum until `runMin` is reached. */
const faultPhaseMs = 40_000
const faultPhaseMaxMs = 150_000
/** A run fails unless it reaches these minimums. */
const runMin = { virtualMs: 60_000, operations: 200, faults: 20 }
/** The share of runs whose shop has no rates, stock or codes. */
const plainShare = 0.25
/** The share of runs that end with a slow host, which takes a minute of virtual time. */
const slowHostShare = 0.3
const bootLimitMs = 30_000
/** Enough for elections, reconnection (up to 12 s), catch-up and anti-entropy in a healed cluster. */
const settleLimitMs = 60_000
/** A webhook's backoff equals the time it has been failing, which is less than the length of a run. */
const webhookLimitMs = 180_000
const lastOrderLimitMs = 30_000
/** The interval of convergence checks, which are expensive because they read databases. */
const convergencePollMs = 200

/** The violations and statistics of one run. */
export type SimulationResult = {
  seed: number
  violations: string[]
  events: string[]
  faults: { [name: string]: number }
  tally: { [what: string]: number }
  totals: { [counter: string]: number }
  /** Counts of consensus, disk and host events. */
  seen: { [what: string]: number }
  virtualMs: number
  operations: number
  steps: number
  messages: number
  terms: number
  committed: number
  /** A hash of all deliveries, equal in two runs of a seed. */
  trace: number
  /** The names of all faults that the nemesis can inject. */
  faultNames: readonly string[]
}

type SimulationOptions = {
  seed: number
  trace: boolean
}

class Simulation {
  readonly cluster: Cluster
  readonly invariants: InvariantChecker
  readonly tally: Tally = {}
  readonly faults: Tally = {}
  readonly client: Client
  readonly merchant: Merchant
  readonly manager: StoreManager
  readonly shoppers: SimShopper[]
  readonly hoarder: SimShopper
  readonly owner: AccountOwner
  readonly officer: PrivacyOfficer
  readonly backups: BackupClient
  readonly bucket: BucketChecker | null
  readonly consumers: EventConsumers
  readonly mailboxes: Mailboxes
  readonly cashier: Cashier
  readonly till: Till
  readonly clerk: Clerk
  readonly uploader: ImageUploader
  readonly editor: RecordEditor
  readonly scene: Scene
  readonly nemesis: Nemesis

  constructor({ seed, trace }: SimulationOptions) {
    this.cluster = new Cluster({ seed, trace, ...drawClusterOptions(seed) })
    const { random } = this.cluster
    const zones = random.fork('zones')
    if (zones.chance(0.5))
      for (const host of this.cluster.hosts)
        host.nodeConfig = { ...host.nodeConfig, zone: zones.pick(['a', 'b', 'c']) }
    mixReleases(this.cluster)
    this.invariants = new InvariantChecker(this.cluster)
    this.cluster.observer = this.invariants
    this.client = new Client(this.cluster, random.fork('client'), this.tally)
    this.merchant = new Merchant(this.cluster, this.client, random.fork('shop'))
    const office = new Client(this.cluster, random.fork('office'), this.tally)
    this.manager = new StoreManager(this.cluster, office, random.fork('manager'))
    const store = new Client(this.cluster, random.fork('store’s requests'), this.tally)
    this.till = new Till(this.cluster, store, random.fork('gift cards'))
    const count = 5 + random.below(4)
    this.shoppers = Array.from({ length: count }, (_, index) =>
      this.#shopper(`s${index + 1}`, index % 3 === 0),
    )
    this.hoarder = this.#shopper('hoarder', false, Hoarder)
    this.shoppers.push(this.hoarder)
    const device = new Client(this.cluster, random.fork('owner’s devices'), this.tally)
    this.owner = new AccountOwner(this.cluster, device, random.fork('owner'))
    this.backups = new BackupClient(this.cluster, random.fork('archivist'), this.shoppers)
    const caller = new Client(this.cluster, random.fork('programs’ requests'), this.tally)
    this.consumers = new EventConsumers(this.cluster, caller, random.fork('programs'))
    this.mailboxes = new Mailboxes(this.cluster, caller, random.fork('mail'))
    const till = new Client(this.cluster, random.fork('till'), this.tally)
    this.cashier = new Cashier(this.cluster, till, random.fork('cashier'), this.shoppers)
    const { cluster, cashier, manager, merchant: shop, shoppers } = this
    const phone = new Client(cluster, random.fork('phone'), this.tally)
    this.clerk = new Clerk({
      cluster,
      client: phone,
      random: random.fork('clerk'),
      cashier,
      manager,
      shop,
      shoppers,
    })
    const desk = new Client(this.cluster, random.fork('desk'), this.tally)
    this.officer = new PrivacyOfficer(this.cluster, desk, random.fork('officer'), this.shoppers)
    this.scene = new Scene(this.cluster, random.fork('nemesis'), this.shoppers)
    const bucket = attachFaultyBucket(this.cluster)
    this.scene.bucket = bucket
    this.bucket = bucket && new BucketChecker(this.cluster, this.invariants, bucket)
    const browser = new Client(this.cluster, random.fork('uploader’s requests'), this.tally)
    this.uploader = new ImageUploader(this.cluster, browser, random.fork('uploader'))
    this.scene.images = this.uploader.acknowledged
    const editing = new Client(this.cluster, random.fork('editor’s requests'), this.tally)
    this.editor = new RecordEditor(this.cluster, editing, random.fork('editor'))
    this.nemesis = new Nemesis(this.scene, this.faults)
  }

  async run(): Promise<void> {
    const { cluster } = this
    if (!(await cluster.boot(bootLimitMs))) return cluster.violation('progress: the cluster did not come up')
    if (!(await cluster.finish(this.merchant.open(), bootLimitMs)))
      return cluster.violation('progress: no catalog')
    const isPlain = cluster.random.fork('kind of shop').chance(plainShare)
    if (isPlain) cluster.count('plain shops')
    else if (!(await cluster.finish(this.manager.open(this.merchant.variants), bootLimitMs)))
      return cluster.violation('progress: no rates, stock and codes')
    for (const variant of this.manager.supplied.keys()) this.merchant.tracked.add(variant)
    if (!(await cluster.finish(this.consumers.registerWebhook(), bootLimitMs)))
      return cluster.violation('progress: no webhook')
    if (!(await cluster.finish(this.mailboxes.switchOn(), bootLimitMs)))
      return cluster.violation('progress: no email')
    if (!(await this.#runFaultPhase())) return
    this.nemesis.heal()
    this.bucket?.heal()
    cluster.note('everything is healed')
    if (!(await this.#awaitConvergence())) return
    for (const shopper of this.shoppers)
      if (
        !(await cluster.finish(
          shopper.resolveOrders().then(() => true),
          settleLimitMs,
        ))
      )
        cluster.violation(`progress: the orders of ${shopper.name} stay undecided`)
    if (!(await cluster.finish(this.manager.resolveRestocks(), settleLimitMs)))
      cluster.violation('progress: a restock stays undecided')
    if (!(await this.#awaitConvergence())) return
    await checkCarts(cluster, this.shoppers, settleLimitMs)
    await checkSessions(cluster, this.owner, settleLimitMs)
    // Time has passed, and a primary transfer may be in progress.
    if (!(await this.#awaitConvergence())) return
    checkImages(cluster, this.uploader.acknowledged)
    this.editor.check()
    checkOrders(cluster, this.shoppers)
    this.cashier.check()
    this.till.check()
    this.clerk.check()
    this.officer.check()
    checkCatalogRows(cluster)
    checkOrderPrices(cluster)
    checkShopBooks(cluster, this.manager, this.cashier.documents)
    checkUnpaidUnits(cluster, this.manager, this.hoarder)
    await this.#checkEventConsumers()
    await this.#checkNewOrder()
    await this.#checkSlowHost()
    await checkCutLink(this.scene, cluster.random.pick(this.merchant.variants))
    await this.bucket?.check()
    await this.#restoreTwice()
    // The healed cluster must stay healthy.
    await cluster.runFor(Math.max(0, runMin.virtualMs - cluster.nowMs))
    this.#checkSize()
  }

  /** Checks that the run was long and busy enough to test something. */
  #checkSize(): void {
    const done = {
      virtualMs: this.cluster.nowMs,
      operations: this.client.operations,
      faults: this.nemesis.faults,
    }
    for (const name of ['virtualMs', 'operations', 'faults'] as const)
      if (done[name] < runMin[name])
        this.cluster.violation(`the run is too small: ${name} ${done[name]} of ${runMin[name]}`)
  }

  async #runFaultPhase(): Promise<boolean> {
    const { cluster } = this
    const startMs = cluster.nowMs
    const isEnough = (): boolean =>
      cluster.nowMs >= startMs + faultPhaseMs &&
      this.nemesis.faults >= runMin.faults &&
      this.client.operations >= runMin.operations
    const shouldContinue = (): boolean => !isEnough() && cluster.nowMs < startMs + faultPhaseMaxMs
    const shopping = this.shoppers.map((shopper) => shopper.run(shouldContinue))
    const running = [
      ...shopping,
      this.merchant.run(shouldContinue),
      this.manager.run(shouldContinue),
      this.owner.run(shouldContinue),
      this.backups.run(shouldContinue),
      this.bucket?.run(shouldContinue) ?? Promise.resolve(),
      this.consumers.run(shouldContinue),
      this.mailboxes.run(shouldContinue),
      this.cashier.run(shouldContinue),
      this.till.run(() => this.manager.isOpen && shouldContinue()),
      this.clerk.run(shouldContinue),
      this.uploader.run(shouldContinue),
      this.officer.run(shouldContinue),
      this.editor.run(shouldContinue),
    ]
    let over = false
    void Promise.all(running).then(() => (over = true))
    void this.nemesis.run(shouldContinue)
    await cluster.until(() => !shouldContinue(), faultPhaseMaxMs)
    const allEnd = await this.#checkWithOneNodeDown()
    const allResponded = await cluster.until(() => over, settleLimitMs)
    if (!allResponded) cluster.violation('progress: the clients’ last requests get no response')
    return allEnd && allResponded
  }

  /**
   * Heals all but one node, and checks that every pending order is still decided (P3) and every cart is
   * served (P5).
   */
  async #checkWithOneNodeDown(): Promise<boolean> {
    const { cluster } = this
    const { operators } = this.nemesis
    if (operators.pending > 0) {
      this.nemesis.heal()
      cluster.note('operators finish their pending actions')
      if (!(await cluster.until(() => operators.pending === 0, settleLimitMs)))
        cluster.violation(`progress: a removal does not finish within ${settleLimitMs} ms without faults`)
    }
    const dead = cluster.random.pick(cluster.inService)
    const withoutOne = this.#canDoWithout(dead)
    this.nemesis.heal(withoutOne ? dead : null)
    cluster.note(withoutOne ? `everything is healed but ${dead.name}` : 'everything is healed')
    let why: string | null = null
    let dueMs = 0
    const ended = await cluster.until(() => {
      if (cluster.nowMs < dueMs) return false
      dueMs = cluster.nowMs + convergencePollMs
      why = findPrimaryProblem(cluster) ?? findUndecidedIntent(cluster, this.#users())
      return why === null
    }, settleLimitMs)
    if (!ended)
      cluster.violation(
        `P3: without ${dead.name} not all orders are decided within ${settleLimitMs} ms: ${why}`,
      )
    else if (withoutOne) await checkTakeover(cluster, dead.name, this.shoppers, settleLimitMs)
    return ended
  }

  /**
   * Whether the quorum and every cart survive if `host` stays down, in addition to the disks already lost.
   */
  #canDoWithout(host: Host): boolean {
    const { cluster } = this
    const configs = cluster
      .incarnations()
      .map(({ incarnation }) => incarnation.replica.parts.raftDriver.config.voters.length)
    // With two voters, the quorum needs both.
    if (Math.min(...configs) < 3 || breaksMajority(cluster, host)) return false
    return findSoleReplicas(cluster, host, this.#users()).length === 0
  }

  /** Waits until all replicas converge. Reports a violation and returns false on timeout. */
  async #awaitConvergence(): Promise<boolean> {
    const { cluster } = this
    let why: string | null = 'not checked yet'
    let dueMs = 0
    const settled = await cluster.until(() => {
      if (cluster.nowMs < dueMs) return false
      dueMs = cluster.nowMs + convergencePollMs
      this.nemesis.operators.cancelUnfinishedRemovals()
      why =
        findDivergence(cluster) ??
        findUndecidedIntent(cluster, this.#users()) ??
        findCartDivergence(cluster, this.#users())
      return why === null
    }, settleLimitMs)
    if (!settled)
      cluster.violation(`progress: not settled ${settleLimitMs} ms after everything healed: ${why}`)
    else cluster.note('everything has settled')
    return settled
  }

  #users(): UserId[] {
    return this.shoppers.flatMap(({ users }) => users)
  }

  async #checkEventConsumers(): Promise<void> {
    const { cluster, consumers } = this
    if (!(await cluster.until(() => consumers.missing() === null, webhookLimitMs)))
      cluster.violation(`P11: ${consumers.missing()} ${webhookLimitMs} ms after everything healed`)
    if (!(await cluster.finish(consumers.readAll(), settleLimitMs)))
      cluster.violation('progress: the feed can’t be read in a healthy cluster')
    consumers.check()
    await this.mailboxes.check(webhookLimitMs)
  }

  async #checkSlowHost(): Promise<void> {
    const { cluster, scene, merchant } = this
    const random = cluster.random.fork('slow host')
    if (!random.chance(slowHostShare)) return
    // A slow host keeps serving if an operator has drained the others.
    for (const { api, id, name, parts } of cluster.inService)
      if (parts.members.get(id)?.draining === true)
        await cluster.finish(api.cluster.patchMember(name, { draining: false }), settleLimitMs)
    if (!(await this.#awaitConvergence())) return
    const host = scene.pickTarget()
    if (host === null || !this.#canDoWithout(host)) return
    await checkSlowHost(cluster, host, random.pick(slowHostKinds), random.pick(merchant.variants))
    await this.#awaitConvergence()
  }

  /** Restores two randomly chosen backups, possibly the same one. */
  async #restoreTwice(): Promise<void> {
    const { files } = this.backups
    const random = this.cluster.random.fork('backups to restore')
    if (files.length > 0) await restoreTwice(this.cluster, [random.pick(files), random.pick(files)])
  }

  /** Checks liveness: a new shopper can place an order. */
  async #checkNewOrder(): Promise<void> {
    const { cluster } = this
    if (!(await cluster.finish(this.merchant.reopen(), lastOrderLimitMs)))
      return cluster.violation('progress: the catalog can’t be changed in a healthy cluster')
    if (!(await cluster.finish(this.manager.untrack(), lastOrderLimitMs)))
      return cluster.violation('progress: stock can’t be changed in a healthy cluster')
    const shopper = this.#shopper('last', false)
    const order = await cluster.finish(shopper.buySomething(), lastOrderLimitMs)
    if (order?.record?.status !== 'placed')
      cluster.violation(
        `progress: a new order is ${order?.record?.status ?? 'without a response'} in a healthy cluster`,
      )
  }

  #shopper(name: string, hasAccount: boolean, Shopper = SimShopper): SimShopper {
    const { cluster, client, merchant: shop, manager, till } = this
    const random = cluster.random.fork(name)
    return new Shopper({ name, cluster, client, shop, manager, till, random, hasAccount })
  }

  result(): SimulationResult {
    const { cluster } = this
    return {
      seed: cluster.options.seed,
      violations: cluster.violations,
      events: cluster.events,
      faults: this.faults,
      tally: this.tally,
      totals: Object.fromEntries(cluster.totals()),
      seen: { ...this.invariants.tally, ...cluster.tally },
      virtualMs: cluster.nowMs,
      operations: this.client.operations,
      steps: cluster.scheduler.processed,
      messages: cluster.network.delivered,
      terms: this.invariants.terms,
      committed: this.invariants.committedEntries,
      trace: cluster.network.trace,
      faultNames: this.nemesis.names,
    }
  }
}

/** Runs one seed to its end. Exceptions from the cluster are reported as violations. */
export async function runSimulation(options: SimulationOptions): Promise<SimulationResult> {
  const simulation = new Simulation(options)
  try {
    await simulation.run()
  } catch (error) {
    simulation.cluster.violation(
      `the simulation failed: ${error instanceof Error ? error.stack : String(error)}`,
    )
  }
  const result = simulation.result()
  simulation.cluster.close()
  return result
}
