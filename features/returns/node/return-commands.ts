import { z } from 'zod'
import { command } from '#node/core/log/commands.ts'
import { formatInstant, failed, succeeded } from '#node/core/log/outcome.ts'
import { noSuchOrder } from '#node/shop/orders/changes/outcome.ts'
import { named } from '#util/audit.ts'
import { orderIdSchema, text } from '#util/id-schemas.ts'
import { withValues } from '#util/message.ts'
import { limitReceipt, periodDaysSchema } from './commands.ts'
import { recordInOrder } from './order-link.ts'
import { countOffered } from './returns.ts'
import {
  linkedMax,
  requestedItemSchema,
  statementSchema,
  withdrawalIdSchema,
  type Withdrawal,
} from './withdrawal.ts'
import type { WithdrawalRows } from './withdrawals-table.ts'

/**
 * Records a return, unless it names a unit that can't be returned. It moves no unit, and no money.
 * Repeating the command with the same id changes nothing.
 */
export const requestReturn = command('withdrawal.request-return', {
  level: 4,
  body: z.object({
    id: withdrawalIdSchema,
    order: orderIdSchema,
    statement: statementSchema,
    emailKey: text().max(1_000),
    items: z.array(requestedItemSchema),
    days: periodDaysSchema,
  }),
  apply(rows: WithdrawalRows, { id, statement, emailKey, items, days, ...body }, position) {
    const { atMs } = position
    const { orders, withdrawals } = rows
    if (withdrawals.get(id) !== null) return succeeded(null)
    const order = orders.get(body.order)
    if (order === null) return noSuchOrder
    const earlier = withdrawals.listOfOrder(order.id)
    if (earlier.length >= linkedMax) return failed('conflict', 'the order has too many withdrawals')
    const offered = countOffered(order, earlier, days, atMs)
    for (const { line, quantity } of items) {
      const max = offered[line] ?? 0
      if (quantity > max)
        return failed('conflict', withValues('at most {max} of line {line} can be returned', { max, line }))
    }
    const stored = items.map((item) => {
      const { sku, title } = order.lines[item.line]!
      return { ...item, sku, title, credits: [] }
    })
    const withdrawal = {
      id,
      receivedAt: formatInstant(atMs),
      statement,
      order: { id: order.id, number: order.number! },
      isLate: false,
      receipt: limitReceipt(rows, 'full', emailKey, atMs),
      resolvedAt: null,
      return: { items: stored },
    }
    withdrawals.insert(withdrawal, emailKey, null)
    recordInOrder(rows, withdrawal, 'return-requested', position)
    return succeeded(null)
  },
})

/** Declines the unsettled units of an open return. Repeating the command changes nothing. */
export const declineReturn = command('withdrawal.decline', {
  level: 4,
  body: z.object({ id: withdrawalIdSchema, reply: statementSchema.shape.reply.unwrap() }),
  apply(rows: WithdrawalRows, { id, reply }, position) {
    const { withdrawals } = rows
    const found = withdrawals.get(id)
    if (found === null) return failed('not-found', 'there is no such withdrawal')
    if (found.return?.isDeclined) return succeeded(null)
    if (!found.return || found.resolvedAt !== null)
      return failed('conflict', 'only an open return can be declined')
    const declined: Withdrawal = {
      ...found,
      statement: found.statement && { ...found.statement, reply },
      return: { ...found.return, isDeclined: true },
      resolvedAt: formatInstant(position.atMs),
    }
    withdrawals.update(declined, 'withdrawal.declined')
    recordInOrder(rows, declined, 'return-declined', position)
    return succeeded(null)
  },
  audit: (_rows, { id }) => named('withdrawal.updated', id),
})

/**
 * Takes back the request for the unsettled units of an open return, for the customer of `order`. Repeating the
 * command changes nothing.
 */
export const cancelReturn = command('withdrawal.cancel-return', {
  level: 5,
  body: z.object({ id: withdrawalIdSchema, order: orderIdSchema }),
  apply(rows: WithdrawalRows, { id, order }, position) {
    const { withdrawals } = rows
    const found = withdrawals.get(id)
    if (!found?.return || found.order?.id !== order) return failed('not-found', 'there is no such withdrawal')
    if (found.return.isCancelled) return succeeded(null)
    if (found.resolvedAt !== null) return failed('conflict', 'only an open return can be canceled')
    if (found.return.arrivedAt) return failed('conflict', 'the parcel of this return has already arrived')
    withdrawals.update({
      ...found,
      return: { ...found.return, isCancelled: true },
      resolvedAt: formatInstant(position.atMs),
    })
    recordInOrder(rows, found, 'return-cancelled', position)
    return succeeded(null)
  },
})

/**
 * Notes that the parcel of an open return has arrived, or takes that back. It moves no unit and no money, because only
 * the refund or the exchange decides what is restocked. Repeating the command changes nothing.
 */
export const markArrival = command('withdrawal.mark-arrival', {
  level: 5,
  body: z.object({ id: withdrawalIdSchema, hasArrived: z.boolean() }),
  apply({ withdrawals }: WithdrawalRows, { id, hasArrived }, { atMs }) {
    const found = withdrawals.get(id)
    if (!found?.return) return failed('not-found', 'there is no such withdrawal')
    const { arrivedAt, ...request } = found.return
    if (hasArrived === (arrivedAt !== undefined)) return succeeded(null)
    if (found.resolvedAt !== null)
      return failed('conflict', 'this return has ended meanwhile; scan its slip again')
    withdrawals.update({
      ...found,
      return: { ...request, ...(hasArrived && { arrivedAt: formatInstant(atMs) }) },
    })
    return succeeded(null)
  },
  audit: (_rows, { id }) => named('withdrawal.updated', id),
})
