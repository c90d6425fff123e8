/** What other features can add to the pages of orders. */

import type { Permission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import type { PageResult, Visit } from '#http/core/routes/page.ts'
import { defineSlot } from '#http/core/slots.ts'
import type { FormValues } from '#http/core/ui/forms/fields.ts'
import { defineAdminSlot, defineVisitorSlot } from '#http/core/ui/html-slots.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import type { OrderReadResult, OrderRecord } from '#node/shop/orders/order.ts'
import type { PaymentRecord } from '#node/shop/payments/payment.ts'
import type { UserId } from '#util/ids.ts'
import type { OrderAccess } from './storefront/access.ts'
import type { Challenge } from './storefront/challenge.ts'

/** An order on its admin page. `paymentRecord` is null if no gateway plays a part, or no voter responds. */
export type AdminOrder = OrderReadResult & { readonly paymentRecord: PaymentRecord | null }

/** The buttons beside the heading of the admin's order. */
export const orderActions = defineAdminSlot<AdminOrder>()
/** Below the heading of the admin's order. */
export const orderNotices = defineAdminSlot<AdminOrder>()
/** The main column of the admin's order, above its history. */
export const orderCards = defineAdminSlot<AdminOrder>()
/** The side column of the admin's order, below the customer. A phone shows these cards before the items. */
export const orderCustomerCards = defineAdminSlot<AdminOrder>()
/** The end of the side column of the admin's order. */
export const orderSideCards = defineAdminSlot<AdminOrder>()

/** Finds the admin page with all orders of an order's customer. The first that a part finds is used. */
export const customerPaths = defineSlot<{
  readonly find: (visit: AdminVisit, order: OrderRecord) => string | null
}>()

/** What staff can print for a selection of orders, besides packing slips. */
export const orderSheets = defineSlot<{
  readonly name: string
  readonly permission: Permission
  readonly print: (shop: AppContext, orders: readonly OrderRecord[]) => Promise<View>
}>()

/** An order on the shopper's page. Every purchase loads the confirmation, so a part reads little for it. */
export type ShopperOrder = OrderAccess & { readonly wantsConfirmation: boolean }

/** The shopper's order, above its history. A `payment` link opens neither this slot nor the next. */
export const shopperOrderDocuments = defineVisitorSlot<ShopperOrder>()
/** The shopper's order, below its history. */
export const shopperOrderBlocks = defineVisitorSlot<ShopperOrder>()
/** The end of an account's list of orders. */
export const accountOrdersBlocks = defineVisitorSlot<UserId>()

/** How an order's page was opened. `isNew` is set for the confirmation, in the session that has ordered. */
export type Arrival = { readonly isNew: boolean; readonly isBackFromPaying: boolean }

/** Adds to the view of the shopper's order. */
export const shopperOrderViews = defineSlot<{
  readonly extend: (shop: AppContext, view: View, order: OrderRecord, arrival: Arrival) => View
}>()

/** The argument of a handler for an order that a visitor has found by its number and e-mail address. */
export type LookupVisit = Visit & {
  /** Has only the fields of `toPublicOrder`. */
  readonly found: OrderReadResult
  readonly challenge: Challenge
}

/** Responds to a lookup instead of `foundOrderView`, if it has a challenge. Only the first part is used. */
export const lookupResponses = defineSlot<{
  readonly respond: (visit: LookupVisit, typed: FormValues) => PageResult
}>()
