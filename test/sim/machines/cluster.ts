/** A whole cluster in one process: N machines over one simulated network in virtual time. */
import type { NodeName, UserId } from '../../../node/kit/ids.ts'
import type { SessionRow } from '../../../node/homes/records-table.ts'
import type { Settings } from '../../../node/kit/settings.ts'
import { productionBounds } from '../../../node/log/bounds.ts'
import type { Bounds } from '../../../node/log/bounds.ts'
import { counterHelp } from '../../../node/kit/counters.ts'
import type { CounterName } from '../../../node/kit/counters.ts'
import type { Tally } from '../clients/client.ts'
import type { LogWrite } from './disk.ts'
import { Host } from './host.ts'
import type { HostEvents, Life } from './host.ts'
import { SimNetwork, firstKeys } from './network.ts'
import { seededRandom } from './random.ts'
import type { SeededRandom } from './random.ts'
import { Scheduler } from './scheduler.ts'

/** As production's defaults. */
const times = {
  idleAfterMs: 600_000,
  replaceVoterAfterMs: 20_000,
  cartSyncIntervalMs: 2_000,
  orderWaitMs: 3_000,
  heartbeatMs: 200,
  electionTimeoutMinMs: 600,
  electionTimeoutMaxMs: 1_000,
}

/** Between two looks at whether all have joined. */
const bootLookMs = 50

export type Observer = {
  /** After every event of the simulation: cheap checks only. */
  look(): void
  started(host: Host, life: Life): void
  wiped?(host: Host): void
  lostPower?(host: Host): void
  logWritten(host: Host, write: LogWrite, isFlushed: boolean): void
  logFlushed?(host: Host): void
  logReset(host: Host, index: number): void
  logCut?(host: Host): void
  shopWritten?(host: Host): void
  snapshotInstalled?(host: Host, kind: 'full' | 'catalog'): void
}

export type ClusterOptions = {
  seed: number
  nodes: number
  /** Nodes from this number on are not eligible. */
  eligible: number
  /** Of every node; by default production's. */
  settings?: Partial<Settings>
  /** By default production's, and a steady clock. */
  bounds?: Bounds
  catalogVersionsMax?: number
  drift?: number
  /** For tests that count on a moment. */
  flushesAtOnce?: boolean
  trace: boolean
  endsAtViolation?: boolean
}

export class Cluster {
  readonly options: ClusterOptions
  readonly scheduler = new Scheduler()
  readonly random: SeededRandom
  readonly network: SimNetwork
  readonly hosts: Host[] = []
  /** The secret file that a new machine is given. */
  keys: readonly string[] = firstKeys
  readonly violations: string[] = []
  readonly events: string[] = []
  /** Of the machines themselves. */
  readonly tally: Tally = {}
  /** When the first disk held a home record: `user epoch home` → virtual milliseconds. */
  readonly #recordsBegan = new Map<string, number>()
  readonly #totals = new Map<CounterName, number>()
  observer: Observer | null = null
  /** Matches the error message that a scenario provokes on purpose. Logging it is not a violation. */
  expectedError: RegExp | null = null
  /** A node found out that its directory must not be used any more, and ended. */
  onGivenUp: (host: Host) => void = () => undefined

  constructor(options: ClusterOptions) {
    this.options = options
    this.random = seededRandom(options.seed)
    this.network = new SimNetwork(this.scheduler, this.random.fork('network'))
    for (let number = 1; number <= options.nodes; number += 1) this.hosts.push(this.#host(number))
  }

  get nowMs(): number {
    return this.scheduler.nowMs
  }

  /** A line for the trace: what happened, in the order in which it did. */
  note(text: string): void {
    if (this.options.trace) this.events.push(`${(this.nowMs / 1_000).toFixed(3)} ${text}`)
  }

  /**
   * A promise was broken. The run goes to its end nevertheless, for the rest of the picture, unless that is not wanted.
   */
  violation(text: string): void {
    this.note(`VIOLATION ${text}`)
    if (this.violations.length < 20) this.violations.push(`at ${(this.nowMs / 1_000).toFixed(3)} s: ${text}`)
    if (this.options.endsAtViolation === true) this.scheduler.fail(new Error('a promise was broken'))
  }

  host(name: string): Host {
    const found = this.hosts.find((host) => host.name === name)
    if (found === undefined) throw new Error(`no node is named ${name}`)
    return found
  }

  /** The machines that belong to the cluster, or will. */
  get inService(): Host[] {
    return this.hosts.filter(({ isRetired }) => !isRetired)
  }

  count(what: string): void {
    this.tally[what] = (this.tally[what] ?? 0) + 1
  }

  lives(): { host: Host; life: Life }[] {
    return this.hosts.flatMap((host) => (host.life === null ? [] : [{ host, life: host.life }]))
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.scheduler.after(delayMs, resolve))
  }

  /** Runs until the condition holds, looking at every event. */
  async until(condition: () => boolean, limitMs: number): Promise<boolean> {
    return await this.scheduler.runUntil(() => {
      this.observer?.look()
      return condition()
    }, limitMs)
  }

  async runFor(durationMs: number): Promise<void> {
    const untilMs = this.nowMs + durationMs
    await this.until(() => this.nowMs >= untilMs, durationMs)
  }

  /** Runs until the promise resolves and returns its value, or null if `limitMs` of virtual time pass first. */
  async finish<T>(promise: Promise<T>, limitMs: number): Promise<T | null> {
    let result: { value: T } | null = null
    void promise.then((value) => (result = { value }))
    await this.until(() => result !== null, limitMs)
    return (result as { value: T } | null)?.value ?? null
  }

  /** First moment at which a disk held this record of a home; null when none did. */
  recordBeganMs(user: UserId, epoch: number, home: NodeName): number | null {
    return this.#recordsBegan.get(`${user} ${epoch} ${home}`) ?? null
  }

  /** Starts all at once; true when they have begun one cluster, all are members and there is a primary. */
  async boot(limitMs: number): Promise<boolean> {
    for (const host of this.hosts) host.start()
    let dueMs = 0
    return await this.until(() => {
      if (this.nowMs < dueMs) return false
      dueMs = this.nowMs + bootLookMs
      const lives = this.lives()
      return lives.every(({ life }) => {
        const view = life.api.cluster.view()
        return view.members.length === this.hosts.length && view.primary !== null
      })
    }, limitMs)
  }

  /** A new machine, which joins through any of those that are there. */
  addHost(): Host {
    const host = this.#host(this.hosts.length + 1)
    host.settings = { ...host.settings, eligible: true, join: this.addressesBut(host) }
    this.hosts.push(host)
    return host
  }

  addressesBut(host: Host): string[] {
    return this.inService.filter((other) => other !== host).map(({ settings }) => settings.p2p)
  }

  /** The counters so far, summed over all lives of all nodes. */
  totals(): Map<CounterName, number> {
    const sums = new Map(this.#totals)
    for (const { life } of this.lives()) addCounters(sums, life)
    return sums
  }

  close(): void {
    for (const host of this.hosts) host.close()
  }

  #host(number: number): Host {
    const { nodes, eligible } = this.options
    const {
      bounds = productionBounds,
      catalogVersionsMax = 2_000,
      drift = 0.03,
      flushesAtOnce = false,
    } = this.options
    const name = `n${number}`
    const join = Array.from({ length: nodes }, (_, index) => `10.0.0.${index + 1}:7000`)
    const p2p = `10.0.0.${number}:7000`
    const settings: Settings = {
      node: name as NodeName,
      nodeUrl: `http://${name}.test`,
      p2p,
      eligible: number <= eligible,
      capacity: 1,
      zone: null,
      join,
      expect: nodes,
      currency: null,
      serverSetSize: 3,
      cartAcks: 2,
      guestCartDays: 30,
      ...times,
      ...this.options.settings,
    }
    const host: Host = new Host({
      name,
      keys: this.keys,
      settings,
      bounds,
      catalogVersionsMax,
      drift,
      flushesAtOnce,
      network: this.network,
      random: this.random.fork(name),
      events: this.#events(() => host),
    })
    return host
  }

  #events(host: () => Host): HostEvents {
    return {
      failed: (error) => {
        const text = error instanceof Error ? (error.stack ?? error.message) : String(error)
        this.violation(`P9: ${host().name} failed: ${text}`)
        host().kill()
      },
      started: (life) => {
        life.onEnd(() => addCounters(this.#totals, life))
        this.observer?.started(host(), life)
      },
      logWritten: (write, isFlushed) => this.observer?.logWritten(host(), write, isFlushed),
      logFlushed: () => this.observer?.logFlushed?.(host()),
      logReset: (index) => this.observer?.logReset(host(), index),
      logCut: () => this.observer?.logCut?.(host()),
      shopWritten: () => this.observer?.shopWritten?.(host()),
      snapshotInstalled: (kind) => this.observer?.snapshotInstalled?.(host(), kind),
      sessionWritten: (row) => this.#sessionWritten(row),
      refused: () => this.count('writes refused for want of space'),
      diskFailed: () => this.count('nodes ended by a failed disk'),
      superseded: (reason) => {
        this.note(`${host().name} must not be used any more: ${reason}`)
        this.count('directories given up')
        this.onGivenUp(host())
      },
      lostPower: () => this.observer?.lostPower?.(host()),
      wiped: () => this.observer?.wiped?.(host()),
      logged: (level, data, message) => {
        if (this.options.trace && level !== 'debug')
          this.note(`${host().name} ${level}: ${message} ${describe(data)}`)
        if (level !== 'error') return
        // An error in the log of a node is a bug, or something that an operator must see; neither belongs here.
        const text = `${message} ${describe(data)}`
        if (this.expectedError?.test(text) === true) return
        if (!isExpected(host(), text)) this.violation(`P9: ${host().name} logged: ${text}`)
      },
    }
  }

  #sessionWritten({ user, record }: SessionRow): void {
    const home = this.hosts.find(({ ids }) => ids.includes(record.home))?.name
    const name = `${user} ${record.epoch} ${home}`
    if (!this.#recordsBegan.has(name)) this.#recordsBegan.set(name, this.nowMs)
  }
}

/** An operator must see these messages, and the simulation itself caused them. */
function isExpected(host: Host, text: string): boolean {
  if (text.startsWith('Orders are waiting')) return true
  if (/the disk (of this node )?is full/.test(text)) return host.life?.disk.wasFull === true
  return host.isRemoved && text.startsWith('this node was removed from the cluster')
}

function addCounters(sums: Map<CounterName, number>, life: Life): void {
  for (const name of Object.keys(counterHelp) as CounterName[])
    sums.set(name, (sums.get(name) ?? 0) + life.replica.parts.counters.value(name))
}

function describe(data: object): string {
  return JSON.stringify(data, (_key, value: unknown) =>
    value instanceof Error ? (value.stack ?? value.message) : value,
  )
}
