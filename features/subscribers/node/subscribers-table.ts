import type { z } from 'zod'
import type { AccountRows } from '#node/shop/accounts/accounts-table.ts'
import { PublishingTable } from '#node/shop/events/events-table.ts'
import type { Subscriber, SubscriberPage, subscriberQuerySchema, subscriberEventTypes } from './subscriber.ts'

type EventType = (typeof subscriberEventTypes)[number]

/** The `shop.db` tables that the commands of the mailing list use. */
export type SubscriberRows = Pick<AccountRows, 'erasures' | 'erasedAddresses' | 'timelines'> & {
  readonly subscribers: SubscriberTable
}

type Row = { number: number; json: string }

/** The `subscribers` table. `emailKey` comes from `toComparableEmail`. */
export class SubscriberTable extends PublishingTable<typeof subscriberEventTypes> {
  get(id: string): Subscriber | null {
    return this.connection.oneJson('SELECT json FROM subscribers WHERE id = ?', id)
  }

  find(emailKey: string): Subscriber | null {
    return this.connection.oneJson('SELECT json FROM subscribers WHERE email_key = ?', emailKey)
  }

  page({
    status,
    cursor = Number.MAX_SAFE_INTEGER,
    limit,
  }: z.infer<typeof subscriberQuerySchema>): SubscriberPage {
    const sql =
      'SELECT number, json FROM subscribers WHERE status = ? AND number < ? ORDER BY number DESC LIMIT ?'
    const rows = this.connection.all<Row>(sql, status, cursor, limit + 1)
    const items = rows.slice(0, limit).map(({ json }) => JSON.parse(json) as Subscriber)
    return { items, next: rows.length > limit ? rows[limit - 1]!.number : null }
  }

  countRequests(): number {
    return this.connection.number('SELECT count(*) FROM subscribers WHERE requested_at IS NOT NULL')
  }

  /** Returns the subscriber with the oldest unconfirmed request, or null. */
  getOldestRequest(): Subscriber | null {
    const sql = 'SELECT json FROM subscribers WHERE requested_at IS NOT NULL ORDER BY requested_at, number'
    return this.connection.oneJson(`${sql} LIMIT 1`)
  }

  /** Returns the subscribers with an unconfirmed request from before the instant `before`, oldest first. */
  listRequestedBefore(before: string, limit: number): Subscriber[] {
    const sql = 'SELECT json FROM subscribers WHERE requested_at < ? ORDER BY requested_at, number LIMIT ?'
    return this.connection.allJson(sql, before, limit)
  }

  insert(subscriber: Subscriber, emailKey: string, event: EventType): void {
    const { id, status, request } = subscriber
    const sql = 'INSERT INTO subscribers (id, email_key, status, requested_at, json) VALUES (?, ?, ?, ?, ?)'
    this.connection.run(sql, id, emailKey, status, request?.requestedAt ?? null, JSON.stringify(subscriber))
    this.appendEvent(event, id)
  }

  update(subscriber: Subscriber, event: EventType | null): void {
    const { id, status, request } = subscriber
    const sql = 'UPDATE subscribers SET status = ?, requested_at = ?, json = ? WHERE id = ?'
    this.connection.run(sql, status, request?.requestedAt ?? null, JSON.stringify(subscriber), id)
    if (event !== null) this.appendEvent(event, id)
  }

  /** Deletes a subscriber, if there is one with this id. */
  delete(id: string, event: EventType | null): void {
    if (event !== null && this.get(id) !== null) this.appendEvent(event, id)
    this.connection.run('DELETE FROM subscribers WHERE id = ?', id)
  }
}
