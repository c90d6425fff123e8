/** Orders of a shopper. */
import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { OrderRecord, OrderAnswer, OrderFound } from '../../node/orders/order.ts'
import { withoutAbsent } from '../../node/kit/id-schemas.ts'
import { Fault } from '../../node/kit/faults.ts'
import type { UserId } from '../../node/kit/ids.ts'
import type { Endpoint } from '../endpoint.ts'
import { shopper, shopperOrAdministrator } from '../endpoint.ts'
import { incomingOf } from '../guard/clients.ts'
import { orderDocument, orderFoundDocument, orderList, staleHeader } from '../kit/documents.ts'
import { idempotencyKey, invalidRequest, pathOrder } from '../kit/input.ts'
import { keyHeader, orderBody, ordersQuery } from '../kit/schemas.ts'
import type { Shop } from '../shop.ts'
import {
  cartDocumentOf,
  changesOf,
  orderDocumentOf,
  ownOrderDocumentOf,
  orderFoundAnswer,
  orderPageAnswer,
  withPaymentUrl,
} from '../kit/views.ts'

/** The fault that tells the shopper why the order was refused. */
async function refusalOf(shop: Shop, user: UserId, { order, cart }: OrderAnswer): Promise<Fault> {
  const currency = shop.replica.catalog.currency()
  switch (order.reason) {
    case 'price-changed':
      return new Fault('price-changed', 'prices are not those agreed to', {
        changes: changesOf(order, currency),
      })
    case 'not-for-sale':
      return new Fault('not-for-sale', 'not everything is for sale', { changes: changesOf(order, currency) })
    case 'cart-changed':
      return new Fault('cart-changed', 'the cart is not the one agreed to', {
        cart: cartDocumentOf(cart ?? (await shop.replica.carts.view(user)), currency),
      })
    case 'already-sold':
      return new Fault('already-sold', 'entries of the cart were taken by another order', {
        order: order.soldTo ?? Object.values(order.soldTags ?? {})[0] ?? null,
      })
    case 'empty-cart':
      return new Fault('empty-cart', 'there was nothing to order')
    case undefined:
      return new Fault('conflict', 'the order was cancelled before it was placed', {
        order: ownOrderDocumentOf(order, currency),
      })
    default: {
      const never: never = order.reason
      throw new Error(`unknown reason ${String(never)}`)
    }
  }
}

/** Orders the cart. Throws the fault of a refusal, or `too-many-requests`; the order may still be pending. */
export async function placeOrder(
  shop: Shop,
  context: Context,
  user: UserId,
  key: string,
  { contact, ...body }: z.output<typeof orderBody>,
): Promise<OrderRecord> {
  const request = { key, ...withoutAbsent({ ...body, contact: contact && withoutAbsent(contact) }) }
  const address = shop.clients.addressOf(incomingOf(context))
  const answer = await shop.orderLimiter.place({ address, user }, request)
  const { status, number } = answer.order
  // A placed order that was cancelled since has its number.
  const isRefused = status === 'refused' || (status === 'cancelled' && number === null)
  if (isRefused) throw await refusalOf(shop, user, answer)
  return answer.order
}

/** Another user's order is `not-found`, so that guessed ids tell nothing. With `user` null any order is found. */
export async function orderOf(shop: Shop, user: UserId | null, id: OrderRecord['id']): Promise<OrderFound> {
  const found = await shop.replica.orders.get(id, user ?? undefined)
  if (user !== null && found.order.user !== user) throw new Fault('not-found', 'there is no such order')
  return found
}

export const orderRoutes: readonly Endpoint[] = [
  shopper.post('/api/orders', {
    summary: 'Orders the cart, once for each Idempotency-Key',
    headers: keyHeader.required(),
    body: orderBody,
    answers: { 201: orderDocument, 202: orderDocument },
    problems: [
      'no-home',
      'no-primary',
      'outcome-unknown',
      'price-changed',
      'not-for-sale',
      'cart-changed',
      'already-sold',
      'empty-cart',
      'conflict',
      'key-reused',
      'overloaded',
      'disk-full',
    ],
    handler: async ({ shop, context, user, body }) => {
      const key = idempotencyKey(context)
      if (key === undefined)
        throw invalidRequest('an order needs an Idempotency-Key', [
          { path: 'Idempotency-Key', message: 'missing' },
        ])
      const order = await placeOrder(shop, context, user, key, body)
      const status = order.status === 'pending' ? 202 : 201
      const document = withPaymentUrl(shop, order, ownOrderDocumentOf(order, shop.replica.catalog.currency()))
      return shop.answers.json(document, status, { Location: `/api/orders/${order.id}` })
    },
  }),
  shopper.get('/api/orders', {
    summary: 'Orders of the user, newest first',
    query: ordersQuery,
    answers: { 200: orderList },
    answerHeaders: staleHeader,
    problems: ['no-primary', 'no-home'],
    handler: async ({ shop, user, query }) =>
      orderPageAnswer(
        shop,
        await shop.replica.orders.list({ user, ...withoutAbsent(query) }),
        ownOrderDocumentOf,
      ),
  }),
  shopperOrAdministrator.get('/api/orders/{id}', {
    summary: 'One order of the user; any for the administrator',
    answers: { 200: orderFoundDocument },
    answerHeaders: staleHeader,
    problems: ['not-found', 'no-primary', 'no-home'],
    handler: async ({ shop, context, user }) =>
      orderFoundAnswer(
        shop,
        await orderOf(shop, user, pathOrder(context)),
        user === null ? orderDocumentOf : ownOrderDocumentOf,
      ),
  }),
  shopper.post('/api/orders/{id}/cancel', {
    summary: 'Cancels an order that is not shipped',
    answers: { 200: orderDocument },
    problems: ['not-found', 'conflict', 'no-primary', 'outcome-unknown'],
    handler: async ({ shop, context, user }) =>
      shop.answers.json(
        ownOrderDocumentOf(
          await shop.replica.orders.cancel(user, pathOrder(context)),
          shop.replica.catalog.currency(),
        ),
      ),
  }),
]
