/**
 * The routes of the checkout page. The page has a single form, which can update the total, apply a discount
 * code, adjust the cart or place the order.
 */

import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import { pickAddress, type Contact } from '#crdt/order-details.ts'
import type { AppContext } from '#http/core/context.ts'
import { withCurrency } from '#http/core/currencies.ts'
import { check, parseJson } from '#http/core/routes/input.ts'
import { bestEffort, loadProfile, readForm, seeOther, visitors, type Visit } from '#http/core/routes/page.ts'
import { keyField } from '#http/core/routes/request-schemas.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { textLink } from '#http/core/ui/components.ts'
import { hasErrors } from '#http/core/ui/forms/fields.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { withProblemStatus, type ErrorMessages } from '#http/core/ui/problem-view.ts'
import { savedAddresses } from '#http/shop/accounts/storefront/prefill.ts'
import { changeCart, quantityChange, readCart, requireKnown } from '#http/shop/carts/actions.ts'
import { checkLine } from '#http/shop/carts/fields.ts'
import { findTender, planEnteredCards, type CardPayment } from '#http/shop/carts/gift-cards.ts'
import { saveDelivery } from '#http/shop/carts/saved-delivery.ts'
import { cartItemTitle, itemCountCookie } from '#http/shop/carts/storefront/components.ts'
import { wantsFragment } from '#http/shop/carts/storefront/pages.ts'
import { isUnderEuLaw } from '#http/shop/content/eu-law.ts'
import { saveCode } from '#http/shop/discounts/link.ts'
import { findOrderByKey } from '#http/shop/orders/order-contact.ts'
import { findPaymentUrl } from '#http/shop/orders/payment/provider.ts'
import { orderBody } from '#http/shop/orders/schemas.ts'
import { unpaidLimitText } from '#http/shop/orders/storefront/explanations.ts'
import { parsePaymentChoice } from '#http/shop/payments/actions.ts'
import { orderLinesMax, quantityMax, type CartView } from '#node/shop/carts/cart.ts'
import { readShownTotal } from '#node/shop/carts/pricing.ts'
import { unpaidLimitSchema } from '#node/shop/orders/order.ts'
import { listPickupStores } from '#node/shop/quotes/stock-filter.ts'
import { SoukError, rethrowUnexpected } from '#util/errors.ts'
import { orderIdSchema, variantIdSchema } from '#util/id-schemas.ts'
import { isGuest } from '#util/ids.ts'
import { placeOrder, readShortages } from './actions.ts'
import { isForCart, isMethodRefusal } from './payment-methods.ts'
import { prefillForm, toDraft } from './prefill.ts'
import { readShown, toShownCards } from './shown.ts'
import { checkoutOrders } from './slots.ts'
import {
  newAddress,
  openInvalidAddress,
  priceCheckout,
  readNewCode,
  restoreWantedMethod,
  validateContact,
  type Checkout,
  type PricedCheckout,
  validateFields,
} from './state.ts'
import { paymentRefusalText } from './summary.ts'
import { checkoutView, saveChoices, type Feedback } from './view.ts'

const controlFields = z.object({
  key: keyField,
  hash: z.string(),
  /**
   * The button that was pressed: `update` recomputes the total, `apply` and `remove` are for a code,
   * `remove-ID` is for a gift card, `login` leads to the login, and `enter` is the Enter key. It is absent for the order button.
   */
  step: z
    .string()
    .regex(/^(update|apply|remove(-\w+)?|login|enter)$/)
    .optional(),
  adjust: z.string().optional(),
})
const quantitiesSchema = z.array(z.tuple([variantIdSchema, z.int().min(0)])).max(orderLinesMax)

/**
 * The messages for errors that definitely mean that this submission placed no new order. After such an error,
 * the form is shown with a new idempotency key, because the old key would return the same result.
 */
const finalErrors: ErrorMessages = {
  'price-changed': 'checkout.priceChanged',
  'cart-changed': 'checkout.cartChanged',
  'not-for-sale': 'checkout.notForSale',
  'out-of-stock': 'checkout.outOfStock',
  'unpaid-limit': 'checkout.unpaidLimit',
  'discount-invalid': 'checkout.discountInvalid',
  'not-shippable': 'checkout.notShippable',
  'total-changed': 'checkout.totalChanged',
  'gift-card-changed': 'giftCard.changed',
  'credit-limit': 'checkout.creditLimit',
  'too-large': 'checkout.tooLarge',
  'already-sold': 'checkout.ordered',
  'key-reused': 'checkout.ordered',
  'empty-cart': 'checkout.nothing',
  conflict: 'checkout.review',
}
const checkoutErrors: ErrorMessages = {
  ...finalErrors,
  'too-many-requests': 'problem.oftenText',
  'outcome-unknown': 'checkout.unknown',
}

/** Returns the part of a checkout's state that comes from the shopper's whole cart. */
function selectItems({ node }: AppContext, whole: CartView): Pick<Checkout, 'cart' | 'hasRest'> {
  const cart = node.quotes.selectNextOrder(whole)
  return { cart, hasRest: cart.items.length < whole.items.length }
}

function formatTotal({ shop, cart, quoted }: PricedCheckout): string {
  return shop.i18n.money(quoted.quote.total, cart.currency)
}

async function pricedView(checkout: Checkout, feedback?: Feedback): Promise<View> {
  return checkoutView(await priceCheckout(restoreWantedMethod(checkout)), feedback)
}

/**
 * Prices the checkout form after its order was refused. If the discount code was refused because this email
 * address has already used it, the form is priced without the code, and shows that error. This needs special
 * handling, because a price quote doesn't detect such reuse; only placing the order does.
 */
async function priceAfterRefusal(checkout: Checkout, error: SoukError): Promise<PricedCheckout> {
  if (error.data['reason'] !== 'already-used') return await priceCheckout(checkout)
  const { discountCode: code = '', ...typed } = checkout.typed
  const codeError = { code, text: checkout.shop.i18n.t('discount.already-used') }
  return { ...(await priceCheckout({ ...checkout, typed })), ...checkout, codeError, savedCode: undefined }
}

/**
 * Returns whether an `already-sold` error names an order from before the form was shown. That order has the
 * same lines, but is not the order of this form.
 */
async function isOlderOrder({ shop, cart, typed }: Checkout, { code, data }: SoukError): Promise<boolean> {
  const id = orderIdSchema.safeParse(data['order']).data
  const shown = readShown(typed)
  if (code !== 'already-sold' || id === undefined || shown === undefined) return false
  const found = await bestEffort(shop.node.orders.get(id, cart.user))
  return found !== null && Date.parse(found.order.createdAt) <= shown.atMs
}

/** Shows the form again after `placeOrder` has failed. */
async function failureView(before: Checkout, hash: string, error: SoukError): Promise<View> {
  const { shop, key } = before
  const { user } = before.cart
  const isFinal = error.code in finalErrors
  const checkout = {
    ...before,
    ...selectItems(shop, await readCart(shop, user)),
    key: isFinal ? randomUUID() : key,
  }
  const priced = await priceAfterRefusal(checkout, error)
  const limit = unpaidLimitSchema.safeParse(error.data).data
  // The error `key-reused` means that this form was submitted before with other values, so look up the order
  // of that earlier submission. If that order was refused, nothing has been ordered. The message then asks
  // the shopper to review the form, instead of saying "already ordered".
  const earlier = error.code === 'key-reused' ? await bestEffort(findOrderByKey({ shop, user, key })) : null
  const order = earlier?.id ?? error.data['order']
  const href = typeof order === 'string' ? `/orders/${order}` : '/orders'
  // The home server refuses a missing gift like a changed cart, and the page says what happened to the gift.
  const isForReview =
    earlier?.status === 'refused' || (error.code === 'cart-changed' && isForCart(hash, checkout.cart))
  const code = (await isOlderOrder(checkout, error)) ? 'cart-changed' : error.code
  // If the form's currency has been switched off, the order is refused like a changed cart too.
  const { currency = priced.cart.currency } = readShown(before.typed) ?? {}
  const reason = code === 'cart-changed' && currency !== priced.cart.currency ? 'total-changed' : code
  const name = isForReview ? 'checkout.review' : (checkoutErrors[reason] ?? 'checkout.later')
  const message = shop.i18n.write(name, {
    link: textLink(href, shop.i18n.t('checkout.orderedLink')),
    total: formatTotal(priced),
    reason: limit === undefined ? '' : unpaidLimitText(shop.i18n, limit),
  })
  const hasStores = listPickupStores(shop.node.quotes.checkoutSettings.shippingRates).length > 0
  const feedback = {
    message,
    // A refusal is about one stock. With stores, say what the best of them has left.
    shortages: hasStores && error.code === 'out-of-stock' ? priced.shortages : readShortages(error),
    isLimited: limit !== undefined,
    ...(!isFinal && { attemptedHash: hash }),
  }
  return withProblemStatus(checkoutView(priced, feedback), error)
}

/**
 * Uses a price quote to predict whether the order would be refused because of its discount code, its
 * shipping, a gift, a gift card or a changed total. If so, returns the form with that error, so that a doomed order isn't
 * written to the Raft log. Returns null if the order should be submitted.
 */
async function findObjection(checkout: Checkout, hash: string): Promise<View | null> {
  const { shop, cart, key } = checkout
  // If the cart no longer matches the form's hash, submit the order without a prediction. Either the cart has
  // changed, or this is a retry of an order that has emptied the cart, and only placing the order can tell
  // which.
  if (!isForCart(hash, cart)) return null
  const priced = await priceCheckout(checkout)
  const { quoted, codeError } = priced
  // An unavailable item changes the total too, but placing the order gives the true reason.
  if (quoted.items.length < cart.items.length) return null
  const shownTotal = readShownTotal(hash) ?? cart.total
  const hasSameTotal = quoted.quote.total === shownTotal
  // If a promotion has started since the form was shown, the order is placed at the total that the form
  // showed.
  const mayHaveNewPromotion =
    quoted.quote.promotions !== undefined &&
    quoted.quote.total < shownTotal &&
    (priced.enteredCode ?? '') === (checkout.typed['discountCode'] ?? '')
  const mayKeepTotal = hasSameTotal || mayHaveNewPromotion
  const problem = codeError ?? quoted.refusal ?? quoted.shippingProblem
  const hasSameCards =
    mayHaveNewPromotion ||
    isDeepStrictEqual(toShownCards(priced.entered.cards), readShown(checkout.typed)?.cards)
  // A consumer in the EU is not bound by an order whose button did not state the obligation to pay.
  const needsOtherLabel = readShown(checkout.typed)?.isOutsideEuLaw && isUnderEuLaw(shop, priced.destination)
  const isAsShown = mayKeepTotal && hasSameCards && priced.lostGifts.length === 0 && !needsOtherLabel
  if (problem === null && isAsShown) return null
  // If an order already exists for this idempotency key, the submission is a retry, so let it through. If the
  // lookup fails, the form is shown again with the same key, so the shopper still can't order twice.
  if ((await bestEffort(findOrderByKey({ shop, user: cart.user, key }))) !== null) return null
  const otherwise = hasSameTotal ? 'review' : 'totalChanged'
  const reason =
    codeError !== null ? 'discountInvalid' : quoted.shippingProblem === null ? otherwise : 'notShippable'
  const name = reason === 'review' && !hasSameCards ? 'giftCard.changed' : (`checkout.${reason}` as const)
  const message = quoted.refusal ?? shop.i18n.t(name, { total: formatTotal(priced) })
  const view = checkoutView(priced, { message })
  return codeError?.cause === undefined ? { ...view, status: 409 } : withProblemStatus(view, codeError.cause)
}

/**
 * Saves the checkout address to the address book. A failure is only logged, because the order is already
 * placed.
 */
async function saveAddress({ shop, cart, key }: Checkout, contact: Contact): Promise<void> {
  try {
    await shop.node.addresses.save(cart.user, { ...pickAddress(contact), id: key })
  } catch (error) {
    rethrowUnexpected(error)
    shop.logger.info({ code: error.code }, 'placed an order, but failed to save its address')
  }
}

/**
 * Shows the form again, with an error for the first cart line whose custom fields (such as an engraving) are
 * no longer valid. Rethrows `error` if all lines are valid.
 */
async function invalidLineView(checkout: Checkout, error: SoukError): Promise<View> {
  const { shop, cart } = checkout
  const known = new Map()
  for (const item of cart.items) {
    const [problem] = checkLine(shop, item.variant, item.metadata, known)
    if (problem === undefined) continue
    const title = cartItemTitle(shop, item)
    const message = shop.i18n.t('cart.field.addAgain', { title, problem: problem.message })
    return { ...(await pricedView(checkout, { message })), status: 409 }
  }
  throw error
}

/**
 * Returns the payments by the gift cards that the form showed. The form has no hash of a code, so those come from
 * the shopper's cookie. Returns null if a card is no longer there.
 */
async function readCardPayments(checkout: Checkout): Promise<CardPayment[] | undefined | null> {
  const { cart, typed } = checkout
  const shown = readShown(typed)?.cards
  if (shown === undefined) return undefined
  const cards = new Map((await planEnteredCards(checkout, cart, 0)).cards.map((card) => [card.id, card]))
  if (!shown.every(([id]) => cards.has(id))) return null
  return shown.map(([id, amount]) => ({ hash: cards.get(id)!.hash, amount }))
}

/**
 * Returns the order that this form has already placed, and that has taken its gift cards out of the cookie.
 * @throws `key-reused` if that order has another contact; `cart-changed` or `gift-card-changed` if there is none
 */
async function findRepeated({ shop, cart, key }: Checkout, hash: string, contact: Contact) {
  const earlier = await findOrderByKey({ shop, user: cart.user, key })
  if (earlier?.number && isDeepStrictEqual(earlier.contact, contact)) return earlier
  const cause = isForCart(hash, cart) ? 'gift-card-changed' : 'cart-changed'
  throw new SoukError(earlier === null ? cause : 'key-reused', 'a gift card is gone')
}

/** Returns the Set-Cookie values that follow an order. Items that stay in the cart keep their choices. */
async function forgetChoices(checkout: Checkout): Promise<string[]> {
  const { shop, context, cart, hasRest } = checkout
  const rest = hasRest ? await bestEffort(readCart(shop, cart.user)) : { items: [] }
  const count = rest === null ? [] : [itemCountCookie(shop, context, rest)]
  if (hasRest) return count
  const cards = findTender(shop)?.forget(checkout) ?? []
  return [...count, ...saveCode(checkout, undefined), ...saveDelivery(checkout, {}), ...cards]
}

async function submitOrder(checkout: Checkout, hash: string): Promise<View | Response> {
  const { shop, context, typed, key } = checkout
  const { user } = checkout.cart
  const { contact, errors: contactErrors } = validateContact(checkout)
  const { metadata, errors: fieldErrors } = validateFields(checkout)
  const errors = { ...contactErrors, ...fieldErrors }
  if (hasErrors(errors)) return { ...(await pricedView(checkout, { errors })), status: 422 }
  const objection = await findObjection(checkout, hash)
  if (objection !== null) return objection
  const choices = Object.fromEntries(
    Object.entries(typed).filter(
      ([name]) => ['note', 'shippingMethod', 'discountCode'].includes(name) && typed[name]!.trim() !== '',
    ),
  )
  const { method, payPath } = parsePaymentChoice(typed['paymentMethod'])
  try {
    const body = check(
      orderBody,
      { hash, contact, metadata, gifts: readShown(typed)?.gifts, ...method, ...choices },
      'form',
    )
    const giftCards = await readCardPayments(checkout)
    const placed =
      giftCards === null
        ? await findRepeated(checkout, hash, contact)
        : await placeOrder({ shop, context, user, key }, { ...body, giftCards }, checkout.cart)
    for (const { report } of checkoutOrders.list(shop)) report(checkout, { typed, contact })
    if (typed['save'] === 'true' && typed['to'] === newAddress && !isGuest(user))
      await saveAddress(checkout, contact)
    const isPayable = findPaymentUrl(shop, placed) !== null
    const next = `/orders/${placed.id}${isPayable ? payPath : '?new=true'}`
    return seeOther(shop, next, ...(await forgetChoices(checkout)))
  } catch (error) {
    if (isMethodRefusal(error)) {
      const priced = await priceCheckout(checkout)
      const refusal = paymentRefusalText(priced)
      const message = shop.i18n.t(refusal === '' ? 'checkout.paymentChanged' : 'checkout.notPayable', {
        reason: refusal,
      })
      return { ...checkoutView(priced, { message }), status: 409 }
    }
    rethrowUnexpected(error)
    if (error.code === 'invalid-request') return await invalidLineView(checkout, error)
    return await failureView(checkout, hash, error)
  }
}

/** Shows the form for its current values, without ordering. */
async function update(checkout: Checkout): Promise<View | Response> {
  const { shop, context, cart, key, typed } = checkout
  if (cart.items.length === 0) {
    const order = await bestEffort(findOrderByKey({ shop, user: cart.user, key }))
    if (order === null) requireKnown(cart)
    return seeOther(shop, order ? `/orders/${order.id}` : '/cart')
  }
  const priced = await priceCheckout(restoreWantedMethod(checkout))
  const { codeError } = priced
  // Say that nothing was ordered if the shopper may have meant to order. That is so after Enter without
  // scripts, and after the order button if a typed discount code had yet to be applied.
  const isHeldUp = typed['step'] === undefined || typed['step'] === 'enter'
  const message = shop.i18n.t(codeError === null ? 'checkout.review' : 'checkout.discountInvalid')
  const view = checkoutView(priced, isHeldUp ? { message } : {})
  if (codeError === null || wantsFragment(context)) return view
  return codeError.cause === undefined ? { ...view, status: 422 } : withProblemStatus(view, codeError.cause)
}

/**
 * Reduces the cart's quantities to the available stock. `json` has pairs of a variant id and the quantity
 * that is left. No quantity is ever raised, so repeating the request is harmless and it needs no idempotency
 * key.
 */
async function adjustCart(before: Checkout, json: string): Promise<View | Response> {
  const { shop, context } = before
  const { user, items } = before.cart
  const left = new Map(check(quantitiesSchema, parseJson(json, 'the form'), 'form'))
  const short = items.flatMap(({ variant, metadata, quantity, unitsBefore = 0, forSale }) => {
    const kept = Math.max(0, (left.get(variant) ?? Infinity) - unitsBefore)
    return forSale && quantity > kept ? { variant, metadata, kept } : []
  })
  const client = { address: shop.clientIps.of(context), user }
  shop.limiter.require('cartChanges', client)
  shop.limiter.charge('cartChanges', client, short.length)
  let { cart } = before
  for (const { kept, ...line } of short) {
    const change = quantityChange(line, Math.min(kept, quantityMax))
    cart = await changeCart(shop, user, change)
  }
  const cookie = itemCountCookie(shop, context, cart)
  if (cart.items.length === 0) return seeOther(shop, '/cart', cookie)
  const view = await pricedView(
    { ...before, ...selectItems(shop, cart) },
    { message: shop.i18n.t('checkout.adjusted') },
  )
  return { ...view, cookies: [cookie, ...(view.cookies ?? [])] }
}

/** Handles the form in the currency that it showed, even if another tab has since chosen another. */
async function submit({ shop: visited, context, shopper }: Visit): Promise<View | Response> {
  if (shopper === null) return seeOther(visited, '/cart')
  const typed = await readForm(context)
  const shop = withCurrency(visited, readShown(typed)?.currency)
  const { key, hash, step, adjust } = check(controlFields, typed, 'form')
  const [cart, saved] = await Promise.all([
    readCart(shop, shopper.claims.user),
    savedAddresses(shop, shopper),
  ])
  const checkout = { shop, context, ...selectItems(shop, cart), saved, typed, key }
  if (adjust !== undefined) return await adjustCart(checkout, adjust)
  if (step === 'login')
    return seeOther(
      shop,
      '/login?next=/checkout',
      ...saveChoices(await priceCheckout(checkout), toDraft(typed)),
    )
  return step === undefined && readNewCode(typed) === null
    ? await submitOrder(openInvalidAddress(checkout), hash)
    : await update(checkout)
}

async function show({ shop, context, shopper }: Visit): Promise<View | Response> {
  if (shopper === null) return seeOther(shop, '/cart')
  const [cart, profile, saved] = await Promise.all([
    readCart(shop, shopper.claims.user),
    loadProfile(shop, shopper),
    savedAddresses(shop, shopper),
  ])
  if (cart.items.length === 0) return seeOther(shop, '/cart')
  const state = { shop, context, ...selectItems(shop, cart), saved }
  const checkout = { ...state, typed: await prefillForm(state, profile), key: randomUUID() }
  return { ...checkoutView(await priceCheckout(checkout)), profile }
}

/** The routes that show the checkout form and handle its submission. */
export const checkoutPages = [
  visitors.get('/checkout', costs.remote, show),
  visitors.post('/checkout', costs.order, submit),
]
