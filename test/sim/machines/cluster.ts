import type { AssignmentRow } from '#node/core/homes/assignments-table.ts'
import { productionLimits, type Limits } from '#node/core/log/limits.ts'
import type { NodeName, UserId } from '#util/ids.ts'
import type { CounterName } from '#util/metrics.ts'
import type { NodeConfig } from '#util/node-config.ts'
import type { LogWrite } from './disk.ts'
import { Host, type HostEvents, type SimIncarnation } from './host.ts'
import { SimNetwork, firstKeys } from './network.ts'
import { seededRandom, type SeededRandom } from './random.ts'
import { Scheduler } from './scheduler.ts'

/** Counts by event name. */
export type Tally = { [what: string]: number }

/** The production defaults, except that the waits of many minutes are shorter. */
const times = {
  idleAfterMs: 600_000,
  replaceVoterAfterMs: 20_000,
  scrubIntervalMs: 60_000,
  cartSyncIntervalMs: 2_000,
  orderWaitMs: 3_000,
  heartbeatMs: 200,
  electionTimeoutMinMs: 600,
  electionTimeoutMaxMs: 1_000,
}

/** How often `boot` checks whether all nodes have joined. */
const bootPollMs = 50

/** Receives the events of all hosts, to check invariants. */
export type Observer = {
  /** Runs after every simulation event, so it must be cheap. */
  afterEvent(): void
  started(host: Host, incarnation: SimIncarnation): void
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
  /** The first `eligible` nodes may become voters. */
  eligible: number
  /** Overrides the production defaults on every node. */
  nodeConfig?: Partial<NodeConfig>
  /** Defaults to the production limits. */
  limits?: Limits
  catalogVersionsMax?: number
  drift?: number
  /** Makes fsync instantaneous, for tests that depend on exact timing. */
  flushesAtOnce?: boolean
  /** The time of another cluster, beside which this one runs on a network of its own. */
  scheduler?: Scheduler
  trace: boolean
  endsAtViolation?: boolean
}

/** A cluster of simulated hosts in one process, on a simulated network and in virtual time. */
export class Cluster {
  readonly options: ClusterOptions
  readonly scheduler: Scheduler
  readonly random: SeededRandom
  readonly network: SimNetwork
  readonly hosts: Host[] = []
  /** The keys of the cluster secret that a new host gets. */
  keys: readonly string[] = firstKeys
  readonly violations: string[] = []
  readonly events: string[] = []
  /** Counts of host events, for coverage. */
  readonly tally: Tally = {}
  /** Maps `"user epoch home"` to the virtual time at which that home assignment was first stored. */
  readonly #assignmentTimes = new Map<string, number>()
  readonly #totals = new Map<CounterName, number>()
  observer: Observer | null = null
  /** Matches the error message that a scenario provokes on purpose. Logging it is not a violation. */
  expectedError: RegExp | null = null
  /** Called when a node exits because its data directory is stale. */
  onStaleDirectory: (host: Host) => void = () => undefined

  constructor(options: ClusterOptions) {
    this.options = options
    this.scheduler = options.scheduler ?? new Scheduler()
    this.random = seededRandom(options.seed)
    this.network = new SimNetwork(this.scheduler, this.random.fork('network'))
    for (let number = 1; number <= options.nodes; number += 1) this.hosts.push(this.#host(number))
  }

  get nowMs(): number {
    return this.scheduler.nowMs
  }

  /** Appends a line to the trace, if tracing is on. */
  note(text: string): void {
    if (this.options.trace) this.events.push(`${(this.nowMs / 1_000).toFixed(3)} ${text}`)
  }

  /** Records a violated guarantee. The run continues unless `endsAtViolation` is set. */
  violation(text: string): void {
    this.note(`VIOLATION ${text}`)
    if (this.violations.length < 20) this.violations.push(`at ${(this.nowMs / 1_000).toFixed(3)} s: ${text}`)
    if (this.options.endsAtViolation === true) this.scheduler.fail(new Error('a guarantee was violated'))
  }

  host(name: string): Host {
    const found = this.hosts.find((host) => host.name === name)
    if (found === undefined) throw new Error(`no node is named ${name}`)
    return found
  }

  /** The hosts that are members or about to join. */
  get inService(): Host[] {
    return this.hosts.filter(({ isRetired }) => !isRetired)
  }

  count(what: string): void {
    this.tally[what] = (this.tally[what] ?? 0) + 1
  }

  incarnations(): { host: Host; incarnation: SimIncarnation }[] {
    return this.hosts.flatMap((host) =>
      host.incarnation === null ? [] : [{ host, incarnation: host.incarnation }],
    )
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.scheduler.after(delayMs, resolve))
  }

  /**
   * Runs until `condition` holds, checking it after every event. Returns false if `limitMs` of virtual time
   * pass first.
   */
  async until(condition: () => boolean, limitMs: number): Promise<boolean> {
    return await this.scheduler.runUntil(() => {
      this.observer?.afterEvent()
      return condition()
    }, limitMs)
  }

  async runFor(durationMs: number): Promise<void> {
    const untilMs = this.nowMs + durationMs
    await this.until(() => this.nowMs >= untilMs, durationMs)
  }

  /**
   * Runs until the promise resolves and returns its value, or null if `limitMs` of virtual time pass first.
   */
  async finish<T>(promise: Promise<T>, limitMs: number): Promise<T | null> {
    let result: { value: T } | null = null
    void promise.then((value) => (result = { value }))
    await this.until(() => result !== null, limitMs)
    return (result as { value: T } | null)?.value ?? null
  }

  /** Returns the virtual time at which a home assignment was first stored, or null if it never was. */
  assignedAtMs(user: UserId, epoch: number, home: NodeName): number | null {
    return this.#assignmentTimes.get(`${user} ${epoch} ${home}`) ?? null
  }

  /**
   * Starts all hosts. Returns true once they have formed one cluster with a primary, or false after
   * `limitMs`.
   */
  async boot(limitMs: number): Promise<boolean> {
    for (const host of this.hosts) host.start()
    let dueMs = 0
    return await this.until(() => {
      if (this.nowMs < dueMs) return false
      dueMs = this.nowMs + bootPollMs
      const incarnations = this.incarnations()
      return incarnations.every(({ incarnation }) => {
        const view = incarnation.api.cluster.view()
        return view.members.length === this.hosts.length && view.primary !== null
      })
    }, limitMs)
  }

  /** Adds a stopped host that will join through the existing ones. */
  addHost(): Host {
    const host = this.#host(this.hosts.length + 1)
    host.nodeConfig = { ...host.nodeConfig, eligible: true, join: this.addressesExcept(host) }
    this.hosts.push(host)
    return host
  }

  addressesExcept(host: Host): string[] {
    return this.inService.filter((other) => other !== host).map(({ nodeConfig }) => nodeConfig.p2p)
  }

  /** Returns the metrics summed over all incarnations of all nodes. */
  totals(): Map<CounterName, number> {
    const sums = new Map(this.#totals)
    for (const { incarnation } of this.incarnations()) addCounters(sums, incarnation)
    return sums
  }

  close(): void {
    for (const host of this.hosts) host.close()
  }

  #host(number: number): Host {
    const { nodes, eligible } = this.options
    const {
      limits = productionLimits,
      catalogVersionsMax = 2_000,
      drift = 0.03,
      flushesAtOnce = false,
    } = this.options
    const name = `n${number}`
    const join = Array.from({ length: nodes }, (_, index) => `10.0.0.${index + 1}:7000`)
    const p2p = `10.0.0.${number}:7000`
    const nodeConfig: NodeConfig = {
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
      ...this.options.nodeConfig,
    }
    const host: Host = new Host({
      name,
      keys: this.keys,
      nodeConfig,
      limits,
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
      started: (incarnation) => {
        incarnation.onEnd(() => addCounters(this.#totals, incarnation))
        this.observer?.started(host(), incarnation)
      },
      logWritten: (write, isFlushed) => this.observer?.logWritten(host(), write, isFlushed),
      logFlushed: () => this.observer?.logFlushed?.(host()),
      logReset: (index) => this.observer?.logReset(host(), index),
      logCut: () => this.observer?.logCut?.(host()),
      shopWritten: () => this.observer?.shopWritten?.(host()),
      snapshotInstalled: (kind) => this.observer?.snapshotInstalled?.(host(), kind),
      sessionWritten: (row) => this.#recordAssignment(row),
      refused: () => this.count('writes to a full disk'),
      diskFailed: () => this.count('exits after a disk failure'),
      superseded: (reason) => {
        this.note(`${host().name} has a stale data directory: ${reason}`)
        this.count('stale data directories detected')
        this.onStaleDirectory(host())
      },
      lostPower: () => this.observer?.lostPower?.(host()),
      wiped: () => this.observer?.wiped?.(host()),
      logged: (level, data, message) => {
        if (this.options.trace && level !== 'debug')
          this.note(`${host().name} ${level}: ${message} ${describe(data)}`)
        if (level !== 'error') return
        // An error log means a bug or a need for an operator, and a simulation should cause neither.
        const text = `${message} ${describe(data)}`
        if (this.expectedError?.test(text) === true) return
        if (!isExpected(host(), text)) this.violation(`P9: ${host().name} logged: ${text}`)
      },
    }
  }

  #recordAssignment({ user, assignment }: AssignmentRow): void {
    const home = this.hosts.find(({ ids }) => ids.includes(assignment.home))?.name
    const name = `${user} ${assignment.epoch} ${home}`
    if (!this.#assignmentTimes.has(name)) this.#assignmentTimes.set(name, this.nowMs)
  }
}

/** Whether the logged error is the correct reaction to a fault that the simulation injected. */
function isExpected(host: Host, text: string): boolean {
  if (text.startsWith('Orders are waiting')) return true
  if (text.includes('did not respond (simulated)')) return true
  if (text.startsWith('a log entry fails its checksum')) return host.hasDamagedLog
  if (/the disk (of this node )?is full/.test(text)) return host.incarnation?.disk.wasFull === true
  return host.isRemoved && text.startsWith('this node was removed from the cluster')
}

function addCounters(sums: Map<CounterName, number>, incarnation: SimIncarnation): void {
  for (const [name, value] of incarnation.replica.parts.metrics.counters)
    sums.set(name, (sums.get(name) ?? 0) + value)
}

function describe(data: object): string {
  return JSON.stringify(data, (_key, value: unknown) =>
    value instanceof Error ? (value.stack ?? value.message) : value,
  )
}
