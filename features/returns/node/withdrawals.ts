import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { query } from '#node/core/module.ts'
import type { OrderService } from '#node/shop/orders/orders.ts'
import { toComparableEmail } from '#util/email.ts'
import { requireFound } from '#util/errors.ts'
import { createPageSchema, omitUndefined, orderIdSchema } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { receiveWithdrawal, updateWithdrawal } from './commands.ts'
import { withdrawalsOfPerson } from './erasure.ts'
import { cancelReturn, declineReturn, markArrival, requestReturn } from './return-commands.ts'
import {
  openCountMax,
  withdrawalIdSchema,
  withdrawalKindSchema,
  withdrawalQuerySchema,
  withdrawalSchema,
  withdrawalsPerPageMax,
  type Withdrawal,
  type WithdrawalKind,
  type WithdrawalPage,
  type WithdrawalQuery,
} from './withdrawal.ts'
import type { WithdrawalRows } from './withdrawals-table.ts'

const getQuery = query('withdrawal', {
  level: 1,
  request: z.object({ id: withdrawalIdSchema }),
  response: withdrawalSchema.nullable(),
})
const pageQuery = query('withdrawals', {
  level: 1,
  request: z.object({ query: withdrawalQuerySchema }),
  response: createPageSchema(withdrawalSchema),
})
const openCountQuery = query('open-withdrawals', {
  level: 1,
  request: z.object({ only: withdrawalKindSchema.optional() }),
  response: z.int(),
})
const openReturnsQuery = query('orders-with-open-returns', {
  level: 5,
  request: z.object({ orders: z.array(orderIdSchema).max(withdrawalsPerPageMax) }),
  response: z.array(orderIdSchema),
})

/**
 * Submissions with the same `id` are recorded only once. If the statement matches no order, deleting the
 * `account` that was logged in erases the statement.
 */
type Submission = Omit<z.output<typeof receiveWithdrawal.body>, 'emailKey' | 'order'> & {
  /** The order number that the statement names, if any. */
  readonly orderNumber: string | null
}

type Change = Omit<z.output<typeof updateWithdrawal.body>, 'id'>

/** Records withdrawals in the log, and reads them from the voters. */
export class WithdrawalService {
  readonly #log: Core<WithdrawalRows>['log']
  readonly #orders: OrderService

  constructor({ log, shop }: Core<WithdrawalRows>, orders: OrderService) {
    this.#log = log
    this.#orders = orders
    log.handleQuery(getQuery, ({ id }) => shop.withdrawals.get(id))
    log.handleQuery(pageQuery, (request) => shop.withdrawals.page(request.query))
    log.handleQuery(openCountQuery, ({ only }) => shop.withdrawals.countOpen(openCountMax, only))
    log.handleQuery(withdrawalsOfPerson, ({ emailKey, afterId }) =>
      shop.withdrawals.listIdsByEmail(emailKey, afterId, withdrawalsPerPageMax),
    )
    log.handleQuery(openReturnsQuery, (request) => shop.withdrawals.listOrdersWithOpenReturn(request.orders))
  }

  /**
   * Records a withdrawal, and returns when it was first received. The result does not reveal whether the
   * statement matched an order.
   * @throws `no-primary`, `outcome-unknown`
   */
  async receive({ orderNumber, ...submission }: Submission): Promise<string> {
    const emailKey = toComparableEmail(submission.statement.email)
    const named = await this.#orders.findByNumber(orderNumber)
    const order =
      named !== undefined && toComparableEmail(named.contact?.email ?? '') === emailKey ? named.id : null
    const body = { ...submission, emailKey, order }
    return (await this.#log.submit(receiveWithdrawal, body)).receivedAt
  }

  /**
   * Records a return. Idempotent.
   * @throws `conflict` for units that can't be returned, `no-primary`, `outcome-unknown`
   */
  async requestReturn(body: Omit<z.output<typeof requestReturn.body>, 'emailKey'>): Promise<void> {
    await this.#log.submit(requestReturn, {
      ...body,
      emailKey: toComparableEmail(body.statement.email),
    })
  }

  /**
   * Declines a return, with a message to its customer. Idempotent.
   * @throws `not-found`, `conflict`, `no-primary`, `outcome-unknown`
   */
  async decline(id: string, reply: string): Promise<void> {
    await this.#log.submit(declineReturn, { id, reply })
  }

  /**
   * Cancels a return for the customer of `order`. Idempotent.
   * @throws `not-found`, `conflict`, `no-primary`, `outcome-unknown`
   */
  async cancelReturn(id: string, order: OrderId): Promise<void> {
    await this.#log.submit(cancelReturn, { id, order })
  }

  /**
   * Notes whether the parcel of an open return has arrived. Idempotent.
   * @throws `not-found`, `conflict`, `no-primary`, `outcome-unknown`
   */
  async markArrival(id: string, hasArrived: boolean): Promise<void> {
    await this.#log.submit(markArrival, { id, hasArrived })
  }

  /**
   * Resolves or reopens a withdrawal, or assigns its order. Idempotent.
   * @throws `not-found`, `no-primary`, `outcome-unknown`
   */
  async update(id: string, change: Change): Promise<void> {
    await this.#log.submit(updateWithdrawal, { id, ...change })
  }

  /**
   * Returns a withdrawal.
   * @throws `not-found`, `no-primary`
   */
  async get(id: string): Promise<Withdrawal> {
    return requireFound(await this.#log.query(getQuery, { id }), 'there is no such withdrawal')
  }

  /**
   * Returns a page of withdrawals. With `stale`, the read needs no quorum, and may miss the newest
   * withdrawals.
   * @throws `no-primary`, or `invalid-request` for an unknown cursor
   */
  async list(wanted: WithdrawalQuery, { stale = false } = {}): Promise<WithdrawalPage> {
    const options = { isLinearizable: !stale }
    const { kind, ...anyKind } = wanted
    if (kind === undefined || this.#log.supports({ level: 5 }))
      return await this.#log.query(pageQuery, { query: wanted }, options)
    // A voter of the previous release can't filter by kind. The page may then be short, or even empty.
    const { items, next } = await this.#log.query(pageQuery, { query: anyKind }, options)
    return { items: items.filter((one) => (one.return ? 'return' : 'statement') === kind), next }
  }

  /**
   * Returns those of some orders that have an open return. The read needs no quorum, and may be out of date.
   * @throws `no-primary`, or `conflict` below feature level 5
   */
  listOrdersWithOpenReturn(orders: OrderId[]): Promise<OrderId[]> {
    return this.#log.query(openReturnsQuery, { orders }, { isLinearizable: false })
  }

  /**
   * Returns the number of open withdrawals, or of those of one kind, at most `openCountMax`.
   * @throws `no-primary`
   */
  async countOpen(kind?: WithdrawalKind): Promise<number> {
    if (kind === undefined || this.#log.supports({ level: 5 }))
      return await this.#log.query(openCountQuery, omitUndefined({ only: kind }))
    return (await this.list({ status: 'open', kind, limit: withdrawalsPerPageMax })).items.length
  }
}
