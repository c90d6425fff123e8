import type { Database, Events, StoredEvent } from '#node/core/module.ts'
import type { CoreRows } from '#node/core/state/rows.ts'
import { Table } from '#node/core/state/table.ts'
import { assert } from '#util/errors.ts'
import { countSkipped } from './timeline.ts'

/** How many events the feed retains: a month's worth at 60,000 a day. Each takes about 80 bytes. */
const eventsMax = 2_000_000

/** The `shop.db` tables available to the event feed. */
export type FeedRows = { readonly events: EventTable }

/** A row of `shop_events`. `atMs` is calendar time: the date that people see, as opposed to cluster time. */
export type EventRow = StoredEvent & { readonly atMs: number }

/**
 * Appends an event of one of `Types`. Only a command may call it, so that all voters assign the same numbers.
 */
export type AppendEvent<Types extends readonly string[]> = (
  type: Types[number],
  subject: string,
  subjectVersion?: number,
) => void

/** The base of a table whose changes append events of `Types`. */
export class PublishingTable<Types extends readonly string[]> extends Table {
  readonly appendEvent: AppendEvent<Types>

  constructor(database: Database, appendEvent: AppendEvent<Types>) {
    super(database)
    this.appendEvent = appendEvent
  }
}

const select =
  'SELECT number, at_ms AS atMs, type, subject, subject_version AS subjectVersion FROM shop_events'

/** The `shop_events` table. */
export class EventTable extends Table {
  readonly #rows: Pick<CoreRows, 'calendarMs' | 'timelines'>
  readonly #declared: ReadonlySet<string>
  /** How many events the running command has appended. Null until this process runs its first command. */
  #commandEventCount: number | null = null
  /** The oldest and the newest number after the running command's last event, which its next event needs. */
  #range: { readonly oldest: number; readonly newest: number } | null = null

  constructor(database: Database, rows: CoreRows, declarations: readonly Events[]) {
    super(database)
    this.#rows = rows
    this.#declared = new Set(declarations.flatMap(({ types }) => types))
    this.connection.onReset('shop_events', () => (this.#range = null))
    rows.members.created.on(() => {
      // Append `shop.opened` only for a brand-new shop. When a restore creates the cluster, its first event
      // is `shop.restored` instead.
      if (rows.timelines.current() === null) this.#insert(this.newest() + 1, 'shop.opened', 'shop')
    })
  }

  /**
   * Returns the function that appends events of these types.
   * @throws InvariantError if no module declares one of them.
   */
  createAppender<Types extends readonly string[]>(types: Types): AppendEvent<Types> {
    for (const type of types) assert(this.#declared.has(type), `no module declares the event type ${type}`)
    return (type, subject, subjectVersion) =>
      this.#insert((this.#range?.newest ?? this.newest()) + 1, type, subject, subjectVersion)
  }

  /**
   * Makes the event numbers jump ahead after a restore or recovery, by appending a `shop.restored` event with
   * this number.
   */
  skipTo(number: number): void {
    this.#insert(number, 'shop.restored', 'shop')
  }

  /** Marks the start of a command, so that `listBatch` can tell its events from those of other commands. */
  beginCommand(): void {
    this.#commandEventCount = 0
    this.#range = null
  }

  /** Inserts an event, and deletes the oldest one if the feed is full. */
  #insert(number: number, type: string, subject: string, subjectVersion = 0): void {
    const isLater = this.#commandEventCount !== null && this.#commandEventCount++ > 0
    const isContinuation = isLater ? 1 : null
    const sql = `INSERT INTO shop_events (number, at_ms, type, subject, subject_version, is_continuation)
      VALUES (?, ?, ?, ?, ?, ?)`
    this.connection.run(sql, number, this.#rows.calendarMs(), type, subject, subjectVersion, isContinuation)
    const oldest = this.#range?.oldest ?? this.oldest()
    const isFull = number - oldest - countSkipped(this.#rows.timelines.all(), oldest) >= eventsMax
    if (isFull) this.connection.run('DELETE FROM shop_events WHERE number = ?', oldest)
    this.#range = isFull || this.#commandEventCount === null ? null : { oldest, newest: number }
  }

  /**
   * Returns true if `number` is a valid cursor: an event's number, or the number directly before an event.
   */
  hasCursor(number: number): boolean {
    return this.connection.exists('SELECT 1 FROM shop_events WHERE number IN (?, ?)', number, number + 1)
  }

  /** Returns the number of the newest event, or 0 if there is none. */
  newest(): number {
    return this.connection.number('SELECT max(number) FROM shop_events')
  }

  /** Returns the number of the oldest event, or 0 if there is none. */
  oldest(): number {
    return this.connection.number('SELECT min(number) FROM shop_events')
  }

  /**
   * Returns the events about orders and invoices that were appended by the same command as the event
   * `number`, oldest first. Every event of a command but the first has `is_continuation` set. Events from
   * before feature level 2 never have it, so each of those stands alone.
   */
  listBatch(number: number): Pick<EventRow, 'number' | 'type'>[] {
    const sql = `SELECT number, type FROM shop_events
      WHERE number >= (SELECT max(number) FROM shop_events WHERE number <= ? AND is_continuation IS NULL)
        AND number < (SELECT ifnull(min(number), 1e18) FROM shop_events
          WHERE number > ? AND is_continuation IS NULL)
        AND (type GLOB 'order.*' OR type GLOB 'invoice.*')
      ORDER BY number`
    return this.connection.all(sql, number, number)
  }

  /** Returns the events before a number, newest first. */
  before(number: number, limit: number): EventRow[] {
    return this.connection.all(`${select} WHERE number < ? ORDER BY number DESC LIMIT ?`, number, limit)
  }

  after(number: number, limit: number): EventRow[] {
    return this.connection.all(`${select} WHERE number > ? ORDER BY number LIMIT ?`, number, limit)
  }
}
