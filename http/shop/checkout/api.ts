import type { AppRequest } from '#http/core/context.ts'
import { getCurrency } from '#http/core/currencies.ts'
import { shopper, JsonResult } from '#http/core/routes/endpoint.ts'
import { idempotencyKey } from '#http/core/routes/input.ts'
import { keyHeader } from '#http/core/routes/request-schemas.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { findTender } from '#http/shop/carts/gift-cards.ts'
import { requireContact } from '#http/shop/orders/order-contact.ts'
import { orderBody, orderResponse } from '#http/shop/orders/schemas.ts'
import { serializeForShopper, withHowToPay } from '#http/shop/orders/serializers.ts'
import { invalidField } from '#util/field-errors.ts'
import type { UserId } from '#util/ids.ts'
import { placeOrder, refusalProblems } from './actions.ts'

/**
 * Replaces the codes of an order's gift cards by their hashes, and leaves out the cards that pay nothing.
 * @throws `invalid-request`, `too-many-requests`
 */
async function hashCards(
  request: AppRequest,
  user: UserId,
  cards: readonly { code: string; amount: number }[] = [],
) {
  const paying = cards.filter(({ amount }) => amount > 0)
  const hashed = await Array.fromAsync(paying, async ({ code, amount }) => {
    const hash = await findTender(request.shop)?.findHash(request, user, code)
    if (hash === undefined) throw invalidField('giftCards', 'no gift card has this code')
    return { hash, amount }
  })
  if (new Set(hashed.map(({ hash }) => hash)).size < hashed.length)
    throw invalidField('giftCards', 'a gift card is named twice')
  return hashed.length === 0 ? undefined : hashed
}

/** The endpoint that places an order. */
export const checkoutRoutes = [
  shopper.post('/api/orders', {
    summary: 'Place an order for the cart, once per Idempotency-Key',
    cost: costs.order,
    isTranslated: true,
    headers: keyHeader.required(),
    body: orderBody,
    findCurrency: ({ shop }) => getCurrency(shop),
    status: 201,
    response: orderResponse,
    otherResponses: { 202: orderResponse },
    problems: [
      'no-home',
      'no-primary',
      'outcome-unknown',
      ...refusalProblems,
      'key-reused',
      'overloaded',
      'disk-full',
    ],
    handler: async ({ shop, context, user, body }) => {
      const key = idempotencyKey(context)
      if (key === undefined)
        throw invalidField('Idempotency-Key', 'missing', 'an order needs an Idempotency-Key')
      const contact = body.contact && (await requireContact({ shop, user, key }, body.contact))
      const giftCards = await hashCards({ shop, context }, user, body.giftCards)
      const order = await placeOrder({ shop, context, user, key }, { ...body, contact, giftCards })
      const status = order.status === 'pending' ? 202 : 201
      const headers = { Location: `/api/orders/${order.id}` }
      return new JsonResult(withHowToPay(shop, order, serializeForShopper(shop, order)), headers, status)
    },
  }),
]
