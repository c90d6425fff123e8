/**
 * Fault injection for storage: wraps the real in-memory stores with crashes and I/O errors around any write,
 * a full disk, and power cuts that drop unsynced writes.
 */

import { AssignmentTable, type AssignmentRow } from '#node/core/homes/assignments-table.ts'
import { VersionTable } from '#node/core/log/catalog-versions.ts'
import { logSchema } from '#node/core/log/schema.ts'
import { LogStore } from '#node/core/log/store.ts'
import type { LogEntry, HardState } from '#node/core/raft/types.ts'
import { Connection, type Durability } from '#node/core/sqlite/connection.ts'
import { Meta } from '#node/core/sqlite/meta.ts'
import { openMemory } from '#node/core/sqlite/open.ts'
import type { Stores } from '#node/core/state/databases.ts'
import type { SnapshotSink } from '#node/core/state/snapshots/sink.ts'
import type { ShopStores } from '#node/modules.ts'
import { application } from '#server/modules.ts'
import type { OpenedStores } from '#test/fixtures/stores.ts'
import type { Clock } from '#util/clock.ts'
import { Emitter } from '#util/emitter.ts'
import { SoukError, UnlinkedFileError, StorageError } from '#util/errors.ts'
import type { CatalogVersion, LogIndex } from '#util/ids.ts'
import { pause } from '#util/timing.ts'
import type { DiskPace, FlushTimes } from './flush-times.ts'

/** Thrown to unwind the code of a killed process. */
export class Killed extends Error {
  override readonly name = 'Killed'
  /** Makes it a failure of the storage, and not of the log entry that was being applied. */
  readonly code = 'SQLITE_INTERRUPT'
}

/** One write to the Raft log store. */
export type LogWrite = {
  hardState: HardState | null
  truncateFrom: number | null
  append: readonly LogEntry[]
}
export type StoreName = keyof Stores

/**
 * A fault just before or after a write: a process crash (`kill`), a power cut (`cut`), or an I/O error
 * (`fail`).
 */
export type WriteFault = { kind: 'kill' | 'cut' | 'fail'; after: boolean }

/** The events that a disk reports to its host. */
export type DiskHooks = {
  /** Kills the process. `dark` means that the machine also loses power. */
  killed: (options: { dark: boolean }) => void
  /** Reports an I/O error, on which the process exits, like `OpenOptions.onFailure` of the real stores. */
  failed: (failure: StorageError) => void
  /** A write failed because the disk is full. */
  refused: () => void
  /** A power cut undoes the write unless `isFlushed` is true or `logFlushed` follows. */
  logWritten: (write: LogWrite, isFlushed: boolean) => void
  logFlushed: () => void
  logReset: (index: number) => void
  logCut: () => void
  shopWritten: () => void
  snapshotInstalled: (kind: 'full' | 'catalog') => void
  sessionWritten: (row: AssignmentRow) => void
}

type DiskOptions = {
  /** How many catalog versions lagging members can pull. Production retains 2,000. */
  readonly catalogVersionsMax: number
  /** The process's clock, whose timers never fire after a kill. */
  readonly clock: Clock
  /** Null makes fsync instantaneous. */
  readonly flushTimes: FlushTimes | null
  /** Returns the time that a throttled volume adds to each fsync. */
  readonly throttleMs?: () => number
  /**
   * The durable state of stores whose unsynced writes from the previous process are still in the page cache.
   */
  readonly flushed: FlushedStores
}

/** A database as of its last fsync. */
type DurableImage = { readonly image: Buffer; readonly appliedIndex: LogIndex }

/** The durable state of each store that has unsynced writes. */
export type FlushedStores = ReadonlyMap<StoreName, DurableImage>

const schemas = {
  log: logSchema,
  shop: application.layout.schemas.shop,
  local: application.layout.schemas.local,
}

type Method = (...values: unknown[]) => unknown
type Statement = (sql: string, ...values: unknown[]) => never
/** Statements that never write. */
const reads = /^\s*(SELECT|PRAGMA)\b/i

/** The stores of one process, with fault injection on every write. */
export class FaultyDisk {
  readonly stores: ShopStores
  readonly #hooks: DiskHooks
  #frozen = false
  /** The nesting depth of writes. Only the outermost one commits. */
  #depth = 0
  /** The stores with writes that the hooks have not been notified of. */
  #dirty = new Set<StoreName>()
  /**
   * The store with a pending fault. It fires after the store method returns, because the checkers still read
   * the store.
   */
  #due: StoreName | null = null
  #writesLeft: number | null = null
  #fault: WriteFault = { kind: 'kill', after: false }
  #full: ReadonlySet<StoreName> = new Set()
  #onLoss: (() => void) | null = null
  #failingFlush: StoreName | null = null
  readonly #real: OpenedStores
  /** The durable state of each store that has unsynced writes. */
  readonly #flushed: Map<StoreName, DurableImage>
  readonly #options: DiskOptions
  /** Whether the disk was ever full during this process. */
  wasFull = false
  written = 0

  constructor(stores: OpenedStores, hooks: DiskHooks, options: DiskOptions) {
    this.#hooks = hooks
    this.#real = stores
    this.#options = options
    // A node fsyncs its log at startup.
    this.#flushed = new Map([...options.flushed].filter(([name]) => name !== 'log'))
    for (const name of ['log', 'shop', 'local'] as const) this.#intercept(name, stores.connections[name])
    this.stores = {
      log: this.#wrap('log', stores.log),
      shop: this.#wrap('shop', stores.shop),
      local: this.#wrap('local', stores.local),
    }
  }

  /**
   * Injects a fault at the `count`-th write from now: before it, or after it is stored but before the caller
   * returns.
   */
  failAtWrite(count: number, writeFault: WriteFault): void {
    this.#writesLeft = count
    this.#fault = writeFault
  }

  /**
   * Makes the next asynchronous fsync of a store fail. Its writes stay readable, and a power cut still undoes
   * them.
   */
  failFlush(store: StoreName): void {
    this.#failingFlush = store
  }

  /**
   * Simulates deleting the files. As in a real process, `notice` is called at the next fsync or within a
   * second.
   */
  deleteFiles(notice: () => void): void {
    this.#onLoss = notice
    this.#options.clock.timer(1_000, () => this.#onLoss?.())
  }

  /** Whether the files are deleted, so that the node is about to stop. */
  get hasLostFiles(): boolean {
    return this.#onLoss !== null
  }

  /** Cancels the pending write fault and file deletion. */
  clearFaults(): void {
    this.#onLoss = null
    this.#failingFlush = null
    this.#writesLeft = null
  }

  /** Makes writes to the named stores fail with `disk-full`. An empty list frees the space. */
  fill(names: readonly StoreName[]): void {
    this.#full = new Set(names)
    this.wasFull ||= names.length > 0
  }

  /** Sets how long the fsyncs take, apart from a throttle. */
  set pace(pace: DiskPace) {
    if (this.#options.flushTimes !== null) this.#options.flushTimes.pace = pace
  }

  get isFull(): boolean {
    return this.#full.size > 0
  }

  /** Makes all further writes throw {@link Killed}. */
  freeze(): void {
    this.#frozen = true
  }

  /** Drops unsynced writes and returns the surviving stores. Call `freeze` first. */
  losePower(): OpenedStores {
    const { connections } = this.#real
    for (const [name, { image }] of this.#flushed) {
      connections[name].database.close()
      connections[name].replace(openMemory(`${name}.db`, schemas[name], image))
    }
    this.#flushed.clear()
    return { ...this.#real, log: new LogStore(connections.log, null) }
  }

  get flushed(): FlushedStores {
    return this.#flushed
  }

  /** The applied index of `shop.db` that would survive a power cut. */
  get flushedIndex(): LogIndex {
    return this.#flushed.get('shop')?.appliedIndex ?? this.#real.shop.applied().index
  }

  /**
   * Wraps the methods of a store or table. A Proxy would be too slow for tens of thousands of calls per run.
   */
  #wrap<T extends object>(store: StoreName, real: T): T {
    const wrapped: { [name: string]: unknown } = {}
    for (const [name, value] of Object.entries(real))
      if (isTable(value)) wrapped[name] = this.#wrap(store, value)
      else
        Object.defineProperty(wrapped, name, {
          enumerable: true,
          get: (): unknown => Reflect.get(real, name),
          set: (next: unknown) => {
            Reflect.set(real, name, next)
          },
        })
    const prototype = Object.getPrototypeOf(real) as { readonly [name: string]: Method }
    for (const [name, kind] of listMembers(prototype))
      // This method only chooses between two others, and the checkers must learn which of them it calls.
      if (name === 'adoptSnapshot') wrapped[name] = prototype[name]!.bind(wrapped)
      else if (kind === 'method')
        wrapped[name] = this.#wrapMethod(store, real, name, prototype[name]!.bind(real))
      else Object.defineProperty(wrapped, name, { get: (): unknown => Reflect.get(real, name, real) })
    return wrapped as T
  }

  #wrapMethod(store: StoreName, real: object, name: string, method: Method): Method {
    if (name === 'receive')
      return (...values) => this.#sink(values[0] as 'full' | 'catalog', method(...values) as SnapshotSink)
    if (real instanceof VersionTable && name === 'after')
      return (after, sizeBytesMax) =>
        this.#isRetained(real, (after as CatalogVersion) + 1) ? method(after, sizeBytesMax) : null
    const isAssignment = real instanceof AssignmentTable && name === 'put'
    return (...values) => {
      const result = method(...values)
      if (isAssignment) this.#hooks.sessionWritten(values[0] as AssignmentRow)
      if (this.#dirty.size > 0) this.#afterMethod(store, name, values[0])
      return result
    }
  }

  /** Intercepts the connection, so that no store method can write without fault injection. */
  #intercept(name: StoreName, connection: Connection): void {
    const transaction = connection.transaction.bind(connection)
    const statement =
      (method: Statement): Statement =>
      (sql, ...values) =>
        this.#depth > 0 || reads.test(sql)
          ? method(sql, ...values)
          : this.#write(name, () => method(sql, ...values))
    connection.run = statement(connection.run.bind(connection) as Statement)
    connection.one = statement(connection.one.bind(connection) as Statement)
    connection.all = statement(connection.all.bind(connection) as Statement)
    const rolledBack = connection.rolledBack.bind(connection)
    // Nothing of it reaches the disk, so no fault can hit it.
    connection.rolledBack = (work) => {
      this.#depth += 1
      try {
        rolledBack(work)
      } finally {
        this.#depth -= 1
      }
    }
    const flush = connection.flush.bind(connection)
    connection.flush = () => {
      this.#write(name, flush)
      this.#markFlushed(name)
    }
    connection.flushed = async () => {
      const { clock, flushTimes } = this.#options
      if (flushTimes !== null) await pause(clock, flushTimes.nextMs())
      const throttleMs = this.#options.throttleMs?.() ?? 0
      if (throttleMs > 0) await pause(clock, throttleMs)
      this.#onLoss?.()
      if (this.#onLoss !== null) throw new UnlinkedFileError(`${name}.db`, 'was deleted (simulated)')
      if (this.#failingFlush === name) this.#fail(name)
      this.#markFlushed(name)
    }
    connection.transaction = <T>(work: () => T, durability?: Durability): T =>
      this.#write(name, () => transaction(work, durability), {
        ...durability,
        refuse: () =>
          transaction(() => {
            work()
            throw diskFull()
          }),
      })
  }

  /**
   * Whether production would still retain this catalog version. The simulated store keeps all, for the
   * checkers.
   */
  #isRetained(versions: VersionTable, version: number): boolean {
    const newest = versions.current().version
    const needed = versions.readers.oldest() ?? newest
    return version > newest - this.#options.catalogVersionsMax || version > needed
  }

  /**
   * Marks all writes as durable, including those made after the fsync began, which a real disk may also have
   * stored.
   */
  #markFlushed(store: StoreName): void {
    this.#flushed.delete(store)
    if (store === 'log') this.#hooks.logFlushed()
  }

  /** Wraps a snapshot sink so that its installation counts as one write for fault injection. */
  #sink(kind: 'full' | 'catalog', sink: SnapshotSink): SnapshotSink {
    return {
      write: (bytes) => sink.write(bytes),
      install: (swapped) => this.#install(kind, sink, swapped),
      abandon: () => sink.abandon(),
    }
  }

  /**
   * Runs one write with fault injection. `refuse` raises the equivalent of SQLITE_FULL, at once or at commit.
   */
  #write<T>(
    store: StoreName,
    work: () => T,
    { refuse = refuseAtOnce, isFlushed = true }: { refuse?: () => never } & Durability = {},
  ): T {
    if (this.#frozen) throw new Killed('this process was killed')
    const isOutermost = this.#depth === 0
    const isFaultDue = isOutermost && this.#countWrite()
    if (isFaultDue && !this.#fault.after) this.#injectFault(store)
    const isRefused = isOutermost && this.#full.has(store)
    if (isRefused) this.#hooks.refused()
    if (isOutermost && !isFlushed && !this.#flushed.has(store))
      this.#flushed.set(store, {
        image: this.#real.connections[store].serialize(),
        appliedIndex: this.#real.shop.applied().index,
      })
    const rowsBefore = isOutermost ? this.#real.connections[store].writtenRows() : 0
    this.#depth += 1
    let result: T
    try {
      result = isRefused ? refuse() : work()
    } finally {
      this.#depth -= 1
    }
    if (isOutermost) this.#dirty.add(store)
    // SQLite does not fsync a transaction that wrote nothing.
    if (isOutermost && isFlushed && this.#real.connections[store].writtenRows() > rowsBefore)
      this.#markFlushed(store)
    if (isFaultDue) this.#due = store
    return result
  }

  /**
   * An `after` fault lands between the database swap and the log reset, which crash recovery must then
   * repair.
   */
  async #install(kind: 'full' | 'catalog', sink: SnapshotSink, swapped?: () => void): Promise<void> {
    if (this.#frozen) throw new Killed('this process was killed')
    const isFaultDue = this.#countWrite()
    if (isFaultDue && !this.#fault.after) this.#injectFault('shop')
    if (this.#full.has('shop')) {
      this.#hooks.refused()
      throw diskFull()
    }
    await sink.install(() => {
      this.#markFlushed('shop')
      this.#hooks.snapshotInstalled(kind)
      this.#hooks.shopWritten()
      if (isFaultDue) this.#injectFault('shop')
      swapped?.()
    })
  }

  #countWrite(): boolean {
    this.written += 1
    if (this.#writesLeft === null) return false
    this.#writesLeft -= 1
    return this.#writesLeft <= 0
  }

  #injectFault(store: StoreName): never {
    this.#writesLeft = null
    if (this.#fault.kind !== 'fail') {
      this.#hooks.killed({ dark: this.#fault.kind === 'cut' })
      throw new Killed('this process was killed at a write')
    }
    return this.#fail(store)
  }

  #fail(store: StoreName): never {
    const failure = new StorageError(`${store}.db`, 'can’t be used (SQLITE_IOERR, simulated)')
    this.#hooks.failed(failure)
    throw failure
  }

  /** Runs after each store method: reports its writes to the hooks, then fires a pending fault. */
  #afterMethod(store: StoreName, name: string, argument: unknown): void {
    if (!this.#dirty.delete(store)) return
    if (name === 'persist') this.#hooks.logWritten(argument as LogWrite, !this.#flushed.has(store))
    else if (name === 'resetTo') this.#hooks.logReset(argument as number)
    else if (name === 'compact') this.#hooks.logCut()
    if (store === 'shop') this.#hooks.shopWritten()
    if (this.#due !== store || this.#depth > 0) return
    this.#due = null
    this.#injectFault(store)
  }
}

/** Distinguishes a store's tables from its other fields. */
function isTable(value: unknown): value is object {
  const isOther = value instanceof Connection || value instanceof Meta || value instanceof Emitter
  return typeof value === 'object' && value !== null && value.constructor !== Object && !isOther
}

/** It holds no functions, because tests replace methods of prototypes with spies. */
const membersByPrototype = new WeakMap<object, ReadonlyMap<string, 'method' | 'accessor'>>()

/** Returns the methods and accessors of a class and its superclasses. */
function listMembers(prototype: object): ReadonlyMap<string, 'method' | 'accessor'> {
  return membersByPrototype.getOrInsertComputed(prototype, () => {
    const members = new Map<string, 'method' | 'accessor'>()
    for (let level = prototype; level !== Object.prototype; level = Object.getPrototypeOf(level) as object)
      for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(level)))
        if (name !== 'constructor')
          members.getOrInsert(name, typeof value === 'function' ? 'method' : 'accessor')
    return members
  })
}

function refuseAtOnce(): never {
  throw diskFull()
}

function diskFull(): SoukError {
  return new SoukError('disk-full', 'the disk of this node is full', {}, { retryAfterSeconds: 5 })
}
