/** Determines which payment methods are available for an order. */

import type { AppContext, AppRequest } from '#http/core/context.ts'
import { getCurrency } from '#http/core/currencies.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import { readNextOrder } from '#http/shop/carts/actions.ts'
import { getRest } from '#http/shop/carts/gift-cards.ts'
import { findOrderByKey, type Attempt } from '#http/shop/orders/order-contact.ts'
import { requireTransfer } from '#http/shop/orders/payment/on-invoice.ts'
import type { OrderBody } from '#http/shop/orders/schemas.ts'
import { askHooks } from '#http/shop/quotes/hooks.ts'
import type { CartView } from '#node/shop/carts/cart.ts'
import { readShownTotal } from '#node/shop/carts/pricing.ts'
import type { PaymentMethod, Purchase } from '#node/shop/orders/payment-methods.ts'
import type { OrderRequest } from '#node/shop/orders/requests.ts'
import type { QuoteChoices } from '#node/shop/quotes/quote.ts'
import { isSoukError } from '#util/errors.ts'
import { getFieldErrors, invalidField } from '#util/field-errors.ts'
import { onlyRetry } from './extended.ts'
import { findInvoiceTerms } from './on-invoice.ts'
import { quoteCart } from './quote.ts'

/**
 * Returns the properties of a purchase that determine its payment methods: the total, its currency,
 * whether it needs shipping, and the destination country. For a pickup, the country is the shop's own.
 */
export function toPurchase(
  { node }: AppContext,
  cart: CartView,
  total: number | undefined,
  { destination = {}, shippingMethod, offer }: QuoteChoices,
): Purchase {
  const { country: home, shippingRates } = node.quotes.checkoutSettings
  const isPickup =
    shippingRates.some(({ pickup }) => pickup !== undefined) &&
    node.quotes.estimate(cart, { destination, shippingMethod, offer }).quote.shippingMethod?.pickup !==
      undefined
  const country = isPickup ? home : (destination.country ?? home)
  return { total, currency: cart.currency, requiresShipping: node.quotes.requiresShipping(cart), country }
}

/** Returns whether the `hash` of an order is for this cart at its current prices, with any total. */
export function isForCart(hash: string, cart: CartView): boolean {
  return hash === cart.hash || hash.startsWith(`${cart.hash}.`)
}

/**
 * Returns the total at which an order would be placed, or undefined if the order will be refused for another
 * reason anyway, such as a changed cart.
 */
async function findTotal(request: AppRequest, cart: CartView, body: OrderBody) {
  const { hash } = body
  if (isForCart(hash, cart)) return readShownTotal(hash) ?? cart.total
  const quoted = hash === '*' ? await bestEffort(quoteCart(request, cart, body)) : null
  if (quoted?.discountRefusal !== null || quoted.shippingProblem !== null) return undefined
  return quoted.unpayableTotal ?? quoted.quote.total
}

/**
 * Returns the properties of an order that determine its payment methods: total, currency, need for
 * shipping, and country. Returns only the currency if the requested payment method doesn't depend on the
 * rest, which avoids reading the cart. Returns null if the cart is empty.
 */
async function readPurchase(
  attempt: Attempt & AppRequest,
  body: OrderBody,
  known?: CartView,
): Promise<Purchase | null> {
  const { shop, user } = attempt
  const { payments, gateways } = shop.node
  const currency = getCurrency(shop).code
  const wanted = body.paymentMethod ?? payments.listMethods({ currency })[0]
  const total = readShownTotal(body.hash)
  const mayExceedLimits =
    gateways.list().length > 0 &&
    (total === null || payments.listMethods({ total, currency })[0] !== 'online')
  // Without a method for the currency, read the total too, because a free order needs no method.
  const needsCart =
    body.giftCards !== undefined ||
    body.isOnInvoice === true ||
    wanted === 'on-delivery' ||
    (wanted === 'online' && mayExceedLimits) ||
    (wanted === undefined && !payments.isPayable({ currency }))
  if (!needsCart) return { currency }
  const cart = known ?? (await readNextOrder(shop, user))
  if (cart.items.length === 0) return null
  const { offer } = await askHooks(attempt, cart, body)
  const choices = { destination: body.contact, shippingMethod: body.shippingMethod, offer }
  const whole = await findTotal(attempt, cart, body)
  return toPurchase(shop, cart, whole && Math.max(0, getRest(whole, body.giftCards)), choices)
}

function explainRefusal({ node }: AppContext, method: PaymentMethod | undefined, purchase: Purchase): string {
  if (method === undefined) return 'no payment method can take this order'
  if (!node.payments.listMethods().includes(method)) return 'must be one of GET /api/payment-methods'
  const { currency } = purchase
  if (!node.payments.listMethods({ currency }).includes(method)) return 'is not offered in this currency'
  if (method === 'online') return 'the total is too small or too large for an online payment'
  if (purchase.requiresShipping === false) return 'needs an item that is shipped'
  return node.payments.canCollect(currency, purchase.country)
    ? 'is not offered for this country'
    : 'is not offered in this currency'
}

/**
 * Checks that the order's payment method is available for the user's cart or, if the order names none, that
 * some method is. Returns the fields to add to the order request. If an order already exists for the
 * idempotency key, the request is a retry, and passes even if the method is no longer available.
 * @param cart The user's cart, if the caller has read it.
 * @throws `invalid-request`, `no-primary`
 */
export async function requireOfferedMethod(
  attempt: Attempt & AppRequest,
  body: OrderBody,
  cart?: CartView,
): Promise<Pick<OrderRequest, 'defaultPaymentMethod' | 'checkedLines'>> {
  const { shop } = attempt
  const { paymentMethod: method } = body
  requireTransfer(body)
  const purchase = await readPurchase(attempt, body, cart)
  // Skip the check for an empty cart. Placing the order reports `empty-cart`, which is the more useful error.
  // But place no items that reach the cart meanwhile, because the method may not be offered for them.
  if (purchase === null) return onlyRetry
  if (body.isOnInvoice) {
    if ((await findInvoiceTerms(shop, attempt.user, purchase)) ?? (await findOrderByKey(attempt))) return {}
    throw invalidField('isOnInvoice', 'is not offered to this shopper for this cart')
  }
  // Skip the check for an order that is free, or that gift cards pay. It is placed without a payment method.
  if (purchase.total === 0) return {}
  const methods = shop.node.payments.listMethods(purchase)
  const isOffered = method === undefined ? shop.node.payments.isPayable(purchase) : methods.includes(method)
  if (isOffered || (await findOrderByKey(attempt)) !== null) return { defaultPaymentMethod: methods[0] }
  throw invalidField('paymentMethod', explainRefusal(shop, method, purchase))
}

/** Returns whether an error rejects an order's payment method. */
export function isMethodRefusal(error: unknown): boolean {
  return (
    isSoukError(error) &&
    getFieldErrors(error).some(({ path }) => path === 'paymentMethod' || path === 'isOnInvoice')
  )
}
