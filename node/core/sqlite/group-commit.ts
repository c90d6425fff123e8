import type { CancelTimer } from '#util/clock.ts'
import type { Environment } from '#util/environment.ts'
import { afterBurst } from '#util/timing.ts'
import { WaitMeter } from '#util/wait-meter.ts'
import type { Connection, Durability } from './connection.ts'
import { isDiskFull } from './disk-full.ts'

/**
 * How long a `writeLater` write waits for other writes to share its fsync. A longer wait would leave more
 * work to redo after a crash.
 */
const deferredWriteDelayMs = 25
/** The delay before deferred writes are retried, typically on a full disk. */
const retryDelayMs = 1_000
/** After waiting this long for one fsync, the disk counts as hung. */
const hungAfterMs = 5_000

type PendingWrite = { work: () => void; resolve: () => void; reject: (error: unknown) => void }

type Database = Pick<Connection, 'flushed' | 'pendingRestart'> & {
  transaction(work: () => void, durability: Durability): void
}

/**
 * Runs `work` in its own transaction, and resolves when that is durable. It runs at once, unless the
 * write-ahead log is being restarted.
 */
export async function writeDurably(database: Database, work: () => void): Promise<void> {
  const restart = database.pendingRestart()
  if (restart !== null) await restart
  database.transaction(work, { isFlushed: false })
  await database.flushed()
}

/** Batches the writes that arrive together, or during an fsync, into one transaction. */
export class GroupCommit {
  readonly #context: Pick<Environment, 'clock' | 'metrics'>
  readonly #local: Database
  readonly #onDiskFull: () => void
  #waiting: PendingWrite[] = []
  #later: Pick<PendingWrite, 'work' | 'resolve'>[] = []
  #cancelLater: CancelTimer | null = null
  /** Measures how long writes wait for an fsync or for a restart of the write-ahead log. */
  readonly waits: WaitMeter
  #failures = 0

  constructor(context: Pick<Environment, 'clock' | 'metrics'>, local: Database, onDiskFull: () => void) {
    this.#context = context
    this.#local = local
    this.waits = new WaitMeter(context.clock)
    this.#onDiskFull = onDiskFull
  }

  /**
   * The number of transactions that have failed. When it changes, a caller knows that one of its writes may
   * have been rolled back, and must not reuse that write's sequence number.
   */
  get failures(): number {
    return this.#failures
  }

  /** Whether the disk has not finished an fsync for seconds. */
  get isHung(): boolean {
    return this.waits.currentMs >= hungAfterMs
  }

  /** Runs the synchronous writes of `work` in the next transaction, and resolves once that is durable. */
  write(work: () => void): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ work, resolve, reject })
      if (this.#waiting.length === 1 && !this.waits.isWaiting) this.#flushSoon()
    })
  }

  /**
   * Defers a write that can be redone from the Raft log after a crash. It joins the next transaction, or
   * starts one after a short delay. It is retried until it succeeds, and always precedes later writes.
   */
  writeLater(work: () => void): Promise<void> {
    return new Promise((resolve) => {
      this.#later.push({ work, resolve })
      this.#flushAfter(deferredWriteDelayMs)
    })
  }

  #flushSoon(): void {
    afterBurst(this.#context.clock, () => this.#flush())
  }

  #flushAfter(delayMs: number): void {
    this.#cancelLater ??= this.#context.clock.timer(delayMs, () => {
      this.#cancelLater = null
      this.#flush()
    })
  }

  #flushAfterRestart(restart: Promise<void>): void {
    this.waits.begin()
    void restart.then(() => {
      this.waits.end()
      this.#flushSoon()
    })
  }

  #flush(): void {
    const batch = this.#waiting
    const later = this.#later
    if (this.waits.isWaiting || batch.length + later.length === 0) return
    const restart = this.#local.pendingRestart()
    if (restart !== null) return this.#flushAfterRestart(restart)
    this.#waiting = []
    this.#cancelLater?.()
    this.#cancelLater = null
    const { clock, metrics } = this.#context
    const startMs = clock.monotonicMs()
    try {
      const write = (): void => {
        for (const { work } of later) work()
        for (const { work } of batch) work()
      }
      this.#local.transaction(write, { isFlushed: false })
    } catch (error) {
      this.#fail(batch, error)
      if (later.length > 0) this.#flushAfter(retryDelayMs)
      return
    }
    this.#later = []
    this.waits.begin()
    this.#local.flushed().then(
      () => {
        this.waits.end()
        metrics.observe('local_flush_duration_seconds', clock.monotonicMs() - startMs)
        for (const { resolve } of later) resolve()
        for (const { resolve } of batch) resolve()
        if (this.#waiting.length > 0) this.#flushSoon()
        else if (this.#later.length > 0) this.#flushAfter(deferredWriteDelayMs)
      },
      // Reject the batch without retrying: the node treats a failed fsync as fatal.
      (error: unknown) => this.#fail(batch, error),
    )
  }

  #fail(batch: readonly PendingWrite[], error: unknown): void {
    this.#failures += 1
    if (isDiskFull(error)) this.#onDiskFull()
    for (const { reject } of batch) reject(error)
  }
}
