import type Database from 'better-sqlite3'
import { StorageError } from '#util/errors.ts'
import { Checkpointer } from './checkpoints.ts'
import { isDiskFull } from './disk-full.ts'
import { FileFlusher } from './file-flusher.ts'
import { readPragma } from './pragma.ts'

/**
 * When this many WAL pages are waiting to be copied into the database file, a checkpoint starts on the worker
 * thread. A smaller backlog may be copied on the event loop.
 */
const checkpointPages = 1_000
/**
 * When the WAL has this many pages (64 MiB), writes are paused briefly, so that it can be restarted from its
 * beginning.
 */
const restartPages = 16_000
/**
 * The WAL size is checked once per this many transactions, because a check costs as much as writing a few
 * rows.
 */
const transactionsPerCheck = 16

/**
 * The number of pages in the WAL, and how many of them are in the database file. Both are -1 if the WAL is
 * locked.
 */
type Pages = { readonly log: number; readonly checkpointed: number }

type WriteAheadLogOptions = {
  readonly file: string
  readonly database: Database.Database
  /** Throws if the path no longer refers to this database, or writes are refused. */
  readonly verify: () => void
  /** Translates an error, and reports it if it is fatal. */
  readonly translate: (error: unknown) => unknown
}

function withPragma<T>(database: Database.Database, name: string, value: number, work: () => T): T {
  const before = readPragma(database, name)
  database.pragma(`${name} = ${value}`)
  try {
    return work()
  } finally {
    database.pragma(`${name} = ${before}`)
  }
}

/** Checkpoints and truncates the WAL. Returns false, without waiting, if a reader blocks that. */
export function truncateWriteAheadLog(database: Database.Database): boolean {
  const truncate = () => database.pragma('wal_checkpoint(TRUNCATE)') as { busy: number }[]
  return withPragma(database, 'busy_timeout', 0, truncate)[0]?.busy === 0
}

/** Commits one page without changing it. */
export function rewriteFirstPage(database: Database.Database): void {
  database.exec(`PRAGMA user_version = ${readPragma(database, 'user_version')}`)
}

/**
 * Fsyncs, checkpoints and restarts the WAL of an open database, without waiting for an fsync on the event
 * loop. See "WAL restarts" in the README.
 */
export class WriteAheadLog {
  readonly #options: WriteAheadLogOptions
  readonly #checkpoints: Checkpointer
  #logFlusher: FileFlusher | null = null
  #databaseFlusher: FileFlusher | null = null
  #pagesStatement: Database.Statement<[], Pages> | null = null
  #transactions = 0
  /** The size of the WAL at the last check. */
  #sizePages = 0
  #isCheckDue = true
  /**
   * Whether the writer has called `pendingRestart` since the last write. That shows that the writer is
   * willing to wait for an asynchronous restart of the WAL, so `beforeWrite` need not run a blocking
   * checkpoint.
   */
  #isWriteAnnounced = false
  #restart: Promise<void> | null = null
  /** The file that must be fsynced before anything is written, because a restart has changed it. */
  #unflushed: FileFlusher | null = null
  #interruptions = 0

  constructor(options: WriteAheadLogOptions) {
    this.#options = options
    this.#checkpoints = new Checkpointer(options.file, () => this.#checkpointNow())
  }

  get isRestarting(): boolean {
    return this.#restart !== null
  }

  get #log(): FileFlusher {
    // Verify the files before opening the WAL by its path. If the WAL was deleted, that must be reported as a
    // lost file and not as a failure to open it, so that the node copies the still-open database to safety.
    if (this.#logFlusher === null) this.#options.verify()
    return (this.#logFlusher ??= new FileFlusher(this.#options.file, '-wal'))
  }

  async flushed(): Promise<void> {
    await this.#log.flushed()
  }

  /**
   * Begins a restart of the WAL if one is due. While a restart is in progress, returns a promise for its end,
   * which never rejects. Otherwise returns null.
   */
  pendingRestart(): Promise<void> | null {
    this.#isWriteAnnounced = true
    const { isIdle } = this.#checkpoints
    if (this.#restart !== null || (isIdle && !this.#isCheckDue)) return this.#restart
    this.#isCheckDue = !isIdle
    const { log, checkpointed } = this.#readPages()
    // Force a restart if the WAL is long and nearly all of it is checkpointed. SQLite restarts the WAL only
    // when a write finds every page checkpointed, and under constant writes that never happens.
    const isLong = isIdle && log >= restartPages && log - checkpointed < checkpointPages
    if (isLong || (log >= 0 && log === checkpointed)) void this.#beginRestart(log > checkpointed, null)
    return this.#restart
  }

  /**
   * Truncates the WAL, and runs `work` while the WAL is empty. If the database is busy, it returns without
   * running `work`, and the caller must try again.
   */
  async whileEmpty(work: () => void): Promise<void> {
    if (this.#restart !== null || !this.#checkpoints.isIdle) return
    const { log, checkpointed } = this.#readPages()
    if (log - checkpointed >= checkpointPages) this.#beginCheckpoint()
    else if (log >= 0) await this.#beginRestart(log > checkpointed, work)
  }

  /**
   * Call it before every transaction. It starts checkpoints to bound the size of the WAL. A long-running
   * reader can leave many pages waiting for a checkpoint. Such a large backlog is always copied by the worker
   * thread, and never on the event loop.
   */
  beforeWrite(): void {
    if (this.#checkpoints.hasFailed) throw new StorageError(this.#options.file, "can't be written or flushed")
    this.interruptRestart()
    const isAnnounced = this.#isWriteAnnounced
    this.#isWriteAnnounced = false
    this.#transactions += 1
    const isDue = this.#transactions % transactionsPerCheck === 0
    if (!(isDue || this.#sizePages >= restartPages) || !this.#checkpoints.isIdle) return
    const { log, checkpointed } = this.#readPages()
    this.#sizePages = log
    if (log - checkpointed >= checkpointPages) {
      if (isDue) this.#beginCheckpoint()
    } else if (log >= restartPages) {
      if (isAnnounced) this.#isCheckDue ||= isDue
      else this.#checkpointNow()
    }
  }

  /** Ends a restart in progress, so that it is safe to write. That may block for one fsync. */
  interruptRestart(): void {
    this.#interruptions += 1
    this.#unflushed?.flush()
    this.#unflushed = null
  }

  /** Blocks until no restart is in progress and the checkpoint thread has closed the file. */
  endCheckpoint(): void {
    this.interruptRestart()
    this.#checkpoints.wait()
  }

  /**
   * Releases the descriptors. Call it only after the database was closed, because it drops SQLite's file
   * locks.
   */
  close(): void {
    this.#logFlusher?.closeLater()
    this.#databaseFlusher?.close()
    this.#logFlusher = null
    this.#databaseFlusher = null
  }

  #readPages(): Pages {
    this.#pagesStatement ??= this.#options.database.prepare<[], Pages>('PRAGMA wal_checkpoint(NOOP)')
    return this.#pagesStatement.get() as Pages
  }

  #beginCheckpoint(): void {
    // First verify that the path still refers to this database, because the checkpoint thread opens the file
    // by its path.
    this.#options.verify()
    this.#checkpoints.begin()
    this.#isCheckDue = true
  }

  /**
   * Runs a checkpoint synchronously, with blocking fsyncs. It is used for a writer that does not wait for
   * `pendingRestart`, and when the checkpoint thread has failed.
   */
  #checkpointNow(): void {
    try {
      this.#options.database.pragma('wal_checkpoint(PASSIVE)')
    } catch (error) {
      // Ignore a full disk. The pages just stay in the WAL, and the caller's write may still fit.
      if (!isDiskFull(this.#options.translate(error))) throw error
    }
  }

  #beginRestart(hasBacklog: boolean, whileEmpty: (() => void) | null): Promise<void> {
    const restart = this.#runRestart(hasBacklog, whileEmpty).catch((error: unknown) => {
      // Ignore the error if the database was closed meanwhile. Closing completes the restart, and may have
      // closed the descriptor that a pending fsync was using.
      if (this.#options.database.open) throw this.#options.translate(error)
    })
    // The promise that writers wait for never rejects. `translate` has already reported a fatal error, and a
    // writer runs into a full disk by itself.
    const end = (): void => void (this.#restart = null)
    this.#restart = restart.then(end, end)
    return restart
  }

  /**
   * Restarts the WAL: checkpoints the remaining pages, then writes a new WAL header. It takes the same steps
   * in the same order as SQLite, but turns SQLite's blocking fsyncs off and awaits asynchronous ones instead.
   */
  async #runRestart(hasBacklog: boolean, whileEmpty: (() => void) | null): Promise<void> {
    const { database, file, verify } = this.#options
    const interruptions = this.#interruptions
    const mayContinue = (): boolean => {
      if (interruptions !== this.#interruptions) return false
      this.#unflushed = null
      verify()
      return true
    }
    verify()
    if (hasBacklog) {
      const databaseFlusher = (this.#databaseFlusher ??= new FileFlusher(file, ''))
      await this.#log.flushed()
      if (!mayContinue()) return
      const copy = () => database.pragma('wal_checkpoint(PASSIVE)') as [Pages]
      const [{ log, checkpointed }] = withPragma(database, 'synchronous', 0, copy)
      if (log < 0 || checkpointed < log) return
      this.#unflushed = databaseFlusher
      await databaseFlusher.flushed()
      if (!mayContinue()) return
    }
    this.#unflushed = this.#log
    withPragma(database, 'synchronous', 0, () => {
      if (whileEmpty !== null && truncateWriteAheadLog(database)) whileEmpty()
      // Until the new header is durable, change only the first frame, and don't shorten the file. Otherwise a
      // power failure could leave a prefix of the old WAL, which recovery would replay over newer pages.
      withPragma(database, 'journal_size_limit', -1, () => rewriteFirstPage(database))
    })
    await this.#log.flushed()
    mayContinue()
  }
}
