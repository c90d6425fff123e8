import { sumBy } from 'es-toolkit/math'
import { z } from 'zod'
import { command } from '#node/core/log/commands.ts'
import { formatInstant, failed, succeeded } from '#node/core/log/outcome.ts'
import { noSuchOrder } from '#node/shop/orders/changes/outcome.ts'
import { getLatest, listEvents } from '#node/shop/orders/ledger/events.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { named } from '#util/audit.ts'
import { ascending } from '#util/comparators.ts'
import { orderIdSchema, text } from '#util/id-schemas.ts'
import { withValues } from '#util/message.ts'
import { limitReceipt, periodDaysSchema } from './commands.ts'
import { countOffered, countSettled, listUnsettled, type ReturnItem } from './returns.ts'
import {
  linkedMax,
  requestedItemSchema,
  statementSchema,
  withdrawalIdSchema,
  type Withdrawal,
} from './withdrawal.ts'
import type { WithdrawalRows, WithdrawalTable } from './withdrawals-table.ts'

/**
 * Records a return, unless it names a unit that can't be returned. It changes neither the order nor the stock.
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
  apply(rows: WithdrawalRows, { id, statement, emailKey, items, days, ...body }, { atMs }) {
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
    return succeeded(null)
  },
})

/** Declines the unsettled units of an open return. Repeating the command changes nothing. */
export const declineReturn = command('withdrawal.decline', {
  level: 4,
  body: z.object({ id: withdrawalIdSchema, reply: statementSchema.shape.reply.unwrap() }),
  apply({ withdrawals }: WithdrawalRows, { id, reply }, { atMs }) {
    const found = withdrawals.get(id)
    if (found === null) return failed('not-found', 'there is no such withdrawal')
    if (found.return?.isDeclined) return succeeded(null)
    if (!found.return || found.resolvedAt !== null)
      return failed('conflict', 'only an open return can be declined')
    const declined: Withdrawal = {
      ...found,
      statement: found.statement && { ...found.statement, reply },
      return: { ...found.return, isDeclined: true },
      resolvedAt: formatInstant(atMs),
    }
    withdrawals.update(declined, 'withdrawal.declined')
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
  apply({ withdrawals }: WithdrawalRows, { id, order }, { atMs }) {
    const found = withdrawals.get(id)
    if (!found?.return || found.order?.id !== order) return failed('not-found', 'there is no such withdrawal')
    if (found.return.isCancelled) return succeeded(null)
    if (found.resolvedAt !== null) return failed('conflict', 'only an open return can be canceled')
    withdrawals.update({
      ...found,
      return: { ...found.return, isCancelled: true },
      resolvedAt: formatInstant(atMs),
    })
    return succeeded(null)
  },
})

/**
 * Settles an order's returns with the units that its latest history entry has credited, and takes back the
 * units of voided credits. A return is resolved while all its units are settled. If several returns name a
 * line, those that have asked for what staff did come first, and then the oldest.
 * @param replacements The new items, if the entry is an exchange.
 */
export function settleReturns(
  table: WithdrawalTable,
  before: OrderRecord,
  after: OrderRecord,
  atMs: number,
  replacements: OrderRecord['lines'] = [],
): void {
  const returns = table.listOfOrder(after.id).filter((one) => one.return)
  if (returns.length === 0) return
  const credited = countSettled(before, after)
  const isAsked = ({ exchangeFor }: ReturnItem): boolean =>
    exchangeFor ? replacements.some(({ variant }) => variant === exchangeFor) : replacements.length === 0
  const countAsked = (one: Withdrawal): number =>
    sumBy(listUnsettled(one.return!.items).filter(isAsked), ({ line, quantity }) =>
      Math.min(quantity, credited[line]!),
    )
  for (const one of returns.sort(ascending(countAsked)).reverse()) {
    // A return that has ended with unsettled units loses its voided credits too, but gets none, and stays ended.
    const isEnded = one.resolvedAt !== null && listUnsettled(one.return!.items).length > 0
    const items = one.return!.items.map((item) => {
      const credits = item.credits.filter(({ entry }) => !listEvents(after)[entry]!.isVoided)
      const quantity = Math.min(credited[item.line]!, listUnsettled([item])[0]?.quantity ?? 0)
      if (quantity > 0 && !isEnded) {
        credits.push({ entry: getLatest(after).index, quantity })
        credited[item.line]! -= quantity
      }
      return { ...item, credits }
    })
    const resolvedAt = listUnsettled(items).length === 0 ? formatInstant(atMs) : null
    if (JSON.stringify(items) !== JSON.stringify(one.return!.items))
      table.update({ ...one, return: { ...one.return, items }, ...(!isEnded && { resolvedAt }) })
  }
}
