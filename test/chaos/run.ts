/** One chaos run: starts a cluster, runs the workload and the nemesis, and checks the history. */

import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { VariantId } from '../../node/util/ids.ts'
import type { Requirement } from '../harness/requirements.ts'
import { seededRandom } from '../sim/machines/random.ts'
import { checkHistory } from './checkers/all.ts'
import type { Violation } from './checkers/violation.ts'
import { recordBooks, recordEnd } from './final.ts'
import { explainUnavailable, probeAbilities, type Abilities, type AbilityName } from './harness/abilities.ts'
import { ChaosCluster } from './harness/cluster.ts'
import { removeLeftovers, removeOnExit, runPrefix } from './harness/leftovers.ts'
import type { History } from './history.ts'
import { Nemesis } from './nemesis/nemesis.ts'
import { Scene } from './nemesis/scene.ts'
import { restoreTwice } from './nemesis/second-restore.ts'
import { observe, watchOwnStalls } from './observer.ts'
import { Recorder } from './recorder.ts'
import { renderMarkdown, summarize, type Summary } from './summary.ts'
import { Administrator } from './workload/administrator.ts'
import { Cashier } from './workload/cashier.ts'
import { ChaosCatalog } from './workload/catalog.ts'
import { Clerk } from './workload/clerk.ts'
import { Client } from './workload/client.ts'
import { EventConsumers } from './workload/event-consumers.ts'
import { Hoarder, hoarded } from './workload/hoarder.ts'
import { ImageUploader } from './workload/images.ts'
import { intrude } from './workload/intruder.ts'
import { Mailboxes } from './workload/mailboxes.ts'
import { Pace } from './workload/pace.ts'
import { Payer } from './workload/payer.ts'
import { ChaosProviders } from './workload/providers.ts'
import { ChaosShopper } from './workload/shopper.ts'
import { StoreManager, type StaffOptions } from './workload/store-manager.ts'

type RunOptions = {
  readonly seed: number
  readonly nodes: number
  readonly minutes: number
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
/** How many shoppers order before the faults begin. */
const earlyShoppersCount = 4
const progressIntervalMs = 15_000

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
  readonly #cashier: Cashier
  readonly #clerk: Clerk
  readonly #providers: ChaosProviders
  readonly #payer: Payer
  readonly #mailboxes: Mailboxes
  readonly #hoarder: Hoarder
  #isOver = false

  constructor(options: RunOptions, cluster: ChaosCluster) {
    this.#options = options
    this.#cluster = cluster
    this.#random = seededRandom(options.seed)
    this.#pace = new Pace({ isPaced: options.isPaced, isOver: this.#over })
    this.#programs = new EventConsumers(cluster, this.#random.fork('programs'))
    this.#images = new ImageUploader(cluster, this.#random.fork('images'))
    this.#manager = new StoreManager(this.#staff('manager'))
    this.#cashier = new Cashier(this.#staff('cashier'))
    this.#clerk = new Clerk(this.#staff('clerk'), () => ({
      variants: this.#wares.steady.map((handle) => this.#wares.toSku(handle) as VariantId),
      codes: this.#manager.codes.map(({ code }) => code),
    }))
    this.#providers = new ChaosProviders(cluster, this.#random.fork('providers'))
    this.#payer = new Payer(this.#staff('payer'), this.#providers)
    this.#mailboxes = new Mailboxes(cluster)
    this.#hoarder = new Hoarder((name, ip) => this.#createShopper(name, { hasAccount: false, ip }))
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
    const { codes } = this.#manager
    const { patience } = this.#options
    return new ChaosShopper({ name, client, random, wares, codes, patience, isOver, ...traits })
  }

  async perform(): Promise<void> {
    const { nodes, minutes, shoppers, print, only } = this.#options
    const environment = { ...(await this.#providers.start()), ...(await this.#mailboxes.start()) }
    await this.#cluster.begin(nodes, environment)
    const administrators = this.#administrators()
    for (const handle of [...this.#wares.steady, ...this.#wares.fleeting, hoarded.handle])
      await administrators[0]?.put(handle)
    await this.#manager.open(
      this.#wares.steady.slice(0, trackedCount).map((handle) => this.#wares.toSku(handle)),
    )
    await this.#programs.registerWebhook()
    await this.#mailboxes.open()
    for (let index = 0; index < shoppers; index += 1)
      this.#shoppers.push(this.#createShopper(`s${index + 1}`, { hasAccount: index % 3 === 0 }))
    await Promise.all(this.#shoppers.slice(0, earlyShoppersCount).map((shopper) => shopper.open()))
    await this.#hoarder.open()
    await this.#payer.open()
    await this.#clerk.open(hoarded.sku)
    print(`${nodes} nodes are up; ${minutes} minutes of chaos begin`)
    const scene = new Scene({
      cluster: this.#cluster,
      random: this.#random.fork('nemesis'),
      homes: () => this.#shoppers.flatMap(({ home }) => home ?? []),
      isOver: this.#over,
    })
    const timer = setTimeout(() => (this.#isOver = true), minutes * 60_000)
    const progress = setInterval(() => {
      const slowdown = this.#pace.slowdown.toFixed(1)
      print(`${scene.faults} faults, ${this.#cluster.recorder.operations} operations, slowdown ${slowdown}`)
    }, progressIntervalMs)
    try {
      await this.#work(administrators, new Nemesis(scene, only))
    } finally {
      this.#isOver = true
      clearTimeout(timer)
      clearInterval(progress)
    }
    print('everything heals')
    this.#mailboxes.heal()
    await this.#providers.settle()
    await recordEnd(this.#cluster, this.#shoppers)
    await recordBooks(this.#cluster, this.#manager, this.#cashier, this.#providers.listRefundTokens())
    await this.#mailboxes.record()
    await this.#providers.record()
    await this.#images.record()
    await this.#programs.record()
    print('a backup is restored twice, and the shops are off for days')
    await restoreTwice(this.#cluster)
  }

  async close(): Promise<void> {
    this.#providers.close()
    await this.#mailboxes.close()
  }

  /** Runs the clients and the nemesis. The first failure stops them all. */
  async #work(administrators: readonly Administrator[], nemesis: Nemesis): Promise<void> {
    const random = this.#random.fork('intruder')
    const { adminToken } = this.#cluster
    const { patience } = this.#options
    const token = (): string | null => this.#shoppers.find((shopper) => shopper.token !== null)?.token ?? null
    const intruder = {
      client: this.#client('intruder'),
      random,
      adminToken,
      patience,
      isOver: this.#over,
      token,
    }
    const works = [
      ...this.#shoppers.map((shopper) => shopper.shop()),
      ...administrators.map((administrator) => administrator.work()),
      this.#hoarder.work(this.#pace, this.#over),
      this.#manager.work(),
      this.#cashier.work(),
      this.#clerk.work(),
      this.#payer.work(),
      this.#providers.work(this.#over),
      intrude(intruder),
      observe(this.#cluster, this.#pace, this.#over),
      this.#programs.work(this.#pace, this.#over),
      this.#images.work(this.#pace, this.#over),
      nemesis.run(),
    ]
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
  writeFileSync(join(directory, 'summary.md'), `${renderMarkdown(summary)}\n`)
}

async function execute(options: RunOptions, cluster: ChaosCluster): Promise<void> {
  const { recorder } = cluster
  const unwatch = watchOwnStalls(cluster)
  const abandon = (): void => [...cluster.hosts, ...cluster.outsiders].forEach((host) => host.abandon())
  process.prependOnceListener('exit', abandon)
  const run = new Run(options, cluster)
  try {
    await run.perform()
  } catch (error) {
    const why = error instanceof Error ? (error.stack ?? error.message) : String(error)
    recorder.add({ type: 'final', of: 'stuck', why, atMs: recorder.nowMs() })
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
  const { seed, nodes, minutes, command, patience } = options
  const abilities: Abilities = await probeAbilities(options.abilities)
  const missing = explainUnavailable(abilities, options.abilities)
  const directory = mkdtempSync(join(tmpdir(), runPrefix))
  const recorder = new Recorder(join(directory, 'history.jsonl'))
  recorder.add({ type: 'run', seed, nodes, minutes, command, patience, atMs: recorder.nowMs() })
  const cluster = await ChaosCluster.prepare(directory, recorder, abilities)
  await execute(options, cluster)
  cancelCleanup()
  const history = await recorder.close()
  const violations = checkHistory(history)
  const summary = summarize(history, abilities, violations)
  write(directory, summary)
  return { directory, history, summary, violations, missing }
}
