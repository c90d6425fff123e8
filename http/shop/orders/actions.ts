import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { OrderRecord, PlaceOrderResult, OrderReadResult } from '../../../node/shop/orders/order.ts'
import { shortageSchema, type Shortage } from '../../../node/shop/stock/stock.ts'
import { SoukError, isSoukError } from '../../../node/util/errors.ts'
import { omitUndefined } from '../../../node/util/id-schemas.ts'
import type { UserId } from '../../../node/util/ids.ts'
import type { AppContext } from '../../core/context.ts'
import { serializeMoney } from '../../core/routes/money.ts'
import { computeClientId } from '../../core/server/client-ip.ts'
import { serializeCart, serializePriceChanges } from '../carts/serializers.ts'
import { requireOfferedMethod } from '../payments/actions.ts'
import { explainNotShippable } from '../quotes/actions.ts'
import { serializeDiscountRefusal } from '../quotes/serializers.ts'
import { requireRecipient } from './order-contact.ts'
import { orderBody } from './schemas.ts'
import { serializeOrderForShopper } from './serializers.ts'

type OrderBody = z.output<typeof orderBody>

function outOfStock(shortages: readonly Shortage[] = []): SoukError {
  return new SoukError('out-of-stock', 'too few of some items are left', { shortages })
}

/** Returns the shortages of an `out-of-stock` error, and none for any other error. */
export function readShortages({ data }: SoukError): Shortage[] {
  return z.array(shortageSchema).safeParse(data['shortages']).data ?? []
}

/** Returns the error that explains why the order was refused. */
async function toRefusalError(
  shop: AppContext,
  user: UserId,
  body: OrderBody,
  { order, cart }: PlaceOrderResult,
): Promise<SoukError> {
  const currency = shop.node.catalog.currency()
  const changes = serializePriceChanges(shop, order.changes)
  switch (order.reason) {
    case 'price-changed':
      return new SoukError('price-changed', 'prices have changed', { changes })
    case 'not-for-sale':
      return new SoukError('not-for-sale', 'some items are not for sale', { changes })
    case 'cart-changed':
      return new SoukError('cart-changed', 'the cart has changed', {
        cart: serializeCart(shop, cart ?? (await shop.node.carts.view(user))),
      })
    case 'already-sold':
      return new SoukError('already-sold', 'another order already contains these items', {
        order: order.soldTo ?? Object.values(order.soldTags ?? {})[0] ?? null,
      })
    case 'out-of-stock':
      return outOfStock(order.shortages)
    case 'unpaid-limit':
      return new SoukError(
        'unpaid-limit',
        'the unpaid orders from this IP address would reserve more than the shop allows',
        { ...order.unpaidLimit },
      )
    case 'discount-invalid':
      return new SoukError(
        'discount-invalid',
        'the discount code does not apply',
        serializeDiscountRefusal(order.discountRefusal ?? { reason: 'unknown' }, currency),
      )
    case 'not-shippable':
      return new SoukError(
        'not-shippable',
        'no shipping rate covers this order',
        await explainNotShippable(shop, await shop.node.carts.view(user), body),
      )
    case 'total-changed':
      return new SoukError('total-changed', 'the total has changed', {
        old: serializeMoney(order.total, currency),
        new: serializeMoney(order.newTotal ?? order.total, currency),
      })
    case 'empty-cart':
      return new SoukError('empty-cart', 'the cart is empty')
    case undefined:
      return new SoukError('conflict', 'the order was canceled before it was placed', {
        order: serializeOrderForShopper(order, currency),
      })
    default: {
      const never: never = order.reason
      throw new Error(`unknown reason ${String(never)}`)
    }
  }
}

/**
 * Places an order for the user's cart, once per idempotency `key`. The returned order may still be pending.
 * @throws the reason of a refusal (such as `price-changed`), `invalid-request` for a payment method that is not offered or lacks an address, or `too-many-requests`
 */
export async function placeOrder(
  shop: AppContext,
  context: Context,
  user: UserId,
  key: string,
  body: OrderBody,
): Promise<OrderRecord> {
  const address = shop.clientIps.of(context)
  const defaultPaymentMethod = await requireOfferedMethod(shop, user, key, body.paymentMethod)
  const defaults = omitUndefined({ defaultPaymentMethod })
  if ((body.paymentMethod ?? defaults.defaultPaymentMethod) === 'on-delivery')
    await requireRecipient(shop, { user, key }, body.contact)
  const request = { key, ...body, ...defaults, client: computeClientId(shop.signer, address) }
  const result = await shop.orderLimiter
    .limit({ address, user }, request, () => shop.node.orders.place(user, request))
    .catch((error: unknown) => {
      throw isSoukError(error) && error.code === 'out-of-stock' ? outOfStock(readShortages(error)) : error
    })
  const { status, number } = result.order
  // A canceled order that has a number was placed successfully first, so it is not a refusal.
  const isRefused = status === 'refused' || (status === 'cancelled' && number === null)
  if (isRefused) throw await toRefusalError(shop, user, body, result)
  return result.order
}

/**
 * Returns an order of `user`, or of any user if `user` is null.
 * @throws `not-found`, also for another user's order, so that ids cannot be probed
 */
export async function requireOrder(
  shop: AppContext,
  user: UserId | null,
  id: OrderRecord['id'],
): Promise<OrderReadResult> {
  const found = await shop.node.orders.get(id, user ?? undefined)
  if (user !== null && found.order.user !== user) throw new SoukError('not-found', 'there is no such order')
  return found
}
