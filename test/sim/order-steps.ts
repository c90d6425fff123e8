/**
 * Crashes an order at every step, both when it is decided at once and when its cart entries are reserved
 * first.
 *
 * Kills and restarts the home server, the primary or both after the Nth event and after the Nth disk write,
 * for every N. The order must then exist at most once (P2, P4) and be decided (P3), with its cart entries
 * sold or released. The program also fails if some step was never hit.
 * `--way W --victim V --after KIND --at N` replays one case.
 */

import { parseArgs } from 'node:util'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { computeOrderId } from '#node/shop/orders/placing/checkout.ts'
import type { PlaceOrderResult } from '#node/shop/orders/requests.ts'
import { storedCart } from '#test/fixtures/stored-cart.ts'
import type { OrderId, Sku, UserId } from '#util/ids.ts'
import { noPrimary } from '#util/timing.ts'
import { InvariantChecker } from './checkers/checkers.ts'
import { findUndecidedIntent, findCartDivergence, findDivergence, voters } from './checkers/convergence.ts'
import { Client } from './clients/client.ts'
import { Cluster } from './machines/cluster.ts'
import { Killed } from './machines/disk.ts'
import type { Host, SimIncarnation } from './machines/host.ts'

const victims = ['home', 'primary', 'both', 'home and primary in one'] as const
type Victim = (typeof victims)[number]

/** The progress at the time of the crash; each step implies those before it. */
const steps = {
  direct: ['nothing', 'in the log of the primary', 'decided at the primary', 'over'],
  frozen: [
    'nothing',
    'intent in outbox and cart at home',
    'intent on another disk',
    'in the log of the primary',
    'decided at the primary',
    'over',
  ],
} as const
type OrderPath = keyof typeof steps
type Step = (typeof steps)[OrderPath][number]
const ways = Object.keys(steps) as OrderPath[]

const sku = 'LAMP' as Sku
const bootLimitMs = 30_000
const settleLimitMs = 60_000
/** About one election timeout, so that the victim returns sometimes before a failover and sometimes after. */
const downMs = 700
/** An order takes about 30 events, heartbeats included. */
const crashesMax = 500
/** A sweep can miss a short step. Each further sweep draws different delays. */
const sweepsMax = 6

type PlaceResult = { response: PlaceOrderResult | null; failed: boolean }
type Round = {
  readonly user: UserId
  readonly id: OrderId
  readonly key: string
  readonly home: Host
  readonly primary: Host
  readonly victim: Victim
  /** The processes at the time the order was sent. Their stores stay readable after a crash. */
  readonly incarnations: { readonly home: SimIncarnation; readonly primary: SimIncarnation }
}
const moments = ['event', 'write'] as const
type Moment = (typeof moments)[number]

function isLogged({ stores: { log } }: SimIncarnation, id: OrderId): boolean {
  const from = Math.max(log.snapshotIndex() + 1, log.lastIndex() - 8)
  return log.entries(from, log.lastIndex(), 1_000_000).some(({ data }) => data.includes(`"order:${id}"`))
}

class CrashSweep {
  readonly cluster: Cluster
  readonly client: Client
  readonly seen = new Map<Victim, Set<Step>>(victims.map((victim) => [victim, new Set()]))
  rounds = 0
  readonly way: OrderPath

  constructor(seed: number, way: OrderPath) {
    this.way = way
    this.cluster = new Cluster({ seed, nodes: 3, eligible: 3, trace: false })
    this.cluster.observer = new InvariantChecker(this.cluster)
    this.client = new Client(this.cluster, this.cluster.random.fork('client'), {})
  }

  async open(): Promise<void> {
    const { cluster } = this
    if (!(await cluster.boot(bootLimitMs))) throw new Error('the cluster did not come up')
    const fields = {
      title: 'Lamp',
      variants: [{ sku, title: '', options: {}, price: { amount: 5, currency: 'USD' } }],
    }
    const change = { op: 'merge', handle: 'lamp', fields } as never
    const changed = this.client.callAnyNode((api) => api.catalog.change([change], 'steps'))
    await cluster.scheduler.settle(changed, bootLimitMs)
    await this.#settle([])
  }

  /**
   * Places one order and crashes `victim` at the given point. Returns false if the order had completed by
   * then.
   */
  async round(victim: Victim, after: Moment, at: number): Promise<boolean> {
    const round = await this.#prepare(victim, `${victim} ${after} ${at}`)
    const result: PlaceResult = { response: null, failed: false }
    const { disk, api } = round.incarnations.home
    if (this.way === 'frozen') this.#failOnce(round.incarnations.home)
    const first = this.#getVictim(round)
    const firstDisk = first === round.home ? disk : round.incarnations.primary.disk
    if (after === 'write' && at > 0) firstDisk.failAtWrite(at, { kind: 'kill', after: true })
    api.orders.place(round.user, { key: round.key, hash: '*' }).then(
      (response) => (result.response = response),
      () => (result.failed = true),
    )
    const isOver = (): boolean => this.#reached(round, result) === 'over'
    if (after === 'event') await this.#step(at)
    else if (at > 0) await this.cluster.until(() => !first.isUp || isOver(), settleLimitMs)
    const wasOver = after === 'event' ? isOver() : first.isUp && at > 0
    firstDisk.clearFaults()
    this.seen.get(victim)?.add(this.#reached(round, result))
    const killed = new Set(victim === 'both' ? [round.home, round.primary] : [first])
    for (const host of killed) host.kill()
    await this.cluster.runFor(downMs)
    for (const host of killed) host.start()
    // Every other shopper never retries. The cluster must then complete the order by itself, or leave no
    // trace of it.
    await this.#check(round, result, at % 2 === 0)
    return !wasOver
  }

  /** Fails the next proposal, which forces the path that reserves the cart entries. */
  #failOnce({ replica }: SimIncarnation): void {
    const { log } = replica.parts
    const run = log.propose.bind(log)
    log.propose = async () => {
      log.propose = run
      throw noPrimary('not yet')
    }
  }

  async #step(count: number): Promise<void> {
    for (let event = 0; event < count; event += 1) await this.cluster.scheduler.step()
  }

  #getVictim({ victim, home, primary }: Round): Host {
    return victim === 'primary' ? primary : home
  }

  #primary(): Host {
    const found = this.cluster
      .incarnations()
      .find(({ incarnation }) => incarnation.replica.parts.raftDriver.isPrimary())
    if (found === undefined) throw new Error('there is no primary')
    return found.host
  }

  /**
   * Creates a guest with one lamp in the cart, whose home server is or is not the primary, as `victim`
   * requires.
   */
  async #prepare(victim: Victim, key: string): Promise<Round> {
    const { cluster, client } = this
    const { scheduler } = cluster
    const primary = this.#primary()
    for (;;) {
      const made = await scheduler.settle(
        client.callAnyNode((api) => api.users.createGuest()),
        settleLimitMs,
      )
      if (made.outcome.kind !== 'done') throw new Error('no guest could be created')
      const { user, assignment } = made.outcome.value
      const home = cluster.host(assignment.home.node)
      if ((home === primary) !== (victim === 'home and primary in one')) continue
      const add = { kind: 'add', sku, quantity: 1 } as const
      await scheduler.settle(
        client.callHome(user.id, (api) => api.carts.change(user.id, add, `add ${key}`)),
        settleLimitMs,
      )
      await this.#settle([user.id])
      this.rounds += 1
      const incarnations = {
        home: home.incarnation as SimIncarnation,
        primary: primary.incarnation as SimIncarnation,
      }
      return { user: user.id, id: computeOrderId(user.id, key), key, home, primary, victim, incarnations }
    }
  }

  /** Returns the step that the order has reached, from the disks of running and crashed nodes. */
  #reached({ user, id, home, incarnations }: Round, { response }: PlaceResult): Step {
    const isOf = (intent: { id: OrderId }): boolean => intent.id === id
    const cart = storedCart(incarnations.home.stores.local, user)
    const inOutbox = incarnations.home.stores.local.outbox.get(id) !== null
    const isApplied = incarnations.home.stores.shop.orders.get(id) !== null
    const isSettled = response !== null && isApplied && cart?.pendingIntents().length === 0
    const isDecided = incarnations.primary.stores.shop.orders.get(id) !== null
    if (isDecided && isSettled && !inOutbox) return 'over'
    if (isDecided) return 'decided at the primary'
    if (isLogged(incarnations.primary, id)) return 'in the log of the primary'
    const others = this.cluster.incarnations().filter(({ host }) => host !== home)
    if (
      others.some(
        ({ incarnation }) => storedCart(incarnation.stores.local, user)?.intents().some(isOf) === true,
      )
    )
      return 'intent on another disk'
    return inOutbox ? 'intent in outbox and cart at home' : 'nothing'
  }

  async #settle(users: readonly UserId[]): Promise<void> {
    let why: string | null = null
    const { cluster } = this
    let dueMs = 0
    const settled = await cluster.until(() => {
      if (cluster.nowMs < dueMs) return false
      dueMs = cluster.nowMs + 50
      why =
        findDivergence(cluster) ?? findUndecidedIntent(cluster, users) ?? findCartDivergence(cluster, users)
      return why === null
    }, settleLimitMs)
    if (!settled) cluster.violation(`progress: not settled: ${why}`)
  }

  async #check(round: Round, result: PlaceResult, comesBack: boolean): Promise<void> {
    const { cluster, client } = this
    const { user, id, key } = round
    if (comesBack) {
      const again = client.callHome(user, (api) => api.orders.place(user, { key, hash: '*' }))
      const { outcome } = await cluster.scheduler.settle(again, settleLimitMs)
      if (outcome.kind === 'done') result.response = this.#checkRetry(round, result.response, outcome.value)
      else if (outcome.kind === 'refused') cluster.violation(`P2: ${key} ended with ${outcome.fault.code}`)
    }
    await this.#settle([user])
    const stored = voters(cluster.incarnations()).map(({ incarnation }) =>
      incarnation.stores.shop.orders.get(id),
    )
    const texts = new Set(stored.map((order) => JSON.stringify(order)))
    const order = stored[0] ?? null
    if (texts.size !== 1) cluster.violation(`P2: voters differ about ${key}: ${[...texts].join(' | ')}`)
    if (order === null && (comesBack || result.response !== null))
      cluster.violation(`P3: ${key} got the response ${result.response?.order.status}, and there is no order`)
    if (order !== null) this.#checkPlaced(round, order, result)
    const lamps = cluster
      .incarnations()
      .map(({ incarnation }) =>
        incarnation.api.carts.localView(user)?.items.reduce((sum, { quantity }) => sum + quantity, 0),
      )
    const wanted = order === null ? 1 : 0
    if (lamps.some((count) => count !== wanted))
      cluster.violation(`P4: after ${key} the carts hold ${lamps.join(', ')} lamps, not ${wanted}`)
  }

  #checkRetry({ key }: Round, before: PlaceOrderResult | null, now: PlaceOrderResult): PlaceOrderResult {
    const wasDecided = before !== null && before.order.status !== 'pending'
    if (wasDecided && before.order.number !== now.order.number)
      this.cluster.violation(
        `P4: ${key} was ${before.order.number}, and is ${now.order.number} the second time`,
      )
    return now
  }

  #checkPlaced({ user, key }: Round, order: OrderRecord, { response }: PlaceResult): void {
    const { cluster } = this
    if (order.status !== 'placed' || order.total !== 5)
      cluster.violation(`P2: ${key} is ${order.status} ${order.reason ?? ''} of ${order.total}`)
    if (response !== null && response.order.number !== null && response.order.number !== order.number)
      cluster.violation(`P2: ${key} got the response ${response.order.number}, and is ${order.number}`)
    const { incarnation } = voters(cluster.incarnations())[0] as { incarnation: SimIncarnation }
    const all = incarnation.stores.shop.orders.page({ user, limit: 10 }).items
    if (all.length !== 1) cluster.violation(`P4: ${user} has ${all.length} orders`)
  }
}

const unhandled: unknown[] = []
process.on('unhandledRejection', (error) => {
  if (!(error instanceof Killed)) unhandled.push(error)
})

async function sweep(run: CrashSweep, victim: Victim, after: Moment, only: number | null): Promise<number> {
  for (let at = only ?? 0; at < crashesMax; at += 1) {
    const shouldContinue = await run.round(victim, after, at)
    for (const violation of [...run.cluster.violations.splice(0), ...unhandled.splice(0).map(String)]) {
      console.log(`${run.way}, ${victim}, after ${after} ${at} FAILED: ${violation}`)
      const again =
        `--seed ${run.cluster.options.seed} --way ${run.way} ` +
        `--victim '${victim}' --after ${after} --at ${at}`
      console.log(`  replay: scripts/with-node node test/sim/order-steps.ts ${again}`)
      process.exitCode = 1
    }
    if (!shouldContinue || only !== null) return at
  }
  throw new Error('an order does not end')
}

async function main(): Promise<void> {
  const text = { type: 'string' } as const
  const options = { seed: { ...text, default: '1' }, way: text, victim: text, after: text, at: text }
  const { values } = parseArgs({ options })
  const choices = { way: ways, victim: victims, after: moments }
  for (const flag of ['way', 'victim', 'after'] as const)
    if (values[flag] !== undefined && !choices[flag].some((choice) => choice === values[flag]))
      throw new Error(`--${flag} must be one of: ${choices[flag].join(', ')}`)
  if (!/^\d+$/.test(values.at ?? '0')) throw new Error('--at must be an integer')
  const only = values.at === undefined ? null : Number(values.at)
  const startedMs = performance.now()
  let cases = 0
  let rounds = 0
  const pairs = ways.flatMap((way) => victims.map((victim) => ({ way, victim })))
  for (const { way, victim } of pairs) {
    if (way !== (values.way ?? way) || victim !== (values.victim ?? victim)) continue
    // Each case gets its own cluster, so that it is independent of earlier cases and can be replayed alone.
    const run = new CrashSweep(Number(values.seed), way)
    await run.open()
    const counts: string[] = []
    const missing = (): Step[] => steps[way].filter((step) => run.seen.get(victim)?.has(step) !== true)
    for (
      let sweeps = 1;
      sweeps === 1 || (only === null && missing().length > 0 && sweeps <= sweepsMax);
      sweeps += 1
    )
      for (const after of moments) {
        if (values.after !== undefined && values.after !== after) continue
        counts.push(`${await sweep(run, victim, after, only)} ${after}s`)
      }
    const missed = missing()
    console.log(
      `${way}, ${victim}: killed after each of ${counts.join(' and ')}; ` +
        `missed: ${missed.join(', ') || 'nothing'}`,
    )
    if (missed.length > 0 && only === null && values.after === undefined) process.exitCode = 1
    cases += 1
    rounds += run.rounds
    run.cluster.close()
  }
  console.log(`${cases} cases, ${rounds} orders in ${((performance.now() - startedMs) / 1_000).toFixed(1)} s`)
}

await main()
process.exit()
