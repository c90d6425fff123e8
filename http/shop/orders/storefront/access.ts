/** Who may open an order's pages: its shopper, or the holder of a signed link. */

import { readLink } from '#http/core/routes/link-tokens.ts'
import { seeOther, type Visit } from '#http/core/routes/page.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import type { FormValues } from '#http/core/ui/forms/fields.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { requireOrder } from '#http/shop/orders/actions.ts'
import { renderInOrderLanguage } from '#http/shop/orders/language.ts'
import {
  isCurrentLink,
  isLinkable,
  type LinkedOrder,
  type LinkScope,
  getOrderLinks,
} from '#http/shop/orders/order-links.ts'
import { toPublicOrder } from '#http/shop/orders/public-order.ts'
import { pathOrder } from '#http/shop/orders/schemas.ts'
import type { OrderReadResult } from '#node/shop/orders/requests.ts'
import { ignoreNotFound } from '#util/errors.ts'

/** The signed link by which a visitor has opened an order. */
type Link = { readonly scope: LinkScope; readonly id: string; readonly sharesAddress: boolean }

/**
 * An order with only the fields that the visitor may see, and the signed link that opened it. `link` is null
 * if the visitor's own session has opened the order.
 */
export type OrderAccess = { readonly found: OrderReadResult; readonly link: Link | null }

/**
 * Returns the order in the path if it belongs to the visitor's session, or else null. `isNew` says that the
 * visitor comes straight from the checkout.
 */
export async function openOwnOrder(
  { shop, context, shopper }: Visit,
  isNew = false,
): Promise<OrderAccess | null> {
  const id = pathOrder(context)
  if (shopper === null) return null
  const { orders } = shop.node
  const { user } = shopper.claims
  const found = await (isNew ? orders.getNew(id, user) : orders.get(id, user)).catch(ignoreNotFound)
  return found?.order.user === user ? { found, link: null } : null
}

/** Returns the order in the path if the visitor's link has a valid token for it, or else null. */
export async function openLinkedOrder({ shop, context }: Visit): Promise<OrderAccess | null> {
  const id = pathOrder(context)
  const link = readLink({ shop, context })
  const claims = link && getOrderLinks(shop).verify(link.token)
  if (link === null || claims?.id !== id) return null
  const { scope } = claims
  const found = await requireOrder(shop, null, id).catch(ignoreNotFound)
  if (found === null || !isLinkable(found.order) || !isCurrentLink(claims, found.order)) return null
  const order: LinkedOrder =
    scope === 'order'
      ? found.order
      : { ...toPublicOrder(found.order), linkSharesAddress: claims.sharesAddress }
  const sharesAddress = scope === 'order' || claims.sharesAddress === true
  return { found: { ...found, order }, link: { scope, id: link.id, sharesAddress } }
}

/**
 * Returns the order in the URL path if the visitor may open it, either by session or by a signed link.
 * Otherwise returns null.
 */
export async function openOrder(visit: Visit): Promise<OrderAccess | null> {
  return (await openOwnOrder(visit)) ?? (await openLinkedOrder(visit))
}

/**
 * Returns whether a visitor may choose the order's payment method. The link in the customer's emails allows
 * that, because the email about a failed payment may be read on any device. A payment link does not.
 */
export function mayChange({ link }: OrderAccess): boolean {
  return link === null || link.scope === 'order'
}

/**
 * Returns the path of one of an order's pages. If the visitor came by a signed link, the path includes that
 * link's id, so that the visitor keeps access.
 */
export function orderPath({ found, link }: OrderAccess, page = '', query: FormValues = {}): string {
  return `/orders/${found.order.id}${page}${toQueryString({ ...query, link: link?.id })}`
}

/**
 * Adds `Referrer-Policy: no-referrer` to a page that was opened by a signed link, so that its URL isn't sent
 * to other sites.
 */
export function withoutReferrer({ link }: OrderAccess, view: View): View {
  return link === null ? view : { ...view, headers: { ...view.headers, 'Referrer-Policy': 'no-referrer' } }
}

/**
 * Returns the handler of a page that only the order's shopper and the holder of a link from its emails may use.
 * The page is in the order's language. Anybody else is sent to the order's page, which says how to get in.
 */
export function forCustomer(respond: (visit: Visit, access: OrderAccess) => Promise<View | Response>) {
  return async (visit: Visit): Promise<Response> => {
    const access = await openOrder(visit)
    if (access === null || !mayChange(access))
      return seeOther(visit.shop, `/orders/${pathOrder(visit.context)}`)
    return await renderInOrderLanguage(visit, access.found.order, async (localized) => {
      const result = await respond(localized, access)
      return result instanceof Response ? result : withoutReferrer(access, result)
    })
  }
}
