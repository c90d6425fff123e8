import { getAmountDue } from '../../../node/shop/orders/ledger/ledger.ts'
import { opening, type MailRule } from '../../core/ui/mail/content.ts'
import { nextSteps, orderSummary } from '../orders/mail/blocks.ts'
import { forOrder, refundDue } from '../orders/mail/mails.ts'

const askToPay = forOrder((shop, order, number) => {
  const amount = getAmountDue(order)
  if (amount === 0) return null
  return {
    ...opening(shop.i18n, 'due', { number, amount: shop.i18n.money(amount, order.currency) }),
    blocks: [...nextSteps(shop, order), ...orderSummary(shop, order)],
  }
})

const describeChange = forOrder((shop, order, number) => ({
  ...opening(shop.i18n, 'edited', { number }),
  blocks: [...refundDue(shop.i18n, order), ...nextSteps(shop, order), ...orderSummary(shop, order)],
}))

/** The void of an exchange's return gives the order its items back, even if nothing is due. */
const describeVoid: MailRule['draft'] = (shop, event) => {
  const history = event.order?.history ?? []
  return (history[history.at(-1)?.voids ?? -1]?.exchange ? describeChange : askToPay)(shop, event)
}

/** The e-mails about an edit, and the request for a payment. */
export const staffOrderMails: readonly MailRule[] = [
  { on: 'order.edited', to: 'customer', draft: describeChange },
  { on: 'order.payment-requested', to: 'customer', draft: askToPay },
  // The customer was told that the money had arrived.
  { on: 'order.payment-voided', to: 'customer', draft: askToPay },
  { on: 'order.voided', to: 'customer', draft: describeVoid },
]
