/** Translates commands and queries for a cluster that still has members on release 0.3. */
import { SoukError } from '../../util/errors.ts'
import type { CommandBodyOf } from '../../core/log/commands.ts'
import type { OrderChange, OrderPageQuery, OrderRecord } from './order.ts'

/** Returns the 0.3 command for an order change. @throws `conflict` for payments and refunds, `precondition-failed` */
export function toLegacyCommand(
  { to, revision, shipment }: OrderChange,
  { id, status, history }: OrderRecord,
): CommandBodyOf<'order.status' | 'order.ship'> {
  if (to === 'paid' || to === 'refunded')
    throw new SoukError('conflict', 'payments can be recorded once every server runs Souk 0.4.0')
  if (revision !== undefined && revision !== history.length)
    throw new SoukError('precondition-failed', 'the order has changed since', { status })
  if (to === 'cancelled' || shipment === undefined)
    return { kind: 'order.status', order: id, status: to, by: 'admin' }
  const seen = status === 'shipped' && revision !== undefined ? status : 'placed'
  return { kind: 'order.ship', order: id, seen, shipment }
}

/** Returns the query for voters on 0.3, where every open order is `placed`, or null if no order there can match. */
export function toLegacyQuery({ open, ...query }: OrderPageQuery): OrderPageQuery | null {
  const { status, payment } = query
  if (payment !== undefined || status === 'paid' || status === 'refunded' || open === 'paid') return null
  return open === undefined ? query : { ...query, status: 'placed' }
}
