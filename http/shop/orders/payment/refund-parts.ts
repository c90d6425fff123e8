/** Says where each part of a refund goes, for an order's pages and emails. */

import type { AppContext } from '#http/core/context.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import { replacesClosedCard, sumCardPayments, sumCards } from '#node/shop/orders/ledger/gift-cards.ts'
import { getExpectedLedger, getLedger } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { CardShare } from '#node/shop/orders/parts.ts'
import { listCardRows, previewCardRefund } from './gift-cards.ts'

/** A refund that was made, or is due. What its `giftCards` leave of `amount` is paid out as money. */
export type Refund = { readonly amount: number; readonly giftCards?: readonly CardShare[] | undefined }

/**
 * A refund that the shop can promise. `undecided` is the share of closed gift cards. It is not part of `amount`,
 * because staff may keep it.
 */
export type DueRefund = Refund & { readonly undecided: number }

/**
 * Returns the refund that is due for an order, divided by the rule that will book it.
 * @throws `no-primary` if the order has a card or an exchange
 */
export async function loadDueRefund(shop: AppContext, order: OrderRecord): Promise<DueRefund> {
  // Divide only what has not been requested yet. A refund that is pending at a gateway is money.
  const shares = await previewCardRefund(shop, order, -getExpectedLedger(order).balance)
  const undecided = sumCards({ giftCards: shares.filter(replacesClosedCard) })
  const giftCards = shares.filter((share) => !replacesClosedCard(share))
  return { amount: Math.max(0, -getLedger(order).balance) - undecided, giftCards, undecided }
}

/** Returns what a shopper is told about the share of closed gift cards, or '' if there is none. */
export function describeUndecided(i18n: I18n, { currency }: OrderRecord, { undecided }: DueRefund): string {
  return undecided === 0 ? '' : i18n.t('giftCard.closedShare', { amount: i18n.money(undecided, currency) })
}

/** Returns a row for each part of a refund. Returns none if no gift card is involved, so that all is money. */
export function listRefundRows(i18n: I18n, order: OrderRecord, refund: Refund) {
  const cards = listCardRows(i18n, order, refund.giftCards)
  const money = refund.amount - sumCards(refund)
  if (money === 0 || (cards.length === 0 && sumCardPayments(order) === 0)) return cards
  return [{ label: i18n.t('pay.toAccount'), value: i18n.money(money, order.currency) }, ...cards]
}
