/**
 * Decodes an order's stored history into events. A stored entry has a status and many optional fields, and
 * its meaning depends on their combination. For example, `refunded` is a refund, a chargeback or an offset.
 * An event has one kind for each meaning, and only the fields of that kind. Code outside the ledger reads
 * only events, which the linter enforces.
 */

import type { HistoryEntry, OrderRecord } from '#node/shop/orders/order.ts'
import { omitUndefined } from '#util/id-schemas.ts'

/** Fields of the stored entry that an event may have. `historyEntrySchema` describes each field. */
type May<Field extends keyof HistoryEntry> = Pick<HistoryEntry, Field>
/** Fields of the stored entry that an event always has. */
type Has<Field extends keyof HistoryEntry> = { [Name in Field]: HistoryEntry[Name] & {} }
/** What a credit takes off the order, and what has become of its units. */
type Crediting = May<'credit' | 'restock' | 'isReturn' | 'awaited'>

/** One member of a union for each of the kinds. */
type Is<Kind> = Kind extends string ? { kind: Kind } : never
/** The link from a pending refund's outcome to its request. It is absent if `findRequest` can't tell. */
type Outcome = { request?: EventOf<'refund-requested'> }
/** The link to the event whose credit, write-off or `returned` units no longer count. */
type Voiding = { voids: HistoryEvent } & May<'isUnshipping'>

/** The events that are about an `amount` of money, in minor units. */
type MoneyEvent = Has<'amount'> &
  (
    | (Is<'paid'> & May<'giftCards'>)
    | Is<'charged-back' | 'written-off'>
    // A refund through a gateway is first requested. The request has the refund's credit.
    | (Is<'refund-requested'> & Crediting)
    | (Is<'refunded'> & Crediting & Outcome & May<'giftCards'>)
    // A pending refund has failed at the gateway, or staff have withdrawn it. Its credit stays.
    | (Is<'refund-failed' | 'refund-withdrawn'> & Outcome)
    // A gateway reports that money has come back: a refund has failed late, or a dispute was won.
    // `reverses` is absent if staff, and not the gateway, have recorded the chargeback.
    | (Is<'refund-reversed' | 'chargeback-reversed'> & { reverses?: HistoryEvent })
    // Staff have recorded a transfer by mistake. The void of a refund may also void a credit.
    | (Is<'payment-voided' | 'chargeback-voided'> & { reverses: Transfer })
    | (Is<'refund-voided'> & { reverses: Transfer } & Partial<Voiding> & May<'giftCards'>)
    // Money moves between an order and its exchange. `amount` is negative on the order that gives it.
    | (Is<'offset'> & Has<'exchange'>)
  )

/** One change of an order. Most events that staff can request are named after that request's `to`. */
export type HistoryEvent = May<'at' | 'by' | 'name' | 'reference'> & {
  /** The position in the history, from 0. It equals the order's revision before the event. */
  index: number
  /**
   * Whether the event's credit, write-off or `returned` units no longer count. Voiding a credit also voids
   * the arrival of its units, because the customer has them again. For voided money, see `listTransfers`.
   */
  isVoided: boolean
} & (
    | MoneyEvent
    // `completed` makes an order `shipped` without a parcel, because nothing is left to send.
    | Is<'pending' | 'placed' | 'refused' | 'expired' | 'reopened' | 'completed' | 'contact-changed'>
    // A delayed payment, such as a direct debit, has failed before it was booked.
    | Is<'payment-failed'>
    // The customer has collected the earlier shipments of a pickup.
    | Is<'collected'>
    | (Is<'cancelled'> & May<'restock' | 'voidsReturn'>)
    | (Is<'method-changed'> & Has<'paymentMethod'>)
    | (Is<'credited'> & Crediting & Has<'credit'>)
    // Items are returned for the order `exchange`. `amount` is the offset that this order has given at once.
    | (Is<'exchanged'> & Crediting & Has<'credit' | 'exchange'> & May<'amount'>)
    // Staff edit an order. A change of a related order reprices the order (`repricing.ts`).
    | (Is<'edited' | 'repriced'> & Has<'previous'> & May<'credit' | 'keepsLines'>)
    // `shipment` numbers the order's shipments from 1.
    | (Is<'shipped' | 'partially-shipped' | 'overshipped'> & Has<'shipment' | 'lines'> & May<'overshipped'>)
    | (Is<'shipment-cancelled' | 'overshipment-restocked' | 'tracking-changed'> & Has<'shipment'>)
    // `returnOf` is the event that has credited the units.
    | (Is<'return-received' | 'return-waived'> & { returnOf: HistoryEvent } & Has<'returned'> &
        May<'restock'>)
    // `return-voided` voids an event `exchanged`. `return-awaited` voids the arrival or waiver of a return.
    | (Is<'credit-voided' | 'return-voided' | 'write-off-voided' | 'return-awaited'> & Voiding)
  )

/** The kinds of events. */
export type EventKind = HistoryEvent['kind']
/** The events of some kinds. */
export type EventOf<Kind extends EventKind> = Extract<HistoryEvent, { kind: Kind }>
/** Money that has really moved between the customer and the shop. */
export type Transfer = EventOf<'paid' | 'refunded' | 'charged-back'>
/** An order, or any other value with an order's history. */
export type HasHistory = Pick<OrderRecord, 'history'>

/** Returns the kind of a stored entry. `voids` is the event that the entry voids, if any. */
function classify(entry: HistoryEntry, voids: HistoryEvent | undefined): EventKind {
  const { status, isChargeback } = entry
  const isAutomatic = entry.by === 'system'
  if (entry.exchange) return entry.credit ? 'exchanged' : 'offset'
  switch (status) {
    case 'cancelled':
      return isAutomatic ? 'expired' : status
    case 'edited':
      return isAutomatic ? 'repriced' : status
    case 'refunded':
      return isChargeback ? 'charged-back' : status
    case 'refund-failed':
      if (isChargeback) return isAutomatic ? 'chargeback-reversed' : 'chargeback-voided'
      if (entry.wasPending) return isAutomatic ? status : 'refund-withdrawn'
      return isAutomatic ? 'refund-reversed' : 'refund-voided'
    case 'shipped':
      return entry.lines ? status : 'completed'
    case 'shipment-cancelled':
      return entry.overshipped ? 'overshipment-restocked' : status
    case 'changed':
      if (entry.isPaymentFailure) return 'payment-failed'
      if (entry.isCollected) return 'collected'
      return entry.paymentMethod ? 'method-changed' : entry.shipment ? 'tracking-changed' : 'contact-changed'
    case 'voided':
      if (voids!.kind === 'written-off') return 'write-off-voided'
      if (voids!.kind === 'exchanged') return 'return-voided'
      return 'credit' in voids! ? 'credit-voided' : 'return-awaited'
    default:
      return status
  }
}

/**
 * Returns the request of a pending refund's outcome. The outcome names a request by staff. A refund that
 * began at the gateway has the same reference in both entries. An outcome from below feature level 3 may have
 * neither. It is matched by its amount, but only if a single open request has that amount.
 */
function findRequest({ request, reference, amount }: HistoryEntry, earlier: HistoryEvent[]) {
  if (request !== undefined) return earlier[request]
  const completed = new Set(earlier.map((event) => 'request' in event && event.request))
  const open = earlier.filter(
    (event) => event.kind === 'refund-requested' && event.amount === amount && !completed.has(event),
  )
  return open.find((event) => event.reference === reference || open.length === 1)
}

/** Returns the payment, refund or chargeback that an entry reverses, if any. Both have the same reference. */
function findReversed({ status, by, reference, isChargeback }: HistoryEntry, earlier: HistoryEvent[]) {
  if (status !== 'payment-voided' && status !== 'refund-failed') return undefined
  const kind = status === 'payment-voided' ? 'paid' : isChargeback ? 'charged-back' : 'refunded'
  return earlier.findLast((event) => event.kind === kind && event.reference === reference && event.by === by)
}

function decode(history: HistoryEntry[]): HistoryEvent[] {
  const voided = history.flatMap(({ voids }) => voids ?? [])
  const events: HistoryEvent[] = []
  let shipments = 0
  for (const [index, entry] of history.entries()) {
    const { status, isChargeback: _isChargeback, wasPending, voids = -1, returnOf = -1, ...fields } = entry
    const kind = classify(entry, events[voids])
    const derived = omitUndefined({
      voids: events[voids],
      returnOf: events[returnOf],
      ...(wasPending ? { request: findRequest(entry, events) } : { reverses: findReversed(entry, events) }),
      shipment: entry.lines && ++shipments,
      amount: kind === 'offset' && status === 'refunded' ? -entry.amount! : undefined,
    })
    const isVoided = voided.includes(index) || voided.includes(returnOf)
    events.push({ ...fields, ...derived, kind, index, isVoided } as HistoryEvent)
  }
  return events
}

/** The events of each history that is still in memory. A change copies a history, and never mutates it. */
const decoded = new WeakMap<HistoryEntry[], HistoryEvent[]>()

/**
 * Returns an order's events, oldest first. Each history is decoded only once, so repeated calls are cheap.
 */
export function listEvents({ history }: HasHistory): readonly HistoryEvent[] {
  return decoded.getOrInsertComputed(history, decode)
}

/** Returns an order's events of the given kinds, oldest first. */
export function listEventsOf<Kind extends EventKind>(order: HasHistory, ...kinds: Kind[]): EventOf<Kind>[] {
  return listEvents(order).filter((event): event is EventOf<Kind> => kinds.includes(event.kind as Kind))
}

/** Returns an order's latest event of the given kinds, or undefined. */
export function findLatest<Kind extends EventKind>(order: HasHistory, ...kinds: Kind[]) {
  return listEventsOf(order, ...kinds).at(-1)
}

/** Returns an order's latest event. */
export function getLatest(order: HasHistory): HistoryEvent {
  return listEvents(order).at(-1)!
}

/** Returns an event's credit, or undefined if the event has no credit or the credit was voided. */
export function getCredit(event: HistoryEvent) {
  return 'credit' in event && !event.isVoided ? event.credit : undefined
}

/**
 * Returns the money that an event moves, or else the total of its credit, even if either was voided since.
 */
export function getAmount(event: HistoryEvent): number | undefined {
  return 'amount' in event ? event.amount : 'credit' in event ? event.credit?.total : undefined
}
