/** An order's history, as its shopper reads it. */

import { isEqual } from 'es-toolkit/predicate'
import { html } from 'hono/html'
import { smallText } from '#http/core/ui/components.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { listRefundRows } from '#http/shop/orders/payment/refund-parts.ts'
import { withCustomerTitles } from '#node/shop/orders/customer-texts.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { getAmount, listEvents, type HistoryEvent } from '#node/shop/orders/ledger/events.ts'
import { isOpenStatus } from '#node/shop/orders/ledger/ledger.ts'
import { countPlaces } from '#node/shop/orders/ledger/places.ts'
import { getOrderAtRevision } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { hasParcel, isPickup, pickLines } from '#node/shop/orders/shipments/fulfillment.ts'
import { listUnsentGifts, omitGifts } from '#node/shop/orders/shipments/gifts.ts'
import { sumByLine, toLineUnits } from '#node/shop/orders/shipments/shipments.ts'
import { formatCredited, formatUnits, nameShipped } from './components.ts'

/**
 * Returns the name of the message `order.NAME` that labels an event in the order's history, or null if the
 * shopper does not see the event. A new kind of event does not compile until it has a case or a message.
 */
function nameEvent(order: OrderRecord, event: Exclude<HistoryEvent, { claim: object }>) {
  switch (event.kind) {
    // To a shopper, submitting and placing an order are one step.
    case 'pending':
      return order.status === 'pending' ? event.kind : null
    // Hide the money that moves between an order and its exchange order. That money can move back and forth,
    // and the balance already shows the sum.
    case 'offset':
    case 'tracking-changed':
    case 'overshipment-restocked':
      return null
    // Hide a credit with a total of 0. Such a credit only records which items an earlier credit was for.
    case 'credited':
      return event.credit.total === 0 ? null : event.kind
    // Hide the completion of an order that has a parcel. It is recorded when staff take the remaining items
    // off a partially shipped order.
    case 'completed':
      return hasParcel(order) ? null : event.kind
    case 'overshipped':
      return nameShipped(order)
    case 'contact-changed':
      return 'changed'
    case 'charged-back':
      return 'chargeback'
    case 'chargeback-voided':
      return 'chargeback-reversed'
    case 'refund-reversed':
      return 'refund-failed'
    case 'refund-voided':
      return 'refund-withdrawn'
    case 'credit-voided':
    case 'write-off-voided':
    case 'return-awaited':
      return 'voided'
    default:
      return event.kind
  }
}

/** The steps of a return have the labels that head the return itself. */
const requestLabels = {
  'return-requested': 'withdraw.return.requested',
  'return-reopened': 'withdraw.return.requested',
  'return-cancelled': 'withdraw.return.cancelled',
  'return-declined': 'withdraw.return.declined',
  'return-closed': 'withdraw.return.closed',
} as const

/**
 * Returns the label of an event in the order's history, or null if the event is hidden. A payment, refund or
 * credit includes its amount, so that a partial one is not mistaken for the full total.
 */
function describeEvent(i18n: I18n, order: OrderRecord, event: HistoryEvent): string | null {
  if ('claim' in event) return i18n.t(requestLabels[event.kind])
  const name = nameEvent(order, event)
  if (name === null) return null
  const label = i18n.t(`order.${name}`)
  const amount = event.kind === 'exchanged' ? event.credit.total : getAmount(event)
  return amount === undefined || event.kind === 'edited'
    ? label
    : i18n.labeled(label, i18n.money(amount, order.currency))
}

/** Returns the items that an order had before the history entry at `index`, and their total. */
export function describeBefore(i18n: I18n, order: OrderRecord, index: number) {
  const { lines, total } = getCurrent(getOrderAtRevision(order, index))
  return { items: formatUnits(lines), total: i18n.money(total, order.currency) }
}

/**
 * Describes the items that an event has removed from the order, since the order's list of items no
 * longer shows them.
 */
function listGone(i18n: I18n, order: OrderRecord, event: HistoryEvent): string[] {
  const { kind, index } = event
  if (kind === 'edited' || kind === 'repriced')
    return [i18n.t('order.before', describeBefore(i18n, order, index))]
  if ('claim' in event) return [formatUnits(pickLines(getOrderAtRevision(order, index), event.claim.lines))]
  if (!('credit' in event) && kind !== 'refunded') return []
  // For an exchange, list the items without calling them "returned", because the customer may not have sent
  // them back yet.
  if (kind === 'exchanged') return [formatCredited(order, index)]
  const before = getOrderAtRevision(order, index)
  const after = getOrderAtRevision(order, index + 1)
  const hasLeft = !isEqual(countPlaces(before).withCustomer, countPlaces(after).withCustomer)
  const isReturned = isPickup(order) ? hasLeft : !isOpenStatus(before.status) || 'isReturn' in event
  const key = isReturned ? 'order.returned' : 'order.removed'
  const gifts = listUnsentGifts(order, index)
  const describe = (units: typeof gifts, text: typeof key | 'order.toReturn'): string[] =>
    pickLines(before, units).map(
      ({ title, quantity }) => `${title} · ${i18n.t(text, { quantity: String(quantity) })}`,
    )
  // The customer still had the awaited units. A later event says whether they have arrived.
  const { awaited = [] } = event
  const toCome = sumByLine(before, awaited)
  const named = sumByLine(before, omitGifts(event.credit?.lines ?? [], gifts))
  const gone = toLineUnits(named.map((units, line) => units - toCome[line]!))
  return [...describe(awaited, 'order.toReturn'), ...describe(gone, key), ...describe(gifts, 'order.removed')]
}

/** Renders an order's timeline: what has happened, oldest first, and then the `upcoming` steps. */
export function orderTimeline(i18n: I18n, stored: OrderRecord, upcoming: readonly string[]): Html {
  const order = withCustomerTitles(stored, i18n.translate)
  const past = listEvents(order).map((event) => {
    const label = describeEvent(i18n, order, event)
    if (label === null) return ''
    const parts = event.kind === 'refunded' ? listRefundRows(i18n, order, event) : []
    const details = [
      ...listGone(i18n, order, event),
      ...parts.map((part) => i18n.labeled(part.label, part.value)),
    ]
    return html`<li>
      ${label}
      <small><time datetime="${event.at}">${i18n.time(event.at)}</time></small>
      ${details.map((text) => smallText(text))}
    </li>`
  })
  const later = upcoming.map(
    (label) => html`<li class="muted">${label} ${smallText(i18n.t('order.upcoming'))}</li>`,
  )
  return html`<h2>${i18n.t('order.history')}</h2>
    <ol class="timeline plain-list">
      ${past} ${later}
    </ol>`
}
