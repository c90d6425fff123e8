/**
 * Helpers for bulk actions on the selected orders. Each order is changed separately, by its own Raft log
 * command, so some can succeed while others fail. The failed orders are shown again with their errors.
 */

import { html } from 'hono/html'
import type { Permission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { largeForm } from '#http/core/limits.ts'
import { type AdminVisit, adminPage } from '#http/core/routes/admin-page.ts'
import { type PageResult, type Page, readForm, seeOther } from '#http/core/routes/page.ts'
import { selectedIds, selectionCount } from '#http/core/ui/admin-lists.ts'
import {
  hidden,
  hiddenWithKey,
  paragraph,
  submitButton,
  textLink,
  titledView,
} from '#http/core/ui/components.ts'
import type { Content, FormValues } from '#http/core/ui/forms/fields.ts'
import { t, tLink } from '#http/core/ui/i18n/admin.ts'
import type { View, Html } from '#http/core/ui/layouts/layout.ts'
import { formatRevision } from '#http/shop/orders/serializers.ts'
import { loadOrders } from '#http/shop/orders/shipping/ready.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderId } from '#util/ids.ts'
import { describeOrderError } from './components.ts'

/** A submitted form and the orders that it selects. `back` is the URL of the list that it came from. */
export type OrderSelection = AdminVisit & {
  readonly form: FormValues
  readonly orders: readonly OrderRecord[]
  readonly back: string
  /** Why the action failed, by order. */
  readonly errors?: ReadonlyMap<OrderId, string>
}

/** What a bulk action has done. It names the query parameter that tells the list for how many orders. */
export type BulkOutcome = 'shipped' | 'canceled' | 'confirmed' | 'deleted' | 'paid'

/**
 * The size limits for a bulk action's form. It can be large, because it has an id, a revision and a tracking
 * number for each selected order.
 */
export const selectionLimits = largeForm

/**
 * A disabled button to put first in a form, so that pressing Enter doesn't submit the form. A barcode scanner
 * sends Enter after each code.
 */
export const noImplicitSubmit = html`<button disabled hidden></button>`

/** Renders the hidden field with which an action on a selected order fails if that order has changed since. */
export function revisionField(shop: AppContext, order: OrderRecord): Html[] {
  return hidden({ [`revision.${order.id}`]: formatRevision(shop, order) })
}

/** Renders the response to a bulk action without any order. */
export function emptySelectionView(back: string): View {
  const text = tLink('Select at least one order. <a>Back to orders</a>', back)
  return { ...titledView(t('No orders selected'), paragraph(text)), status: 400 }
}

/** Defines the route of a form that selects at least one order. */
export function selectionPage(
  permission: Permission,
  path: string,
  handler: (selection: OrderSelection) => PageResult,
): Page {
  return adminPage(permission).post(path, selectionLimits, async (visit) => {
    const form = await readForm(visit.context)
    // Accept only a URL of the order list as `back`, to prevent an open redirect.
    const back = form['back']?.startsWith('/admin/orders?') ? form['back'] : '/admin/orders'
    const orders = await loadOrders(visit.shop, selectedIds(form))
    return orders.length === 0 ? emptySelectionView(back) : await handler({ ...visit, form, orders, back })
  })
}

/** Renders the toolbar of a form that confirms an action. */
export function selectionActions({ back }: OrderSelection, button: string, fields: Content = ''): Html {
  return html`<div class="actions">
    ${hiddenWithKey({ back })} ${fields} ${submitButton(button)} ${selectionCount}
    ${textLink(back, t('Back to orders'))}
  </div>`
}

/**
 * Applies an action to each selected order. If all succeed, redirects to the list, with their count in the
 * query parameter that `done` names. Otherwise shows the orders that failed.
 */
export async function applyToEach(
  selection: OrderSelection,
  done: BulkOutcome,
  apply: (selection: OrderSelection, order: OrderRecord) => Promise<unknown>,
  showFailed: (failed: OrderSelection, doneCount: number) => View,
): Promise<View | Response> {
  const { shop, orders, back } = selection
  const errors = new Map<OrderId, string>()
  for (const order of orders)
    await apply(selection, order).catch((error: unknown) => errors.set(order.id, describeOrderError(error)))
  const count = orders.length - errors.size
  if (errors.size === 0) return seeOther(shop, `${back}${back.includes('?') ? '&' : '?'}${done}=${count}`)
  const failed = await loadOrders(shop, [...errors.keys()])
  return { ...showFailed({ ...selection, orders: failed, errors }, count), status: 409 }
}
