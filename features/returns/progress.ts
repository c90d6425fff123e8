/** What has become of a return and of each of its units, as pages and emails say it. */

import { sumBy } from 'es-toolkit/math'
import { listEvents, listEventsOf } from '#node/shop/orders/ledger/events.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { listAwaitedReturns } from '#node/shop/orders/shipments/returns.ts'
import { sumByLine, type LineUnits } from '#node/shop/orders/shipments/shipments.ts'
import { findOutcome, listUnsettled } from './node/returns.ts'
import type { Withdrawal } from './node/withdrawal.ts'

/** Returns the message that heads a return, such as "Return requested". */
export function nameState(one: Withdrawal) {
  const outcome = findOutcome(one) ?? 'requested'
  return `withdraw.return.${outcome === 'settled' ? 'completed' : outcome}` as const
}

/** Returns a return's unsettled units. Once the return has ended, they have a `result` that says so. */
export function listRest({ resolvedAt, return: request }: Withdrawal) {
  const items = listUnsettled(request!.items)
  return resolvedAt === null
    ? items
    : items.map((item) => ({ ...item, result: 'withdraw.unsettled' as const }))
}

/**
 * Returns the message that says what the history entry at `entry` has done for its units. They count as refunded
 * only while the money has really gone back: not while the refund is pending, and not after it has failed.
 */
function nameResult(order: OrderRecord, entry: number) {
  const event = listEvents(order)[entry]
  if (event?.kind === 'exchanged') return 'order.exchanged'
  const refund = listEventsOf(order, 'refunded').find((one) => one === event || one.request?.index === entry)
  const isReversed = listEventsOf(order, 'refund-reversed', 'refund-voided').some(
    (one) => one.reverses === refund,
  )
  if (refund !== undefined && !isReversed) return 'order.refunded'
  // Stored returns may name the cancellation of a shipment, which has credited nothing.
  return event?.kind === 'shipment-cancelled' ? 'withdraw.unsettled' : 'order.credited'
}

/** Returns a return's settled units, each with the `result` that it has got. */
export function listSettled(order: OrderRecord, { return: request }: Withdrawal) {
  return request!.items.flatMap((item) =>
    Array.from(
      Map.groupBy(item.credits, ({ entry }) => nameResult(order, entry)),
      ([result, credits]) =>
        ({ ...item, quantity: sumBy(credits, ({ quantity }) => quantity), result }) as const,
    ),
  )
}

/** Returns the settled units of a return that the customer has yet to send back. */
export function listAwaited(order: OrderRecord, { return: request }: Withdrawal): LineUnits[] {
  const awaited = new Map(
    listAwaitedReturns(order).map(({ entry, lines }) => [entry, sumByLine(order, lines)]),
  )
  return request!.items.flatMap(({ line, credits }) => {
    const quantity = sumBy(credits, (credit) =>
      Math.min(credit.quantity, awaited.get(credit.entry)?.[line] ?? 0),
    )
    return quantity > 0 ? { line, quantity } : []
  })
}
