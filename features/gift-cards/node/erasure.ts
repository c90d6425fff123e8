/** Erases the recipients of cards. A card keeps its code and its balance. */

import { z } from 'zod'
import { command, query, succeeded, type PersonalData } from '#node/core/module.ts'
import { named } from '#util/audit.ts'
import { boundedText, orderIdSchema, text } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { mergeMetadata } from '#util/metadata.ts'
import { batchMax, deliveryKeys } from './gift-card.ts'
import type { GiftCardRows } from './gift-cards-table.ts'

/** Returns a page of the ids of the cards that have a recipient's address. */
export const cardsOfPerson = query('gift-cards-of-person', {
  level: 4,
  request: z.object({ emailKey: text(), afterId: boundedText(40) }),
  response: z.array(orderIdSchema),
})

/** Deletes a card's recipient and message, also from the order that bought it. Ignores an unknown id. */
function eraseRecipient({ giftCards, orders }: GiftCardRows, id: OrderId): void {
  const card = giftCards.get(id)
  if (card === null) return
  giftCards.put({ ...card, recipient: undefined })
  const purchase = card.origin === 'sold' && card.order !== undefined ? orders.get(card.order) : null
  if (purchase?.lineMetadata === undefined) return
  const patch = { [deliveryKeys.to]: null, [deliveryKeys.message]: null }
  const lineMetadata = purchase.lineMetadata.map((metadata, line) =>
    metadata && line === card.line ? (mergeMetadata(metadata, patch) ?? null) : metadata,
  )
  orders.setMetadata({ ...purchase, lineMetadata })
}

/** Erases the recipients of cards, and records their ids, so that a restore erases them again. */
export const eraseCards = command('gift-card.erase', {
  level: 4,
  body: z.object({ ids: z.array(orderIdSchema).max(batchMax) }),
  apply(rows: GiftCardRows, { ids }, { index }) {
    for (const id of ids) eraseRecipient(rows, id)
    rows.erasures.append({ index, orders: ids })
    return succeeded(null)
  },
  audit: () => named('customer.erased', 'gift-cards'),
})

/** The module's hook for erasures. */
export const personalData: PersonalData<GiftCardRows, OrderId> = {
  // Somebody who deletes an account may still be about to get a present.
  isErasedWithAccount: false,
  findIds: async (log, emailKey, afterId) =>
    log.supports(cardsOfPerson) ? await log.query(cardsOfPerson, { emailKey, afterId }) : [],
  erase: (log, ids) => log.submit(eraseCards, { ids }),
  eraseRestored: eraseRecipient,
}
