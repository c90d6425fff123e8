/** The card with an order's money, where staff record payments and refunds, and send a refund through Stripe. */

import { html } from 'hono/html'
import {
  getAmountDue,
  getDeadline,
  getExpectedLedger,
  getLedger,
} from '../../../../node/shop/orders/ledger.ts'
import { referenceLengthMax, type OrderRecord } from '../../../../node/shop/orders/order.ts'
import type { PaymentMethod } from '../../../../node/shop/orders/payment-methods.ts'
import { isPaidAtStripe } from '../../../../node/shop/payments/payment.ts'
import type { AppContext } from '../../../core/context.ts'
import { hidden, factList } from '../../../core/ui/components.ts'
import { field, type FormState, type Field, disclosure } from '../../../core/ui/forms/fields.ts'
import { formatAmount, readAmount } from '../../../core/ui/forms/numbers.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { stepForm } from './components.ts'

const paymentMessages = {
  paid: 'Paid in full.',
  'partially-paid': 'Part of the total is still unpaid.',
  'partially-refunded': 'Part of the payment was refunded.',
  'refund-due': 'This order needs a refund.',
  refunded: 'The payment was refunded.',
} as const satisfies { [payment in NonNullable<OrderRecord['payment']>]: string }

const methodLabels = {
  online: 'Online',
  'bank-transfer': 'Bank transfer',
  'on-delivery': 'Payment on delivery',
} as const satisfies { [method in PaymentMethod]: string }

const actions = {
  paid: { button: 'Record payment', hint: 'The transaction reference from your bank or payment provider.' },
  refunded: {
    button: 'Record refund',
    hint: 'Issue the refund with your bank or payment provider first, then enter its reference here.',
  },
}
type Action = keyof typeof actions

/** Renders the field for the reference of a payment or refund. */
export function referenceField(state: FormState, to: Action): Html {
  const { hint } = actions[to]
  return field(state, { name: 'reference', label: 'Reference', lengthMax: referenceLengthMax, hint })
}

/** Renders a field for money in the shop's currency. */
export function amountField(state: FormState, { currency }: OrderRecord, spec: Field): Html {
  return field(state, { ...spec, label: `${spec.label} (${currency})`, lengthMax: 24, inputMode: 'decimal' })
}

/** Parses typed money to minor units. Returns an error message if it is invalid or below `min`. */
export function readMoney({ i18n, node }: AppContext, typed: string, min: 0 | 1): number | string {
  const { digits } = node.catalog.currency()
  const amount = readAmount(typed, i18n.locale, digits)
  if (typeof amount === 'number' && Number.isSafeInteger(amount))
    return amount < min ? 'Enter an amount above 0.' : amount
  return `Enter an amount such as ${formatAmount(12 * 10 ** digits, i18n.locale, digits)}.`
}

function moneyForm(shop: AppContext, order: OrderRecord, to: Action, failed: FormState): Html {
  const { balance } = getExpectedLedger(order)
  const due = to === 'paid' ? balance : -balance
  const amount = due > 0 ? formatAmount(due, shop.i18n.locale, shop.node.catalog.currency().digits) : ''
  const state =
    failed.typed['status'] === to
      ? { ...failed, typed: { amount, ...failed.typed } }
      : { typed: { amount }, optional: '' }
  const isZeroRefund = to === 'refunded' && order.total === 0 && due === 0
  const fields = [
    isZeroRefund ? '' : amountField(state, order, { name: 'amount', label: 'Amount' }),
    referenceField(state, to),
  ]
  const button = html`<button class="secondary">${actions[to].button}</button>`
  return stepForm(shop, order, to, isPaidAtStripe(order) ? hidden({ manual: 'true' }) : '', fields, button)
}

/** Renders the button that sends what is due through Stripe, and the form for money that went back another way. */
function stripeRefundForms(shop: AppContext, order: OrderRecord, amount: number, failed: FormState): Html {
  const typed = formatAmount(amount, shop.i18n.locale, shop.node.catalog.currency().digits)
  const button = html`<p>
    <button>Refund ${shop.i18n.money(amount, order.currency)} through Stripe</button>
  </p>`
  const isOpen = failed.typed['status'] === 'refunded' && failed.typed['manual'] === 'true'
  return html`${stepForm(shop, order, 'refunded', hidden({ amount: typed }), button)}
  ${disclosure('Record a refund sent another way', moneyForm(shop, order, 'refunded', failed), isOpen)}`
}

function ledgerHtml({ i18n }: AppContext, order: OrderRecord): Html {
  const { paid, refunded, refunding, credited } = getLedger(order)
  const { balance } = getExpectedLedger(order)
  const money = (amount: number): string => i18n.money(amount, order.currency)
  const rows = factList('totals', [
    ['Total', money(order.total)],
    credited !== 0 && ['Credited', `−${money(credited)}`],
    ['Paid', money(paid)],
    refunded !== 0 && ['Refunded', money(refunded)],
    refunding !== 0 && ['Refund pending', money(refunding)],
  ])
  return html`${rows}
    <p class="total">
      ${balance < 0 ? 'Refund due' : 'Balance'} <strong>${money(Math.abs(balance))}</strong>
    </p>`
}

/** Renders the form for the money that is due. A payment can arrive at any time, so its form is otherwise folded away. */
function formsHtml(shop: AppContext, order: OrderRecord, failed: FormState, refundable: number): Html {
  if (getAmountDue(order) > 0) return moneyForm(shop, order, 'paid', failed)
  const due = -getExpectedLedger(order).balance
  if (due > 0 && refundable > 0 && isPaidAtStripe(order))
    return stripeRefundForms(shop, order, Math.min(due, refundable), failed)
  if (order.payment === 'refund-due' && (due > 0 || order.total === 0))
    return moneyForm(shop, order, 'refunded', failed)
  const isOpen = failed.typed['status'] === 'paid'
  return disclosure('Record a surplus payment', moneyForm(shop, order, 'paid', failed), isOpen)
}

/** Renders an order's money and its form. `failed` restores the input and errors of a failed submission. `refundable` is what Stripe can return. */
export function paymentCard(
  shop: AppContext,
  order: OrderRecord,
  failed: FormState,
  refundable: number,
): Html | '' {
  const { payment, paymentMethod: method, number, total } = order
  if (number === null || (total === 0 && payment === undefined)) return ''
  const deadline = getDeadline(order)
  const isRefunding = getLedger(order).refunding > 0 && getExpectedLedger(order).balance >= 0
  return html`<section class="box payment">
    <h2>Payment</h2>
    ${method === undefined ? '' : html`<p>Payment method: <strong>${methodLabels[method]}</strong></p>`}
    <p>
      ${payment === undefined ? 'No payment recorded.' : isRefunding ? 'A refund is on its way.' : paymentMessages[payment]}
      ${deadline === null ? '' : `Without one, the order expires on ${shop.branding.admin.time(deadline)}.`}
    </p>
    ${ledgerHtml(shop, order)} ${formsHtml(shop, order, failed, refundable)}
  </section>`
}
