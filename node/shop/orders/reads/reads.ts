import { z } from 'zod'
import type { OrderIntent } from '#crdt/types.ts'
import { readQuorum } from '#node/core/homes/selection.ts'
import { unsupported } from '#node/core/log/commands.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import type { QueryOptions } from '#node/core/log/reads.ts'
import { query } from '#node/core/module.ts'
import type { Report } from '#node/core/state/reports/report.ts'
import { pendingOrdersMax, pendingOrdersRpc } from '#node/shop/orders/messages.ts'
import { orderRecordSchema, type OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderContext } from '#node/shop/orders/orders-table.ts'
import { findAccess } from '#node/shop/orders/owner.ts'
import { pendingOrder } from '#node/shop/orders/placing/pending-order.ts'
import {
  orderBriefSchema,
  orderPageQuerySchema,
  type CommittedPage,
  type OrderBrief,
  type OrderReadResult,
  type OrderPage,
  type OrderPageQuery,
} from '#node/shop/orders/requests.ts'
import { ignoreExpected, SoukError, rethrowUnexpected, rethrowUnless } from '#util/errors.ts'
import { createSearchPageSchema, orderIdSchema, userIdSchema } from '#util/id-schemas.ts'
import type { MemberId, OrderId, UserId } from '#util/ids.ts'
import { noPrimary } from '#util/timing.ts'
import { briefsReport, toBrief } from './briefs.ts'
import { pageReport } from './order-pages.ts'
import type { PageQuery } from './order-scans.ts'
import { summaryReport } from './order-summary.ts'
import {
  salesSummarySchema,
  summaryQuerySchema,
  type SalesSummary,
  type SummaryQuery,
} from './summary-schemas.ts'

/** Timeout of a linearizable read, after which a stale read is tried. */
const linearizableTimeoutMs = 2_000
const staleTimeoutMs = 1_000
/**
 * Timeout for fetching a member's pending orders. It is short, so that a hung member barely delays an order
 * list.
 */
const pendingTimeoutMs = 700
/**
 * For this long after an order was created, its confirmation page may be served from any voter's copy,
 * without a quorum.
 */
const newOrderMs = 10_000
/** How long to wait for the nearest voter's copy, before a quorum is asked. */
const newOrderTimeoutMs = 300

const orderQuery = query('order', {
  level: 1,
  request: z.object({ order: orderIdSchema, user: userIdSchema.optional() }),
  response: orderRecordSchema.nullable(),
})
const pageQuery = query('orders', {
  level: 1,
  request: orderPageQuerySchema,
  response: createSearchPageSchema(orderRecordSchema),
})
const briefsQuery = query('order-briefs', {
  level: 5,
  request: orderPageQuerySchema,
  response: createSearchPageSchema(orderBriefSchema),
})
const summaryQuery = query('order-summary', {
  level: 1,
  request: summaryQuerySchema,
  response: salesSummarySchema,
})

/**
 * Returns whether a query reads hardly more than the orders that it returns. It is then for one user's orders
 * or one number, or for the first page of all orders, and needs no order to be parsed to filter it.
 */
function isLookup(query: OrderPageQuery): boolean {
  const { user, number, payment, open, review, undeliverable, discount, q, from, to } = query
  const { cursor, status, email, shippingMethod, pickup } = query
  const isFirstOfAll = (cursor ?? status ?? email ?? shippingMethod ?? pickup) === undefined
  return (
    ((user ?? number) !== undefined || isFirstOfAll) &&
    (payment ?? open ?? review ?? undeliverable ?? query.overdue ?? discount ?? q ?? from ?? to) === undefined
  )
}

/** Turns `no-primary` into a stale result without a value, and rethrows other errors. */
function toFailedRead(error: unknown): { value: null; stale: true; error: SoukError } {
  rethrowUnless(error, 'no-primary')
  return { value: null, stale: true, error }
}

/**
 * Reads committed orders from a voter. Reads pending (uncommitted) orders from the nodes that store the
 * user's cart.
 */
export class OrderReads {
  readonly #context: OrderContext
  /** Returns the user's pending intents on this node, one per order. */
  readonly #pendingIntents: (user: UserId) => OrderIntent[]

  constructor(context: OrderContext, pendingIntents: (user: UserId) => OrderIntent[]) {
    this.#context = context
    this.#pendingIntents = pendingIntents
    context.log.handleQuery(orderQuery, ({ order, user }) => this.#getLocal(order, user))
    context.log.handleQuery(pageQuery, (request) => this.listLocal(request))
    context.log.handleQuery(briefsQuery, (request) => this.listLocalBriefs(request))
    context.log.handleQuery(summaryQuery, (request) =>
      context.reports.run(summaryReport, { ...request, nowMs: context.clusterTime.calendarMs() }),
    )
    context.rpc.handle(pendingOrdersRpc, async (_from, { user }) => ({ orders: this.#localPending(user) }))
  }

  /**
   * Returns the committed order by a linearizable read, or null.
   * @throws `no-primary`, `overloaded`
   */
  async getCommitted(id: OrderId, timeoutMs = linearizableTimeoutMs): Promise<OrderRecord | null> {
    return await this.#context.log.query(orderQuery, { order: id }, { timeoutMs })
  }

  /** Returns the order, or null. Falls back to a stale read. With `user`, it also finds pending orders. */
  async find(id: OrderId, user?: UserId): Promise<OrderReadResult | null> {
    const committed = await this.#readOrder(id, user).catch(toFailedRead)
    if (committed.value !== null) return { order: committed.value, stale: committed.stale }
    const pending = user === undefined ? [] : await this.#pending(user)
    const found = pending.find((item) => item.id === id)
    // Mark a pending order as stale if no quorum confirmed that it is absent from the committed orders.
    if (found !== undefined) return { order: found, stale: committed.stale }
    if ('error' in committed) throw committed.error
    if (user === undefined) return null
    // Read again, because the order may have been committed, and so have left the cart, between the two reads.
    const { value: order, stale } = await this.#readOrder(id, user)
    // Without a quorum, the voter that has responded may be the one that lacks the order.
    if (order === null && stale) throw noPrimary('the order can’t be looked up now')
    return order && { order, stale }
  }

  /** Returns the nearest voter's copy of an order that `user` has just placed, or null. */
  async findNew(id: OrderId, user: UserId): Promise<OrderRecord | null> {
    const { clusterTime, log } = this.#context
    const options = { isLinearizable: false, timeoutMs: newOrderTimeoutMs }
    const read = (prefersPrimary: boolean) =>
      log.query(orderQuery, { order: id }, { ...options, prefersPrimary })
    // If the nearest voter doesn't have the order yet, ask the primary. A secondary learns of a commit a
    // moment later than the primary.
    const order = await read(false)
      .then((found) => found ?? read(true))
      .catch(ignoreExpected)
    if (order?.user !== user) return null
    return order.createdAt > formatInstant(clusterTime.calendarMs() - newOrderMs) ? order : null
  }

  async list(query: OrderPageQuery): Promise<OrderPage> {
    const { user, status, payment, open, limit, cursor, number, q, from, to } = query
    if (query.undeliverable && !this.#context.log.supports({ level: 5 }))
      throw unsupported({ kind: 'the filter undeliverable' })
    if (query.overdue && !this.#context.log.supports({ level: 5 }))
      throw unsupported({ kind: 'the filter overdue' })
    const isPlain = [
      query.shippingMethod,
      query.pickup,
      payment,
      open,
      query.email,
      query.review,
      query.undeliverable,
      query.overdue,
      query.discount,
      cursor,
      number,
      q,
      from,
      to,
    ].every((given) => given === undefined)
    const wantsPending = isPlain && user !== undefined && (status === undefined || status === 'pending')
    const pending = wantsPending ? await this.#pending(user) : []
    // Listing only pending orders needs no page of committed ones, because pending orders are stored in
    // carts.
    if (status === 'pending') {
      const { orders, stale } = await this.#stillPending(pending)
      return { items: orders.slice(0, limit), next: null, stale }
    }
    const committed = await this.#readPage(query).catch(toFailedRead)
    if ('error' in committed) {
      if (pending.length === 0) throw committed.error
      return { items: pending.slice(0, limit), next: null, stale: true }
    }
    const page = committed.value
    const isOnPage = new Set(page.items.map(({ id }) => id))
    const others = pending.filter(({ id }) => !isOnPage.has(id))
    // If more pages follow, drop the pending orders that have committed in the meantime. They could otherwise
    // be listed twice: here as pending, and on a later page as committed.
    const first = page.next === null ? others : (await this.#stillPending(others)).orders
    return { ...page, items: [...first, ...page.items], stale: committed.stale }
  }

  /** Like `list`, with briefs. A list that may have pending orders, which only carts store, is read whole. */
  async listBriefs(query: OrderPageQuery): Promise<OrderPage<OrderBrief>> {
    const { log } = this.#context
    if (query.user !== undefined || query.status === 'pending' || !log.supports(briefsQuery)) {
      const page = await this.list(query)
      return { ...page, items: page.items.map(toBrief) }
    }
    const { value, stale } = await this.#read(
      (options) => log.query(briefsQuery, query, { ...options, isReport: !isLookup(query) }),
      () => this.listLocalBriefs(query),
    )
    return { ...value, stale }
  }

  #readOrder(id: OrderId, user?: UserId): Promise<{ value: OrderRecord | null; stale: boolean }> {
    return this.#read(
      (options) => this.#context.log.query(orderQuery, { order: id, user }, options),
      () => this.#getLocal(id, user),
    )
  }

  #readPage(query: OrderPageQuery): Promise<{ value: CommittedPage; stale: boolean }> {
    return this.#read(
      (options) => this.#context.log.query(pageQuery, query, { ...options, isReport: !isLookup(query) }),
      () => this.listLocal(query),
    )
  }

  /** Returns the sales summary by a stale read from a voter. */
  async summary(request: SummaryQuery): Promise<SalesSummary> {
    const options = { isLinearizable: false, timeoutMs: linearizableTimeoutMs, isReport: true }
    const { log } = this.#context
    const summary = await log.query(summaryQuery, request, options)
    // The count links to a list that an older voter can't read.
    return log.supports({ level: 5 }) ? summary : { ...summary, undeliverable: undefined }
  }

  /** Reads a page from this node's rows. */
  async listLocal(query: OrderPageQuery): Promise<CommittedPage> {
    const page = await this.#readLocal(query, pageReport, () => this.#context.stores.shop.orders.page(query))
    return { ...page, items: page.items.map((order) => this.#asOwned(order, query.user)) }
  }

  /** Like `listLocal`, with briefs. */
  listLocalBriefs(query: OrderPageQuery): Promise<CommittedPage<OrderBrief>> {
    return this.#readLocal(query, briefsReport, () => this.#context.stores.shop.orders.briefsPage(query))
  }

  /**
   * A lookup, such as shoppers make, is first tried on the event loop, with `readFirst`. Every other query
   * runs as a report on a worker thread.
   */
  async #readLocal<Item>(
    query: OrderPageQuery,
    report: Report<PageQuery, CommittedPage<Item>>,
    readFirst: () => CommittedPage<Item>,
  ): Promise<CommittedPage<Item>> {
    const { stores, reports, clusterTime } = this.#context
    const first = isLookup(query) ? readFirst() : null
    if (first !== null && (first.next === null || first.items.length === query.limit)) return first
    const timeline = stores.shop.timelines.current()
    return await reports.run(report, { ...query, timeline, nowMs: clusterTime.calendarMs() })
  }

  #getLocal(id: OrderId, user: UserId | undefined): OrderRecord | null {
    const order = this.#context.shop.orders.get(id)
    return order && this.#asOwned(order, user)
  }

  /** Returns the order with `user` as its owner if that account has access to it. */
  #asOwned(order: OrderRecord, user: UserId | undefined): OrderRecord {
    if (user === undefined || order.user === user) return order
    const access = findAccess(this.#context.shop, order, user)
    if (access === null) return order
    return access === 'email' ? { ...order, user, isMatchedByEmail: true } : { ...order, user }
  }

  /**
   * Tries a linearizable read, then a stale read from any voter, then this node's own tables if it is a
   * voter.
   */
  async #read<Response>(
    ask: (options: QueryOptions) => Promise<Response>,
    readLocal: () => Response | Promise<Response>,
  ): Promise<{ value: Response; stale: boolean }> {
    const { logger, stores } = this.#context
    try {
      const value = await ask({ timeoutMs: linearizableTimeoutMs })
      return { value, stale: false }
    } catch (error) {
      rethrowUnless(error, 'no-primary')
      logger.debug({}, 'no quorum confirmed a read; falling back to a stale read')
      const value = await ask({ isLinearizable: false, timeoutMs: staleTimeoutMs }).catch(
        (staleError: unknown) => {
          rethrowUnexpected(staleError)
          if (stores.shop.replicationMode() !== 'log') throw error
          return readLocal()
        },
      )
      // Throw instead of returning null, because a stale read can't prove that the order does not exist.
      if (value === null) throw error
      return { value, stale: true }
    }
  }

  /** Filters out the orders that have committed. The result is stale if any check lacked a quorum. */
  async #stillPending(orders: readonly OrderRecord[]): Promise<{ orders: OrderRecord[]; stale: boolean }> {
    const reads = await Promise.all(orders.map(({ id }) => this.#readOrder(id).catch(toFailedRead)))
    const pending = orders.filter((_order, index) => reads[index]?.value === null)
    return { orders: pending, stale: reads.some(({ stale }) => stale) }
  }

  /**
   * Returns the live nodes to ask for a user's pending orders. They are the nearest of the nodes that store
   * the user's cart, enough to form a read quorum, and the node that serves the cart (its home server).
   */
  #listHolders(user: UserId): MemberId[] {
    const { failureDetector, homes, nodeConfig, roundTrips } = this.#context
    const set = homes.serverSet(user)
    const home = homes.knownHome(user)
    const getWaitMs = (id: MemberId): number =>
      failureDetector.isSlow(id) ? Infinity : roundTrips.distanceMs(id)
    const live = set.filter((id) => failureDetector.alive(id))
    const waitsMs = live.map(getWaitMs).sort((one, other) => one - other)
    const quorumMs = waitsMs[readQuorum(set.length, nodeConfig.cartAcks) - 1] ?? Infinity
    const holders = new Set(live.filter((id) => getWaitMs(id) <= quorumMs))
    if (home !== null && failureDetector.alive(home)) holders.add(home)
    return [...holders]
  }

  /** Returns the user's pending orders, from this node and from other nodes that store the user's cart. */
  async #pending(user: UserId): Promise<OrderRecord[]> {
    const targets = this.#listHolders(user).filter((member) => member !== this.#context.selfId)
    const responses = await Promise.all(targets.map((member) => this.#fetchPending(member, user)))
    const all = [...this.#localPending(user), ...responses.flat()]
    // The last copy of an order wins, so put those last that a node was able to price.
    all.sort((one, other) => Number(one.quote !== undefined) - Number(other.quote !== undefined))
    const byId = new Map(all.map((item) => [item.id, item]))
    return [...byId.values()].toSorted((one, other) => (one.createdAt < other.createdAt ? 1 : -1))
  }

  #localPending(user: UserId): OrderRecord[] {
    const intents = this.#pendingIntents(user).slice(0, pendingOrdersMax)
    return intents.map((intent) => pendingOrder(this.#context, intent))
  }

  async #fetchPending(member: MemberId, user: UserId): Promise<OrderRecord[]> {
    const { rpc, metrics, logger } = this.#context
    try {
      const request = { user }
      const { orders } = await rpc.request(member, pendingOrdersRpc, request, { timeoutMs: pendingTimeoutMs })
      return orders.filter((order) => order.user === user && order.status === 'pending')
    } catch (error) {
      rethrowUnexpected(error)
      metrics.add('peer_requests_failed_total')
      logger.debug({ member, reason: error.message }, 'failed to fetch pending orders from a member')
      return []
    }
  }
}
