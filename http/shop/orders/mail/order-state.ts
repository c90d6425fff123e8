/** The paragraphs of an email that say what an order now costs, why, and who owes what. */

import type { AppContext } from '#http/core/context.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import { paragraph, table, type Block } from '#http/core/ui/mail/content.ts'
import { listOrderFields } from '#http/shop/orders/metadata.ts'
import { describeUndecided, listRefundRows } from '#http/shop/orders/payment/refund-parts.ts'
import { formatCredited } from '#http/shop/orders/storefront/components.ts'
import { listEvents, getLatest } from '#node/shop/orders/ledger/events.ts'
import { hasLostOffset } from '#node/shop/orders/ledger/exchanges.ts'
import { hasHold } from '#node/shop/orders/ledger/holds.ts'
import { getLedger, getExpectedLedger } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { nextSteps, orderSummary, type MailedOrder } from './blocks.ts'

/**
 * Promises an order's due refund, and lists where its parts go. `promise` gets the formatted amount, which
 * leaves out the share of closed gift cards.
 */
function promiseRefund(
  i18n: I18n,
  order: MailedOrder,
  owed: number,
  promise: (amount: string) => string,
): Block[] {
  const { dueRefund, currency } = order
  const amount = owed - (dueRefund?.undecided ?? 0)
  const promised = amount > 0 ? paragraph(promise(i18n.money(amount, currency))) : []
  if (dueRefund === undefined) return promised
  return [
    ...promised,
    ...table('amounts', listRefundRows(i18n, order, dueRefund)),
    ...paragraph(describeUndecided(i18n, order, dueRefund)),
  ]
}

/**
 * Says how much the shop owes the customer, if anything, and where it goes. That is omitted during a
 * dispute, because the customer's bank may return the money instead.
 */
export function refundDue(i18n: I18n, order: MailedOrder): Block[] {
  const { balance } = getLedger(order)
  if (balance >= 0 || hasHold(order, 'disputed')) return []
  return promiseRefund(i18n, order, -balance, (amount) => i18n.t('mail.refundDue', { amount }))
}

/**
 * Returns paragraphs that explain why the latest history entry has changed the order's items or prices, if an
 * exchange is the reason.
 */
export function explainChange(i18n: I18n, order: OrderRecord): Block[] {
  const { number, exchangeFor } = order
  const event = getLatest(order)
  // Determine which event could be a repricing (a recalculation of the discount after an exchange). If the
  // latest event is an exchange, a void or a reopening, any repricing that it caused is recorded just before
  // it, so check the second to last event. Otherwise check the latest event itself.
  const isCause = 'exchange' in event || 'voids' in event || event.kind === 'reopened'
  return [
    event.kind === 'return-voided'
      ? i18n.t('mail.edited.returnVoided', { items: formatCredited(order, event.voids.index) })
      : '',
    hasLostOffset(order) ? i18n.t('order.returnUnpaid', { number: exchangeFor!.number }) : '',
    listEvents(order).at(isCause ? -2 : -1)!.kind === 'repriced'
      ? i18n.t('mail.edited.repriced', { number: number! })
      : '',
  ].flatMap(paragraph)
}

/**
 * Returns a paragraph for each of the `earlier` orders (those that an exchange order replaces) that still has
 * a balance, saying what the customer or the shop owes.
 */
export function earlierBalances(i18n: I18n, earlier: readonly MailedOrder[]): Block[] {
  return earlier.flatMap((order) => {
    const { balance } = getExpectedLedger(order)
    if (balance === 0 || hasHold(order, 'disputed')) return []
    const values = { number: order.number!, amount: i18n.money(Math.abs(balance), order.currency) }
    if (balance > 0) return paragraph(i18n.t('mail.due.text', values))
    return promiseRefund(i18n, order, -balance, (amount) =>
      i18n.t('mail.refundDueFor', { ...values, amount }),
    )
  })
}

/**
 * Returns the blocks that describe an order's current state: what is owed by whom, how to pay, and its items
 * and totals.
 */
export function orderNow(
  shop: AppContext,
  order: OrderRecord,
  earlier: readonly OrderRecord[] = [],
): Block[] {
  const { i18n } = shop
  return [
    ...explainChange(i18n, order),
    ...refundDue(i18n, order),
    ...earlierBalances(i18n, earlier),
    ...nextSteps(shop, order),
    ...orderSummary(shop, order),
    ...table('facts', listOrderFields(shop, order)),
  ]
}
