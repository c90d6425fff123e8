/** The events of gift cards and store credit. Refunds to them are among the events of money. */

import { toAttendBody } from '#features/gift-cards/node/job.ts'
import { getAmountDue } from '#node/shop/orders/ledger/ledger.ts'
import { issueCard, toHash } from '#test/features/gift-cards/node/card-shop.ts'
import type { OrderId } from '#util/ids.ts'
import { bookPayment } from './card-books.ts'
import { withOne, type Events, type Plan, type Scene } from './scene.ts'

function planPayment({ stage, random, order, model }: Scene, id: OrderId): Plan {
  const max = Math.min(stage.shop.voter.shop.giftCards.get(id)!.balance, getAmountDue(order))
  const amount = max > 0 && random.chance(0.7) ? max : 1 + random.below(3_000)
  const record = (): void => bookPayment(stage.books, model, id, amount)
  return { command: { kind: 'gift-card.pay', order: order.id, hash: toHash(id), amount }, record }
}

export const cardEvents = {
  /** Pays with a card that a till has just sold. */
  payWithNewCard(scene) {
    const { stage, random, order } = scene
    if (getAmountDue(order) === 0) return null
    const balance = 1_000 * (1 + random.below(30))
    const id = issueCard(stage.shop, balance, order.currency)
    stage.books.cards.set(id, { balance, hasCode: true })
    return planPayment(scene, id)
  },

  /** Pays with any card, which may be store credit, or bought with another order. */
  payWithCard: (scene) =>
    withOne(scene, scene.stage.books.cards, ([id, card]) => {
      if (getAmountDue(scene.order) === 0) return null
      if (card.hasCode) return planPayment(scene, id)
      if (scene.stage.shop.voter.shop.giftCards.get(id)!.isClosed) return null
      return {
        command: { kind: 'gift-card.add-code', id, seed: 'seed', hash: toHash(id), last4: id.slice(-4) },
        record: () => void (card.hasCode = true),
        next: () => planPayment(scene, id),
      }
    }),

  closeCard: (scene) =>
    withOne(scene, scene.stage.books.cards, ([id, card]) => ({
      command: { kind: 'gift-card.close', id },
      record: () => void (card.isClosed = true),
    })),

  /** Does what the primary's job does for a closed card to which money has returned. */
  attendCard(scene) {
    const { shop } = scene.stage.shop.voter
    const due = scene.stage.books.cards.keys().filter((id) => {
      const { isClosed, balance } = shop.giftCards.get(id)!
      return isClosed && balance > 0
    })
    return withOne(scene, due, (id) => ({
      command: { kind: 'gift-card.attend', ...toAttendBody(shop, id) },
      isFact: true,
    }))
  },
} satisfies Events
