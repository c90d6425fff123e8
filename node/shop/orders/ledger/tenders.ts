/**
 * Says how an order is paid. An order's `paymentMethod` is only what was chosen: its customer may pay online
 * after all, and gift cards are no method that can be chosen.
 */

import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { PaymentMethod } from '#node/shop/orders/payment-methods.ts'
import { listEventsOf, type EventOf, type HistoryEvent } from './events.ts'
import { isSale, isUnpaid, listSteps } from './ledger.ts'
import { listTransfers } from './references.ts'

/** A means by which an order was paid, or is to be paid. `provider` names the gateway that took the money. */
export type Tender = { readonly method: PaymentMethod | 'gift-card'; readonly provider?: string | undefined }

/** Returns the means of a payment, or null if its order does not tell. */
function toTender(
  order: OrderRecord,
  chosen: PaymentMethod | undefined,
  event: EventOf<'paid'>,
): Tender | null {
  return event.giftCards === undefined ? findMoneyTender(order, event, chosen) : { method: 'gift-card' }
}

/** Returns the means by which an event has moved money other than that of gift cards, or null if it is unknown. */
export function findMoneyTender(
  order: OrderRecord,
  { by, name, index }: HistoryEvent,
  chosen = order.paymentMethod,
): Tender | null {
  if (by === 'system') return { method: 'online', provider: name }
  // Staff record money by the method that the order has at the time.
  const changes = listEventsOf(order, 'method-changed')
  const first = changes.length === 0 ? chosen : changes[0]!.previousMethod
  const method = changes.findLast((one) => one.index < index)?.paymentMethod ?? first
  return method === undefined ? null : { method }
}

/** Returns the means of each payment that was not voided, oldest first. */
function listPaidTenders(order: OrderRecord, chosen: PaymentMethod | undefined): Tender[] {
  return listTransfers(order).flatMap((event) =>
    event.kind === 'paid' && event.amount > 0 ? (toTender(order, chosen, event) ?? []) : [],
  )
}

/** Returns the method by which money was last paid for an order, or else the method that was chosen. */
export function findLastMethod(order: OrderRecord): PaymentMethod | undefined {
  const methods = listPaidTenders(order, order.paymentMethod).map(({ method }) => method)
  return methods.findLast((method) => method !== 'gift-card') ?? order.paymentMethod
}

/**
 * Returns the means by which an order was paid, each once, in the sequence of its payments. The `chosen` method
 * follows while money is due, and if the order has ended while it waited for money by that method.
 */
export function listTenders(order: OrderRecord, chosen = order.paymentMethod): Tender[] {
  const tenders = listPaidTenders(order, chosen)
  if (order.pendingCards !== undefined) tenders.push({ method: 'gift-card' })
  const hasMoney = tenders.some(({ method }) => method !== 'gift-card')
  const wasCovered = listSteps(order).some(
    ({ status, paid, balance }) => isSale(status) && paid > 0 && balance <= 0,
  )
  const isAwaited = isUnpaid(order) || !(hasMoney || wasCovered)
  if (chosen !== undefined && isAwaited && !tenders.some(({ method }) => method === chosen))
    tenders.push({ method: chosen })
  return [...new Map(tenders.map((tender) => [`${tender.method} ${tender.provider}`, tender])).values()]
}
