import { opening, type MailRule } from '#http/core/ui/mail/content.ts'
import { askToPay } from '#http/shop/orders/mail/latest-event.ts'
import { forOrder, withEarlierOrders } from '#http/shop/orders/mail/mails.ts'
import { orderNow } from '#http/shop/orders/mail/order-state.ts'
import { getLatest } from '#node/shop/orders/ledger/events.ts'
import { isSale } from '#node/shop/orders/ledger/ledger.ts'

const requestPayment = forOrder(askToPay)

const describeChange = withEarlierOrders((shop, order, number, earlier) => ({
  ...opening(shop.i18n, 'edited', { number }),
  blocks: orderNow(shop, order, earlier),
}))

/**
 * Emails the changed order to the customer after a credit. Sends nothing if the credit belongs to an
 * exchange, or if it has canceled the whole order, because those cases have their own emails. So does a
 * credit by the system, which rounds a payment.
 */
const describeCredit: MailRule['draft'] = (shop, event) => {
  const { order } = event
  const latest = order && getLatest(order)
  return latest?.kind === 'credited' &&
    latest.credit.total !== 0 &&
    latest.by !== 'system' &&
    isSale(order!.status)
    ? describeChange(shop, event)
    : null
}

/**
 * Chooses the email after staff have voided a credit or a write-off. Voiding a credit changes the order's
 * items or total, so the customer gets the changed order, even if nothing is due. Voiding a write-off only
 * makes money due again, so the customer is asked to pay.
 */
const describeVoid: MailRule['draft'] = (shop, event) => {
  const kind = event.order && getLatest(event.order).kind
  // Voiding the arrival of a return changes nothing for the customer.
  return kind === 'return-awaited'
    ? null
    : (kind === 'write-off-voided' ? requestPayment : describeChange)(shop, event)
}

/** The emails about an edit or a credit, and the request for a payment. */
export const staffOrderMails: readonly MailRule[] = [
  { on: 'order.edited', to: 'customer', draft: describeChange },
  { on: 'order.credited', to: 'customer', draft: describeCredit },
  { on: 'order.payment-requested', to: 'customer', draft: requestPayment },
  // Ask for the money again if staff void a payment, because an earlier email told the customer that the
  // payment had arrived.
  { on: 'order.payment-voided', to: 'customer', draft: requestPayment },
  { on: 'order.voided', to: 'customer', draft: describeVoid },
]
