import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { capitalize, relativeTime } from '#http/core/ui/admin-components.ts'
import { smallText } from '#http/core/ui/components.ts'
import { createMoneyFormat, formatSignedMoney } from '#http/core/ui/format.ts'
import { section } from '#http/core/ui/forms/fields.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { toStartOfDay } from '#http/core/ui/i18n/days.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { listCardRows } from '#http/shop/orders/payment/gift-cards.ts'
import { describeBefore } from '#http/shop/orders/storefront/history.ts'
import type { EntryKind, EntryFields } from '#node/shop/orders/ledger/entry.ts'
import { listEvents, listEventsOf, getAmount, type HistoryEvent } from '#node/shop/orders/ledger/events.ts'
import { isCardPurchase } from '#node/shop/orders/ledger/gift-cards.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { listUnsentGifts, omitGifts } from '#node/shop/orders/shipments/gifts.ts'
import { hasShipment } from '#node/shop/orders/shipments/shipments.ts'
import { sumGross } from '#node/shop/quotes/totals.ts'
import { getAdminFormats } from './components.ts'

/**
 * The label of each kind of event in an order's history. If the list shows the event's amount, a factor
 * follows, which gives the amount its sign. A refund through a gateway shows its amount only once it has
 * succeeded, so that the amount isn't listed twice.
 */
const labels: { [Kind in EntryKind]: readonly [label: string, sign?: number] } = {
  pending: [msg('Processing')],
  placed: [msg('Placed')],
  refused: [msg('Rejected')],
  cancelled: [msg('Canceled')],
  expired: [msg('Expired without payment')],
  reopened: [msg('Reopened')],
  paid: [msg('Paid'), 1],
  'payment-failed': [msg('Payment failed')],
  'payment-voided': [msg('Payment voided'), -1],
  'refund-requested': [msg('Refund requested')],
  refunded: [msg('Refunded'), -1],
  'refund-failed': [msg('Refund failed')],
  'refund-withdrawn': [msg('Refund withdrawn')],
  'refund-reversed': [msg('Refund failed'), 1],
  'refund-voided': [msg('Refund voided'), 1],
  'charged-back': [msg('Charged back'), -1],
  'chargeback-reversed': [msg('Chargeback reversed'), 1],
  'chargeback-voided': [msg('Chargeback reversed'), 1],
  offset: [msg('Offset against {number}'), 1],
  exchanged: [msg('Offset against {number}'), -1],
  'return-voided': [msg('Return voided')],
  credited: [msg('Credited'), -1],
  'credit-voided': [msg('Credit voided')],
  'written-off': [msg('Written off'), -1],
  'write-off-voided': [msg('Write-off voided')],
  edited: [msg('Edited')],
  repriced: [msg('Recalculated after an exchange')],
  'contact-changed': [msg('Address corrected')],
  'method-changed': [msg('Payment method changed')],
  shipped: [msg('Shipped')],
  collected: [msg('Collected')],
  completed: [msg('Shipped')],
  'partially-shipped': [msg('Partially shipped')],
  ready: [msg('Made ready for pickup')],
  'partially-ready': [msg('Made ready for pickup')],
  overshipped: [msg('Overshipped')],
  'tracking-changed': [msg('Tracking updated')],
  'shipment-cancelled': [msg('Shipment canceled')],
  'overshipment-restocked': [msg('Overshipped items restocked')],
  'return-requested': [msg('Return requested')],
  'return-cancelled': [msg('Return request canceled')],
  'return-declined': [msg('Return declined')],
  'return-closed': [msg('Return closed')],
  'return-reopened': [msg('Return reopened')],
  'return-received': [msg('Return arrived')],
  'return-waived': [msg('Return no longer awaited')],
  'return-awaited': [msg('Return awaited again')],
}

function describeEvent(order: OrderRecord, shown: HistoryEvent): string {
  const { kind, by, name } = shown
  if (kind === 'expired' && order.paymentMethod === 'on-delivery') return t('Expired without confirmation')
  if (kind === 'credited' && by === 'system')
    return isCardPurchase(order) ? t('Taken off the gift cards') : t('Rounding')
  if (kind === 'completed' && by === 'system')
    return hasShipment(order)
      ? t('Completed, with nothing left to ship')
      : t('Completed, with nothing to ship')
  const event =
    kind === 'refund-voided' && shown.voids
      ? t('Refund and its credit voided')
      : t(labels[kind][0], 'exchange' in shown ? shown.exchange : {})
  // A chargeback is made by the customer's bank, and not at the provider that reports it.
  if (by === 'system')
    return name === undefined || kind === 'charged-back' || kind === 'chargeback-reversed'
      ? event
      : t('{event} at {name}', { event, name })
  if (name !== undefined) return t('{event} by {name}', { event, name })
  return by === 'user' ? t('{event} by the customer', { event }) : t('{event} by staff', { event })
}

/** The fields that describe an event's goods. Most kinds of events have none of these fields. */
type Goods = Pick<EntryFields, 'credit' | 'restock' | 'store' | 'isReturn' | 'awaited' | 'returned' | 'claim'>

function describeGoods(
  { i18n, node }: AppContext,
  order: OrderRecord,
  lines: OrderRecord['lines'],
  {
    kind,
    index,
    credit,
    restock,
    store,
    isReturn,
    awaited,
    claim,
    returned = claim?.lines ?? [],
  }: HistoryEvent & Goods,
): string {
  const gifts = credit || kind === 'refunded' ? listUnsentGifts(order, index) : []
  const unsent = gifts.map(({ line }) =>
    t(
      kind === 'exchanged'
        ? msg('the gift {title} moves to the exchange')
        : msg('the gift {title} is not shipped'),
      { title: lines[line]!.title },
    ),
  )
  const money = createMoneyFormat(i18n, order)
  const units = omitGifts(credit?.lines ?? [], gifts).map(({ line, quantity, amount }) =>
    quantity === 0
      ? t('{amount} off {title}', { amount: money(amount), title: lines[line]?.title ?? '' })
      : `${quantity} × ${lines[line]?.title}`,
  )
  const unassigned = sumGross(credit?.unassigned ?? [])
  const parts = [
    ...units,
    ...returned.map(({ line, quantity }) => `${quantity} × ${lines[line]?.title}`),
    typeof credit?.shipping === 'number' && t('shipping ({amount})', { amount: money(credit.shipping) }),
    credit?.fee !== undefined && t('less a fee of {amount}', { amount: money(credit.fee) }),
    unassigned < 0 && t('{amount} of it credited earlier', { amount: money(-unassigned) }),
    awaited ? t('to be sent back') : isReturn && t('returned from a shipment'),
    store
      ? t('restocked in {store}', {
          store: node.stock.listStores().find(({ id }) => id === store)?.name ?? store,
        })
      : restock !== undefined && (restock ? t('restocked') : t('not restocked')),
    ...unsent,
  ]
  return capitalize(parts.filter(Boolean).join(', '))
}

/** Renders an order's changes, newest first, with their amounts and items. */
export function historyHtml(shop: AppContext, order: OrderRecord): Html {
  const { admin } = shop.branding
  const events = listEvents(order)
  // Hide the initial `pending` entry if the history has any later entry. To staff, submitting and placing an
  // order are one event; they are separate steps only inside the cluster.
  const items = events.map((event) => {
    const { kind, index, at, reference } = event
    if (kind === 'pending' && events.length > 1) return ''
    const { lines } = listEventsOf(order, 'edited').find((edit) => edit.index > index)?.previous ?? order
    const goods =
      kind === 'edited' || kind === 'repriced'
        ? t('Before: {items} for {total}', describeBefore(shop.i18n, order, index))
        : 'shipment' in event
          ? t('Shipment {number}', { number: event.shipment })
          : describeGoods(shop, order, lines, event)
    const showsReference = reference !== undefined && kind !== 'refund-requested' && kind !== 'edited'
    const cards = listCardRows(getAdminFormats(shop), order, 'giftCards' in event ? event.giftCards : []).map(
      ({ label, value }) => admin.labeled(label, value),
    )
    const day =
      'receivedOn' in event &&
      t('Received on {day}', { day: admin.day(toStartOfDay(event.receivedOn!, admin.timeZone)) })
    const [, sign] = labels[kind]
    const amount = sign && sign * getAmount(event)!
    const money = amount !== undefined && formatSignedMoney(shop.i18n, amount, order.currency)
    return html`<li>
      <span>
        ${describeEvent(order, event)} ${smallText(relativeTime(shop, at))}
        ${showsReference && html`<small>· ${reference}</small>`}
        ${[goods || [], day || [], cards].flat().map((text) => html`<br />${smallText(text)}`)}
      </span>
      ${money && html`<span class="number">${money}</span>`}
    </li>`
  })
  const card = html`<ol class="history ledger">
    ${items.toReversed()}
  </ol>`
  return section(t('History'), card)
}
