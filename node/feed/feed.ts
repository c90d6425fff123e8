/** Reads what happened, in order and once, at any voter. */
import { z } from 'zod'
import type { Context } from '../cluster/context.ts'
import { findFork } from '../cluster/timelines/timeline-rules.ts'
import type { CancelTimer } from '../kit/clock.ts'
import { Fault } from '../kit/faults.ts'
import { text } from '../kit/id-schemas.ts'
import type { CommandId, Handle, OrderId, UserId } from '../kit/ids.ts'
import { lowestLevel } from '../log/commands.ts'
import { instantText } from '../log/outcome.ts'
import { feedLevel } from './commands.ts'
import type { FeedRows } from './commands.ts'
import { asOf } from '../orders/decide.ts'
import { personalOf } from '../orders/order.ts'
import type { OrderRecord } from '../orders/order.ts'
import { isWanted, shopEventSchema } from './event.ts'
import type { FeedPage, FeedQuery, ShopEvent } from './event.ts'
import type { EventRow } from './events-table.ts'

/** Rows that one page looks at, whether or not they are wanted: a few milliseconds. */
const rowsMax = 2_000
/** After this much a page ends, so that it fits into a frame. */
const pageSizeBytesMax = 1024 * 1024
/** A node that doesn't apply the log looks so often. */
const lookEveryMs = 1_000

const querySchema = z.object({
  after: z.union([z.int().min(0), z.literal('latest')]).nullable(),
  types: z.array(text().max(60)).max(100),
  limit: z.int().min(1).max(rowsMax),
  isCurrent: z.boolean().optional(),
})
/** `problem`: faults of a voter are taken for its failures, and another one would be asked. */
const answerSchema = z.union([
  z.object({ events: z.array(shopEventSchema), next: z.int(), isEnd: z.boolean() }),
  z.object({
    problem: z.enum(['too-old', 'not-begun']),
    newest: z.int(),
    /** Present when the cursor is from another timeline, which nodes of 0.5 report as `too-old`. */
    fork: z.int().nullable().optional(),
  }),
])
type Question = z.infer<typeof querySchema>
type Answer = z.infer<typeof answerSchema>

declare module '../log/reads.ts' {
  interface VoterQueries {
    feed: Question
  }
}

export class ShopFeed {
  readonly #context: Context<{ readonly shop: FeedRows }>
  readonly #listeners = new Set<() => void>()
  #cancel: CancelTimer = () => undefined
  #isBeginning = false

  constructor(context: Context<{ readonly shop: FeedRows }>) {
    this.#context = context
    context.log.answer('feed', querySchema, (query) => this.#answer(query))
    context.consensus.applied.on(() => {
      this.#begin()
      this.#tell()
    })
  }

  /**
   * The events after a place, the oldest first and without a gap. Faults: `too-old` when the feed begins later,
   * `other-timeline` with `fork` when it never had the place, `conflict` while a member runs a release without a feed, `no-primary`.
   */
  async read({ isCurrent = true, ...query }: FeedQuery): Promise<FeedPage> {
    const asked = { ...query, types: [...query.types], isCurrent }
    const answer = await this.#context.log.query({ kind: 'feed', ...asked }, { current: isCurrent })
    const page = answerSchema.parse(answer)
    if (!('problem' in page)) return page as FeedPage
    const { problem, newest, fork } = page
    if (fork !== undefined) {
      const message = 'this event was lost in a restore or recovery, or is from another shop'
      throw new Fault('other-timeline', message, { newest, fork })
    }
    if (problem === 'too-old')
      throw new Fault('too-old', 'the feed no longer has all events since then', { newest })
    throw new Fault(
      'conflict',
      'the feed begins once every member runs Souk 0.4',
      {},
      { retryAfterSeconds: 1 },
    )
  }

  /** Calls the listener whenever there may be more, and at least each second. */
  follow(listener: () => void): () => void {
    if (this.#listeners.size === 0) this.#lookLater()
    this.#listeners.add(listener)
    return () => {
      this.#listeners.delete(listener)
      if (this.#listeners.size === 0) this.#cancel()
    }
  }

  #lookLater(): void {
    this.#cancel = this.#context.clock.timer(lookEveryMs, () => {
      this.#lookLater()
      this.#tell()
    })
  }

  #tell(): void {
    for (const listener of this.#listeners) listener()
  }

  /** The primary has the feed begin once every member can number events. Until that is done, each entry of the log reminds it. */
  #begin(): void {
    const { stores, log, members, logger } = this.#context
    if (this.#isBeginning || stores.shop.events.isBegun() || !log.isPrimary()) return
    if (members.list().length === 0 || lowestLevel(members.list()) < feedLevel) return
    this.#isBeginning = true
    log
      .run('feed.begin' as CommandId, { kind: 'feed.begin' })
      .catch((error: unknown) => logger.info({ reason: String(error) }, 'the feed could not begin yet'))
      .finally(() => {
        this.#isBeginning = false
      })
  }

  #answer({ after, types, limit, isCurrent }: Question): Answer {
    const { events: table, timelines } = this.#context.stores.shop
    const newest = table.newest()
    if (!table.isBegun()) return { problem: 'not-begun', newest }
    if (after === 'latest') return { events: [], next: newest, isEnd: true }
    const begin = after ?? table.oldest() - 1
    if (begin < table.oldest() - 1) return { problem: 'too-old', newest }
    const mayBeBehind = isCurrent !== true && begin > newest
    if (!mayBeBehind && !table.hasCursor(begin))
      return { problem: 'too-old', newest, fork: findFork(timelines.all(), begin) }
    const events: ShopEvent[] = []
    let next = begin
    let sizeBytes = 0
    for (const row of table.after(begin, rowsMax)) {
      if (events.length >= limit || sizeBytes >= pageSizeBytesMax) break
      next = row.number
      if (!isWanted(types, row.type)) continue
      const event = this.eventOf(row)
      sizeBytes += sizeOf(event)
      events.push(event)
    }
    return { events, next, isEnd: next >= newest }
  }

  /** Builds the event from a row of this voter and the current data. */
  eventOf({ number, at_ms: atMs, type, subject, statuses }: EventRow): ShopEvent {
    const { orders, accounts, products, timelines } = this.#context.stores.shop
    const event = { number, at: instantText(atMs), type, subject }
    if (type.startsWith('order.')) {
      const order = orders.get(subject as OrderId)
      return order === null ? event : { ...event, order: atThatTime(order, statuses ?? order.history.length) }
    }
    if (type.startsWith('account.')) {
      const account = accounts.get(subject as UserId)
      if (account === null) return event
      const { id, email, name, sessionsSince = 0 } = account
      const told = { ...event, account: name === undefined ? { id, email } : { id, email, name } }
      const isGood = type === 'account.password-forgotten' && statuses === sessionsSince
      return isGood ? { ...told, sessionsSince } : told
    }
    if (type === 'shop.restored') {
      const fork = timelines.all().find(({ firstEvent }) => firstEvent === number)?.forkEvent ?? 0
      return fork === 0 ? event : { ...event, fork }
    }
    const product = type.startsWith('product.') ? products.text(subject as Handle) : null
    return product === null ? event : { ...event, product }
  }
}

function atThatTime(order: OrderRecord, statuses: number): OrderRecord {
  return { ...asOf(order, statuses), ...personalOf(order) }
}

/** About; an order has lines with long titles, and a product long texts. */
function sizeOf({ order, product }: ShopEvent): number {
  const lines = order?.lines ?? []
  return 1_000 + (product?.length ?? 0) + lines.reduce((sum, { title }) => sum + title.length + 400, 0)
}
