/** A scripted simulation, with the hosts, clients and checkers of the random one but no nemesis. */

import assert from 'node:assert/strict'
import { InvariantChecker } from '#test/sim/checkers/checkers.ts'
import {
  findUndecidedIntent,
  findCartDivergence,
  findDivergence,
  voters,
} from '#test/sim/checkers/convergence.ts'
import { Cashier } from '#test/sim/clients/cashier.ts'
import { Clerk } from '#test/sim/clients/clerk.ts'
import { Client } from '#test/sim/clients/client.ts'
import { Merchant } from '#test/sim/clients/merchant.ts'
import type { PlacedOrder } from '#test/sim/clients/order-book.ts'
import { SimShopper, type Choices } from '#test/sim/clients/shopper.ts'
import { StoreManager } from '#test/sim/clients/store-manager.ts'
import { Cluster, type ClusterOptions } from '#test/sim/machines/cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { VariantId, UserId } from '#util/ids.ts'

/**
 * A script of requests and faults that forces the situation in which one rule matters. It must work for any
 * seed.
 */
export type Scenario = {
  /** Overrides the default cluster: three voters with production settings. */
  readonly cluster?: Partial<Pick<ClusterOptions, 'nodes' | 'eligible' | 'nodeConfig' | 'limits'>>
  /** Starts on a healthy cluster with a catalog. */
  readonly run: (simulation: ScriptedSimulation) => Promise<void>
}

/** The product with one rule broken, and the scenario that catches it. */
export type Mutant = {
  readonly name: string
  readonly scenario: Scenario
  /** Matches the first violation that the checkers report. */
  readonly violation: RegExp
  /** Breaks the rule (see mutations.ts). */
  readonly apply: () => void
}

/** The longest that one step of a scenario may take, in virtual time. */
export const stepLimitMs = 60_000
/**
 * How many times a scenario cuts the power, because a periodic write may happen to fsync just before any
 * single cut.
 */
export const powerCuts = 4
/** Two variants of the simulated catalog, in different products. */
export const variant = 'variant-0' as VariantId
export const otherVariant = 'variant-1' as VariantId

/** Interval between checks of a condition that reads databases. */
const pollIntervalMs = 50
/** A CPU load high enough to lose every choice of a home server, but too low to count as overload. */
const busyPercent = 40

/**
 * The steps from which scenarios are built. Each step runs the simulation until it is done, and throws if it
 * can't be.
 */
export class ScriptedSimulation {
  readonly cluster: Cluster
  readonly watch: InvariantChecker
  /** Sends every request to `client.target`. */
  readonly client: Client
  readonly shop: Merchant
  readonly manager: StoreManager
  readonly shopper: SimShopper
  readonly cashier: Cashier
  readonly clerk: Clerk

  constructor(options: ClusterOptions) {
    const cluster = new Cluster(options)
    const { random } = cluster
    this.cluster = cluster
    this.watch = new InvariantChecker(cluster)
    cluster.observer = this.watch
    this.client = new Client(cluster, random.fork('client'), {})
    this.shop = new Merchant(cluster, this.client, random.fork('shop'))
    this.manager = new StoreManager(cluster, this.client, random.fork('manager'))
    const { client, shop, manager } = this
    this.shopper = new SimShopper({
      name: 'shopper',
      cluster,
      client,
      shop,
      manager,
      random: random.fork('shopper'),
      hasAccount: false,
    })
    this.cashier = new Cashier(cluster, client, random.fork('cashier'), [this.shopper])
    this.clerk = new Clerk({
      cluster,
      client,
      random: random.fork('clerk'),
      cashier: this.cashier,
      manager,
      shop,
      shoppers: [this.shopper],
    })
  }

  /** The node that holds the lease. */
  get primary(): Host {
    const primary = this.#findPrimary()
    assert(primary !== undefined, 'there is no primary')
    return primary
  }

  /** The shopper's user, after `createCart`. */
  get user(): UserId {
    assert(this.shopper.user !== null, 'the shopper has no cart')
    return this.shopper.user
  }

  /** Returns the first running node that is not among `excluded`. */
  otherThan(...excluded: Host[]): Host {
    const other = this.cluster.hosts.find((host) => host.isUp && !excluded.includes(host))
    assert(other !== undefined, 'there is no other node')
    return other
  }

  /** Starts all nodes, fills the catalog, and waits until every node has it and every eligible node votes. */
  async start(): Promise<void> {
    const { cluster } = this
    assert(await cluster.boot(stepLimitMs), 'the cluster did not come up')
    await this.poll(
      'all eligible nodes vote',
      () => voters(cluster.incarnations()).length === cluster.options.eligible,
    )
    this.client.target = this.primary
    assert(await this.finish(this.shop.open()), 'the catalog was not filled')
    await this.poll('the cluster is healthy', () => findDivergence(cluster) === null)
  }

  /** Runs until the promise settles, and returns its value or throws its error. */
  async finish<T>(promise: Promise<T>): Promise<T> {
    const ended = await this.cluster.finish(Promise.allSettled([promise]), stepLimitMs)
    assert(ended !== null, 'a request did not end')
    return await promise
  }

  /** Runs until the condition holds, checking it after every event. */
  async until(what: string, condition: () => boolean): Promise<void> {
    assert(await this.cluster.until(condition, stepLimitMs), `timed out waiting until ${what}`)
  }

  /** Runs until the condition holds, checking it at intervals. For expensive conditions that stay true. */
  async poll(what: string, condition: () => boolean): Promise<void> {
    let dueMs = 0
    await this.until(what, () => {
      if (this.cluster.nowMs < dueMs) return false
      dueMs = this.cluster.nowMs + pollIntervalMs
      return condition()
    })
  }

  /** Waits until a node holds the lease and returns it. */
  async waitForPrimary(): Promise<Host> {
    await this.until('there is a primary', () => this.#findPrimary() !== undefined)
    return this.primary
  }

  /** Waits until all nodes are healthy, all orders are decided, and all replicas are equal. */
  async settle(): Promise<void> {
    const { cluster } = this
    const { users } = this.shopper
    await this.poll(
      'the cluster has settled',
      () =>
        (findDivergence(cluster) ??
          findUndecidedIntent(cluster, users) ??
          findCartDivergence(cluster, users)) === null,
    )
  }

  /**
   * Cuts the power of all nodes at once, which drops their unflushed writes. Then starts them and waits for
   * `settle`.
   */
  async cutPowerAndRestart(): Promise<void> {
    for (const host of this.cluster.hosts) host.kill({ dark: true })
    for (const host of this.cluster.hosts) host.start()
    await this.settle()
  }

  /** Cuts all links of a node, in both directions. */
  isolate(host: Host): void {
    const others = this.cluster.hosts.filter((other) => other !== host)
    this.cluster.network.partition([[host.id], others.map(({ id }) => id)])
  }

  /**
   * Makes `home` the least loaded node, so that it is the next home server chosen in any server set that has
   * it.
   */
  async preferAsHome(home: Host): Promise<void> {
    const { cluster } = this
    for (const host of cluster.hosts) host.loadPercent = host === home ? 0 : busyPercent
    const knowsLoads = (observer: Host): boolean =>
      cluster.hosts.every(
        ({ id, loadPercent }) => observer.parts.homes.loads.get(id).loadPercent === loadPercent,
      )
    await this.poll('all nodes know the loads', () => cluster.hosts.every(knowsLoads))
  }

  /**
   * Makes the shopper a guest with an empty cart at the home server `home`, and sends further requests there.
   */
  async createCart(home: Host): Promise<void> {
    await this.preferAsHome(home)
    this.client.target = home
    // The server set depends on the guest's random id, so it may not include this node.
    do await this.finish(this.shopper.createGuest())
    while (!home.parts.homes.isHome(this.user))
  }

  /** Adds units of `variant` to the cart. */
  async addToCart(quantity = 1): Promise<void> {
    await this.finish(this.shopper.change({ kind: 'add', variant, quantity }))
    assert(this.shopper.model.entries.at(-1)?.stamp, 'the addition was not acknowledged')
  }

  /**
   * Reads the cart. Returns a function that orders the cart as it was shown, under the given idempotency key.
   */
  async beginCheckout(choices: Choices = {}): Promise<(key: string) => Promise<PlacedOrder>> {
    const { shopper, user } = this
    const seen = await this.finish(shopper.readCart())
    assert(seen !== null, 'the cart could not be read')
    const cart = await this.finish(shopper.quote(seen.cart, choices))
    assert(cart !== null, 'the cart could not be priced')
    return (key) => shopper.orders.place(user, { key, hash: cart.hash, ...choices }, shopper.model, cart)
  }

  /** Changes the price of a product, which commits one log entry and one catalog version. */
  async reprice(changed: VariantId): Promise<void> {
    assert(await this.finish(this.shop.reprice(changed)), 'the price was not changed')
  }

  #findPrimary(): Host | undefined {
    return this.cluster.hosts.find((host) => host.isUp && host.parts.raftDriver.isPrimary())
  }
}

/**
 * Runs a scenario until its end or the first violation, and returns the violations.
 * @throws if a step of the scenario fails although no guarantee was violated.
 */
export async function runScenario(scenario: Scenario, seed: number): Promise<string[]> {
  const options = { seed, nodes: 3, eligible: 3, trace: false, endsAtViolation: true, ...scenario.cluster }
  const simulation = new ScriptedSimulation(options)
  const { cluster } = simulation
  try {
    await simulation.start()
    await scenario.run(simulation)
  } catch (error) {
    // A violation aborts the current step with an error.
    if (cluster.violations.length === 0) throw error
  } finally {
    cluster.close()
  }
  return cluster.violations
}
