/** Holds the orders that a card has paid, once the shop may lose the money that has bought the card. */

import { updateHold } from '#node/shop/orders/changes/marks.ts'
import { listRelated } from '#node/shop/orders/ledger/exchanges.ts'
import { listCardShares } from '#node/shop/orders/ledger/gift-cards.ts'
import { hasHold } from '#node/shop/orders/ledger/holds.ts'
import { isOpenStatus } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { hasDispute } from '#node/shop/payments/disputes.ts'
import type { LogIndex, OrderId } from '#util/ids.ts'
import { isInDoubt } from './cards.ts'
import type { GiftCardRows } from './gift-cards-table.ts'
import { sumDebt } from './purchases.ts'

/** Returns whether a card has a share in an order, although the shop may not get the money for that card. */
function hasDoubtfulCard(rows: GiftCardRows, order: OrderRecord): boolean {
  return listCardShares([order]).some(({ id, amount }) => {
    const { origin, order: purchase } = rows.giftCards.get(id)!
    if (amount <= 0 || origin !== 'sold' || purchase === undefined) return false
    return isInDoubt(rows.orders, purchase) || sumDebt(rows, rows.orders.read(purchase)) > 0
  })
}

/** Returns whether an order has the hold `disputed`, and a card is a reason for it. */
export function isHeld(rows: GiftCardRows, order: OrderRecord): boolean {
  return hasHold(order, 'disputed') && hasDoubtfulCard(rows, order)
}

/**
 * Starts or ends the hold `disputed` on the orders that the cards of a purchase have paid. Only a new doubt starts
 * it, so that it stays ended once staff have ended it. The events of a hold send no email, so one command may
 * hold the orders of several customers.
 */
export function holdPaidOrders(
  rows: GiftCardRows,
  purchase: OrderId,
  isNewDoubt: boolean,
  index: LogIndex,
): void {
  const { read } = rows.orders
  const stays = (id: OrderId): boolean =>
    isHeld(rows, read(id)) || (hasHold(read(id), 'disputed') && hasDispute(rows, id))
  for (const id of rows.giftCards.listPaidOrders(purchase)) {
    const order = read(id)
    const isOpen = listRelated(read, order).some(({ status }) => isOpenStatus(status))
    if (isNewDoubt && isOpen && hasDoubtfulCard(rows, order))
      updateHold(rows, id, 'disputed', (one) => one === id || stays(one), index)
    else if (hasHold(order, 'disputed') && !stays(id)) updateHold(rows, id, 'disputed', stays, index)
  }
}
