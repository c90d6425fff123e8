/** What staff do with cards, on pages and through the API alike. */

import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { AppContext } from '#http/core/context.ts'
import { pathId } from '#http/core/routes/input.ts'
import { createLimitSchema } from '#http/core/routes/request-schemas.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { giftCardSetting } from '#node/shop/catalog/gift-cards.ts'
import { SoukError, conflict, requireFound } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { parseOrderId } from '#util/ids.ts'
import { digestCode } from './codes.ts'
import { batchMax, cardQuerySchema, type GiftCard } from './node/gift-card.ts'
import { giftCardsOf } from './service.ts'

/** A card to issue. */
export type NewCard = Parameters<ReturnType<typeof giftCardsOf>['issue']>[0]['cards'][number]
type SoldCard = Omit<NewCard, 'code'> & {
  readonly email?: string | undefined
  readonly code?: string | undefined
}

/** The labels of the reasons for which a balance changes, except for `revoked`. */
export const reasonLabels = {
  sold: msg('card|Sold'),
  imported: msg('card|Imported'),
  credited: msg('Store credit'),
  spent: msg('card|Spent'),
  returned: msg('card|Returned'),
  corrected: msg('card|Corrected'),
  closed: msg('card|Closed'),
}

/** The query of a page of cards or movements. */
export const cardsQuery = z.object({
  limit: createLimitSchema(batchMax, 50),
  cursor: cardQuerySchema.shape.cursor,
})

/**
 * Returns the id of the card in the path.
 * @throws `not-found` if it is malformed
 */
export function pathCard(context: Context): GiftCard['id'] {
  return pathId(context, 'id', parseOrderId, 'gift card')
}

/**
 * Returns the card of a code, and the code's hash. Staff are not limited in guessing.
 * @throws `not-found`, `no-primary`
 */
export async function requireCard(shop: AppContext, code: string): Promise<{ card: GiftCard; hash: string }> {
  const digest = await digestCode(code)
  const card = requireFound(
    digest && (await giftCardsOf(shop).find(digest.hash)),
    'no gift card has this code',
  )
  return { card, hash: digest!.hash }
}

/**
 * Issues a card that was paid for outside the storefront, once per reference. `code` is that of a printed
 * card. Without it, the card gets a new code, which is sent to `email`.
 * @throws `invalid-request`, `key-reused`, `conflict`, `no-primary`, `outcome-unknown`
 */
export async function issueCard(shop: AppContext, by: string, { email, code, ...fields }: SoldCard) {
  if (!shop.node.settings.read(giftCardSetting).value.isMultiPurpose)
    throw conflict('to sell gift cards, first confirm in their settings how they are taxed')
  const digest = code === undefined ? undefined : await digestCode(code)
  if (digest === null) throw invalidField('code', 'a code has 8 to 64 letters and digits')
  const card = { ...fields, code: digest, recipient: email === undefined ? undefined : { email } }
  const [issued] = await giftCardsOf(shop).issue({ origin: 'sold', by, cards: [card] })
  if (issued!.outcome !== 'conflict') return issued!.id
  throw new SoukError('key-reused', 'another gift card has this reference or this code')
}
