/** A cluster of Raft drivers in virtual time, on in-memory stores whose disks can fill up or fail. */

import type { CommandRequest } from '#node/core/log/commands.ts'
import { RaftDriver } from '#node/core/log/driver.ts'
import { productionLimits } from '#node/core/log/limits.ts'
import type { LogStore } from '#node/core/log/store.ts'
import type { Transport } from '#node/core/network/port.ts'
import type { LogEntry, RaftMessage } from '#node/core/raft/types.ts'
import { Applier } from '#node/core/state/applier.ts'
import { openStores, type Stores } from '#node/core/state/databases.ts'
import { createEvaluator, toRequest } from '#test/fixtures/log-entries.ts'
import { options, replace, setCluster } from '#test/fixtures/stores.ts'
import { seededRandom, type SeededRandom } from '#test/sim/machines/random.ts'
import { Scheduler } from '#test/sim/machines/scheduler.ts'
import type { Logger } from '#util/clock.ts'
import { Emitter } from '#util/emitter.ts'
import { SoukError, StorageError } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'
import { Metrics } from '#util/metrics.ts'
import type { NodeConfig } from '#util/node-config.ts'
import { BusyClock } from './busy-clock.ts'

const delayMs = 1
const nodeConfig = {
  heartbeatMs: 200,
  electionTimeoutMinMs: 600,
  electionTimeoutMaxMs: 1_000,
} as NodeConfig
const silent: Logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} }

/** `full`: writes fail for lack of space. `failing`: the next write gets an I/O error. */
type DiskState = 'fine' | 'full' | 'failing'

const writes = new Set(['persist', 'compact', 'resetTo', 'transaction', 'setReplicationMode'])

/** Returns a command that creates the product `id`. */
export function toCommand(id: string): CommandRequest {
  return toRequest(id, { kind: 'catalog.write', changes: [replace(id)], by: 'test' })
}

/** One Raft driver with its stores and injectable disk faults. */
export class DriverNode {
  readonly id: MemberId
  readonly raftDriver: RaftDriver
  readonly stores: Stores
  readonly metrics = new Metrics()
  readonly clock: BusyClock
  log: DiskState = 'fine'
  shop: DiskState = 'fine'
  isCut = false
  /** The duration of an fsync of `log.db`. */
  flushMs = 0
  failure: unknown = null
  /** The number of writes to `log.db` that failed on a full disk. */
  refusals = 0
  readonly sent: { to: MemberId; message: RaftMessage }[] = []
  readonly #cluster: DriverCluster

  constructor(cluster: DriverCluster, id: MemberId, voters: readonly MemberId[]) {
    this.#cluster = cluster
    this.id = id
    this.clock = new BusyClock(cluster.scheduler)
    const opened = openStores({ memory: {} }, options())
    setCluster(opened)
    opened.log.resetTo(0, 0, { voters: [...voters], learners: [] })
    opened.shop.setReplicationMode('log')
    this.stores = {
      log: this.#guard(opened.log, () => this.log),
      shop: this.#guard(opened.shop, () => this.shop),
      local: opened.local,
    }
    this.raftDriver = this.#createConsensus()
  }

  #createConsensus(): RaftDriver {
    const transport = {
      send: (to: MemberId, message: RaftMessage) => {
        this.sent.push({ to, message })
        this.#cluster.deliver(this, to, message)
      },
      flush: () => undefined,
    } as unknown as Transport
    return new RaftDriver({
      evaluator: createEvaluator(this.stores),
      applier: new Applier({ ...this.stores, logger: silent, metrics: this.metrics }),
      nodeConfig,
      limits: productionLimits,
      selfId: this.id,
      clock: this.clock,
      random: this.#cluster.random.fork(this.id),
      transport,
      stores: this.stores,
      logger: silent,
      metrics: this.metrics,
      oldestRead: () => null,
      hold: { mayLead: () => true, changed: new Emitter() },
      fatal: (error) => {
        this.failure = error
      },
    })
  }

  #guard<T extends object>(store: T, state: () => DiskState): T {
    return new Proxy(store, {
      get: (target, name) => {
        const value: unknown = Reflect.get(target, name, target)
        if (typeof value !== 'function') return value
        return (...values: unknown[]): unknown => {
          if (writes.has(String(name)) && state() !== 'fine') this.#refuse(state())
          if (name === 'flushed') return this.#flush()
          return (value as (...values: unknown[]) => unknown).apply(target, values)
        }
      },
    })
  }

  #flush(): Promise<void> {
    return new Promise(
      (resolve) => void this.#cluster.scheduler.after(this.flushMs, () => this.clock.onIo(resolve)),
    )
  }

  #refuse(state: DiskState): never {
    this.refusals += 1
    if (state === 'full')
      throw new SoukError('disk-full', 'the disk of this node is full', {}, { retryAfterSeconds: 5 })
    throw new StorageError('log.db', 'can’t be used (SQLITE_IOERR_FSYNC)')
  }

  get isPrimary(): boolean {
    return this.raftDriver.isPrimary() && this.raftDriver.raft.hasCommittedInTerm
  }

  entries(): readonly LogEntry[] {
    const log: LogStore = this.stores.log
    return log.entries(1, log.lastIndex(), Infinity)
  }

  /** Returns the ids of the commands in the persisted log, in order. */
  commands(): string[] {
    const found = this.entries().filter(({ kind }) => kind === 'command')
    return found.map(({ data }) => (JSON.parse(data) as { id: string }).id)
  }
}

/** A cluster of `DriverNode`s on a simulated network. */
export class DriverCluster {
  readonly scheduler = new Scheduler()
  readonly random: SeededRandom
  readonly nodes: DriverNode[]

  constructor(count: number, seed = 1) {
    this.random = seededRandom(seed)
    const ids = Array.from({ length: count }, (_, place) => `n${place + 1}` as MemberId)
    this.nodes = ids.map((id) => new DriverNode(this, id, ids))
    for (const { raftDriver } of this.nodes) raftDriver.start()
  }

  deliver(from: DriverNode, to: MemberId, message: RaftMessage): void {
    const target = this.nodes.find(({ id }) => id === to)
    if (target === undefined || from.isCut) return
    this.scheduler.after(delayMs, () => {
      if (!target.isCut && !from.isCut) target.clock.onIo(() => target.raftDriver.receive(from.id, message))
    })
  }

  primary(): DriverNode | null {
    return this.nodes.find((node) => node.isPrimary && !node.isCut) ?? null
  }

  /** Waits for a primary other than `not`. Throws on timeout. */
  async elected(limitMs = 5_000, not: DriverNode | null = null): Promise<DriverNode> {
    await this.until('there is a primary', () => this.primary() !== null && this.primary() !== not, limitMs)
    return this.primary() as DriverNode
  }

  async until(what: string, condition: () => boolean, limitMs = 5_000): Promise<void> {
    if (!(await this.scheduler.runUntil(condition, limitMs)))
      throw new Error(`not within ${limitMs} ms: ${what}`)
  }

  /** Proposes a command. Resolves with `INDEX TERM`, or with the error code. */
  async propose(node: DriverNode, id: string): Promise<string> {
    const outcome = node.raftDriver.propose(toCommand(id)).then(
      ({ index, term }) => `${index} ${term}`,
      (error: unknown) => (error instanceof SoukError ? error.code : String(error)),
    )
    return await this.scheduler.settle(outcome, 5_000)
  }
}
