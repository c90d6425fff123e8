/** Renders an order's payments, refunds and disputes at payment gateways, for the order's admin page. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { finePrint, secondaryButton, smallText, warningNotice, postForm } from '#http/core/ui/components.ts'
import { section } from '#http/core/ui/forms/fields.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { translateMessage } from '#http/core/ui/i18n/errors.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { orderHref } from '#http/shop/orders/admin/components.ts'
import { orderButtonPage } from '#http/shop/orders/admin/page.ts'
import type { AdminOrder } from '#http/shop/orders/slots.ts'
import { hasHold, isInReview } from '#node/shop/orders/ledger/holds.ts'
import { isOpenStatus } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { awaitsDispute, isRefusedForDispute, listOpenFailures } from '#node/shop/payments/failed-refunds.ts'
import {
  canWithdraw,
  findSession,
  getChargedBack,
  hasOldAddress,
  isPending,
  isRefundBarred,
  withdrawnFailure,
  type Dispute,
  type Refund,
  type Session,
  type PaymentRecord,
} from '#node/shop/payments/payment.ts'

const sessionLabels = {
  open: msg('Payment page opened'),
  processing: msg('Payment processing'),
  paid: msg('Paid'),
  failed: msg('Payment failed'),
} as const
const refundLabels = {
  requested: msg('Refund queued'),
  pending: msg('Refund pending'),
  succeeded: msg('Refunded'),
  failed: msg('Refund failed'),
} as const

const disputeLabels = {
  open: msg('Disputed'),
  lost: msg('Dispute lost'),
  won: msg('Dispute won'),
  refunded: msg('Dispute settled by a refund'),
  unclear: msg('Unclear'),
} as const
const turnTexts = {
  shopper: msg('{provider} is waiting for the customer.'),
  merchant: msg('{provider} is waiting for you. Open the payment there.'),
  provider: msg('{provider} or the bank is working on it.'),
} as const

function describeReason(reason = ''): string {
  return reason === '' ? '' : t('Reason: {reason}.', { reason })
}

function describeWait(
  { turn = 'provider', reason }: Pick<Session, 'turn' | 'reason'>,
  provider: string,
): string {
  return `${t(turnTexts[turn], { provider })} ${describeReason(reason)}`
}

function sessionLink({ node }: AppContext, { gateway, provider, payment, isLive }: Session): Html | string {
  const href = payment === null ? null : node.gateways.linkToPayment(gateway, payment, isLive)
  if (href === null) return `${provider} ${payment ?? ''}`
  return html`<a href="${href}" rel="noreferrer">${t('View in {provider}', { provider })}</a>`
}

function adviseOnDispute(dispute: Dispute, values: { amount: string; provider: string }, mayRefund: boolean) {
  const { status, turn = 'merchant' } = dispute
  if (status === 'unclear')
    return t(
      '{provider} has held or moved {amount}, and has not said why. Nothing is booked for it, and the customer is not told. This usually clears within minutes. If not, look it up at {provider}.',
      values,
    )
  const disputed = t('The customer disputed {amount}.', values)
  if (status === 'lost') {
    const advice = t(
      'The bank has returned the money. Don’t send it again. If you won’t get it back, cancel the order, or write it off if it has shipped.',
    )
    return `${disputed} ${advice}`
  }
  const next =
    turn === 'merchant' ? msg('Respond in {provider} before the deadline that it shows.') : turnTexts[turn]
  const meanwhile = mayRefund
    ? msg('{provider} allows a refund, which can end the dispute. It may refuse a partial one.')
    : msg('Don’t ship or refund the order meanwhile.')
  return `${disputed} ${t(next, values)} ${t(meanwhile, values)}`
}

function adviseOnSession({ node }: AppContext, session: Session, order: OrderRecord): string | null {
  const { gateway, provider, status, turn, isLive } = session
  if (status === 'processing' && turn === 'merchant') return describeWait(session, provider)
  if (status !== 'paid' || !isOpenStatus(order.status)) return null
  if (!isLive && node.gateways.listInTestMode().every(({ id }) => id !== gateway))
    return t('This order was paid in test mode, so no money has arrived. Don’t ship it.')
  if (!hasOldAddress(session, order)) return null
  return t(
    'The address was changed after the payment. The seller protection of {provider} may not cover it.',
    { provider },
  )
}

/** Renders what staff should know about an order's payments and disputes before they ship or refund it. */
export function gatewayNotices(
  { shop }: AdminVisit,
  { order, paymentRecord: record }: AdminOrder,
): Html | '' {
  if (record === null) return ''
  const disputes = record.disputes.flatMap((dispute) => {
    const { status, amount, payment } = dispute
    const isHeld = (status === 'lost' || status === 'unclear') && hasHold(order, 'disputed')
    if (status !== 'open' && !isHeld) return []
    const provider = findSession(record, payment)?.provider ?? ''
    const values = { amount: shop.i18n.money(amount, order.currency), provider }
    return adviseOnDispute(dispute, values, !isRefundBarred(record, order))
  })
  const sessions = record.sessions.flatMap((session) => adviseOnSession(shop, session, order) ?? [])
  return html`${[...disputes, ...sessions].map(warningNotice)}`
}

/** Says why a refund has failed and, while the customer is still owed its money, what to do. */
function explainFailure(refund: Refund, order: OrderRecord, record: PaymentRecord): string {
  const reason = isRefusedForDispute(refund)
    ? t('The payment was disputed.')
    : describeReason(translateMessage(refund.failure?.replace(/\.$/, '') ?? t('unknown')))
  if (!listOpenFailures(record, order).includes(refund)) return reason
  const advice = awaitsDispute(refund, record, order)
    ? t('Don’t send the money another way until the dispute is decided, because the bank may return it.')
    : t('The customer has not received this money. Try again, or send it another way.')
  return `${reason} ${advice}`
}

function explainRefund(
  refund: Refund,
  order: OrderRecord,
  record: PaymentRecord,
  isRemoved: boolean,
): string {
  const { provider } = findSession(record, refund.payment)!
  const { status, failure } = refund
  if (failure === withdrawnFailure) return ''
  if (status === 'failed') return explainFailure(refund, order, record)
  if (isRemoved && isPending(refund))
    return t('{provider} is not connected. Connect it, or withdraw the refund and look it up there.', {
      provider,
    })
  if (status === 'requested' && isInReview(order))
    return t('It is sent when you release the order, unless {provider} has it already.', { provider })
  if (status === 'requested')
    return t('It is sent as soon as {provider} responds. Don’t send it again.', { provider })
  if (status === 'succeeded' && refund.recorded === null)
    return t('The order’s balance does not count it yet.')
  if (status === 'pending' && refund.turn !== undefined) return describeWait(refund, provider)
  return isPending(refund)
    ? t('{provider} is processing it. If your balance there is too low, add funds.', { provider })
    : ''
}

/** Renders an order's payments and refunds at gateways, newest first, with what to do about each. */
export function gatewayCard({ shop }: AdminVisit, { order, paymentRecord: record }: AdminOrder): Html | '' {
  if (record === null) return ''
  const { i18n, node } = shop
  const isRemoved = ({ payment }: Refund): boolean =>
    !node.gateways.get(findSession(record, payment)!.gateway)
  const item = (label: string, amount: number, detail: Html | string): Html =>
    html`<li>
      <span>${label} ${detail !== '' && html`<br />${smallText(detail)}`}</span>
      <span class="number">${i18n.money(amount, order.currency)}</span>
    </li>`
  const sessions = record.sessions.flatMap((session) => {
    const { status, amount, isLive, provider, reason } = session
    if (status === 'expired') return []
    const label = t(sessionLabels[status])
    const remark = status === 'processing' ? describeWait(session, provider) : describeReason(reason)
    const detail = html`${remark} ${sessionLink(shop, session)}`
    return [item(isLive ? label : t('{label} (test mode)', { label }), amount, detail)]
  })
  const refunds = record.refunds.map((refund) => {
    const label = refund.failure === withdrawnFailure ? t('Refund withdrawn') : t(refundLabels[refund.status])
    return item(label, refund.amount, explainRefund(refund, order, record, isRemoved(refund)))
  })
  const disputes = record.disputes.map((dispute) => {
    const { status, amount, reason } = dispute
    return item(
      t(disputeLabels[status]),
      status === 'lost' ? getChargedBack(dispute) : amount,
      describeReason(reason),
    )
  })
  const withdrawal = postForm(
    `${orderHref(order.id)}/refunds/withdraw`,
    [
      finePrint(t('If you withdraw a queued refund, its credit stays, and the money is due again.')),
      secondaryButton(t('Withdraw queued refund')),
    ],
    'needs-write',
  )
  if (sessions.length === 0) return ''
  const card = html`<ol class="history ledger">
      ${[...sessions, ...refunds, ...disputes].toReversed()}
    </ol>
    ${record.refunds.some((refund) => canWithdraw(refund, order, isRemoved(refund))) && withdrawal}`
  const shown = record.sessions.filter(({ status }) => status !== 'expired')
  return section([...new Set(shown.map(({ provider }) => provider))].join(', '), card)
}

/** The route of the button that withdraws an order's queued refunds. */
export const withdrawRefundsPage = orderButtonPage(
  'payments:write',
  'refunds/withdraw',
  ({ shop, staff }, id) => shop.node.refunds.withdraw(id, staff.name),
)
