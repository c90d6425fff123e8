/** The gift cards in an order's payments and refunds, for its pages and e-mails. */

import type { AppContext } from '#http/core/context.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import { findTender, giftCardTenders } from '#http/shop/carts/gift-cards.ts'
import { listExchanges, listRelated, splitRefund } from '#node/shop/orders/ledger/exchanges.ts'
import { isCardPurchase, listCardShares } from '#node/shop/orders/ledger/gift-cards.ts'
import { hasHold } from '#node/shop/orders/ledger/holds.ts'
import type { CardShare, OrderRecord } from '#node/shop/orders/order.ts'

/** Returns a row with the name and the amount of each card of a payment or a refund. */
export function listCardRows(i18n: I18n, { currency }: OrderRecord, shares: readonly CardShare[] = []) {
  return shares.map(({ last4 = '', amount, isStoreCredit }) => ({
    label: i18n.t(isStoreCredit ? 'giftCard.storeCredit' : 'giftCard.named', { last4 }),
    value: i18n.money(amount, currency),
  }))
}

/** Completes the `promise` of a refund, if gift cards still have a share in the order. */
export function withCardRemark(i18n: I18n, order: OrderRecord, promise: string): string {
  return listCardShares([order]).some(({ amount }) => amount > 0)
    ? `${promise} ${i18n.t('giftCard.back')}`
    : promise
}

/**
 * Returns what gift cards would get of a refund.
 * @throws `no-primary` if an exchange of the order can't be read
 */
export async function previewCardRefund(shop: AppContext, order: OrderRecord, amount: number) {
  if (amount <= 0 || findTender(shop) === undefined) return []
  const orders = new Map([[order.id, order]])
  // The loop also visits the orders that it adds.
  for (const one of orders.values())
    for (const { order: id } of [one.exchangeFor ?? [], listExchanges(one)].flat())
      if (!orders.has(id)) orders.set(id, (await shop.node.orders.get(id)).order)
  return splitRefund(
    listRelated((id) => orders.get(id)!, order),
    amount,
  )
}

/** Returns whether staff may refund an order as store credit. */
export function offersStoreCredit(shop: AppContext, order: OrderRecord): boolean {
  const hasCards = shop.fills.has(giftCardTenders) && shop.node.supports({ level: 4 })
  return hasCards && Boolean(order.contact?.email) && !isCardPurchase(order) && !hasHold(order, 'disputed')
}
