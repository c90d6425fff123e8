/** One SQLite database: prepared statements, transactions, and the one place where SQLite's errors become ours. */
import { close, fdatasync, openSync } from 'node:fs'
import { promisify } from 'node:util'
import Database from 'better-sqlite3'
import { DamagedDatabase, Fault, InvariantError, StoreFailure, assert } from '../kit/faults.ts'
import { Checkpoints } from './checkpoints.ts'
import { DatabaseFiles } from './files.ts'
import { Wiper } from './wiper.ts'

const synchronize = promisify(fdatasync)

type Statement = Database.Statement<unknown[], unknown>
export type Value = string | number | Uint8Array | null

/** Statement texts are made from closed sets of filters and sorts; more than this would be a text built from input. */
const statementsMax = 1_000
/** Pages in the write-ahead log before a thread moves them into the file. */
const checkpointPages = 1_000
/** The number of pages is asked for after so many transactions. Asking takes as long as writing a few rows. */
const transactionsPerLook = 16
/** An operator has to make space first. */
const diskFullRetryAfterSeconds = 5

/** After these the file can't be trusted or used; SQLite itself would happily go on. */
const fatalCodes = /^SQLITE_(IOERR|CANTOPEN|READONLY|PERM|AUTH|NOLFS|PROTOCOL)/
const damageCodes = /^SQLITE_(CORRUPT|NOTADB)/

/** The statement breaks a rule of the tables. It does so at every node with these rows. */
const brokenRuleCodes = /^SQLITE_(CONSTRAINT|MISMATCH|TOOBIG|RANGE|ERROR)/

/**
 * SQLITE_FULL becomes Fault `disk-full`, I/O errors StoreFailure, damage DamagedDatabase, and broken rules InvariantError.
 * Anything else stays.
 */
export function translateError(file: string, error: unknown): unknown {
  const code = (error as { code?: unknown } | null)?.code
  if (typeof code !== 'string') return error
  if (code.startsWith('SQLITE_FULL') || code === 'ENOSPC' || code === 'EDQUOT')
    return new Fault(
      'disk-full',
      'the disk of this node is full',
      {},
      { retryAfterSeconds: diskFullRetryAfterSeconds, cause: error },
    )
  if (damageCodes.test(code)) return new DamagedDatabase(file, `damaged (${code})`, error)
  const isFileError = error instanceof Error && 'errno' in error && 'syscall' in error
  if (fatalCodes.test(code) || isFileError) return new StoreFailure(file, `can't be used (${code})`, error)
  if (brokenRuleCodes.test(code))
    return new InvariantError(`${file}: ${(error as Error).message} (${code})`, { cause: error })
  return error
}

/**
 * SQLite compiles a statement anew at each use when its planner has looked at a parameter, as in joins, ranges and limits. That
 * takes three times as long as to find a row. A plus hides the value from the planner, and changes nothing else.
 */
function plannedOnce(sql: string): string {
  return sql.replaceAll(/'[^']*'|\?/g, (found) => (found === '?' ? '+?' : found))
}

/** `isFlushed`: false when other files or nodes have what it writes. A power cut may then take it back. */
export type Durability = { readonly isFlushed?: boolean }

export class Connection {
  readonly file: string
  #database: Database.Database
  #statements = new Map<string, Statement>()
  #transaction: Database.Transaction<(work: () => unknown) => unknown>
  /** The write-ahead log, opened once more to be flushed. SQLite locks other files, so closing it releases no lock. */
  #writeAheadLog: number | null = null
  readonly #checkpoints: Checkpoints
  /** Null unless `watchFiles` was called. */
  #files: DatabaseFiles | null = null
  /** Why writes are refused; null while they are allowed. */
  #refusal: StoreFailure | null = null
  readonly #wiper: Wiper
  #transactions = 0
  readonly #resetListeners: (() => void)[] = []
  #failed: (failure: StoreFailure) => void = () => undefined

  constructor(file: string, database: Database.Database) {
    this.file = file
    this.#database = database
    this.#checkpoints = new Checkpoints(file)
    this.#wiper = new Wiper(file, this.#checkpoints)
    this.#transaction = database.transaction((work: () => unknown) => work())
  }

  get database(): Database.Database {
    return this.#database
  }

  /** Called when cached rows may be wrong: a transaction was rolled back, or another database took this one's place. */
  onReset(listener: () => void): void {
    this.#resetListeners.push(listener)
  }

  /** Called when the file can't be used or trusted any more, before the failure is thrown. So no caller can catch it and go on. */
  onFailure(listener: (failure: StoreFailure) => void): void {
    this.#failed = listener
  }

  /** From now on, every durable write verifies that a restart would find it. Only for a file in WAL mode. */
  watchFiles(): this {
    this.#files = this.#guard(() => new DatabaseFiles(this.file))
    return this
  }

  /** Returns what another program did to the files of this database, or null. Does not call the `onFailure` listener. */
  findFileFailure(): StoreFailure | null {
    return this.#files?.findFailure() ?? null
  }

  /** Makes all later writes and flushes throw `failure`. Reads go on. */
  refuseWrites(failure: StoreFailure): void {
    this.#refusal = failure
  }

  one<T>(sql: string, ...values: Value[]): T | undefined {
    return this.#guard(() => this.#statement(sql).get(...values) as T | undefined)
  }

  all<T>(sql: string, ...values: Value[]): T[] {
    return this.#guard(() => this.#statement(sql).all(...values) as T[])
  }

  /** The numbers in the only column. Rows as objects take five times as long. */
  numbers(sql: string, ...values: Value[]): number[] {
    return this.#guard(() => {
      const statement = this.#statement(sql).pluck()
      try {
        return statement.all(...values) as number[]
      } finally {
        // Others may ask with the same text.
        statement.pluck(false)
      }
    })
  }

  /** Returns the number of rows changed. */
  run(sql: string, ...values: Value[]): number {
    return this.#guard(() => {
      if (this.#refusal !== null) throw this.#refusal
      const { changes } = this.#statement(sql).run(...values)
      if (this.#database.inTransaction) return changes
      this.#verifyDurable()
      this.#wiper.noteCommit()
      return changes
    })
  }

  /** Rows written since this database was opened. */
  writtenRows(): number {
    return this.one<{ count: number }>('SELECT total_changes() AS count')?.count ?? 0
  }

  /**
   * Runs `work` in one transaction (a savepoint inside another one); an exception rolls all of it back. Transactions that are
   * not flushed get to the disk with the next one that is, or with `flush`. A power cut before that takes back the newest.
   */
  transaction<T>(work: () => T, { isFlushed = true }: Durability = {}): T {
    try {
      if (this.#refusal !== null) throw this.#refusal
      const result = (isFlushed ? this.#transaction.immediate(work) : this.#withoutFlush(work)) as T
      if (this.#database.memory || this.#database.inTransaction) return result
      if (isFlushed) this.#verifyDurable()
      this.#wiper.noteCommit()
      this.#checkpoint()
      return result
    } catch (error) {
      this.#reset()
      throw this.#translated(error)
    }
  }

  /** Puts everything on disk that was committed before. */
  flush(): void {
    this.#guard(() => {
      // SQLite flushes only a commit that writes a page. This one does, though the value stays the same.
      const version = Number(this.#database.pragma('user_version', { simple: true }))
      this.#database.exec(`PRAGMA user_version = ${version}`)
      this.#verifyDurable()
    })
  }

  /** Resolves once everything that was committed before is on disk. The event loop goes on meanwhile. */
  async flushed(): Promise<void> {
    if (this.#database.memory) return
    try {
      this.#writeAheadLog ??= openSync(`${this.file}-wal`, 'r')
      await synchronize(this.#writeAheadLog)
    } catch (error) {
      // Even for want of space: the system may have dropped what it could not write.
      const failure = new StoreFailure(this.file, "can't be flushed", error)
      this.#failed(failure)
      throw failure
    }
    this.#guard(() => this.#verifyDurable())
  }

  /** An fsync also succeeds for a file that has no name any more. */
  #verifyDurable(): void {
    const failure = this.#refusal ?? this.findFileFailure()
    if (failure !== null) throw failure
  }

  #checkpoint(): void {
    if (this.#checkpoints.hasFailed) throw new StoreFailure(this.file, "can't be written or flushed")
    this.#transactions += 1
    if (this.#transactions % transactionsPerLook !== 0 || !this.#checkpoints.isIdle) return
    const pages = this.one<{ log: number; checkpointed: number }>('PRAGMA wal_checkpoint(NOOP)')
    if (pages === undefined || pages.log - pages.checkpointed < checkpointPages) return
    // The thread opens the file by its path.
    this.#verifyDurable()
    this.#checkpoints.begin()
  }

  /**
   * Removes from the file and its write-ahead log all bytes of rows that were deleted before the call. It works in short steps,
   * and awaits `pause` before each. It waits while another connection reads.
   */
  async wipe(pause: () => Promise<void>): Promise<void> {
    if (this.#database.memory) return
    const step = (): boolean => {
      // The wiper opens the file by its path.
      this.#verifyDurable()
      return this.#wiper.step(this.#database)
    }
    try {
      do await pause()
      while (!this.#guard(step))
    } finally {
      this.#wiper.endPass()
    }
    await this.#wiper.flushed()
  }

  /** Waits, within this turn, until no thread has the file open. */
  endCheckpoint(): void {
    this.#checkpoints.wait()
  }

  /** Bytes in use, without what is free inside the file. */
  sizeBytes(): number {
    return this.#guard(() => {
      const pages = this.#pragma('page_count') - this.#pragma('freelist_count')
      return pages * this.#pragma('page_size')
    })
  }

  /** Puts another database in the place of the present one. The caller closes the present one. */
  replace(database: Database.Database): void {
    this.#closeLog()
    this.#statements = new Map()
    this.#database = database
    this.#transaction = database.transaction((work: () => unknown) => work())
    this.#reset()
  }

  /** The whole database as bytes: a crash image. Only between transactions. */
  serialize(): Buffer {
    assert(
      !this.#database.inTransaction,
      'an image in the middle of a transaction would hold what was never committed',
    )
    return this.#guard(() => this.#database.serialize())
  }

  close(): void {
    this.endCheckpoint()
    this.#closeLog()
    this.#statements = new Map()
    this.#guard(() => this.#database.close())
    this.#files?.close()
    this.#files = null
    this.#wiper.close()
  }

  #closeLog(): void {
    if (this.#writeAheadLog !== null) close(this.#writeAheadLog)
    this.#writeAheadLog = null
  }

  /** A prepared statement, because `database.pragma` prepares anew each time, and sizes are read after every batch. */
  #pragma(name: 'page_count' | 'freelist_count' | 'page_size'): number {
    const row = this.#statement(`PRAGMA ${name}`).get() as { [column: string]: number }
    return Number(row[name])
  }

  #statement(sql: string): Statement {
    const known = this.#statements.get(sql)
    if (known !== undefined) return known
    assert(this.#statements.size < statementsMax, 'statement texts come from closed sets')
    const statement = this.#database.prepare<unknown[], unknown>(plannedOnce(sql))
    this.#statements.set(sql, statement)
    return statement
  }

  #withoutFlush(work: () => unknown): unknown {
    this.#database.exec('PRAGMA synchronous = NORMAL')
    try {
      return this.#transaction.immediate(work)
    } finally {
      this.#database.exec('PRAGMA synchronous = FULL')
    }
  }

  #guard<T>(work: () => T): T {
    try {
      return work()
    } catch (error) {
      throw this.#translated(error)
    }
  }

  #translated(error: unknown): unknown {
    const translated = translateError(this.file, error)
    if (translated instanceof StoreFailure) this.#failed(translated)
    return translated
  }

  #reset(): void {
    for (const listener of this.#resetListeners) listener()
  }
}
