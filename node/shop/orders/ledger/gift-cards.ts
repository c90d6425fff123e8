/**
 * Gift cards in the ledger. A card is a payment, and never a discount, so the ledger's sums treat it like
 * money. Only a refund tells the two apart, because money must never come out of a card.
 */

import { sumBy } from 'es-toolkit/math'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { CardShare } from '#node/shop/orders/parts.ts'
import { listEventsOf } from './events.ts'
import type { HasHistory } from './history.ts'
import { listTransfers } from './references.ts'

/** Returns whether an order buys gift cards. It then has no other items, and is no sale of goods. */
export function isCardPurchase({ quote }: Pick<OrderRecord, 'quote'>): boolean {
  return quote?.exemption?.isVoucher === true
}

/** Returns the part of a payment or a refund that is not money. */
export function sumCards({
  giftCards = [],
}: {
  readonly giftCards?: readonly Pick<CardShare, 'amount'>[] | undefined
}): number {
  return sumBy(giftCards, (card) => card.amount)
}

/** Returns what gift cards have paid for an order, even if they have got it back since. */
export function sumCardPayments(order: HasHistory): number {
  return sumBy(listEventsOf(order, 'paid'), sumCards)
}

/** Returns the cards' shares of an order's payments, or of its refunds that were not voided. */
export function listCardTransfers(order: HasHistory, kind: 'paid' | 'refunded'): CardShare[] {
  return listTransfers(order).flatMap((event) => (event.kind === kind ? (event.giftCards ?? []) : []))
}

/** Returns what each card has paid for these orders and not got back, the card that paid last first. */
export function listCardShares(orders: readonly HasHistory[]): CardShare[] {
  const amounts = new Map<CardShare['id'], number>()
  const events = orders.flatMap((order) => listEventsOf(order, 'paid', 'refunded', 'refund-voided'))
  for (const { kind, giftCards = [] } of events)
    for (const { id, amount, isStoreCredit, replaces: payer = isStoreCredit ? null : id } of giftCards)
      if (payer) amounts.set(payer, (amounts.get(payer) ?? 0) + (kind === 'refunded' ? -amount : amount))
  return Array.from(amounts, ([id, amount]) => ({ id, amount })).reverse()
}

/** Returns whether a planned share is new store credit for what a closed card has paid. Only staff grant that. */
export function replacesClosedCard({ replaces }: CardShare): boolean {
  return replaces !== undefined
}

/** Returns the shares of a refund in which closed cards get their shares back, and so lose them. */
export function keepClosedShares(order: HasHistory, shares: readonly CardShare[]): CardShare[] {
  const paid = listEventsOf(order, 'paid').flatMap(({ giftCards = [] }) => giftCards)
  return shares.map((share) => {
    const { replaces: id, amount } = share
    return id === undefined
      ? share
      : { id, last4: paid.find((one) => one.id === id)?.last4, amount, isKept: true }
  })
}
