/** Erases the recipients of cards. A card keeps its code and its balance. */

import { z } from 'zod'
import { command, query, succeeded, type PersonalData } from '#node/core/module.ts'
import { named } from '#util/audit.ts'
import { boundedText, orderIdSchema, text } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { batchMax } from './gift-card.ts'
import type { GiftCardRows } from './gift-cards-table.ts'

/** Returns a page of the ids of the cards that have a recipient's address. */
export const cardsOfPerson = query('gift-cards-of-person', {
  level: 4,
  request: z.object({ emailKey: text(), afterId: boundedText(40) }),
  response: z.array(orderIdSchema),
})

/** Erases the recipients of cards, and records their ids, so that a restore erases them again. */
export const eraseCards = command('gift-card.erase', {
  level: 4,
  body: z.object({ ids: z.array(orderIdSchema).max(batchMax) }),
  apply({ giftCards, erasures }: GiftCardRows, { ids }, { index }) {
    for (const id of ids) giftCards.erase(id)
    erasures.append({ index, guests: [], orders: ids })
    return succeeded(null)
  },
  audit: () => named('customer.erased', 'gift-cards'),
})

/** The module's hook for erasures. */
export const personalData: PersonalData<Pick<GiftCardRows, 'giftCards'>, OrderId> = {
  // Somebody who deletes an account may still be about to get a present.
  isErasedWithAccount: false,
  findIds: async (log, emailKey, afterId) =>
    log.supports(cardsOfPerson) ? await log.query(cardsOfPerson, { emailKey, afterId }) : [],
  erase: (log, ids) => log.submit(eraseCards, { ids }),
  eraseRestored: ({ giftCards }, id) => giftCards.erase(id),
}
