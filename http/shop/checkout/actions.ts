import { z } from '@hono/zod-openapi'
import type { AppRequest } from '#http/core/context.ts'
import { getLocaleToStore } from '#http/core/languages.ts'
import { serializeMoney, encode } from '#http/core/routes/money.ts'
import { computeClientId } from '#http/core/server/client-ip.ts'
import { readCart, readNextOrder } from '#http/shop/carts/actions.ts'
import { priceChangesResponse } from '#http/shop/carts/schemas.ts'
import { serializeCart } from '#http/shop/carts/serializers.ts'
import { requireBillingAddress, requireRecipient, type Attempt } from '#http/shop/orders/order-contact.ts'
import type { OrderBody } from '#http/shop/orders/schemas.ts'
import { serializeForShopper } from '#http/shop/orders/serializers.ts'
import { discountRefusalResponse } from '#http/shop/quotes/schemas.ts'
import { boughtCardsMax, type CartView } from '#node/shop/carts/cart.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { PlaceOrderResult } from '#node/shop/orders/requests.ts'
import { shortageSchema, type Shortage } from '#node/shop/stock/stock.ts'
import { SoukError, rethrowUnless, type ErrorData } from '#util/errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { withValues } from '#util/message.ts'
import { orderTotalMax } from '#util/money.ts'
import { consultExtensions, isCheckoutExtended } from './extended.ts'
import { getOrderLimiter } from './order-limiter.ts'
import { requireOfferedMethod } from './payment-methods.ts'
import { explainNotShippable } from './quote.ts'

/** Returns the shortages of an `out-of-stock` error, and none for any other error. */
export function readShortages({ data }: SoukError): Shortage[] {
  return z.array(shortageSchema).safeParse(data['shortages']).data ?? []
}

const refusalMessages = {
  'price-changed': 'prices have changed',
  'not-for-sale': 'some items are not for sale',
  'cart-changed': 'the cart has changed',
  'already-sold': 'another order already contains these items',
  'empty-cart': 'the cart is empty',
  'out-of-stock': 'too few of some items are left',
  'unpaid-limit': 'the unpaid orders from this IP address would reserve more than the shop allows',
  'total-changed': 'the total has changed',
  'too-large': withValues(
    'an order has a total of at most {max} minor units, and buys at most {count} gift cards',
    { max: orderTotalMax, count: boughtCardsMax },
  ),
  'discount-invalid': 'the discount code does not apply',
  'gift-card-changed': 'a gift card can’t pay its amount',
  'credit-limit': 'the order on invoice would exceed the credit limit',
  'not-shippable': 'no shipping rate covers this order',
  conflict: 'the order was canceled before it was placed, or the shop could not place it',
}
type Refusal = keyof typeof refusalMessages

/** The error codes with which an order can be refused. */
export const refusalProblems = Object.keys(refusalMessages) as Refusal[]

/** Returns the error that explains why the order was refused. */
async function toRefusalError(
  attempt: Attempt & AppRequest,
  body: OrderBody,
  { order, cart }: PlaceOrderResult,
) {
  const { shop, user } = attempt
  const { reason = 'conflict', total, newTotal = total, discountRefusal = { reason: 'unknown' } } = order
  const currency = shop.node.currency.resolve(order.currency)
  const changes = encode(priceChangesResponse, order.changes ?? [], currency)
  const explain: { [refusal in Refusal]?: () => ErrorData | Promise<ErrorData> } = {
    'price-changed': () => ({ changes }),
    'not-for-sale': () => ({ changes }),
    'cart-changed': async () => ({ cart: await serializeCart(shop, cart ?? (await readCart(shop, user))) }),
    'already-sold': () => ({ order: order.soldTo ?? Object.values(order.soldTags ?? {})[0] ?? null }),

    'out-of-stock': () => ({ shortages: order.shortages ?? [] }),
    'unpaid-limit': () => ({ ...order.unpaidLimit }),
    'total-changed': () => ({
      old: serializeMoney(total, currency),
      new: serializeMoney(newTotal, currency),
    }),
    'discount-invalid': () => encode(discountRefusalResponse, discountRefusal, currency),
    'not-shippable': async () => await explainNotShippable(attempt, await readCart(shop, user), body),
    conflict: () => ({ order: serializeForShopper(shop, order) }),
  }
  return new SoukError(reason, refusalMessages[reason], await explain[reason]?.())
}

/**
 * Places an order for the user's cart, once per idempotency `key`. The returned order may still be pending.
 * @param known The user's cart, if the caller has read it.
 * @throws the reason of a refusal (such as `price-changed`), `invalid-request` for a payment method that is
 * not offered or lacks an address, or `too-many-requests`
 */
export async function placeOrder(
  attempt: Attempt & AppRequest,
  body: OrderBody,
  known?: CartView,
): Promise<OrderRecord> {
  const { shop, context, user, key } = attempt
  const address = shop.clientIps.of(context)
  await requireBillingAddress(attempt, body.contact)
  const isExtended = isCheckoutExtended(shop)
  const cart = known ?? (isExtended ? await readNextOrder(shop, user) : undefined)
  const extended = isExtended && (await consultExtensions(attempt, body, cart!))
  const defaults = omitUndefined({
    ...(await requireOfferedMethod(attempt, body, cart)),
    locale: getLocaleToStore(shop),
    currency: shop.currencyCode,
  })
  if (body.isOnInvoice || (body.paymentMethod ?? defaults.defaultPaymentMethod) === 'on-delivery')
    await requireRecipient(attempt, body.contact)
  const gifts = body.gifts?.length ? body.gifts : undefined
  const request = {
    key,
    ...body,
    gifts,
    isOnInvoice: body.isOnInvoice || undefined,
    ...defaults,
    ...extended,
    client: computeClientId(shop.signer, address),
  }
  const result = await getOrderLimiter(shop)
    .limit({ address, user }, request, () => shop.node.orders.place(user, request))
    .catch((error: unknown) => {
      rethrowUnless(error, 'out-of-stock')
      throw new SoukError(error.code, refusalMessages['out-of-stock'], { shortages: readShortages(error) })
    })
  const { status, number } = result.order
  // Report an order as refused if it was canceled before it got a number, because it was never placed. A
  // canceled order that has a number was placed successfully and canceled later, so it is returned normally.
  const isRefused = status === 'refused' || (status === 'cancelled' && number === null)
  if (isRefused) throw await toRefusalError(attempt, body, result)
  return result.order
}
