/** The forms on a shopper's order page: canceling, choosing another payment method, and ordering again. */

import { z } from 'zod'
import { check } from '#http/core/routes/input.ts'
import { readForm, seeOther, visitors, type Visit } from '#http/core/routes/page.ts'
import { keyField } from '#http/core/routes/request-schemas.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import type { MessageKey } from '#http/core/ui/i18n/messages.ts'
import { withProblemStatus } from '#http/core/ui/problem-view.ts'
import { saveDelivery } from '#http/shop/carts/saved-delivery.ts'
import { itemCountCookie } from '#http/shop/carts/storefront/components.ts'
import { readSavedCode, saveCode } from '#http/shop/discounts/link.ts'
import { requireOrder } from '#http/shop/orders/actions.ts'
import { renderInOrderLanguage } from '#http/shop/orders/language.ts'
import { chooseMethod } from '#http/shop/orders/payment/choice.ts'
import { pathOrder } from '#http/shop/orders/schemas.ts'
import { isResumable } from '#node/shop/orders/ledger/due.ts'
import { sumCardPayments } from '#node/shop/orders/ledger/gift-cards.ts'
import { listSteps } from '#node/shop/orders/ledger/ledger.ts'
import { isPaidOrShipped } from '#node/shop/orders/ledger/lifecycle.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { otherMethodSchema } from '#node/shop/payments/choice.ts'
import { ignoreExpected, SoukError, notFound, rethrowUnless } from '#util/errors.ts'
import { mayChange, openOrder, orderPath, type OrderAccess } from './access.ts'
import { orderView } from './pages.ts'
import { addToCart, limitQuantities, listLinesToReorder, restoreCart } from './reorder.ts'

/** Renders the order's page with the reason why a form has failed. */
function failureView(visit: Visit, access: OrderAccess, reason: MessageKey, error: SoukError) {
  return renderInOrderLanguage(visit, access.found.order, async (localized) =>
    withProblemStatus(await orderView(localized, access, localized.shop.i18n.t(reason)), error),
  )
}

/**
 * Returns the Set-Cookie values that give the cart a canceled order's discount code and delivery. A code that
 * the shopper has entered since stays.
 */
function restoreChoices(visit: Visit, { quote, contact }: OrderRecord): string[] {
  return [
    ...saveCode(visit, readSavedCode(visit) ?? quote?.discountCode?.code),
    ...saveDelivery(visit, { contact, shippingMethod: quote?.shippingMethod?.name }),
  ]
}

/**
 * Cancels an order, and puts the items of an unpaid order back into the cart. `?from=` names the page, if its
 * reminder of an unpaid order has offered to cancel.
 */
async function cancel(visit: Visit): Promise<Response> {
  const { shop, context } = visit
  const { user } = shop.auth.requireShopper(context).claims
  const id = pathOrder(context)
  const from = ['cart', 'checkout'].find((page) => page === context.req.query('from'))
  const found = await requireOrder(shop, user, id)
  const { status, payment, number, isMatchedByEmail } = found.order
  const isAbandoned =
    sumCardPayments(found.order) > 0 &&
    listSteps(found.order).every((ledger) => ledger.status !== 'paid') &&
    !isPaidOrShipped(found.order)
  // The second request of a double click finds the order canceled, and must get the same response.
  const isUnpaid =
    isResumable(found.order) ||
    (status === 'cancelled' && number !== null && (payment === undefined || isAbandoned))
  // If the order has been paid since the reminder was rendered, show the order instead of canceling it.
  if (from !== undefined && !isUnpaid) return seeOther(shop, `/orders/${id}`)
  try {
    const order = await shop.node.orders.cancel(user, id)
    if (!isUnpaid || isMatchedByEmail || order.status !== 'cancelled') return seeOther(shop, `/orders/${id}`)
    // The order is canceled even if the cart can't be changed, so the page must still say so.
    const isComplete = await restoreCart(visit, user, order).catch(ignoreExpected)
    const cart = await shop.node.carts.view(user).catch(ignoreExpected)
    const query = toQueryString({ restored: isComplete ? 'all' : 'some', from })
    const count = cart ? [itemCountCookie(shop, context, cart)] : []
    return seeOther(shop, `/orders/${id}${query}`, ...count, ...restoreChoices(visit, order))
  } catch (error) {
    rethrowUnless(error, 'conflict', 'no-primary', 'outcome-unknown', 'overloaded')
    // Redirect, because the browser treats a 503 as a lost request, and shows only a passing message.
    if (error.code !== 'conflict') return seeOther(shop, `/orders/${id}?cancel=failed`)
    return await failureView(visit, { found, link: null }, 'order.cancelLate', error)
  }
}

const choiceForm = z.object({ paymentMethod: otherMethodSchema })

async function choose(visit: Visit): Promise<Response> {
  const { shop, context } = visit
  const access = await openOrder(visit)
  if (access === null || !mayChange(access)) throw notFound('there is no such order')
  const { paymentMethod } = check(choiceForm, await readForm(context), 'form')
  try {
    await chooseMethod(shop, access.found.order, paymentMethod)
    // The switch completes the purchase, so the shopper gets the confirmation.
    return seeOther(shop, orderPath(access, '', { new: 'true', switched: 'true' }))
  } catch (error) {
    rethrowUnless(error, 'conflict')
    return await failureView(visit, access, 'pay.choiceRefused', error)
  }
}

const reorderForm = z.object({ key: keyField })

/** Adds an order's items to the cart, skipping items that are no longer for sale. */
async function reorder(visit: Visit): Promise<Response> {
  const { shop, context } = visit
  const { user } = shop.auth.requireShopper(context).claims
  const { order } = await requireOrder(shop, user, pathOrder(context))
  const { key } = check(reorderForm, await readForm(context), 'form')
  const isComplete = await addToCart(visit, user, await listLinesToReorder(shop, order), key)
  const { cart, isLimited } = await limitQuantities(shop, user, key)
  const query = toQueryString({
    ...(!isComplete && { missing: 'true' }),
    ...(isLimited && { limited: 'true' }),
  })
  return seeOther(shop, `/cart${query}`, itemCountCookie(shop, context, cart))
}

/** The routes of the forms on a shopper's order page. */
export const orderForms = [
  visitors.post('/orders/:id/cancel', costs.accountChange, cancel),
  visitors.post('/orders/:id/payment-method', costs.accountChange, choose),
  visitors.post('/orders/:id/again', costs.cartChange, reorder),
]
