/** The filter of the admin's list of cards, which its export takes too. */

import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { emailField, flagSchema } from '#http/core/routes/request-schemas.ts'
import { originSchema, type CardQuery, type GiftCard } from './node/gift-card.ts'
import { giftCardsOf } from './service.ts'

/** The filter as query parameters. */
export const cardFilterQuery = z.object({
  q: z.string().max(254).optional().describe('The last four characters of a code, or a recipient’s address'),
  state: z
    .enum(['open', 'used', 'frozen', 'closed'])
    .optional()
    .describe('An active card is `open` while it has a balance, and then `used`'),
  origin: originSchema.optional(),
  guessable: flagSchema.optional().describe('Only the cards with a balance whose imported code counts up'),
})
/** A filter of cards. */
export type CardFilter = z.output<typeof cardFilterQuery>
/** What staff need to know of a card's status and balance. */
export type CardState = NonNullable<CardFilter['state']>

/** Returns a card's state. */
export function getCardState({ status, balance }: GiftCard): CardState {
  if (status !== 'active') return status
  return balance > 0 ? 'open' : 'used'
}

/**
 * Reads a page of cards, newest first, and returns those that match. No index has their state, which follows
 * their purchases. So a page may be empty although it has a `next`.
 * @throws `no-primary`
 */
export async function listMatchingCards(
  shop: AppContext,
  { q, state, origin, guessable }: CardFilter,
  page: Pick<CardQuery, 'limit' | 'cursor'>,
) {
  const email = emailField.safeParse(q).data
  const { items, next } = await giftCardsOf(shop).list({
    ...page,
    ...(email === undefined ? { last4: q?.slice(-4).toUpperCase() } : { email }),
    findsShortCodes: true,
    isGuessable: guessable || undefined,
  })
  const matches = (card: GiftCard): boolean =>
    (state === undefined || getCardState(card) === state) && (origin === undefined || card.origin === origin)
  return { items: items.filter(matches), next }
}
