/** The gift cards in an order's payments and refunds, for its pages and emails. */

import type { AppContext } from '#http/core/context.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import { findTender, giftCardTenders } from '#http/shop/carts/gift-cards.ts'
import { listExchanges } from '#node/shop/orders/ledger/exchanges.ts'
import { isCardPurchase, listCardShares } from '#node/shop/orders/ledger/gift-cards.ts'
import { hasHold } from '#node/shop/orders/ledger/holds.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { CardShare } from '#node/shop/orders/parts.ts'

function nameShare({ isStoreCredit, isKept, paysDebt }: CardShare) {
  if (isStoreCredit) return 'giftCard.storeCredit'
  if (isKept) return 'giftCard.kept'
  return paysDebt ? 'giftCard.paysDebt' : 'giftCard.named'
}

/** Returns a row with the name and the amount of each card of a payment or a refund. */
export function listCardRows(
  i18n: Pick<I18n, 't' | 'money'>,
  { currency }: OrderRecord,
  shares: readonly CardShare[] = [],
) {
  return shares.map((share) => ({
    label: i18n.t(nameShare(share), { last4: share.last4 ?? '' }),
    value: i18n.money(share.amount, currency),
  }))
}

/** Returns what canceling an order does for its gift cards, or '' if they have no share in it. */
export function describeCardReturn(i18n: I18n, order: OrderRecord): string {
  return listCardShares([order]).some(({ amount }) => amount > 0) ? i18n.t('giftCard.back') : ''
}

/** Returns whether a gift card has paid for an order, or may have paid for a related order. */
export function mayHaveCards(order: OrderRecord): boolean {
  return (order.exchangeFor ?? listExchanges(order)[0] ?? listCardShares([order])[0]) !== undefined
}

/**
 * Returns what gift cards would get of a refund.
 * @throws `no-primary` if the order has a card or an exchange
 */
export async function previewCardRefund(shop: AppContext, order: OrderRecord, amount: number) {
  if (amount <= 0 || !mayHaveCards(order)) return []
  return (await findTender(shop)?.previewRefund(shop, order.id, amount)) ?? []
}

/** Returns whether staff may refund an order as store credit. */
export function offersStoreCredit(shop: AppContext, order: OrderRecord): boolean {
  const hasCards = shop.fills.has(giftCardTenders)
  const hasEmail = Boolean(order.contact?.email) && order.erasure === undefined
  return hasCards && hasEmail && !isCardPurchase(order) && !hasHold(order, 'disputed')
}
