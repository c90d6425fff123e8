/** One chaos run: starts a cluster, runs the workload and the nemesis, and checks the history. */

import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Requirement } from '#test/harness/requirements.ts'
import { seededRandom } from '#test/sim/machines/random.ts'
import { checkHistory } from './checkers/all.ts'
import type { Violation } from './checkers/violation.ts'
import { noteStuck, recordEnd, recordStock } from './final.ts'
import {
  abilityNames,
  describeMissingAbilities,
  explainUnavailable,
  probeAbilities,
  type Abilities,
  type AbilityName,
} from './harness/abilities.ts'
import { ChaosCluster } from './harness/cluster.ts'
import { removeLeftovers, removeOnExit, runPrefix } from './harness/leftovers.ts'
import type { History } from './history.ts'
import { faultKinds, Nemesis, needsAbility, shortRunKinds } from './nemesis/nemesis.ts'
import { Scene } from './nemesis/scene.ts'
import { restoreTwice } from './nemesis/second-restore.ts'
import { observe, watchOwnStalls } from './observer.ts'
import { Recorder } from './recorder.ts'
import { renderMarkdown, summarize, type Summary } from './summary.ts'
import { renderVerdicts } from './verdicts.ts'
import { Administrator } from './workload/administrator.ts'
import { Buyers, staple } from './workload/buyers.ts'
import { ChaosCatalog } from './workload/catalog.ts'
import { Client } from './workload/client.ts'
import { EventConsumers } from './workload/event-consumers.ts'
import { CardHolders } from './workload/gift-cards.ts'
import { ImageUploader } from './workload/images.ts'
import { Mailboxes } from './workload/mailboxes.ts'
import { Pace } from './workload/pace.ts'
import { Payer } from './workload/payer.ts'
import { ChaosProviders } from './workload/providers.ts'
import { ChaosShopper } from './workload/shopper.ts'
import { StoreManager, type StaffOptions } from './workload/store-manager.ts'

type RunOptions = {
  readonly seed: number
  readonly nodes: number
  /** How long to inject random faults, or null for the short run. */
  readonly minutes: number | null
  readonly shoppers: number
  /** Whether the clients slow down while nodes wait for a core. */
  readonly isPaced: boolean
  /** The multiplier for latency limits. */
  readonly patience: number
  /** The kinds of faults to inject, or null for all that this machine supports. */
  readonly only: readonly string[] | null
  readonly abilities: (name: AbilityName) => boolean
  /** The command line that repeats the run. */
  readonly command: string
  readonly print: (text: string) => void
}

type RunResult = {
  /** The directory with the history, logs and summary. */
  readonly directory: string
  readonly history: History
  readonly summary: Summary
  readonly violations: readonly Violation[]
  /** The unmet requirements that disabled some kinds of faults. */
  readonly missing: readonly Requirement[]
}

const administratorsCount = 2
const trackedCount = 4
/** A run of this length begins with the faults of slow hosts, which take two minutes more. */
const slowFaultsMinutesMin = 5
/** How many shoppers order before the faults begin. */
const earlyShoppersCount = 4

class Run {
  readonly #options: RunOptions
  readonly #cluster: ChaosCluster
  readonly #random
  readonly #pace: Pace
  readonly #shoppers: ChaosShopper[] = []
  readonly #wares = new ChaosCatalog()
  readonly #programs: EventConsumers
  readonly #images: ImageUploader
  readonly #manager: StoreManager
  readonly #providers: ChaosProviders
  readonly #payer: Payer
  readonly #mailboxes: Mailboxes
  readonly #buyers: Buyers
  readonly #cards: CardHolders
  #isOver = false

  constructor(options: RunOptions, cluster: ChaosCluster) {
    this.#options = options
    this.#cluster = cluster
    this.#random = seededRandom(options.seed)
    this.#pace = new Pace({ isPaced: options.isPaced, isOver: this.#over })
    this.#programs = new EventConsumers(cluster, this.#random.fork('programs'))
    this.#images = new ImageUploader(cluster, this.#random.fork('images'))
    this.#manager = new StoreManager(this.#staff('manager'))
    this.#providers = new ChaosProviders(cluster, this.#random.fork('providers'))
    this.#payer = new Payer(this.#staff('payer'), this.#providers)
    this.#mailboxes = new Mailboxes(cluster)
    const createGuest = (name: string, ip: string): ChaosShopper =>
      this.#createShopper(name, { hasAccount: false, ip })
    this.#buyers = new Buyers(cluster, this.#client('auditor'), createGuest)
    this.#cards = new CardHolders(this.#staff('till'), this.#buyers)
  }

  readonly #over = (): boolean => this.#isOver

  #client(name: string): Client {
    const { recorder } = this.#cluster
    const random = this.#random.fork(`client ${name}`)
    return new Client({ cluster: this.#cluster, recorder, pace: this.#pace, random, isOver: this.#over })
  }

  #staff(name: string): StaffOptions {
    const client = this.#client(name)
    const random = this.#random.fork(name)
    return { cluster: this.#cluster, client, random, patience: this.#options.patience, isOver: this.#over }
  }

  #administrators(): Administrator[] {
    const { patience } = this.#options
    return Array.from({ length: administratorsCount }, (_, index) => {
      const name = `admin${index + 1}`
      return new Administrator({
        name,
        token: this.#cluster.adminToken,
        client: this.#client(name),
        random: this.#random.fork(name),
        wares: this.#wares,
        patience,
        isOver: this.#over,
      })
    })
  }

  #createShopper(name: string, traits: { hasAccount: boolean; ip?: string }): ChaosShopper {
    const client = this.#client(name)
    const random = this.#random.fork(name)
    const wares = this.#wares
    const isOver = this.#over
    const { patience } = this.#options
    return new ChaosShopper({ name, client, random, wares, patience, isOver, ...traits })
  }

  async perform(): Promise<void> {
    const { nodes, minutes, shoppers, print, only } = this.#options
    const environment = { ...(await this.#providers.start()), ...(await this.#mailboxes.start()) }
    print(`Starting ${nodes} nodes`)
    await this.#cluster.begin(nodes, environment)
    print('Opening the shop: products, stock, and the first orders and payments')
    const administrators = this.#administrators()
    for (const handle of [...this.#wares.steady, ...this.#wares.fleeting, staple.handle])
      await administrators[0]?.put(handle)
    await this.#manager.open(
      this.#wares.steady.slice(0, trackedCount).map((handle) => this.#wares.toSku(handle)),
    )
    await this.#programs.registerWebhook()
    await this.#mailboxes.open()
    for (let index = 0; index < shoppers; index += 1)
      this.#shoppers.push(this.#createShopper(`s${index + 1}`, { hasAccount: index % 3 === 0 }))
    await Promise.all(this.#shoppers.slice(0, earlyShoppersCount).map((shopper) => shopper.open()))
    await this.#payer.open()
    await this.#cards.open()
    print('Injecting faults while shoppers order')
    const scene = new Scene({
      cluster: this.#cluster,
      random: this.#random.fork('nemesis'),
      homes: () => this.#shoppers.flatMap(({ home }) => home ?? []),
      isOver: this.#over,
      buyers: this.#buyers,
      print,
    })
    try {
      await this.#work(administrators, new Nemesis(scene, only))
    } finally {
      this.#isOver = true
    }
    print('Comparing the orders, carts, stock and payments on all nodes')
    this.#mailboxes.heal()
    await this.#providers.settle()
    await recordEnd(this.#cluster, this.#shoppers)
    await recordStock(this.#cluster, this.#manager)
    print('Waiting for the last emails and webhooks')
    await this.#mailboxes.record()
    await this.#providers.record()
    await this.#cards.record()
    await this.#images.record()
    await this.#programs.record()
    if (minutes === null) return
    print('Restoring a backup twice, and turning the shops off for days')
    await restoreTwice(this.#cluster)
  }

  async close(): Promise<void> {
    this.#providers.close()
    await this.#mailboxes.close()
  }

  async #injectFor(minutes: number, nemesis: Nemesis): Promise<void> {
    if (minutes >= slowFaultsMinutesMin || this.#options.only !== null) await nemesis.runSlowFaults()
    const timer = setTimeout(() => (this.#isOver = true), minutes * 60_000)
    await nemesis.run().finally(() => clearTimeout(timer))
  }

  /** Runs the clients and the nemesis. The first failure stops them all. */
  async #work(administrators: readonly Administrator[], nemesis: Nemesis): Promise<void> {
    const { minutes, only } = this.#options
    const works = [
      ...this.#shoppers.map((shopper) => shopper.shop()),
      ...administrators.map((administrator) => administrator.work()),
      this.#manager.work(),
      this.#payer.work(),
      this.#cards.work(),
      this.#providers.work(this.#over),
      observe(this.#cluster, this.#pace, this.#over),
      this.#programs.work(this.#pace, this.#over),
      this.#images.work(this.#pace, this.#over),
    ]
    // A timed run has enough orders without the steady buyers, whose load would not adapt to the machine.
    if (minutes !== null) works.push(this.#injectFor(minutes, nemesis))
    else works.push(nemesis.runInOrder(only ?? shortRunKinds), this.#buyers.work(this.#over))
    const watched = works.map(async (work) => {
      try {
        await work
      } finally {
        // The first task to finish ends the run, whether by time or by error.
        this.#isOver = true
      }
    })
    const failed = (await Promise.allSettled(watched)).find(({ status }) => status === 'rejected')
    if (failed !== undefined) throw (failed as PromiseRejectedResult).reason
  }
}

function write(directory: string, summary: Summary): void {
  writeFileSync(join(directory, 'summary.json'), `${JSON.stringify(summary, null, 2)}\n`)
  writeFileSync(join(directory, 'summary.md'), `${renderMarkdown(summary)}\n\n${renderVerdicts(summary)}\n`)
}

async function execute(options: RunOptions, cluster: ChaosCluster): Promise<void> {
  const unwatch = watchOwnStalls(cluster)
  const abandon = (): void => [...cluster.hosts, ...cluster.outsiders].forEach((host) => host.abandon())
  process.prependOnceListener('exit', abandon)
  const run = new Run(options, cluster)
  try {
    await noteStuck(cluster, () => run.perform())
  } finally {
    unwatch()
    await run.close()
    await cluster.close()
    process.off('exit', abandon)
  }
}

/** Performs a run and checks its history. Throws only if the machine cannot run it, or CI lacks a program. */
export async function runChaos(options: RunOptions): Promise<RunResult> {
  removeLeftovers()
  // If the run throws, the cleanup stays registered.
  const cancelCleanup = removeOnExit()
  const { seed, nodes, minutes, command, patience, only } = options
  // The short run takes only the abilities that it uses, because an adjustable clock slows a node down.
  // Tracking writes slows every node down, so a timed run also does without it unless it may cut the power.
  const kinds = only ?? (minutes === null ? shortRunKinds : [...faultKinds])
  const isNeeded = (name: AbilityName): boolean =>
    name === 'priority' || needsAbility(kinds, name) || (minutes !== null && name !== 'power cuts')
  const isWanted = (name: AbilityName): boolean => isNeeded(name) && options.abilities(name)
  const abilities: Abilities = await probeAbilities(isWanted)
  const missing = explainUnavailable(abilities, isWanted)
  for (const line of describeMissingAbilities(abilities, isWanted)) options.print(line)
  const directory = mkdtempSync(join(tmpdir(), runPrefix))
  const recorder = new Recorder(join(directory, 'history.jsonl'))
  const lacks = abilityNames.filter((name) => !abilities[name].available)
  recorder.add({ type: 'run', seed, nodes, minutes, command, patience, only, lacks, atMs: recorder.nowMs() })
  const cluster = await ChaosCluster.prepare(directory, recorder, abilities)
  await execute(options, cluster)
  cancelCleanup()
  const history = await recorder.close()
  const violations = checkHistory(history)
  const summary = summarize(history, abilities, violations)
  write(directory, summary)
  return { directory, history, summary, violations, missing }
}
