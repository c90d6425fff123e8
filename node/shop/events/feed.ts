import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import { query, type Events } from '#node/core/module.ts'
import type { CancelTimer } from '#util/clock.ts'
import { SoukError, assert } from '#util/errors.ts'
import { text } from '#util/id-schemas.ts'
import { withValues } from '#util/message.ts'
import { feedEventSchema, matchesTypeFilter, type FeedEvent, type FeedPage, type FeedQuery } from './event.ts'
import type { EventRow, FeedRows } from './events-table.ts'
import { findFork } from './timeline.ts'

/**
 * Maximum event rows scanned for one feed page (a few milliseconds), including those that the type filter
 * skips.
 */
const rowsMax = 2_000
/**
 * A feed page ends once its events reach this size. The page then fits in one network frame, and can be read
 * and serialized without yielding to the event loop.
 */
const pageSizeBytesMax = 256 * 1024
/**
 * How often feed subscribers are woken to check for events, since a non-voter is not notified of new ones.
 */
const pollIntervalMs = 1_000

const requestSchema = z.object({
  after: z.union([z.int().min(0), z.literal('latest')]).nullable(),
  types: z.array(text().max(60)).max(100),
  limit: z.int().min(1).max(rowsMax),
  isLinearizable: z.boolean(),
})
/**
 * Cursor errors are returned as `problem`, because a thrown error would make the caller retry on another
 * voter.
 */
const problemSchema = z.object({
  problem: z.enum(['empty', 'too-old', 'other-timeline']),
  newest: z.int(),
  /**
   * For `other-timeline` (the cursor's event was lost in a restore): the number of the last event that
   * survived the restore, or null if unknown.
   */
  fork: z.int().nullable().optional(),
})

function createEventSchema(declarations: readonly Events[]): z.ZodType<FeedEvent> {
  let schema = feedEventSchema
  for (const [name, field] of declarations.flatMap(({ payload }) => Object.entries(payload))) {
    assert(!(name in schema.shape), `the event field ${name} is declared twice`)
    schema = schema.extend<Record<never, never>>({ [name]: z.optional(field) })
  }
  return schema
}

function defineFeedQuery(event: z.ZodType<FeedEvent>) {
  const page = z.object({ events: z.array(event), next: z.int(), isEnd: z.boolean() })
  return query('event-feed', { level: 1, request: requestSchema, response: z.union([page, problemSchema]) })
}

function toBareEvent({ number, atMs, type, subject }: EventRow): FeedEvent {
  return { number, at: formatInstant(atMs), type, subject }
}

/** Serves the shop's events in a total order, without gaps or duplicates, from any voter. */
export class EventFeed {
  /** The schema of an event with the fields of all modules. */
  readonly eventSchema: z.ZodType<FeedEvent>
  readonly #context: Core<FeedRows>
  readonly #query: ReturnType<typeof defineFeedQuery>
  readonly #listeners = new Set<() => void>()
  #cancel: CancelTimer = () => undefined

  constructor(context: Core<FeedRows>) {
    this.#context = context
    this.eventSchema = createEventSchema(context.stores.shop.application.events)
    this.#query = defineFeedQuery(this.eventSchema)
    context.log.handleQuery(this.#query, (request) => this.#readLocal(request))
    context.raftDriver.applied.on(() => this.#notify())
  }

  /**
   * Returns the events after a cursor, oldest first.
   * @throws SoukError `too-old` if the cursor has expired, `other-timeline` (with `fork`) if it was lost in a
   * restore, `conflict` until the cluster is created, or `no-primary`.
   */
  async read({ isLinearizable = true, ...selection }: FeedQuery): Promise<FeedPage> {
    const request = { ...selection, types: [...selection.types], isLinearizable }
    const page = await this.#context.log.query(this.#query, request, { isLinearizable })
    if (!('problem' in page)) return page
    const { problem, newest, fork } = page
    if (problem === 'other-timeline') {
      const message =
        typeof fork === 'number'
          ? 'this event was lost in a restore or recovery'
          : withValues('this shop has no event with this ID; its newest event is {newest}', { newest })
      throw new SoukError('other-timeline', message, { newest, fork })
    }
    if (problem === 'empty')
      throw new SoukError('conflict', 'the feed has not started yet', {}, { retryAfterSeconds: 1 })
    const message = 'the cursor has expired: the feed no longer retains all later events'
    throw new SoukError('too-old', message, { newest })
  }

  /**
   * Calls `listener` when there may be new events, and at least once per second. Returns the unsubscribe
   * function.
   */
  follow(listener: () => void): () => void {
    if (this.#listeners.size === 0) this.#schedulePoll()
    this.#listeners.add(listener)
    return () => {
      this.#listeners.delete(listener)
      if (this.#listeners.size === 0) this.#cancel()
    }
  }

  #schedulePoll(): void {
    this.#cancel = this.#context.clock.timer(pollIntervalMs, () => {
      this.#schedulePoll()
      this.#notify()
    })
  }

  #notify(): void {
    for (const listener of this.#listeners) listener()
  }

  #readLocal({
    after,
    types,
    limit,
    isLinearizable,
  }: z.infer<typeof requestSchema>): FeedPage | z.infer<typeof problemSchema> {
    const { events: table, timelines } = this.#context.shop
    const newest = table.newest()
    if (newest === 0) return { problem: 'empty', newest }
    if (after === 'latest') return { events: [], next: newest, isEnd: true }
    const cursor = after ?? table.oldest() - 1
    if (cursor < table.oldest() - 1) return { problem: 'too-old', newest }
    const mayBeBehind = !isLinearizable && cursor > newest
    if (!mayBeBehind && !table.hasCursor(cursor))
      return { problem: 'other-timeline', newest, fork: findFork(timelines.all(), cursor) }
    const events: FeedEvent[] = []
    let next = cursor
    let sizeBytes = 0
    for (const row of table.after(cursor, rowsMax)) {
      if (events.length >= limit || sizeBytes >= pageSizeBytesMax) break
      next = row.number
      if (!matchesTypeFilter(types, row.type)) continue
      // Send an event that fails without its data. A client's cursor could otherwise never pass the event.
      const event = this.toEvent(row) ?? toBareEvent(row)
      sizeBytes += Buffer.byteLength(JSON.stringify(event))
      events.push(event)
    }
    return { events, next, isEnd: next >= newest }
  }

  /**
   * Builds an event from its row and the current state of its subject. Returns undefined if that fails, and
   * reports the event.
   */
  toEvent(row: EventRow): FeedEvent | undefined {
    return this.#context.failedItems.attempt(`event ${row.number}`, () => this.#load(row))
  }

  #load(row: EventRow): FeedEvent {
    const { shop } = this.#context.stores
    const { number, type } = row
    const fields = shop.application.events
      .filter(({ types }) => types.includes(type))
      .flatMap(({ load }) => Object.entries(load(shop, row)))
      .filter(([, value]) => value !== null && value !== undefined)
    const batch = matchesTypeFilter(['order', 'invoice'], type) ? shop.events.listBatch(number) : []
    if (batch.length > 1) fields.push(['batch', batch])
    return { ...toBareEvent(row), ...Object.fromEntries(fields) }
  }
}
