import { html } from 'hono/html'
import type { HistoryEntry, OrderRecord } from '../../../../node/shop/orders/order.ts'
import { sumGross } from '../../../../node/shop/quotes/totals.ts'
import type { AppContext } from '../../../core/context.ts'
import { capitalize, relativeTime } from '../../../core/ui/admin-components.ts'
import { section } from '../../../core/ui/forms/fields.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { statusLabels } from './components.ts'

/** Status labels for an order's history, which names events ("Placed") and not states ("To ship"). */
const historyLabels = {
  ...statusLabels,
  pending: 'Submitted',
  placed: 'Placed',
  credited: 'Credited',
  'refund-requested': 'Refund requested',
  'refund-failed': 'Refund failed',
  reopened: 'Reopened',
  edited: 'Edited',
  changed: 'Address corrected',
} as const
const actorLabels = { user: 'the customer', admin: 'staff', system: null } as const

function describeEvent(entry: HistoryEntry, hasShipped: boolean): string {
  const { status, by, name } = entry
  if (status === 'cancelled' && by === 'system') return 'Expired without payment'
  if (status === 'shipped' && by === 'system') return 'Completed, with nothing to ship'
  if (entry.isChargeback) return status === 'refunded' ? 'Charged back' : 'Chargeback reversed'
  if (by === 'system' && name !== undefined) return `${historyLabels[status]} at ${name}`
  const labels = {
    ...historyLabels,
    'refund-failed': 'Refund withdrawn',
    ...(hasShipped ? { shipped: 'Tracking updated' } : {}),
  }
  const label = labels[status]
  const person = name ?? actorLabels[by]
  return person === null ? label : `${label} by ${person}`
}

function describeGoods(
  { i18n }: AppContext,
  { lines, currency }: OrderRecord,
  { credit, restock }: HistoryEntry,
): string {
  const money = (amount: number): string => i18n.money(amount, currency)
  const units = (credit?.lines ?? []).map(
    ({ line, quantity, amount }) =>
      `${quantity === 0 ? `${money(amount)} off` : `${quantity} ×`} ${lines[line]?.title}`,
  )
  const shipping = typeof credit?.shipping === 'number' ? [`shipping (${money(credit.shipping)})`] : []
  const unassigned = sumGross(credit?.unassigned ?? [])
  const earlier = unassigned < 0 ? [`${money(-unassigned)} of it credited earlier`] : []
  const fee = credit?.fee === undefined ? [] : [`less a fee of ${money(credit.fee)}`]
  const stock = restock === undefined ? [] : [restock ? 'restocked' : 'not restocked']
  return capitalize([...units, ...shipping, ...fee, ...earlier, ...stock].join(', '))
}

/** Renders an order's changes, newest first, with their amounts and items. */
export function historyHtml(shop: AppContext, order: OrderRecord): Html {
  const { history, currency } = order
  const shipped = history.findIndex(({ status }) => status === 'shipped')
  const items = history.map((entry, index) => {
    const { status, at, reference, credit } = entry
    // A request's money is shown at its outcome, so that the column does not count it twice.
    const reversed = status === 'refund-failed' && entry.wasPending !== true ? entry.amount : undefined
    const other = status === 'credited' ? credit?.total : reversed
    const amount = status === 'paid' || status === 'refunded' ? entry.amount : other
    const goods = describeGoods(shop, order, entry)
    return html`<li>
      <span>
        ${describeEvent(entry, index > shipped)} <small>${relativeTime(shop, at)}</small>
        ${reference === undefined || status === 'refund-requested' ? '' : html`<small>· ${reference}</small>`}
        ${goods === '' ? '' : html`<br /><small>${goods}</small>`}
      </span>
      ${amount === undefined ? '' : html`<span class="number">${status === 'paid' || status === 'refund-failed' || amount === 0 ? '' : '−'}${shop.i18n.money(amount, currency)}</span>`}
    </li>`
  })
  const card = html`<ol class="history ledger">
    ${items.toReversed()}
  </ol>`
  return section('History', card)
}
