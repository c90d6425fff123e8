import type { Connection } from '../sqlite/connection.ts'
import type { Meta } from '../sqlite/meta.ts'
import type { EventType } from './event.ts'

/**
 * `statuses`: how many changes of status the order had then. With a forgotten password it is the account's `sessionsSince`, and null
 * with all else.
 */
export type EventRow = {
  readonly number: number
  readonly at_ms: number
  readonly type: string
  readonly subject: string
  readonly statuses: number | null
}

/** Table `shop_events`. Triggers write nearly all rows, beside those of the orders, accounts and products (shop-schema.ts). */
export class EventTable {
  readonly #connection: Connection
  readonly #meta: Meta

  constructor(connection: Connection, meta: Meta) {
    this.#connection = connection
    this.#meta = meta
  }

  /** From then on all voters number events alike. */
  isBegun(): boolean {
    return this.#meta.get('feed_begun', false)
  }

  /** Drops the earlier events, because they depend on when this voter got this release. */
  begin(number = 1, type: EventType = 'shop.opened'): void {
    this.#connection.run('DELETE FROM shop_events')
    this.#put(number, type)
    this.#meta.set('feed_begun', true)
  }

  /** Continues the feed with a `shop.restored` event that has this number. A feed that has not begun begins with it. */
  skipTo(number: number): void {
    if (this.isBegun()) this.#put(number, 'shop.restored')
    else this.begin(number, 'shop.restored')
  }

  /** Whether a reader can continue after this number: it is that of an event, or directly precedes one. */
  hasCursor(number: number): boolean {
    const sql = 'SELECT 1 FROM shop_events WHERE number IN (?, ?)'
    return this.#connection.one(sql, number, number + 1) !== undefined
  }

  #put(number: number, type: EventType): void {
    const sql = "INSERT INTO shop_events (number, at_ms, type, subject) VALUES (?, ?, ?, 'shop')"
    this.#connection.run(sql, number, this.#meta.get('log_time_ms', 0), type)
  }

  /** 0 when there is none. */
  newest(): number {
    return this.#number('max')
  }

  oldest(): number {
    return this.#number('min')
  }

  #number(which: 'min' | 'max'): number {
    const sql = `SELECT ${which}(number) AS number FROM shop_events`
    return this.#connection.one<{ number: number | null }>(sql)?.number ?? 0
  }

  after(number: number, limit: number): EventRow[] {
    const sql = 'SELECT * FROM shop_events WHERE number > ? ORDER BY number LIMIT ?'
    return this.#connection.all<EventRow>(sql, number, limit)
  }
}
