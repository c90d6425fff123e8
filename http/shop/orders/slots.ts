/** The slots through which other features add content to the order pages. */

import type { Permission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import type { PageResult, Visit } from '#http/core/routes/page.ts'
import { defineSlot } from '#http/core/slots.ts'
import type { Content, FormValues } from '#http/core/ui/forms/fields.ts'
import { defineAdminSlot, defineVisitorSlot } from '#http/core/ui/html-slots.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderReadResult } from '#node/shop/orders/requests.ts'
import type { PaymentRecord } from '#node/shop/payments/payment.ts'
import type { OrderId, UserId } from '#util/ids.ts'
import type { OrderAccess } from './storefront/access.ts'
import type { Challenge } from './storefront/challenge.ts'

/**
 * The data for an order's admin page. `paymentRecord` is null if the order has nothing at a payment gateway,
 * or if the record can't be read right now.
 */
export type AdminOrder = OrderReadResult & { readonly paymentRecord: PaymentRecord | null }

/** A slot for buttons beside the heading of the admin's order page. */
export const orderActions = defineAdminSlot<AdminOrder>()
/** A slot for notices below the heading of the admin's order page. */
export const orderNotices = defineAdminSlot<AdminOrder>()
/** A slot for cards in the main column of the admin's order page, above the order's history. */
export const orderCards = defineAdminSlot<AdminOrder>()
/**
 * A slot for cards in the side column of the admin's order page, below the customer. A phone shows these
 * cards before the items.
 */
export const orderCustomerCards = defineAdminSlot<AdminOrder>()
/** A slot for cards at the end of the side column of the admin's order page. */
export const orderSideCards = defineAdminSlot<AdminOrder>()

/** A slot for the returns that a customer has asked for, on the page that an order's barcode opens. */
export const scannedReturns = defineAdminSlot<OrderRecord>()

/**
 * A slot for the units of each line that a customer has asked to return, and that staff have yet to deal with.
 * Only the first contribution is used.
 */
export const requestedUnits = defineSlot<{
  readonly count: (shop: AppContext, order: OrderRecord) => Promise<number[]>
}>()

/** A form of an order that a link can fill in. */
export type PrefilledForm = 'refund' | 'exchange'
/** A slot for the fields that the URL of such a form asks for. Only the first contribution is used. */
export const prefills = defineSlot<{
  readonly read: (visit: AdminVisit, order: OrderRecord, form: PrefilledForm) => Promise<FormValues>
}>()

/**
 * A slot that provides the path of the admin page with all orders of an order's customer. The first path that
 * any `find` returns is used.
 */
export const customerPaths = defineSlot<{
  readonly find: (visit: AdminVisit, order: OrderRecord) => string | null
}>()

/** A slot for further documents that staff can print for selected orders, besides packing slips. */
export const orderSheets = defineSlot<{
  readonly name: string
  readonly permission: Permission
  readonly print: (shop: AppContext, orders: readonly OrderRecord[]) => Promise<View>
}>()

/**
 * The data for the shopper's order page. `isConfirmation` is set for the confirmation page after checkout.
 * Every purchase loads that page, so a slot's content should avoid expensive reads for it.
 */
export type ShopperOrder = OrderAccess & { readonly isConfirmation: boolean }

/**
 * A slot on the shopper's order page, for the order's documents. Neither this slot nor the next three are
 * rendered for a visitor who came by a `payment` link.
 */
export const shopperOrderDocuments = defineVisitorSlot<ShopperOrder>()
/** A slot on the shopper's order page, above the order's items. */
export const shopperOrderNotices = defineVisitorSlot<ShopperOrder>()
/** What a feature lets the shopper do with an order. */
export type ShopperTasks = {
  /** What the shopper has begun, such as a return. It is shown below the order's status. */
  readonly cards: Content
  /** Whether a card or an action has the page's main button. The page then offers no next action of its own. */
  readonly hasNextAction: boolean
  /** Buttons that come before "Order again" and "Cancel order". */
  readonly actions: Content
}
/** A slot on the shopper's order page, for what the shopper can do with the order. */
export const shopperOrderTasks = defineSlot<{
  readonly read: (shop: AppContext, shown: ShopperOrder) => Promise<ShopperTasks>
}>()
/** A slot at the end of the shopper's order page. */
export const shopperOrderBlocks = defineVisitorSlot<ShopperOrder>()
/** A slot for remarks below the statuses in the shopper's list of orders. `read` gets the orders of one page. */
export const shopperOrderRemarks = defineSlot<{
  readonly read: (shop: AppContext, orders: readonly OrderRecord[]) => Promise<ReadonlyMap<OrderId, string>>
}>()
/** A slot at the end of an account's list of orders. */
export const accountOrdersBlocks = defineVisitorSlot<UserId>()

/**
 * How the visitor arrived at an order's page. `isNew` is set if the page shows the "thank you" confirmation
 * to the order's own shopper. `isBackFromPaying` is set after a return from a payment provider.
 */
export type Arrival = { readonly isNew: boolean; readonly isBackFromPaying: boolean }

/** A slot for functions that modify the finished view of the shopper's order page. */
export const shopperOrderViews = defineSlot<{
  readonly extend: (shop: AppContext, view: View, order: OrderRecord, arrival: Arrival) => View
}>()

/** The argument of a handler for an order that a visitor has found by its number and email address. */
export type LookupVisit = Visit & {
  /** Has only the fields of `toPublicOrder`. */
  readonly found: OrderReadResult
  readonly challenge: Challenge
}

/**
 * A slot that takes over the response to a successful order lookup, instead of `foundOrderView`. It is used
 * only if the order has an address, so that the visitor can be asked for a part of it as further proof
 * (`Challenge`). Only the first contribution is used.
 */
export const lookupResponses = defineSlot<{
  readonly respond: (visit: LookupVisit, typed: FormValues) => PageResult
}>()
