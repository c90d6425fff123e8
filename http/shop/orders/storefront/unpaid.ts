/**
 * Reminds a shopper of their unpaid orders on the cart and checkout pages, and offers to pay or cancel them.
 * The orders are found only by the session, never by a typed email address.
 */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import { buttonLink, paragraph, textLink } from '#http/core/ui/components.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { listOtherMethods } from '#http/shop/orders/payment/choice.ts'
import { describeCardReturn } from '#http/shop/orders/payment/gift-cards.ts'
import type { CartView } from '#node/shop/carts/cart.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { getAmountToPay, isResumable } from '#node/shop/orders/ledger/due.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { isGuest, type OrderId, type VariantId } from '#util/ids.ts'

/**
 * The page that shows the reminders and, if a new order was just refused there, the reasons. One of the
 * shopper's unpaid orders may have caused that refusal, such as by reserving the stock.
 */
type Situation = {
  readonly page: 'cart' | 'checkout'
  readonly shortages?: readonly { readonly variant: VariantId }[]
  /** Whether the new order was refused because of the limits on unpaid orders. */
  readonly isLimited?: boolean
  /** The unpaid order that has already used the discount code which the shopper entered. */
  readonly codeOrder?: OrderId | undefined
}

const searchedMax = 10
const shownMax = 3

/**
 * Returns the shopper's newest orders that await their first payment, or none if they can't be read in time.
 */
export async function listUnpaidOrders({ node }: AppContext, cart: CartView): Promise<OrderRecord[]> {
  if (isGuest(cart.user) && cart.complete && cart.neverOrdered) return []
  const page = await bestEffort(node.orders.list({ user: cart.user, status: 'placed', limit: searchedMax }))
  return page?.items.filter(isResumable) ?? []
}

function noticeHtml(shop: AppContext, order: OrderRecord, { page }: Situation, isHolding: boolean): Html {
  const { i18n, node } = shop
  const path = `/orders/${order.id}`
  const values = {
    number: textLink(path, order.number ?? ''),
    total: i18n.money(getAmountToPay(order), order.currency),
  }
  const isOnline = node.payments.getMethod(order) === 'online'
  return html`<div class="notice unpaid-order">
    <p>${i18n.write('order.unpaid', values)} ${isHolding && i18n.t('order.unpaidHolds')}</p>
    <div class="toolbar">
      ${buttonLink(`${path}${isOnline ? '/pay' : ''}`, i18n.t(isOnline ? 'pay.now' : 'checkout.orderedLink'))}
      <details class="confirm">
        <summary role="button" class="secondary outline">${i18n.t('order.cancel')}</summary>
        <p>${i18n.t('order.cancelAsk')} ${i18n.t('order.cancelBack')} ${describeCardReturn(i18n, order)}</p>
        <button class="secondary" formaction="${path}/cancel?from=${page}" formnovalidate>
          ${i18n.t('order.cancelDo')}
        </button>
      </details>
    </div>
    ${isOnline && listOtherMethods(shop, order).length > 0 && paragraph(textLink(path, i18n.t('pay.otherMethod')))}
  </div>`
}

/**
 * Renders a notice for each of the shopper's unpaid orders that awaits an online payment, or that blocks the
 * new order by reserving its stock or discount code. The caller must put the notices inside a POST form, for
 * their buttons. If the shop has no payment provider and nothing blocks the new order, the orders are not
 * read at all.
 */
export async function unpaidOrderNotices(shop: AppContext, cart: CartView, situation: Situation) {
  const { payments, stock } = shop.node
  const { shortages = [], isLimited = false, codeOrder } = situation
  const soldOut = cart.items.filter(({ variant }) => stock.isSoldOut(variant))
  const lacking = new Set([...soldOut, ...shortages].map(({ variant }) => variant))
  if (!payments.hasProvider && lacking.size === 0 && !isLimited && codeOrder === undefined) return ''
  const isHolding = (order: OrderRecord): boolean =>
    getCurrent(order).lines.some(({ variant }) => lacking.has(variant))
  const unpaid = await listUnpaidOrders(shop, cart)
  const blocking = unpaid.filter((order) => isLimited || order.id === codeOrder || isHolding(order))
  const orders = new Set([...blocking, ...unpaid.filter((order) => payments.getMethod(order) === 'online')])
  const notices = [...orders]
    .slice(0, shownMax)
    .map((order) => noticeHtml(shop, order, situation, isHolding(order)))
  return await html`${notices}`
}
