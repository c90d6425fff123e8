import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { capitalize, relativeTime } from '#http/core/ui/admin-components.ts'
import { section } from '#http/core/ui/forms/fields.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { describeBefore } from '#http/shop/orders/storefront/components.ts'
import { isRepricing } from '#node/shop/orders/ledger/ledger.ts'
import type { HistoryEntry, OrderRecord } from '#node/shop/orders/order.ts'
import { hasShipment, listAllShipments } from '#node/shop/orders/shipments/shipments.ts'
import { sumGross } from '#node/shop/quotes/totals.ts'
import { statusLabels } from './components.ts'

/** Status labels for an order's history, which names events ("Placed") and not states ("To ship"). */
const historyLabels = {
  ...statusLabels,
  placed: msg('Placed'),
  credited: msg('Credited'),
  'refund-requested': msg('Refund requested'),
  'refund-failed': msg('Refund failed'),
  reopened: msg('Reopened'),
  edited: msg('Edited'),
  changed: msg('Address corrected'),
  'partially-shipped': msg('Partially shipped'),
  'shipment-cancelled': msg('Shipment canceled'),
  overshipped: msg('Overshipped'),
  'payment-voided': msg('Payment voided'),
  'written-off': msg('Written off'),
  voided: msg('Credit voided'),
  'return-received': msg('Return arrived'),
  'return-waived': msg('Return no longer awaited'),
} as const

function nameEvent({ history }: OrderRecord, entry: HistoryEntry): string {
  const { status, by, shipment, wasPending, isChargeback, overshipped, voids } = entry
  if (status === 'shipment-cancelled' && overshipped !== undefined) return t('Overshipped items restocked')
  if (voids !== undefined && history[voids]!.status === 'written-off') return t('Write-off voided')
  if (voids !== undefined && status === 'refund-failed') return t('Refund and its credit voided')
  if (voids !== undefined && history[voids]!.exchange) return t('Return voided')
  if (voids !== undefined && history[voids]!.returned) return t('Return awaited again')
  if (isRepricing(entry)) return t('Recalculated after an exchange')
  if (entry.paymentMethod !== undefined) return t('Payment method changed')
  if (status === 'changed' && shipment !== undefined) return t('Tracking updated')
  if (isChargeback) return status === 'refunded' ? t('Charged back') : t('Chargeback reversed')
  if (status !== 'refund-failed' || by === 'system') return t(historyLabels[status])
  return wasPending ? t('Refund withdrawn') : t('Refund voided')
}

function describeEvent(order: OrderRecord, entry: HistoryEntry): string {
  const { status, by, name } = entry
  if (status === 'cancelled' && by === 'system')
    return order.paymentMethod === 'on-delivery'
      ? t('Expired without confirmation')
      : t('Expired without payment')
  if (status === 'shipped' && by === 'system')
    return hasShipment(order)
      ? t('Completed, with nothing left to ship')
      : t('Completed, with nothing to ship')
  if (entry.isChargeback && by === 'system') return nameEvent(order, entry)
  const event = entry.exchange ? t('Offset against {number}', entry.exchange) : nameEvent(order, entry)
  if (by === 'system') return name === undefined ? event : t('{event} at {name}', { event, name })
  if (name !== undefined) return t('{event} by {name}', { event, name })
  return by === 'user' ? t('{event} by the customer', { event }) : t('{event} by staff', { event })
}

function describeGoods(
  { i18n }: AppContext,
  { lines, currency }: OrderRecord,
  { credit, restock, isReturn, returned = [] }: HistoryEntry,
): string {
  const money = (amount: number): string => i18n.money(amount, currency)
  const units = (credit?.lines ?? []).map(({ line, quantity, amount }) =>
    quantity === 0
      ? t('{amount} off {title}', { amount: money(amount), title: lines[line]?.title ?? '' })
      : `${quantity} × ${lines[line]?.title}`,
  )
  const shipping =
    typeof credit?.shipping === 'number' ? [t('shipping ({amount})', { amount: money(credit.shipping) })] : []
  const unassigned = sumGross(credit?.unassigned ?? [])
  const earlier = unassigned < 0 ? [t('{amount} of it credited earlier', { amount: money(-unassigned) })] : []
  const fee = credit?.fee === undefined ? [] : [t('less a fee of {amount}', { amount: money(credit.fee) })]
  const stock = restock === undefined ? [] : [restock ? t('restocked') : t('not restocked')]
  return capitalize(
    [
      ...units,
      ...returned.map(({ line, quantity }) => `${quantity} × ${lines[line]?.title}`),
      ...shipping,
      ...fee,
      ...earlier,
      ...(isReturn ? [t('returned from a shipment')] : []),
      ...stock,
    ].join(', '),
  )
}

/** Renders an order's changes, newest first, with their amounts and items. */
export function historyHtml(shop: AppContext, order: OrderRecord): Html {
  const { history, currency } = order
  // Hide the initial `pending` entry if the history has any later entry. To staff, submitting and placing an
  // order are one event; they are separate steps only inside the cluster.
  const items = history.map((entry, index) => {
    if (entry.status === 'pending' && history.length > 1) return ''
    const { status, at, reference, credit } = entry
    // Choose the amount to show for this entry. A refund has one entry for its request and another for its
    // success, and only the latter shows the amount, so that it isn't listed twice. A failed refund shows an
    // amount only if it reverses a refund that had already succeeded.
    const reversed = status === 'refund-failed' && entry.wasPending !== true ? entry.amount : undefined
    const other = status === 'credited' ? credit?.total : reversed
    const amount = ['paid', 'refunded', 'payment-voided', 'written-off'].includes(status)
      ? entry.amount
      : other
    const number =
      entry.shipment ?? (entry.lines && listAllShipments({ history: history.slice(0, index + 1) }).length)
    const { lines } = history.slice(index + 1).find(({ previous }) => previous)?.previous ?? order
    const goods = entry.previous
      ? t('Before: {items} for {total}', describeBefore(shop.i18n, order, index))
      : number === undefined
        ? describeGoods(shop, { ...order, lines }, entry)
        : t('Shipment {number}', { number })
    const showsReference = reference !== undefined && status !== 'refund-requested' && status !== 'edited'
    const sign = status === 'paid' || status === 'refund-failed' || amount === 0 ? '' : '−'
    const amountHtml =
      amount === undefined
        ? ''
        : html`<span class="number">${sign}${shop.i18n.money(amount, currency)}</span>`
    return html`<li>
      <span>
        ${describeEvent(order, entry)} <small>${relativeTime(shop, at)}</small>
        ${showsReference ? html`<small>· ${reference}</small>` : ''}
        ${goods === '' ? '' : html`<br /><small>${goods}</small>`}
      </span>
      ${amountHtml}
    </li>`
  })
  const card = html`<ol class="history ledger">
    ${items.toReversed()}
  </ol>`
  return section(t('History'), card)
}
