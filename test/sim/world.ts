/** One seed, one world: a cluster, shoppers, an administrator and a nemesis; then everything heals, and is checked. */
import type { UserId } from '../../node/kit/ids.ts'
import { Archivist } from './clients/archivist.ts'
import { Cashier } from './clients/cashier.ts'
import { AccountOwner } from './clients/account-owner.ts'
import { PrivacyOfficer } from './clients/privacy-officer.ts'
import { checkCatalogRows, checkOrderPrices } from './checkers/catalog-checks.ts'
import { Watch } from './checkers/checkers.ts'
import { checkCarts, checkSessions, checkTakeover } from './checkers/client-checks.ts'
import { checkCutLink } from './checkers/cut-link.ts'
import { checkImages } from './checkers/image-checks.ts'
import { ImageUploader } from './clients/image-uploader.ts'
import { Client } from './clients/client.ts'
import type { Tally } from './clients/client.ts'
import { Cluster } from './machines/cluster.ts'
import type { ClusterOptions } from './machines/cluster.ts'
import type { Host } from './machines/host.ts'
import { Nemesis } from './faults/nemesis.ts'
import { checkOrders, undecided, unequalCarts, unsettled, withoutPrimary } from './checkers/settled.ts'
import { breaksMajority, soleCopies } from './faults/losses.ts'
import { seededRandom } from './machines/random.ts'
import { Programs } from './clients/programs.ts'
import { restoreTwice } from './faults/second-restore.ts'
import { Scene } from './faults/scene.ts'
import { Shop } from './clients/shop.ts'
import { SimShopper } from './clients/shopper.ts'
import { productionBounds } from '../../node/log/bounds.ts'

/** Virtual time in which things go wrong; longer where it takes longer to do enough. */
const troubleMs = 40_000
const troubleMaxMs = 150_000
/** A world must reach these minimums to count. */
const worldMin = { virtualMs: 60_000, operations: 200, faults: 20 }
const bootLimitMs = 30_000
/** Elections, redials (up to 12 s), catching up and delivery: by then a healed cluster has settled. */
const settleLimitMs = 60_000
/** An event is tried again after as long as it has failed: less than a world lasts. */
const webhookLimitMs = 180_000
const lastOrderLimitMs = 30_000
/** Between two looks at whether everything has settled, which read databases. */
const settledLookMs = 200

export type WorldResult = {
  seed: number
  violations: string[]
  events: string[]
  faults: { [name: string]: number }
  tally: { [what: string]: number }
  totals: { [counter: string]: number }
  /** Counts the events of consensus, disks and machines. */
  seen: { [what: string]: number }
  virtualMs: number
  operations: number
  steps: number
  messages: number
  terms: number
  committed: number
  /** Equal in two runs of a seed. */
  trace: number
  /** Names of everything that may go wrong. */
  faultNames: readonly string[]
}

type WorldOptions = {
  seed: number
  trace: boolean
}

/** The settings that differ from world to world, so that each combination comes up. */
function settingsOf(seed: number): Omit<ClusterOptions, 'seed' | 'trace'> {
  const random = seededRandom(seed).fork('settings')
  const drawn = random.pick([3, 3, 4, 5, 5, 6, 7])
  const nodes = Number(process.env['SIM_NODES'] ?? drawn)
  const small = { logEntriesMax: 10, logStepEntriesMax: 5, snapshotChunkSizeBytes: 64 * 1024 }
  const middling = { ...small, logEntriesMax: 40 }
  return {
    nodes,
    eligible: random.chance(0.25) ? Math.max(3, nodes - 1) : nodes,
    settings: {
      idleAfterMs: random.chance(0.2) ? 4_000 : 600_000,
      replaceVoterAfterMs: random.pick([4_000, 4_000, 20_000]),
    },
    bounds: random.pick([small, middling, productionBounds]),
    catalogVersionsMax: random.pick([2, 5, 2_000]),
    // Real clocks drift by a few parts in a million; the lease has room for far more (log/driver.ts).
    drift: random.pick([0.01, 0.05]),
  }
}

class World {
  readonly cluster: Cluster
  readonly watch: Watch
  readonly tally: Tally = {}
  readonly faults: Tally = {}
  readonly client: Client
  readonly shop: Shop
  readonly shoppers: SimShopper[]
  readonly owner: AccountOwner
  readonly officer: PrivacyOfficer
  readonly archivist: Archivist
  readonly programs: Programs
  readonly cashier: Cashier
  readonly uploader: ImageUploader
  readonly scene: Scene
  readonly nemesis: Nemesis

  constructor({ seed, trace }: WorldOptions) {
    this.cluster = new Cluster({ seed, trace, ...settingsOf(seed) })
    const { random } = this.cluster
    const zones = random.fork('zones')
    if (zones.chance(0.5))
      for (const host of this.cluster.hosts)
        host.settings = { ...host.settings, zone: zones.pick(['a', 'b', 'c']) }
    this.watch = new Watch(this.cluster)
    this.cluster.observer = this.watch
    this.client = new Client(this.cluster, random.fork('client'), this.tally)
    this.shop = new Shop(this.cluster, this.client, random.fork('shop'))
    const count = 5 + random.below(4)
    this.shoppers = Array.from({ length: count }, (_, index) =>
      this.#shopper(`s${index + 1}`, index % 3 === 0),
    )
    const device = new Client(this.cluster, random.fork('owner’s devices'), this.tally)
    this.owner = new AccountOwner(this.cluster, device, random.fork('owner'))
    this.archivist = new Archivist(this.cluster, random.fork('archivist'), this.shoppers)
    const caller = new Client(this.cluster, random.fork('programs’ requests'), this.tally)
    this.programs = new Programs(this.cluster, caller, random.fork('programs'))
    const till = new Client(this.cluster, random.fork('till'), this.tally)
    this.cashier = new Cashier(this.cluster, till, random.fork('cashier'), this.shoppers)
    const desk = new Client(this.cluster, random.fork('desk'), this.tally)
    this.officer = new PrivacyOfficer(this.cluster, desk, random.fork('officer'), this.shoppers)
    this.scene = new Scene(this.cluster, random.fork('nemesis'), this.shoppers)
    const browser = new Client(this.cluster, random.fork('uploader’s requests'), this.tally)
    this.uploader = new ImageUploader(this.cluster, browser, random.fork('uploader'))
    this.scene.images = this.uploader.acknowledged
    this.nemesis = new Nemesis(this.scene, this.faults)
  }

  async run(): Promise<void> {
    const { cluster } = this
    if (!(await cluster.boot(bootLimitMs))) return cluster.violation('progress: the cluster did not come up')
    if (!(await cluster.finish(this.shop.open(), bootLimitMs)))
      return cluster.violation('progress: no catalog')
    if (!(await cluster.finish(this.programs.begin(), bootLimitMs)))
      return cluster.violation('progress: no webhook')
    if (!(await this.#trouble())) return
    this.nemesis.heal()
    cluster.note('everything is healed')
    if (!(await this.#settles())) return
    for (const shopper of this.shoppers)
      if (
        !(await cluster.finish(
          shopper.settleAll().then(() => true),
          settleLimitMs,
        ))
      )
        cluster.violation(`progress: the orders of ${shopper.name} don't come to an end`)
    if (!(await this.#settles())) return
    await checkCarts(cluster, this.shoppers, settleLimitMs)
    await checkSessions(cluster, this.owner, settleLimitMs)
    // Shoppers looked at their carts for a while, and the lease may be on its way to another voter.
    if (!(await this.#settles())) return
    checkImages(cluster, this.uploader.acknowledged)
    checkOrders(cluster, this.shoppers)
    this.cashier.check()
    this.officer.check()
    checkCatalogRows(cluster)
    checkOrderPrices(cluster)
    await this.#checkPrograms()
    await this.#lastOrder()
    await checkCutLink(this.scene, cluster.random.pick(this.shop.skus))
    await this.#restoreTwice()
    // The healed cluster must stay healthy.
    await cluster.runFor(Math.max(0, worldMin.virtualMs - cluster.nowMs))
    this.#checkSize()
  }

  /** Each world must be one: enough happened in it, and long enough. */
  #checkSize(): void {
    const done = {
      virtualMs: this.cluster.nowMs,
      operations: this.client.operations,
      faults: this.nemesis.faults,
    }
    for (const name of ['virtualMs', 'operations', 'faults'] as const)
      if (done[name] < worldMin[name])
        this.cluster.violation(`the world is too small: ${name} ${done[name]} of ${worldMin[name]}`)
  }

  async #trouble(): Promise<boolean> {
    const { cluster } = this
    const startMs = cluster.nowMs
    const isEnough = (): boolean =>
      cluster.nowMs >= startMs + troubleMs &&
      this.nemesis.faults >= worldMin.faults &&
      this.client.operations >= worldMin.operations
    const goesOn = (): boolean => !isEnough() && cluster.nowMs < startMs + troubleMaxMs
    const shopping = this.shoppers.map((shopper) => shopper.shop(goesOn))
    const running = [
      ...shopping,
      this.shop.administrate(goesOn),
      this.owner.live(goesOn),
      this.archivist.live(goesOn),
      this.programs.live(goesOn),
      this.cashier.live(goesOn),
      this.uploader.live(goesOn),
      this.officer.live(goesOn),
    ]
    let over = false
    void Promise.all(running).then(() => (over = true))
    void this.nemesis.haunt(goesOn)
    await cluster.until(() => !goesOn(), troubleMaxMs)
    const allEnd = await this.#goesOnWithoutOne()
    const allAnswered = await cluster.until(() => over, settleLimitMs)
    if (!allAnswered) cluster.violation('progress: the clients don’t get their last answers')
    return allEnd && allAnswered
  }

  /** With one node dead for good, every order that was frozen comes to its end nevertheless (P3). */
  async #goesOnWithoutOne(): Promise<boolean> {
    const { cluster } = this
    const { operators } = this.nemesis
    if (operators.pending > 0) {
      this.nemesis.heal()
      cluster.note('operators finish what they began')
      if (!(await cluster.until(() => operators.pending === 0, settleLimitMs)))
        cluster.violation(`progress: a removal has no end within ${settleLimitMs} ms of good weather`)
    }
    const dead = cluster.random.pick(cluster.inService)
    const withoutOne = this.#canDoWithout(dead)
    this.nemesis.heal(withoutOne ? dead : null)
    cluster.note(withoutOne ? `everything is healed but ${dead.name}` : 'everything is healed')
    let why: string | null = null
    let dueMs = 0
    const ended = await cluster.until(() => {
      if (cluster.nowMs < dueMs) return false
      dueMs = cluster.nowMs + settledLookMs
      why = withoutPrimary(cluster) ?? undecided(cluster, this.#users())
      return why === null
    }, settleLimitMs)
    if (!ended)
      cluster.violation(`P3: without ${dead.name} not all orders end within ${settleLimitMs} ms: ${why}`)
    else if (withoutOne) await checkTakeover(cluster, dead.name, this.shoppers, settleLimitMs)
    return ended
  }

  /** Beside the disks that are gone for good, this one may be missing for as long as it takes. */
  #canDoWithout(host: Host): boolean {
    const { cluster } = this
    const configs = cluster.lives().map(({ life }) => life.replica.parts.consensus.config.voters.length)
    // Of two voters none may be missing.
    if (Math.min(...configs) < 3 || breaksMajority(cluster, host)) return false
    return soleCopies(cluster, host, this.#users()).length === 0
  }

  /** Everything equal everywhere, within the bound. */
  async #settles(): Promise<boolean> {
    const { cluster } = this
    let why: string | null = 'nobody looked'
    let dueMs = 0
    const settled = await cluster.until(() => {
      if (cluster.nowMs < dueMs) return false
      dueMs = cluster.nowMs + settledLookMs
      why = unsettled(cluster) ?? undecided(cluster, this.#users()) ?? unequalCarts(cluster, this.#users())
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

  async #checkPrograms(): Promise<void> {
    const { cluster, programs } = this
    if (!(await cluster.until(() => programs.missing() === null, webhookLimitMs)))
      cluster.violation(`P11: ${programs.missing()} ${webhookLimitMs} ms after everything healed`)
    if (!(await cluster.finish(programs.readAll(), settleLimitMs)))
      cluster.violation('progress: the feed can’t be read although all is well')
    programs.check()
  }

  /** The same backup twice, or two in any order. */
  async #restoreTwice(): Promise<void> {
    const { files } = this.archivist
    const random = this.cluster.random.fork('backups to restore')
    if (files.length > 0) await restoreTwice(this.cluster, [random.pick(files), random.pick(files)])
  }

  /** A new shopper comes and buys: the cluster works. */
  async #lastOrder(): Promise<void> {
    const { cluster } = this
    if (!(await cluster.finish(this.shop.reopen(), lastOrderLimitMs)))
      return cluster.violation('progress: the catalog can’t be changed although all is well')
    const shopper = this.#shopper('last', false)
    const order = await cluster.finish(shopper.buySomething(), lastOrderLimitMs)
    if (order?.record?.status !== 'placed')
      cluster.violation(
        `progress: a new order is ${order?.record?.status ?? 'not answered'} although all is well`,
      )
  }

  #shopper(name: string, hasAccount: boolean): SimShopper {
    const { cluster, client, shop } = this
    return new SimShopper({ name, cluster, client, shop, random: cluster.random.fork(name), hasAccount })
  }

  result(): WorldResult {
    const { cluster } = this
    return {
      seed: cluster.options.seed,
      violations: cluster.violations,
      events: cluster.events,
      faults: this.faults,
      tally: this.tally,
      totals: Object.fromEntries(cluster.totals()),
      seen: { ...this.watch.tally, ...cluster.tally },
      virtualMs: cluster.nowMs,
      operations: this.client.operations,
      steps: cluster.scheduler.processed,
      messages: cluster.network.delivered,
      terms: this.watch.terms,
      committed: this.watch.committedEntries,
      trace: cluster.network.trace,
      faultNames: this.nemesis.names,
    }
  }
}

/** Runs one seed to its end; never throws for what the cluster does. */
export async function runWorld(options: WorldOptions): Promise<WorldResult> {
  const world = new World(options)
  try {
    await world.run()
  } catch (error) {
    world.cluster.violation(`the simulation failed: ${error instanceof Error ? error.stack : String(error)}`)
  }
  const result = world.result()
  world.cluster.close()
  return result
}
