/** Erases the recipients of cards. A card keeps its code and its balance. */

import { z } from 'zod'
import { command, query, succeeded, type PersonalData } from '#node/core/module.ts'
import { named } from '#util/audit.ts'
import type { Clock } from '#util/clock.ts'
import { toComparableEmail } from '#util/email.ts'
import { text } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { mergeMetadata } from '#util/metadata.ts'
import { yieldToEventLoop } from '#util/timing.ts'
import { batchMax, deliveryKeys, toCardId } from './gift-card.ts'
import type { GiftCardRows, GiftCardTable } from './gift-cards-table.ts'

/** Identifies a card, or a line of an order that has no cards yet, as `ORDER/LINE`. */
const holderIdSchema = text().regex(/^o[0-9a-f]{32}(\/\d{1,4})?$/)

/** Returns a page of the ids of the cards and the ordered cards that have a recipient's address. */
export const cardsOfPerson = query('gift-cards-of-person', {
  level: 4,
  request: z.object({ emailKey: text(), afterId: text().max(40) }),
  response: z.array(holderIdSchema),
})

/** Responds to `cardsOfPerson`. */
export async function findHolders(giftCards: GiftCardTable, clock: Clock, emailKey: string, afterId: string) {
  const ids: string[] = giftCards.listIdsByEmail(emailKey, afterId, batchMax)
  for (const page of giftCards.scanOrdered()) {
    for (const { order, line, email } of page)
      if (toComparableEmail(email) === emailKey) ids.push(`${order}/${line}`)
    await yieldToEventLoop(clock)
  }
  return ids
    .filter((id) => id > afterId)
    .toSorted()
    .slice(0, batchMax)
}

/** Deletes the recipient and the message from a line of an order. */
function eraseLine({ orders }: GiftCardRows, id: OrderId, line: number | undefined): void {
  const order = orders.get(id)
  if (order?.lineMetadata === undefined) return
  const patch = { [deliveryKeys.to]: null, [deliveryKeys.message]: null }
  const lineMetadata = order.lineMetadata.map((metadata, at) =>
    metadata && at === line ? (mergeMetadata(metadata, patch) ?? null) : metadata,
  )
  orders.setMetadata({ ...order, lineMetadata })
}

/** Deletes a card's recipient and message, also from the order that bought it. Ignores an unknown id. */
function eraseCard(rows: GiftCardRows, id: OrderId): void {
  const card = rows.giftCards.get(id)
  if (card === null) return
  rows.giftCards.put({ ...card, recipient: undefined })
  if (card.origin === 'sold') eraseLine(rows, card.order!, card.line)
}

/**
 * Erases the recipients of cards, and records their ids, so that a restore erases them again. A line is
 * recorded under the id that its first card would get.
 */
export const eraseCards = command('gift-card.erase', {
  level: 4,
  body: z.object({ ids: z.array(holderIdSchema).max(batchMax) }),
  apply(rows: GiftCardRows, { ids }, { index }) {
    const cardIds = ids.map((holder) => {
      const [id, line] = holder.split('/') as [OrderId, string?]
      if (line === undefined) return id
      eraseLine(rows, id, Number(line))
      return toCardId(id, Number(line), 0)
    })
    for (const id of cardIds) eraseCard(rows, id)
    rows.erasures.append({ index, orders: cardIds })
    return succeeded(null)
  },
  audit: () => named('customer.erased', 'gift-cards'),
})

/** The module's hook for erasures. */
export const personalData: PersonalData<GiftCardRows> = {
  // Somebody who deletes an account may still be about to get a present.
  isErasedWithAccount: false,
  findIds: (log, emailKey, afterId) => log.query(cardsOfPerson, { emailKey, afterId }),
  erase: (log, ids) => log.submit(eraseCards, { ids }),
  eraseRestored(rows, ids) {
    for (const id of ids) eraseCard(rows, id as OrderId)
    // The backup may be from before the order was paid.
    const erased = new Set(ids)
    for (const { order, line } of [...rows.giftCards.scanOrdered()].flat())
      if (erased.has(toCardId(order, line, 0))) eraseLine(rows, order, line)
  },
}
