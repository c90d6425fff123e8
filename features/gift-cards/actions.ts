/** What staff do with cards, on pages and through the API alike. */

import { randomUUID } from 'node:crypto'
import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { computeCommandId, pathId } from '#http/core/routes/input.ts'
import { createLimitSchema } from '#http/core/routes/request-schemas.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { giftCardSetting } from '#node/shop/catalog/gift-cards.ts'
import type { TransitionBody } from '#node/shop/orders/changes/order-change.ts'
import { getAmountPayable } from '#node/shop/orders/ledger/due.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { SoukError, conflict, requireFound } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { parseOrderId } from '#util/ids.ts'
import { digestCode, revealCode } from './codes.ts'
import { batchMax, cardQuerySchema, type GiftCard } from './node/gift-card.ts'
import { findRestMin } from './rest.ts'
import { giftCardsOf } from './service.ts'

/** A card to issue. */
type NewCard = Parameters<ReturnType<typeof giftCardsOf>['issue']>[0]['cards'][number]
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

/** A card, and the code that a request has made for it. `code` is null if it can't be shown to that request. */
export type CardWithCode = { readonly card: GiftCard; readonly code: string | null }

type Sender = Pick<AdminVisit, 'shop' | 'staff'>

/** Returns the `codeRequest` of a card, or undefined until the upgrade is finalized. */
function toCodeRequest({ shop, staff }: Sender, request: string): string | undefined {
  return shop.node.supports({ level: 5 }) ? computeCommandId('code', [staff.id, request]) : undefined
}

/**
 * Issues a card that was paid for outside the storefront, once per reference. `code` is that of a printed
 * card. Without it, the card gets a new code, which is sent to `email`.
 * @throws `invalid-request`, `key-reused`, `conflict`, `no-primary`, `outcome-unknown`
 */
export async function issueCard(sender: Sender, { email, code, ...fields }: SoldCard): Promise<CardWithCode> {
  const { shop, staff } = sender
  if (!shop.node.settings.read(giftCardSetting).value.isMultiPurpose)
    throw conflict('to sell gift cards, first confirm in their settings how they are taxed')
  const digest = code === undefined ? undefined : await digestCode(code)
  if (digest === null) throw invalidField('code', 'a code has 8 to 64 letters and digits')
  const codeRequest = toCodeRequest(sender, fields.reference)
  const sale = {
    ...fields,
    code: digest,
    codeRequest,
    recipient: email === undefined ? undefined : { email },
  }
  const [issued] = await giftCardsOf(shop).issue({ origin: 'sold', by: staff.name, cards: [sale] })
  const { id, outcome } = issued!
  if (outcome === 'conflict')
    throw new SoukError('key-reused', 'another gift card has this reference or this code')
  const shown = await revealCode(shop, id, codeRequest)
  const card = await giftCardsOf(shop).get(id)
  return { card, code: card.isReplaced ? null : shown }
}

/**
 * Gives a card a new code, once per `key`, and sends it to `email`.
 * @throws `not-found`, `conflict`, `no-primary`, `outcome-unknown`
 */
export async function replaceCardCode(
  sender: Sender,
  id: GiftCard['id'],
  fields: { readonly email?: string | undefined },
  key: string = randomUUID(),
): Promise<CardWithCode> {
  const { shop, staff } = sender
  const command = computeCommandId('card', [key, id, fields])
  const codeRequest = toCodeRequest(sender, command)
  await giftCardsOf(shop).replace({ ...fields, id, codeRequest, by: staff.name }, command)
  const code = await revealCode(shop, id, codeRequest)
  return { card: await giftCardsOf(shop).get(id), code }
}

/**
 * Pays what is due for an order with the card of a code, as far as its balance goes. If the rest is to be paid
 * online, the card leaves enough for that.
 * @throws `not-found`, and the errors of the service's `pay`
 */
export async function payWithCard(
  shop: AppContext,
  code: string,
  body: Pick<TransitionBody, 'order' | 'by' | 'revision'>,
  key?: string,
): Promise<OrderRecord> {
  const { node } = shop
  const { card, hash } = await requireCard(shop, code)
  const { order } = await node.orders.get(body.order)
  const due = getAmountPayable(order)
  const isOnline = node.payments.getMethod(order) === 'online' && node.supports({ level: 5 })
  const restMin = isOnline ? findRestMin(shop, order.currency, due, due - card.balance) : undefined
  const command = key === undefined ? undefined : computeCommandId('card', [key, body.order, hash])
  return await giftCardsOf(shop).pay({ ...body, hash, restMin }, command)
}
