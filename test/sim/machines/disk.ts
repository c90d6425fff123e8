/**
 * A node's disk as the nemesis sees it: the real stores in memory, with a kill or a failure possible just before or just
 * after any write, space that runs out, power that goes, and a copy of the log's entries for the checkers. After a kill
 * nothing reaches the disk any more.
 */
import type { LogEntry, HardState } from '../../../node/raft/types.ts'
import { Fault, LostFile, StoreFailure } from '../../../node/kit/faults.ts'
import type { CatalogVersion, LogIndex } from '../../../node/kit/ids.ts'
import { VersionTable } from '../../../node/catalog/versions-table.ts'
import { RecordTable } from '../../../node/homes/records-table.ts'
import type { SessionRow } from '../../../node/homes/records-table.ts'
import type { SnapshotSink } from '../../../node/state/snapshots/sink.ts'
import { Signal } from '../../../node/kit/signal.ts'
import { pause } from '../../../node/kit/waits.ts'
import type { Clock } from '../../../node/kit/clock.ts'
import { Connection } from '../../../node/sqlite/connection.ts'
import type { Durability } from '../../../node/sqlite/connection.ts'
import { Meta } from '../../../node/sqlite/meta.ts'
import { openMemory } from '../../../node/sqlite/open.ts'
import type { OpenedStores, Stores } from '../../../node/state/databases.ts'
import { LogStore, logSchema } from '../../../node/log/store.ts'
import { localSchema } from '../../../node/state/local-schema.ts'
import { shopSchema } from '../../../node/state/shop-schema.ts'
import type { FlushTimes } from './flush-times.ts'

/** Stops the code of a killed process, which must not go on. */
export class Killed extends Error {
  override readonly name = 'Killed'
}

export type LogWrite = {
  hardState: HardState | null
  truncateFrom: number | null
  append: readonly LogEntry[]
}
export type StoreName = keyof Stores

/**
 * `kill`: the process is gone. `cut`: the whole machine has no power. `fail`: the disk answers with an I/O error, after which
 * it can't be trusted.
 */
export type Blow = { kind: 'kill' | 'cut' | 'fail'; after: boolean }

export type DiskHooks = {
  /** The process is dead from here on; `dark`: its machine, too. */
  killed: (options: { dark: boolean }) => void
  /** As `OpenOptions.onFailure` of the real stores: the process ends itself. */
  failed: (failure: StoreFailure) => void
  /** A write found no space. */
  refused: () => void
  /** Until it is flushed, a power cut takes it back. */
  logWritten: (write: LogWrite, isFlushed: boolean) => void
  logFlushed: () => void
  logReset: (index: number) => void
  logCut: () => void
  shopWritten: () => void
  snapshotInstalled: (kind: 'full' | 'catalog') => void
  sessionWritten: (row: SessionRow) => void
}

type DiskOptions = {
  /** A production disk keeps 2,000 versions of the catalog for those that lag (catalog/versions-table.ts). */
  readonly catalogVersionsMax: number
  /** Of the process: what it waits for never comes when it is killed. */
  readonly clock: Clock
  /** Null: flushes take no time. */
  readonly flushTimes: FlushTimes | null
  /** The unflushed writes of the previous process are still in the memory of the machine. */
  readonly flushed: FlushedStores
}

/** A database as a power cut leaves it. */
type Flushed = { readonly image: Buffer; readonly appliedIndex: LogIndex }

export type FlushedStores = ReadonlyMap<StoreName, Flushed>

const schemas = { log: logSchema, shop: shopSchema, local: localSchema }

type Method = (...values: unknown[]) => unknown
type Statement = (sql: string, ...values: unknown[]) => never
/** Anything else may write. */
const reads = /^\s*(SELECT|PRAGMA)\b/i

export class FaultyDisk {
  readonly stores: Stores
  readonly #hooks: DiskHooks
  #frozen = false
  /** Of a transaction that is open: what is written in it is on disk when it ends. */
  #depth = 0
  /** Written since the stores were told last. */
  #news = new Set<StoreName>()
  /** The blow falls when the store knows what is on its disk: checkers still ask it. */
  #due: StoreName | null = null
  #writesLeft: number | null = null
  #blow: Blow = { kind: 'kill', after: false }
  #full: ReadonlySet<StoreName> = new Set()
  #onLoss: (() => void) | null = null
  readonly #real: OpenedStores
  /** Each database as it was flushed last, unless all of it is. */
  readonly #flushed: Map<StoreName, Flushed>
  readonly #options: DiskOptions
  /** There was a time in this life without space. */
  wasFull = false
  written = 0

  constructor(stores: OpenedStores, hooks: DiskHooks, options: DiskOptions) {
    this.#hooks = hooks
    this.#real = stores
    this.#options = options
    // A life that begins has flushed its log.
    this.#flushed = new Map([...options.flushed].filter(([name]) => name !== 'log'))
    for (const name of ['log', 'shop', 'local'] as const) this.#intercept(name, stores.connections[name])
    this.stores = {
      log: this.#wrap('log', stores.log),
      shop: this.#wrap('shop', stores.shop),
      local: this.#wrap('local', stores.local),
    }
  }

  /** Strikes at the `count`-th write from now: before it happens, or when it is on disk and nobody was told. */
  strikeAtWrite(count: number, blow: Blow): void {
    this.#writesLeft = count
    this.#blow = blow
  }

  /** Deletes the files. `notice` is called at the next flush, which fails, or within a second, as in a real process. */
  deleteFiles(notice: () => void): void {
    this.#onLoss = notice
    this.#options.clock.timer(1_000, () => this.#onLoss?.())
  }

  spare(): void {
    this.#onLoss = null
    this.#writesLeft = null
  }

  /** From now on these files can't grow; none when there is space again. */
  fill(names: readonly StoreName[]): void {
    this.#full = new Set(names)
    this.wasFull ||= names.length > 0
  }

  /** Until it is told otherwise, each flush takes long. */
  set isSlow(isSlow: boolean) {
    if (this.#options.flushTimes !== null) this.#options.flushTimes.isSlow = isSlow
  }

  get isFull(): boolean {
    return this.#full.size > 0
  }

  /** The process is dead: whatever still runs of it changes nothing. */
  freeze(): void {
    this.#frozen = true
  }

  /** Only after `freeze`. Drops unflushed writes and returns the remaining stores. */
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

  /** The rows of `shop.db` survive a power cut as far as they come of the log through this index. */
  get flushedIndex(): LogIndex {
    return this.#flushed.get('shop')?.appliedIndex ?? this.#real.shop.applied().index
  }

  /** A store or one of its tables. Not a Proxy: these are called tens of thousands of times in each world. */
  #wrap<T extends object>(store: StoreName, real: T): T {
    const wrapped: { [name: string]: unknown } = {}
    for (const [name, value] of Object.entries(real))
      if (isTable(value)) wrapped[name] = this.#wrap(store, value)
      else
        Object.defineProperty(wrapped, name, {
          get: (): unknown => Reflect.get(real, name),
          set: (next: unknown) => {
            Reflect.set(real, name, next)
          },
        })
    for (const [name, { value }] of methodsOf(real))
      if (typeof value === 'function')
        wrapped[name] = this.#wrapped(store, real, name, value.bind(real) as Method)
      else Object.defineProperty(wrapped, name, { get: (): unknown => Reflect.get(real, name, real) })
    return wrapped as T
  }

  #wrapped(store: StoreName, real: object, name: string, method: Method): Method {
    if (name === 'receive')
      return (kind) => this.#sink(kind as 'full' | 'catalog', method(kind) as SnapshotSink)
    if (real instanceof VersionTable && name === 'after')
      return (after, sizeBytesMax) =>
        this.#isKept(real, (after as CatalogVersion) + 1) ? method(after, sizeBytesMax) : null
    return (...values) => {
      const result = method(...values)
      if (real instanceof RecordTable && name === 'put') this.#hooks.sessionWritten(values[0] as SessionRow)
      this.#notice(store, name, values)
      return result
    }
  }

  /** Every write of a node's databases passes here, whichever method of a store makes it. */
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
    const flush = connection.flush.bind(connection)
    connection.flush = () => {
      this.#write(name, flush)
      this.#isFlushed(name)
    }
    connection.flushed = async () => {
      const { clock, flushTimes } = this.#options
      if (flushTimes !== null) await pause(clock, flushTimes.nextMs())
      this.#onLoss?.()
      if (this.#onLoss !== null) throw new LostFile(`${name}.db`, 'was deleted (simulated)')
      this.#isFlushed(name)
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

  /** Whether the node still has this version by the rule of catalog/versions-table.ts; the checkers have all of them. */
  #isKept(versions: VersionTable, version: number): boolean {
    const newest = versions.current().version
    const needed = versions.oldestNeeded() ?? newest
    return version > newest - this.#options.catalogVersionsMax || version > needed
  }

  /** Counts all writes as flushed: those made after a flush began may be on disk as well. */
  #isFlushed(store: StoreName): void {
    this.#flushed.delete(store)
    if (store === 'log') this.#hooks.logFlushed()
  }

  /** A snapshot becomes this node's whole state in one write, which may be struck like any other. */
  #sink(kind: 'full' | 'catalog', sink: SnapshotSink): SnapshotSink {
    return {
      write: (bytes) => sink.write(bytes),
      install: (swapped) => this.#install(kind, sink, swapped),
      abandon: () => sink.abandon(),
    }
  }

  /** `refuse`: as SQLITE_FULL, at the end of a transaction, which is rolled back, or at once. */
  #write<T>(
    store: StoreName,
    work: () => T,
    { refuse = refuseAtOnce, isFlushed = true }: { refuse?: () => never } & Durability = {},
  ): T {
    if (this.#frozen) throw new Killed('this process was killed')
    const isOutermost = this.#depth === 0
    const strikes = isOutermost && this.#counts()
    if (strikes && !this.#blow.after) this.#strike(store)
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
    if (isOutermost) this.#news.add(store)
    // SQLite flushes nothing when nothing was written.
    if (isOutermost && isFlushed && this.#real.connections[store].writtenRows() > rowsBefore)
      this.#isFlushed(store)
    if (strikes) this.#due = store
    return result
  }

  /** `after` is between the swap and the log that begins anew behind it: start-up finds the two apart. */
  async #install(kind: 'full' | 'catalog', sink: SnapshotSink, swapped?: () => void): Promise<void> {
    if (this.#frozen) throw new Killed('this process was killed')
    const strikes = this.#counts()
    if (strikes && !this.#blow.after) this.#strike('shop')
    if (this.#full.has('shop')) {
      this.#hooks.refused()
      throw diskFull()
    }
    await sink.install(() => {
      this.#isFlushed('shop')
      this.#hooks.snapshotInstalled(kind)
      this.#hooks.shopWritten()
      if (strikes) this.#strike('shop')
      swapped?.()
    })
  }

  #counts(): boolean {
    this.written += 1
    if (this.#writesLeft === null) return false
    this.#writesLeft -= 1
    return this.#writesLeft <= 0
  }

  #strike(store: StoreName): never {
    this.#writesLeft = null
    if (this.#blow.kind !== 'fail') {
      this.#hooks.killed({ dark: this.#blow.kind === 'cut' })
      throw new Killed('this process was killed at a write')
    }
    const failure = new StoreFailure(`${store}.db`, 'can’t be used (SQLITE_IOERR, simulated)')
    this.#hooks.failed(failure)
    throw failure
  }

  /** A method of a store ended: tells the checkers what is on disk now, then the blow falls that was due. */
  #notice(store: StoreName, name: string, values: unknown[]): void {
    if (!this.#news.delete(store)) return
    if (name === 'persist') this.#hooks.logWritten(values[0] as LogWrite, !this.#flushed.has(store))
    else if (name === 'resetTo') this.#hooks.logReset(values[0] as number)
    else if (name === 'compact') this.#hooks.logCut()
    if (store === 'shop') this.#hooks.shopWritten()
    if (this.#due !== store || this.#depth > 0) return
    this.#due = null
    this.#strike(store)
  }
}

/** Tells a store's tables from its other fields. */
function isTable(value: unknown): value is object {
  const isOther = value instanceof Connection || value instanceof Meta || value instanceof Signal
  return typeof value === 'object' && value !== null && !isOther
}

/** Those of its class, then those of the classes that it extends. */
function* methodsOf(real: object): Iterable<[name: string, property: PropertyDescriptor]> {
  const seen = new Set(['constructor'])
  let level = Object.getPrototypeOf(real) as object
  for (; level !== Object.prototype; level = Object.getPrototypeOf(level) as object)
    for (const [name, property] of Object.entries(Object.getOwnPropertyDescriptors(level))) {
      if (!seen.has(name)) yield [name, property]
      seen.add(name)
    }
}

function refuseAtOnce(): never {
  throw diskFull()
}

function diskFull(): Fault {
  return new Fault('disk-full', 'the disk of this node is full', {}, { retryAfterSeconds: 5 })
}
