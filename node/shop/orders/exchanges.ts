/** Follows an order's money into its exchanges, for when it must leave the shop after all. */

import type { EntryPosition } from '../../core/log/commands.ts'
import { formatInstant } from '../../core/log/outcome.ts'
import type { OrderId } from '../../util/ids.ts'
import { recordChange } from './apply-change.ts'
import { getExpectedLedger, sumTransferred } from './ledger.ts'
import type { HistoryEntry, OrderRecord } from './order.ts'
import type { OrderRows } from './orders-table.ts'
import { completeErasure } from './pending-erasure.ts'
import { withHistory } from './state-machine.ts'

/** Returns the exchanges that an order's money has paid for, newest first. */
export function listExchanges({ history, exchangeFor }: OrderRecord): OrderId[] {
  const ids = history.flatMap(({ status, exchange }) => (status === 'refunded' && exchange?.order) || [])
  return ids.filter((id) => id !== exchangeFor?.order).toReversed()
}

/**
 * Takes money back from an order's exchanges, and from theirs, until the order holds `amount` or they have none of it left.
 * They are then unpaid by as much. Returns the order, whose next entry must take that money.
 */
export function reclaimTransfers(
  tables: OrderRows,
  id: OrderId,
  amount: number,
  position: EntryPosition,
): OrderRecord {
  const get = (order: OrderId): OrderRecord => tables.orders.get(order)!
  const sumHeld = (order: OrderRecord): number => {
    const { paid, refunded } = getExpectedLedger(order)
    return paid - refunded
  }
  const append = (order: OrderRecord, entry: HistoryEntry) =>
    recordChange(tables, order, withHistory(order, [...order.history, entry]), position)
  for (const other of listExchanges(get(id))) {
    const wanted = Math.min(amount - sumHeld(get(id)), sumTransferred(get(other)))
    if (wanted <= 0) continue
    const exchange = reclaimTransfers(tables, other, wanted, position)
    const entry = {
      at: formatInstant(position.atMs),
      by: 'system',
      amount: Math.min(wanted, sumHeld(exchange)),
    } as const
    if (entry.amount <= 0) continue
    const unpaid = append(exchange, { ...entry, status: 'refunded', exchange: exchange.exchangeFor })
    completeErasure(tables, unpaid, position.index)
    append(get(id), { ...entry, status: 'paid', exchange: { order: other, number: exchange.number! } })
  }
  return get(id)
}
