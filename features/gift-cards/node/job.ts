/** The primary's background job for cards that have something due. */

import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { getTrustedMs } from '#node/core/log/calendar.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import { command, succeeded } from '#node/core/module.ts'
import { findDayStart } from '#node/shop/quotes/validation.ts'
import { orderIdSchema, text } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { repeatingTask } from '#util/timing.ts'
import { deliver } from './cards.ts'
import type { GiftCardRows } from './gift-cards-table.ts'
import { holdPaidOrders } from './holds.ts'
import { followPurchase } from './purchases.ts'

const pollIntervalMs = 10_000
/** How many cards are proposed at once. They share one commit, and are few enough not to delay orders. */
const proposedMax = 20

/**
 * Does what is due for a card, and returns whether there was anything. Money that has returned to a closed
 * card settles its buyer's debt, a card is delivered on its day, and a delivered card loses its seed.
 */
export const attendCard = command('gift-card.attend', {
  level: 4,
  /** `dayStart` is when the card's `sendDay` begins in the shop's time zone. */
  body: z.object({ id: orderIdSchema, dayStart: text().max(40).optional() }),
  result: z.boolean(),
  apply(rows: GiftCardRows, { id, dayStart }, position) {
    const { giftCards, orders } = rows
    let card = giftCards.get(id)!
    if (card.sendDay !== undefined && dayStart !== undefined)
      card = giftCards.put({ ...card, sendDay: undefined, sendAt: card.sendAt && dayStart })
    const { isClosed, balance, order, sendAt, forgetAt } = card
    if (isClosed && balance > 0) {
      followPurchase(rows, orders.read(order!), position)
      holdPaidOrders(rows, order!, false, position.index)
      // If the buyer has paid the debt meanwhile, the money is the holder's, so the card opens again.
      const settled = giftCards.get(id)!
      if (settled.balance > 0) giftCards.put({ ...settled, isClosed: undefined })
      return succeeded(true)
    }
    const dueAt = sendAt ?? forgetAt
    const now = formatInstant(getTrustedMs(rows))
    if (dueAt === undefined || dueAt > now) return succeeded(dayStart !== undefined)
    if (sendAt !== undefined) deliver(rows, card, now)
    else {
      // Catch up on an erasure of the buyer that came while the card was waiting.
      const recipient = order === undefined || orders.hasContactRow(order) ? card.recipient : undefined
      giftCards.put({ ...card, recipient, secret: undefined, forgetAt: undefined })
    }
    return succeeded(true)
  },
})

/** Returns the body of `gift-card.attend` for a card. */
export function toAttendBody({ giftCards, pricing }: GiftCardRows, id: OrderId) {
  const { sendDay } = giftCards.get(id)!
  return { id, dayStart: sendDay && findDayStart(sendDay, pricing.checkoutSettings.timeZone) }
}

/** While this node is the primary, proposes `gift-card.attend` for the cards that are due. */
export function attendCards(context: Core<GiftCardRows>): void {
  const { clusterTime, failedItems, log, shop } = context
  const listDue = (skipped: string[]) =>
    shop.giftCards.listDue(formatInstant(getTrustedMs(clusterTime)), proposedMax, skipped)
  const attend = async (): Promise<void> => {
    for (let hasMore = true; hasMore && log.mayRunJobs();)
      hasMore = await failedItems.runDue(attendCard.kind, listDue, async (ids) => {
        const results = await Promise.all(ids.map((id) => log.submit(attendCard, toAttendBody(shop, id))))
        return results.includes(true)
      })
  }
  repeatingTask(context, pollIntervalMs, attend, 'failed to attend to gift cards; retrying')
}
