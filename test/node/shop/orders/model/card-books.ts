/** Enters what orders do to gift cards into the model. */

import { sum, sumBy } from 'es-toolkit/math'
import type { EventOf } from '#node/shop/orders/ledger/events.ts'
import type { CardShare } from '#node/shop/orders/parts.ts'
import type { OrderId } from '#util/ids.ts'
import type { ModelOrder } from './model-order.ts'
import type { ModelShop } from './model-shop.ts'
import type { Scene } from './scene.ts'
import { demand, demandEqual } from './violation.ts'

/** Returns the card that has paid what a share gives back, or undefined if money has paid it. */
function findPayer({ id, isStoreCredit, replaces }: CardShare) {
  return isStoreCredit ? replaces : id
}

/** Enters that a card has paid `amount` of an order. An order is in review if its card is from before a restore. */
export function bookPayment(books: ModelShop, model: ModelOrder, id: OrderId, amount: number): void {
  const card = books.cards.get(id)!
  demand('cards', !card.isClosed, 'a closed card has paid')
  card.balance -= amount
  model.addPayment(amount)
  model.cardShares.set(id, (model.cardShares.get(id) ?? 0) + amount)
  model.isInReview ||= card.isRestored === true
}

/** Puts the shares of a refund on their cards, or takes them off again if `sign` is -1. */
export function bookShares(
  books: ModelShop,
  model: ModelOrder,
  shares: readonly CardShare[],
  sign = 1,
): void {
  for (const share of shares) {
    books.cards.getOrInsert(share.id, { balance: 0, hasCode: false }).balance += sign * share.amount
    const payer = findPayer(share)
    if (payer === undefined) continue
    model.cardShares.set(payer, (model.cardShares.get(payer) ?? 0) - sign * share.amount)
    const left = sumBy(model.family, ({ cardShares }) => cardShares.get(payer) ?? 0)
    demand('cards', left >= 0, 'a card has got back more than it has paid')
  }
}

/** Enters a refund of `amount` by staff. Cards get their shares only after all money, which may be store credit. */
export function recordRefund(
  { stage, model, key }: Scene,
  { giftCards = [] }: EventOf<'refunded'>,
  amount: number,
  isStoreCredit = false,
): void {
  const byCards = sumBy(model.family, ({ cardShares }) => sum([...cardShares.values()]))
  const money = Math.min(amount, Math.max(0, sumBy(model.family, ({ held }) => held) - byCards))
  const returned = sumBy(giftCards, (share) => (findPayer(share) ? share.amount : 0))
  const issued = sumBy(giftCards, (share) => share.amount) - returned
  demandEqual('cards', 'the cards’ share of a refund', returned, amount - money)
  demandEqual('cards', 'the store credit', issued, isStoreCredit ? money : 0)
  model.held -= amount
  model.transfers.refunds.push({ key, amount })
  bookShares(stage.books, model, giftCards)
}
