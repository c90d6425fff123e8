import type { Database } from '#node/core/module.ts'
import { Table } from '#node/core/state/table.ts'
import type { DeferredEvent, DeferredRows } from './deferred.ts'
import type { Checkpoint, Progress } from './delivery.ts'

/**
 * The most leftover rows of `deferred_events` that one checkpoint deletes, which takes a few milliseconds.
 * Rows are left over when a reader is removed or starts a new run.
 */
const purgeBatchSize = 1_000

/** The last checkpoint of a channel. `revision` counts the checkpoints. */
type Saved = Pick<Checkpoint, 'revision' | 'writer'> & { readonly progress: readonly Progress[] }
const nothingSaved: Saved = { revision: 0, writer: '', progress: [] }

const select = 'SELECT number, subject, since_ms AS sinceMs, due_ms AS dueMs FROM deferred_events'

/**
 * Stores the progress of a channel's readers on voters: one small value in `meta`, and their rows of
 * `deferred_events`.
 */
export class ProgressTable extends Table {
  readonly #key: string

  constructor(database: Database, key: string) {
    super(database)
    this.#key = key
  }

  get(): Saved {
    return this.meta.get(this.#key, nothingSaved)
  }

  /**
   * Applies a checkpoint. Returns false, and changes nothing, if another checkpoint was applied since the
   * proposer read `revision`.
   */
  put({ revision, writer, readers }: Checkpoint): boolean {
    if (revision !== this.get().revision) return false
    const progress = readers.map((reader) => reader.progress)
    this.meta.set(this.#key, { revision: revision + 1, writer, progress })
    const connection = this.connection
    const insertSql = `INSERT OR REPLACE INTO deferred_events
      VALUES (?, ?, ifnull((SELECT subject FROM shop_events WHERE number = ?), ''), ?, ?)`
    for (const reader of readers) {
      const queue = this.#toQueue(reader.progress)
      for (const number of reader.removed)
        connection.run('DELETE FROM deferred_events WHERE queue = ? AND number = ?', queue, number)
      for (const [number, sinceMs, dueMs] of reader.deferred)
        connection.run(insertSql, queue, number, number, sinceMs, dueMs)
    }
    const ended = this.findEndedQueue()
    const purgeSql = `DELETE FROM deferred_events WHERE queue = ?
      AND number IN (SELECT number FROM deferred_events WHERE queue = ? ORDER BY number LIMIT ?)`
    if (ended !== null) connection.run(purgeSql, ended, ended, purgeBatchSize)
    return true
  }

  /**
   * Deletes the progress and the deferred events of all readers. It can take arbitrarily long, so call it
   * only while the node is stopped.
   */
  clear(): void {
    this.meta.set(this.#key, nothingSaved)
    const sql = 'DELETE FROM deferred_events WHERE queue > ? AND queue < ?'
    // Delete all queues of this channel with a range query. Their names start with the channel's key and a
    // space, and `!` is the next character after the space.
    this.connection.run(sql, `${this.#key} `, `${this.#key}!`)
  }

  /**
   * Returns the name of a queue of this channel that still has rows although its reader was removed or has
   * started a new run. Returns null if there is none.
   */
  findEndedQueue(): string | null {
    const current = new Set(this.get().progress.map((progress) => this.#toQueue(progress)))
    const sql = 'SELECT queue FROM deferred_events WHERE queue > ? ORDER BY queue LIMIT 1'
    let queue: string | null = `${this.#key} `
    do queue = this.connection.oneValue(sql, queue)
    while (queue !== null && current.has(queue))
    return queue?.startsWith(`${this.#key} `) ? queue : null
  }

  /** Returns the functions that read the stored deferred events of one reader's run. */
  deferredRows(run: Pick<Progress, 'name' | 'run'>): DeferredRows {
    const queue = this.#toQueue(run)
    const query =
      (sql: string) =>
      (value: string | number, limit: number): DeferredEvent[] =>
        this.connection.all(sql, queue, value, limit)
    return {
      after: query(`${select} WHERE queue = ? AND number > ? ORDER BY number LIMIT ?`),
      ofSubject: query(
        `${select} INDEXED BY deferred_by_subject WHERE queue = ? AND subject = ? ORDER BY number LIMIT ?`,
      ),
      scheduledAfter:
        query(`${select} INDEXED BY scheduled_by_number WHERE queue = ? AND due_ms IS NOT NULL AND number > ?
        ORDER BY number LIMIT ?`),
      due: query(`${select} WHERE queue = ? AND due_ms <= ? ORDER BY due_ms LIMIT ?`),
    }
  }

  #toQueue({ name, run }: Pick<Progress, 'name' | 'run'>): string {
    return `${this.#key} ${name} ${run}`
  }
}
