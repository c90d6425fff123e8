import type { Homes } from '../homes/homes.ts'
import {
  openOrdersSchema,
  paymentLevel,
  orderPaymentSchema,
  orderStatusSchema,
  orderRecordSchema,
  orderSummarySchema,
} from './order.ts'
import { orderIdSchema, userIdSchema, withoutAbsent, text } from '../kit/id-schemas.ts'
import { z } from 'zod'
import type { OrderRecord, OrderFound, OrderPage, OrderPageQuery, OrderSummary } from './order.ts'
import { lowestLevel } from '../log/commands.ts'
import type { VoterQuery } from '../log/reads.ts'
import type { OrderContext } from './context.ts'
import { Fault, isFault } from '../kit/faults.ts'
import type { MemberId, OrderId, UserId } from '../kit/ids.ts'
import { earlierQuery } from './earlier-rules.ts'
import { ordersExaminedMax, pageSizeBytesMax } from './order-pages.ts'
import { nextTurn } from '../kit/waits.ts'
import { pendingOrder } from './freezing.ts'
import type { OrderIntent } from '../../crdt/cart.ts'

/** After this long the newest known copy will do instead of a current read. */
const currentTimeoutMs = 2_000
const knownTimeoutMs = 1_000
/** A member that does not answer in this time must not hold up a list. */
const pendingTimeoutMs = 700
/** Undecided orders of one user that a list shows. */
const pendingOrdersMax = 100
/** The most orders that are examined for one page: with a text search, and with other filters. */
const searchedOrdersMax = 5_000
const filteredOrdersMax = 1_000_000

type DecidedPage = Omit<OrderPage, 'stale'>

const pageQuerySchema = z.object({
  user: userIdSchema.optional(),
  status: orderStatusSchema.optional(),
  payment: orderPaymentSchema.optional(),
  open: openOrdersSchema.optional(),
  number: text().max(40).optional(),
  q: text().max(200).optional(),
  from: text().max(40).optional(),
  to: text().max(40).optional(),
  oldest: z.literal(true).optional(),
  limit: z.int().min(1).max(200),
  cursor: text().max(500).optional(),
})

declare module '../log/reads.ts' {
  interface VoterQueries {
    order: { order: OrderId; user?: UserId | undefined }
    orders: z.infer<typeof pageQuerySchema>
    'order-summary': { from: string }
  }
}

const orderPageSchema = z.object({ items: z.array(orderRecordSchema), next: text().nullable() })

/** Reads decided orders at a voter, and undecided ones at the members of the user's set. */
export class OrderReads {
  readonly #context: OrderContext
  readonly #homes: Pick<Homes, 'record' | 'serverSet'>
  /** Undecided intents of a user that this node knows, one per order. */
  readonly #undecided: (user: UserId) => OrderIntent[]

  constructor(
    context: OrderContext,
    homes: Pick<Homes, 'record' | 'serverSet'>,
    undecided: (user: UserId) => OrderIntent[],
  ) {
    this.#context = context
    this.#homes = homes
    this.#undecided = undecided
    const orderQuery = z.object({ order: orderIdSchema, user: userIdSchema.optional() })
    context.log.answer('order', orderQuery, ({ order, user }) => this.#orderHere(order, user))
    context.log.answer('orders', pageQuerySchema, (query) => this.listLocal(withoutAbsent(query)))
    context.log.answer('order-summary', z.object({ from: text().max(40) }), ({ from }) =>
      context.stores.shop.orders.summary(from),
    )
    context.peers.answer({
      'pending-orders': async (_from, { user }) => ({ orders: this.pendingHere(user) }),
    })
  }

  /** The decided order, confirmed by a majority; null when there is no decision. Faults: `no-primary`, `overloaded`. */
  async decided(id: OrderId): Promise<OrderRecord | null> {
    return parseOrder(
      await this.#context.log.query({ kind: 'order', order: id }, { timeoutMs: currentTimeoutMs }),
    )
  }

  /** The order, undecided ones too when the user is named; null when nobody knows it. */
  async find(id: OrderId, user?: UserId): Promise<OrderFound | null> {
    const query = { kind: 'order', order: id, user } as const
    const decided = await this.#settled(this.#read(query, () => this.#orderHere(id, user)))
    if ('value' in decided) {
      const order = parseOrder(decided.value)
      if (order !== null) return { order, stale: decided.stale }
    }
    const pending = user === undefined ? [] : await this.pending(user)
    const found = pending.find((order) => order.id === id)
    // Without a majority it may have been decided meanwhile.
    if (found !== undefined) return { order: found, stale: 'fault' in decided }
    if ('fault' in decided) throw decided.fault
    return null
  }

  async list(asked: OrderPageQuery): Promise<OrderPage> {
    const knowPayments = lowestLevel(this.#context.stores.shop.members.all()) >= paymentLevel
    const query = knowPayments ? asked : earlierQuery(asked)
    if (query === null) return { items: [], next: null, stale: false }
    const { user, status, payment, open: which, limit, cursor, number, q, from, to } = query
    const isPlain = [payment, which, cursor, number, q, from, to].every((given) => given === undefined)
    const wantsPending = isPlain && user !== undefined && (status === undefined || status === 'pending')
    const pending = wantsPending ? await this.pending(user) : []
    // The log holds decided orders only.
    if (status === 'pending') {
      const { orders, stale } = await this.#stillPending(pending)
      return { items: orders.slice(0, limit), next: null, stale }
    }
    const decided = await this.#settled(this.#readPage(query))
    if ('fault' in decided) {
      if (pending.length === 0) throw decided.fault
      return { items: pending.slice(0, limit), next: null, stale: true }
    }
    const page = decided.value
    const isOnPage = new Set(page.items.map(({ id }) => id))
    const others = pending.filter(({ id }) => !isOnPage.has(id))
    // An order may have been decided since the home was asked, and its place may be on a later page.
    const open = page.next === null ? others : (await this.#stillPending(others)).orders
    return { items: [...open, ...page.items], next: page.next, stale: decided.stale }
  }

  /** Fills a page from several reads. Each examines a bounded number of orders, in its own turn of the event loop. */
  async #readPage(query: OrderPageQuery): Promise<{ value: DecidedPage; stale: boolean }> {
    const readsMax = (query.q === undefined ? filteredOrdersMax : searchedOrdersMax) / ordersExaminedMax
    const items: OrderRecord[] = []
    let sizeBytes = 0
    for (let rest = query, reads = 1; ; reads += 1) {
      const read = await this.#read({ kind: 'orders', ...rest }, () => this.listLocal(rest))
      const { items: found, next } = orderPageSchema.parse(read.value) as DecidedPage
      items.push(...found)
      const page = { value: { items, next }, stale: read.stale }
      if (next === null || items.length >= query.limit || reads >= readsMax) return page
      sizeBytes += Buffer.byteLength(JSON.stringify(found))
      // Without a majority each read first waits for its timeout.
      if (sizeBytes > pageSizeBytesMax || read.stale) return page
      rest = { ...query, cursor: next, limit: query.limit - items.length }
      await nextTurn(this.#context.clock)
    }
  }

  /** As the voter that is asked knows it, which may be a moment behind. */
  async summary(from: string): Promise<OrderSummary> {
    const asked = { kind: 'order-summary', from } as const
    const options = { current: false, timeoutMs: currentTimeoutMs }
    return orderSummarySchema.parse(await this.#context.log.query(asked, options))
  }

  listLocal(query: OrderPageQuery): { items: OrderRecord[]; next: string | null } {
    const { items, next } = this.#context.stores.shop.orders.page(query)
    return { items: items.map((order) => this.#asOwned(order, query.user)), next }
  }

  #orderHere(id: OrderId, user: UserId | undefined): OrderRecord | null {
    const order = this.#context.stores.shop.orders.get(id)
    return order === null ? null : this.#asOwned(order, user)
  }

  /** An account sees the orders that it placed as a guest as its own. */
  #asOwned(order: OrderRecord, user: UserId | undefined): OrderRecord {
    if (user === undefined || order.user === user) return order
    return this.#context.stores.shop.belongings.ownerOf(order.user) === user ? { ...order, user } : order
  }

  /** A current read, else the newest copy of any voter, else this node's own rows if it applies the log. */
  async #read(query: VoterQuery, own: () => unknown): Promise<{ value: unknown; stale: boolean }> {
    const { log, logger } = this.#context
    try {
      return { value: await log.query(query, { timeoutMs: currentTimeoutMs }), stale: false }
    } catch (error) {
      if (!isFault(error)) throw error
      if (error.code !== 'no-primary') throw error
      logger.debug({ query: query.kind }, 'no majority confirmed a read; the newest known copy is read')
      const known = await this.#known(query, own, error)
      // An old copy can't prove that there is no such order.
      if (known === null) throw error
      return { value: known, stale: true }
    }
  }

  async #known(query: VoterQuery, own: () => unknown, unconfirmed: Fault): Promise<unknown> {
    const { log, stores } = this.#context
    try {
      return await log.query(query, { current: false, timeoutMs: knownTimeoutMs })
    } catch (error) {
      if (!isFault(error)) throw error
      if (stores.shop.feed() !== 'log') throw unconfirmed
      return own()
    }
  }

  async #settled<T>(work: Promise<T>): Promise<T | { fault: Fault }> {
    try {
      return await work
    } catch (error) {
      if (!isFault(error) || error.code !== 'no-primary') throw error
      return { fault: error }
    }
  }

  /** Keeps those that the log has not decided. Stale when it could not be asked about one of them. */
  async #stillPending(orders: readonly OrderRecord[]): Promise<{ orders: OrderRecord[]; stale: boolean }> {
    const looked = await Promise.all(
      orders.map(async (order) => {
        const found = await this.#settled(
          this.#read({ kind: 'order', order: order.id }, () =>
            this.#context.stores.shop.orders.get(order.id),
          ),
        )
        if ('fault' in found) return { order, stale: true }
        return { order: (found.value ?? null) === null ? order : null, stale: found.stale }
      }),
    )
    return {
      orders: looked.flatMap(({ order }) => (order === null ? [] : [order])),
      stale: looked.some(({ stale }) => stale),
    }
  }

  // ---------------------------------------------------------------- undecided orders

  /** The user's undecided orders, from this node and the members of the set that answer. */
  async pending(user: UserId): Promise<OrderRecord[]> {
    const { selfId, presence } = this.#context
    const home = this.#homes.record(user)?.home
    const members = new Set([...(home === undefined ? [] : [home]), ...this.#homes.serverSet(user)])
    const asked = [...members].filter((member) => member !== selfId && presence.alive(member))
    const answers = await Promise.all(asked.map((member) => this.#askPending(member, user)))
    const all = [...this.pendingHere(user), ...answers.flat()]
    const byId = new Map(all.map((order) => [order.id, order]))
    return [...byId.values()].toSorted((one, other) => (one.createdAt < other.createdAt ? 1 : -1))
  }

  pendingHere(user: UserId): OrderRecord[] {
    return this.#undecided(user).slice(0, pendingOrdersMax).map(pendingOrder)
  }

  async #askPending(member: MemberId, user: UserId): Promise<OrderRecord[]> {
    const { peers, counters, logger } = this.#context
    try {
      const request = { kind: 'pending-orders', user } as const
      const { orders } = await peers.ask(member, request, { timeoutMs: pendingTimeoutMs })
      const parsed = z.array(orderRecordSchema).max(pendingOrdersMax).parse(orders) as OrderRecord[]
      return parsed.filter((order) => order.user === user && order.status === 'pending')
    } catch (error) {
      if (!isFault(error) && !(error instanceof z.ZodError)) throw error
      counters.add('peer_requests_failed_total')
      logger.debug({ member, reason: error.message }, 'a member did not say which orders are undecided')
      return []
    }
  }
}

function parseOrder(value: unknown): OrderRecord | null {
  return (value ?? null) === null ? null : (orderRecordSchema.parse(value) as OrderRecord)
}
