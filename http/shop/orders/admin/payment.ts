/**
 * The "Payment" card on an order's admin page. It shows what was paid and what is due, and has the forms that
 * record payments and refunds, or send a refund through a payment gateway.
 */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import {
  factList,
  hidden,
  paragraph,
  secondaryButton,
  smallText,
  submitButton,
  totalLine,
  warningNotice,
} from '#http/core/ui/components.ts'
import { createMoneyFormat, formatSignedMoney } from '#http/core/ui/format.ts'
import { disclosure, field, type Field, flagBox, type FormState, pair } from '#http/core/ui/forms/fields.ts'
import { readTypedAmount } from '#http/core/ui/forms/numbers.ts'
import { msg, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { formatDueDay, toMethodChoice } from '#http/shop/orders/payment/on-invoice.ts'
import { getReceivedOnMax, receivedOnMin } from '#http/shop/orders/payment/received-on.ts'
import { getRefundable, mustAwaitDispute, type Refundable } from '#http/shop/orders/payment/refunds.ts'
import { canChange } from '#http/shop/orders/permissions.ts'
import { getEditedTotal, sumCredits } from '#node/shop/orders/ledger/credits.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import {
  getCredit,
  listEvents,
  listEventsOf,
  getAmount,
  type Transfer,
} from '#node/shop/orders/ledger/events.ts'
import { findOffsetRecipient } from '#node/shop/orders/ledger/exchanges.ts'
import { isCardPurchase } from '#node/shop/orders/ledger/gift-cards.ts'
import {
  listPayments,
  getAmountDue,
  getCashLedger,
  getExpectedLedger,
  isOpenStatus,
  isSale,
} from '#node/shop/orders/ledger/ledger.ts'
import { getDeadline } from '#node/shop/orders/ledger/lifecycle.ts'
import { listVoidable } from '#node/shop/orders/ledger/references.ts'
import { listTenders } from '#node/shop/orders/ledger/tenders.ts'
import { planEntryVoid, planMoneyVoid, sumChargedBack } from '#node/shop/orders/ledger/voids.ts'
import { referenceLengthMax, type OrderRecord } from '#node/shop/orders/order.ts'
import type { PaymentMethod } from '#node/shop/orders/payment-methods.ts'
import { isPaidAtGateway, type PaymentRecord } from '#node/shop/payments/payment.ts'
import { roundRefund } from '#node/shop/payments/rounding.ts'
import { orderTotalMax } from '#util/money.ts'
import { withCardRefunds } from './card-refunds.ts'
import { stepForm, toTypedMoney, voidAnywayBox } from './components.ts'

const paymentMessages = {
  paid: msg('Paid in full.'),
  'partially-paid': msg('Part of the total is still unpaid.'),
  'partially-refunded': msg('Part of the payment was refunded.'),
  'refund-due': msg('This order needs a refund.'),
  refunded: msg('The payment was refunded.'),
  'repayment-due': msg('The customer owes money for this order. Ask for it, or write it off.'),
  'written-off': msg('What was still owed is written off.'),
} as const satisfies { [payment in NonNullable<OrderRecord['payment']>]: string }

/** The warning that tells staff not to refund a payment while it is disputed. */
export const disputedAdvice = msg(
  'The payment is disputed, and the bank may return it. Send no money until the dispute is decided.',
)

/** The names of the payment methods, for staff. */
export const methodLabels = {
  online: msg('Online'),
  'bank-transfer': msg('Bank transfer'),
  'on-delivery': msg('Payment on delivery'),
} as const satisfies { [method in PaymentMethod]: string }

const actions = {
  paid: {
    button: msg('Record payment'),
    hint: msg('The transaction reference from your bank or payment provider.'),
  },
  refunded: {
    button: msg('Record refund'),
    hint: msg('Issue the refund with your bank or payment provider first, then enter its reference here.'),
  },
  'charged-back': {
    button: msg('Record chargeback'),
    hint: msg('The reference of the chargeback or the returned debit. The money is then owed again.'),
  },
}
type Action = keyof typeof actions

/** Renders the field for the reference of a payment or refund. */
export function referenceField(state: FormState, to: Action): Html {
  return field(state, {
    name: 'reference',
    label: t('Reference'),
    lengthMax: referenceLengthMax,
    hint: t(actions[to].hint),
  })
}

/** Renders a field for money in the order's currency. */
export function amountField(state: FormState, { currency }: OrderRecord, spec: Field): Html {
  return field(state, { ...spec, label: `${spec.label} (${currency})`, lengthMax: 24, inputMode: 'decimal' })
}

/** Parses typed money to minor units of an order's currency. Returns an error message if it is invalid or below `min`. */
export function readMoney(
  { i18n, node }: AppContext,
  order: OrderRecord,
  typed: string,
  min: 0 | 1,
): number | string {
  const format = { ...node.currency.resolve(order.currency), locale: i18n.locale }
  return readTypedAmount(typed, format, { isPositive: min === 1, max: orderTotalMax })
}

function receivedOnField(shop: AppContext, state: FormState): Html {
  return field(
    { ...state, optional: t('(optional)') },
    {
      name: 'receivedOn',
      label: t('Received on'),
      type: 'date',
      isOptional: true,
      hint: t('For the list of payments. The month-end counts the payment today.'),
      attributes: html`min="${receivedOnMin}" max="${getReceivedOnMax(shop)}"`,
    },
  )
}

function moneyForm(
  shop: AppContext,
  order: OrderRecord,
  to: Action,
  failed: FormState,
  isNext = false,
): Html {
  const { balance } = getExpectedLedger(order)
  const due = { paid: balance, refunded: -balance, 'charged-back': 0 }[to]
  const amount = due > 0 ? toTypedMoney(shop, order, due) : ''
  const state =
    failed.typed['status'] === to
      ? { ...failed, typed: { amount, ...failed.typed } }
      : { typed: { amount }, optional: '' }
  const isZeroRefund = to === 'refunded' && order.total === 0 && due === 0
  const fields = [
    isZeroRefund ? '' : amountField(state, order, { name: 'amount', label: t('Amount') }),
    referenceField(state, to),
  ]
  const button = html`<button class="${isNext ? '' : 'secondary'}">${t(actions[to].button)}</button>`
  return stepForm(
    shop,
    order,
    to,
    isPaidAtGateway(order) ? hidden({ manual: 'true' }) : '',
    pair(fields),
    to === 'paid' ? receivedOnField(shop, state) : '',
    button,
  )
}

/**
 * Renders the button that sends the due refund through the payment gateway, and a collapsed form that records
 * a refund which staff have sent another way.
 */
function gatewayRefundForms(
  shop: AppContext,
  order: OrderRecord,
  { amount, provider }: Refundable,
  failed: FormState,
): Html {
  const typed = toTypedMoney(shop, order, amount)
  const money = shop.i18n.money(amount, order.currency)
  const button = html`<p>
    ${submitButton(t('Refund {amount} through {provider}', { provider, amount: money }))}
    ${smallText(t('This can’t be undone.'))}
  </p>`
  const isOpen = failed.typed['status'] === 'refunded' && failed.typed['manual'] === 'true'
  return html`${stepForm(shop, order, 'refunded', hidden({ amount: typed }), button)}
  ${disclosure(t('Record a refund sent another way'), moneyForm(shop, order, 'refunded', failed), isOpen)}`
}

function ledgerHtml({ i18n }: AppContext, order: OrderRecord): Html[] {
  const { paid, refunded, refunding, credited, writtenOff, offset } = getCashLedger(order)
  const { balance } = getExpectedLedger(order)
  const money = createMoneyFormat(i18n, order)
  const cancelled = credited - sumCredits(order)
  const chargedBack = sumChargedBack(order)
  const { total } = getCurrent(order)
  const original = getEditedTotal(order)
  const rows = factList('totals', [
    original !== total && [t('Original total'), money(original)],
    original !== total && [t('Credited'), formatSignedMoney(i18n, total - original, order.currency)],
    [t('Total'), money(total)],
    cancelled !== 0 && [t('Canceled'), `−${money(cancelled)}`],
    [t('Paid'), money(paid)],
    offset !== 0 && [
      offset > 0 ? t('From returned items') : t('Used for an exchange'),
      money(Math.abs(offset)),
    ],
    refunded !== chargedBack && [t('Refunded'), money(refunded - chargedBack)],
    chargedBack !== 0 && [t('Charged back'), money(chargedBack)],
    refunding !== 0 && [t('Refund pending'), money(refunding)],
    writtenOff !== 0 && [t('Written off'), money(writtenOff)],
  ])
  return [rows, totalLine(balance < 0 ? t('Refund due') : t('Balance'), money(Math.abs(balance)))]
}

/**
 * Renders the form that records the payment or refund that is due. A payment can arrive at any time, so a
 * form for it is always present, but collapsed unless it is the order's next step (`isNext`).
 */
function formsHtml(
  shop: AppContext,
  order: OrderRecord,
  failed: FormState,
  record: PaymentRecord | null,
  isNext: boolean,
): Html {
  const isOpen = failed.typed['status'] === 'paid'
  if (getAmountDue(order) > 0 || order.payment === 'repayment-due') {
    const form = moneyForm(shop, order, 'paid', failed, isNext)
    return isNext ? form : disclosure(t('Enter a payment'), form, isOpen)
  }
  const due = -getExpectedLedger(order).balance
  const surplus = disclosure(t('Record a surplus payment'), moneyForm(shop, order, 'paid', failed), isOpen)
  if (order.payment !== 'refund-due' || (due <= 0 && order.total > 0)) return surplus
  if (mustAwaitDispute(order, record)) {
    const form = moneyForm(shop, order, 'refunded', failed)
    return html`${warningNotice(t(disputedAdvice))}
    ${disclosure(t('Record a refund that was sent already'), form, failed.typed['status'] === 'refunded')}
    ${surplus}`
  }
  const refundable = getRefundable(record)
  const isAtGateway = due > 0 && refundable.amount > 0 && isPaidAtGateway(order)
  const amount = Math.min(
    roundRefund(order, shop.node.currency.resolve(order.currency), due),
    refundable.amount,
  )
  const refund = isAtGateway
    ? gatewayRefundForms(shop, order, { ...refundable, amount }, failed)
    : moneyForm(shop, order, 'refunded', failed, isNext)
  return html`${withCardRefunds(shop, order, due, refund)} ${surplus}`
}

function voidButton(label: string): Html {
  return html`<p><button class="secondary breakable">${label}</button></p>`
}

function voidForm(
  shop: AppContext,
  order: OrderRecord,
  { kind, reference = '', amount }: Transfer,
  anyway: Html | '',
): Html {
  const values = { amount: shop.i18n.money(amount, order.currency), reference }
  const label =
    kind === 'paid'
      ? t('Void payment of {amount} ({reference})', values)
      : kind === 'charged-back'
        ? t('Void chargeback of {amount} ({reference})', values)
        : t('Void refund of {amount} ({reference})', values)

  const to = kind === 'paid' ? 'payment-voided' : 'refund-voided'
  const owed = flagBox('keepsCredit', t('The customer is still owed this refund'))
  const plan = planMoneyVoid({ to, reference }, order)
  const isAsked = to === 'refund-voided' && ('voids' in plan || 'problem' in plan)
  const hint =
    'giftCards' in plan
      ? paragraph(t('Voiding this refund takes it off its gift cards or store credit.'))
      : ''
  return stepForm(
    shop,
    order,
    to,
    hidden({ reference }),
    isAsked ? [owed, anyway] : '',
    hint,
    voidButton(label),
  )
}

/**
 * Renders a form for each credit, write-off and settled return that can be voided. A credit that was made
 * together with a refund is offered only while the order has a refund due. A credit on a paid purchase of
 * gift cards is not offered, because it was taken off those cards.
 */
function entryVoidForms(shop: AppContext, order: OrderRecord, anyway: Html | ''): Html[] {
  return listEvents(order).flatMap((event) => {
    const { kind, index, at } = event
    const isWithRefund = kind === 'refunded' || kind === 'refund-requested'
    if ((isWithRefund && order.payment !== 'refund-due') || 'problem' in planEntryVoid(index, order))
      return []
    const credit = getCredit(event)
    if (credit && isCardPurchase(order) && listPayments(order).length > 0) return []
    const values = {
      amount: shop.i18n.money(credit?.total ?? getAmount(event) ?? 0, order.currency),
      time: shop.branding.admin.time(at),
    }
    const label =
      kind === 'exchanged'
        ? t('Void the return for {number}: the customer keeps those items', event.exchange)
        : credit
          ? t('Void credit of {amount} ({time})', values)
          : kind === 'written-off'
            ? t('Void write-off of {amount} ({time})', values)
            : t('Await the return again ({time})', values)

    return [stepForm(shop, order, 'voided', hidden({ entry: String(index) }), anyway, voidButton(label))]
  })
}

/**
 * Renders the forms that record a chargeback, void an entry that was recorded by mistake, and write off an
 * amount that will never be paid.
 */
function correctionsHtml(shop: AppContext, order: OrderRecord, failed: FormState): Html {
  const { paid, balance } = getCashLedger(order)
  const anyway = voidAnywayBox(failed)
  const voids = [
    ...listVoidable(order).map((one) => voidForm(shop, order, one, anyway)),
    ...entryVoidForms(shop, order, anyway),
  ]
  const voidAdvice = t(
    'Void money only if it never moved. An invoice that counts a voided payment or credit is issued anew.',
  )
  const writeOff = stepForm(
    shop,
    order,
    'written-off',
    paragraph(
      t('The order then counts as settled. Its invoice and its tax stay; to lower those, credit it instead.'),
    ),
    secondaryButton(t('Write off {amount}', { amount: shop.i18n.money(balance, order.currency) })),
  )
  const chargeback = moneyForm(shop, order, 'charged-back', failed)
  const isManual = listEventsOf(order, 'paid').some(({ by }) => by === 'admin')
  const { status = '' } = failed.typed
  return html`${paid > 0 && isManual && disclosure(t('Record a chargeback or a returned debit'), chargeback, status === 'charged-back')}
  ${voids.length > 0 && disclosure(t('Recorded by mistake?'), [paragraph(voidAdvice), voids], status.endsWith('voided'))}
  ${balance > 0 && !isOpenStatus(order.status) && disclosure(t('Will it never be paid?'), writeOff)}`
}

function describePayment(order: OrderRecord): string {
  const { payment } = order
  if (payment === undefined)
    return getCashLedger(order).paid > 0
      ? t('The payment has gone back to the customer.')
      : t('No payment recorded.')
  if (getCashLedger(order).refunding > 0 && getExpectedLedger(order).balance >= 0)
    return t('A refund is on its way.')
  const other = findOffsetRecipient(order)
  if (other && isSale(order.status) && getCashLedger(order).offset === 0) return t(paymentMessages.paid)
  if (other) return t('Money has moved to order {number}. Nothing was refunded here.', other)
  if (payment === 'refunded' && sumChargedBack(order) > 0)
    return t('The payment has gone back to the customer.')
  if (payment === 'partially-refunded' && sumChargedBack(order) > 0)
    return t('Part of the payment has gone back to the customer.')
  return t(paymentMessages[payment])
}

/** Returns how an order is paid, or ''. An online payment has its provider's name, also while it is processed. */
function describeTenders(order: OrderRecord, record: PaymentRecord | null): string {
  const processing = record?.sessions.findLast(({ status }) => status === 'processing')?.provider
  const names = listTenders(order).map(({ method, provider }) => {
    if (method === 'gift-card') return t('Gift card')
    if (toMethodChoice(order, method) === 'on-invoice') return t('On invoice')
    return provider ?? (method === 'online' ? processing : undefined) ?? t(methodLabels[method])
  })
  return [...new Set(names)].join(', ')
}

/**
 * Renders an order's "Payment" card, with its balance and forms. `failed` has the input and errors of a
 * failed submission, which the forms show again.
 */
export function paymentCard(
  { shop, staff }: AdminVisit,
  order: OrderRecord,
  failed: FormState,
  record: PaymentRecord | null,
  isNext: boolean,
): Html | '' {
  const { payment, number, total } = order
  if (number === null || (total === 0 && payment === undefined)) return ''
  const deadline = getDeadline(order)
  const method = describeTenders(order, record)
  const methodHtml = method && paragraph(tHtml('Payment method: <strong>{method}</strong>', { method }))
  const group = order.group && (shop.node.groups.find(order.group)?.name ?? order.group)
  const groupHtml = group && paragraph(tHtml('Customer group: <strong>{group}</strong>', { group }))
  const expiry =
    deadline &&
    t('Unless it is paid, the order expires on {time}.', { time: shop.branding.admin.time(deadline) })
  const day = formatDueDay(shop.branding.admin, order)
  const forms = canChange(staff, 'paid')
    ? [formsHtml(shop, order, failed, record, isNext), correctionsHtml(shop, order, failed)]
    : ''
  return html`<section class="box payment">
    <h2>${t('Payment')}</h2>
    ${methodHtml} ${groupHtml}
    <p>${describePayment(order)} ${expiry} ${day && t('The invoice is due on {day}.', { day })}</p>
    ${ledgerHtml(shop, order)} ${forms}
  </section>`
}
