import { html } from 'hono/html'
import { getLedger, sumCredits } from '../../../../node/shop/orders/ledger.ts'
import type { HistoryEntry, OrderRecord } from '../../../../node/shop/orders/order.ts'
import type { I18n } from '../../../core/ui/i18n/messages.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { amountRow } from '../../quotes/totals.ts'

/** Renders what was credited, paid and refunded, and what is still due. Renders nothing before the first of those. */
export function balanceHtml(i18n: I18n, order: OrderRecord): Html | '' {
  const { paid, refunded, credited, balance } = getLedger(order)
  if (paid === 0 && sumCredits(order) === 0) return ''
  const money = (amount: number): string => i18n.money(amount, order.currency)
  const due = html`<p class="total">
    ${i18n.t(balance > 0 ? 'pay.due' : 'pay.refundDue')} <strong>${money(Math.abs(balance))}</strong>
  </p>`
  return html`<dl class="totals">
      ${credited === 0 ? '' : amountRow(i18n.t('pay.credited'), `−${money(credited)}`)}
      ${paid === 0 ? '' : amountRow(i18n.t('pay.paid'), money(paid))}
      ${refunded === 0 ? '' : amountRow(i18n.t('pay.refunded'), money(refunded))}
    </dl>
    ${balance === 0 ? '' : due}`
}

/** Returns the amount of a payment, refund or credit as a suffix of its label, so that a part does not read as the whole. */
export function amountSuffix(
  i18n: I18n,
  { currency }: OrderRecord,
  { amount, credit }: HistoryEntry,
): string {
  const shown = amount ?? credit?.total
  return shown === undefined ? '' : `: ${i18n.money(shown, currency)}`
}
