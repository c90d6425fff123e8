import { opening, type MailRule } from '#http/core/ui/mail/content.ts'
import { forOrder, orderNow, withEarlierOrders } from '#http/shop/orders/mail/mails.ts'
import { getAmountDue, isSale } from '#node/shop/orders/ledger/ledger.ts'

const askToPay = forOrder((shop, order, number) => {
  const amount = getAmountDue(order)
  if (amount === 0) return null
  return {
    ...opening(shop.i18n, 'due', { number, amount: shop.i18n.money(amount, order.currency) }),
    blocks: orderNow(shop, order),
  }
})

const describeChange = withEarlierOrders((shop, order, number, earlier) => ({
  ...opening(shop.i18n, 'edited', { number }),
  blocks: orderNow(shop, order, earlier),
}))

/** An exchange, and the cancellation of what a credit has emptied, have e-mails of their own. */
const describeCredit: MailRule['draft'] = (shop, event) => {
  const { credit, exchange } = event.order?.history.at(-1) ?? {}
  return credit?.total && !exchange && isSale(event.order!.status) ? describeChange(shop, event) : null
}

/** The void of a credit changes the order back, even if nothing is due. That of a write-off does not. */
const describeVoid: MailRule['draft'] = (shop, event) => {
  const history = event.order?.history ?? []
  return (history[history.at(-1)?.voids ?? -1]?.credit ? describeChange : askToPay)(shop, event)
}

/** The e-mails about an edit or a credit, and the request for a payment. */
export const staffOrderMails: readonly MailRule[] = [
  { on: 'order.edited', to: 'customer', draft: describeChange },
  { on: 'order.credited', to: 'customer', draft: describeCredit },
  { on: 'order.payment-requested', to: 'customer', draft: askToPay },
  // The customer was told that the money had arrived.
  { on: 'order.payment-voided', to: 'customer', draft: askToPay },
  { on: 'order.voided', to: 'customer', draft: describeVoid },
]
