/** Translates newer commands and queries for a cluster that still has programs of 0.3. */
import { Fault } from '../kit/faults.ts'
import type { CommandBodyOf } from '../log/commands.ts'
import type { OrderChange, OrderPageQuery, OrderRecord } from './order.ts'

/** Faults `conflict` for what such a cluster doesn't know, and `precondition-failed`. */
export function earlierCommand(
  { to, revision, shipment }: OrderChange,
  { id, status, history }: OrderRecord,
): CommandBodyOf<'order.status' | 'order.ship'> {
  if (to === 'paid' || to === 'refunded')
    throw new Fault('conflict', 'payments can be recorded once every server runs Souk 0.4.0')
  if (revision !== undefined && revision !== history.length)
    throw new Fault('precondition-failed', 'the order has changed since', { status })
  if (to === 'cancelled' || shipment === undefined)
    return { kind: 'order.status', order: id, status: to, by: 'admin' }
  const seen = status === 'shipped' && revision !== undefined ? status : 'placed'
  return { kind: 'order.ship', order: id, seen, shipment }
}

/** The same question for voters that run 0.3, where each open order is `placed`. Null: they have no such orders. */
export function earlierQuery({ open, ...query }: OrderPageQuery): OrderPageQuery | null {
  const { status, payment } = query
  if (payment !== undefined || status === 'paid' || status === 'refunded' || open === 'paid') return null
  return open === undefined ? query : { ...query, status: 'placed' }
}
