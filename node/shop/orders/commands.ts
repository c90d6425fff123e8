import { z } from 'zod'
import { contactSchema } from '#crdt/order-details.ts'
import type { OrderIntent } from '#crdt/types.ts'
import { command } from '#node/core/log/commands.ts'
import { commandDayField } from '#node/shop/catalog/release-date.ts'
import { invoiceNumberLengthMax } from '#node/shop/invoices/invoice.ts'
import { named } from '#util/audit.ts'
import { orderIdSchema, tagSchema, text } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { auditOrder, watchTransition } from './audit.ts'
import { applyTransition } from './changes/apply-change.ts'
import { applyExpiry } from './changes/apply-expiry.ts'
import { applyHeldInvoice, applyInvoice } from './changes/apply-invoice.ts'
import { applyMetadata } from './changes/apply-metadata.ts'
import { applyPickup } from './changes/apply-pickup.ts'
import { applyCorrection } from './changes/correction.ts'
import { applyDeletion } from './changes/deletion.ts'
import { applyConfirmation, applyHoldRelease, applyPacking } from './changes/marks.ts'
import {
  correctionBody,
  deletionBody,
  holdBody,
  metadataBody,
  orderBody,
  packingBody,
  releaseBody,
  transitionBody,
} from './changes/order-change.ts'
import { applyReissue } from './changes/reissue.ts'
import { completeOrder } from './changes/releases.ts'
import { completeIfReady } from './changes/store-change.ts'
import { getRevision } from './ledger/history.ts'
import { getOrderAtRevision } from './ledger/state-machine.ts'
import { orderRecordSchema, type OrderRecord } from './order.ts'
import type { OrderRows } from './orders-table.ts'
import { applyLateRefusal, applyOrderPlace, applyOrderRefuse, findPlaceResult } from './placing/apply.ts'
import { orderIntentSchema } from './placing/intent.ts'
import { applyRelease, applyReviewEnd } from './review/apply-review.ts'

const placeBody = z.object({ intent: orderIntentSchema as z.ZodType<OrderIntent> })
const placeResult = orderRecordSchema.extend({ tags: z.array(tagSchema) })

/**
 * Places or refuses an order. Repeating the command with the same order id returns the first result, however
 * much later.
 */
export const placeOrder = command('order.place', {
  level: 1,
  body: placeBody.extend({ today: commandDayField }),
  result: placeResult,
  apply(rows: OrderRows, { intent, today }, position) {
    const outcome = applyOrderPlace(rows, intent, position, today)
    // Mark a free order that needs no parcel as `shipped` at once. The exception is an order that takes
    // tracked stock, or uses a discount code with limited uses. That order stays open, so that it still
    // counts toward its shopper's limits on unpaid orders.
    if (
      outcome.result.ok &&
      outcome.result.value.requiresShipping === false &&
      !rows.unpaid.hasItems(position.index)
    )
      completeIfReady(rows, rows.orders.get(intent.id)!, position)
    return outcome
  },
  prepare: (rows, { intent }, clock) => rows.products.preloadInSlices(intent.lines, clock),
  derive: (rows, { intent }) => findPlaceResult(rows, intent.id),
})

/**
 * Refuses an order without putting the whole cart into the log. `intent` (the order request) has only the
 * item that is already sold, repriced or unavailable. If the state machine finds nothing wrong with that
 * item, it stores nothing, and the result is null.
 *
 * `hasFailed` means that placing the order threw an exception. The order is then refused without any item.
 */
export const refuseOrder = command('order.refuse', {
  level: 1,
  body: placeBody.extend({ hasFailed: z.literal(true).optional() }),
  result: placeResult.nullable(),
  apply: (rows: OrderRows, { intent, hasFailed }, position) =>
    applyOrderRefuse(rows, intent, position, hasFailed),
  derive: (rows, { intent }) => findPlaceResult(rows, intent.id),
})

/**
 * Records that an order was refused after the shopper's request had ended, so that the shopper is notified.
 * Repeating the command for the same order has no effect.
 */
export const markLateRefusal = command('order.refused-late', {
  level: 1,
  body: z.object({ order: orderIdSchema, contact: contactSchema.optional() }),
  apply: applyLateRefusal,
})

/**
 * Keeps the result that is stored for retries of a command small. Only the order's id and revision are
 * stored, and a retry rebuilds the order from them.
 */
export const resultByReference = {
  result: orderRecordSchema,
  shrink: (order: OrderRecord) => ({ order: order.id, revision: getRevision(order) }),
  restore(rows: OrderRows, stored: { order: OrderId; revision: number }): OrderRecord | null {
    const order = rows.orders.get(stored.order)
    return order && getOrderAtRevision(order, stored.revision)
  },
}

/**
 * Adds an entry to an order's history: a payment, a shipment, a credit, a refund, or the reversal of one of
 * those.
 */
export const transitionOrder = command('order.transition', {
  level: 1,
  body: transitionBody,
  apply: applyTransition,
  ...resultByReference,
  audit: watchTransition,
})

/** Replaces the contact of an order. */
export const correctOrder = command('order.correct', {
  level: 1,
  body: correctionBody,
  apply: applyCorrection,
  ...resultByReference,
  audit: auditOrder(),
})

/** Updates an order's metadata, without a history entry or an event. */
export const updateOrderMetadata = command('order.update-metadata', {
  level: 1,
  body: metadataBody,
  apply: applyMetadata,
  audit: auditOrder(),
})

/** Deletes an order as spam. Repeating the command for the same order has no effect. */
export const deleteOrder = command('order.delete', {
  level: 1,
  body: deletionBody,
  apply: applyDeletion,
  audit: auditOrder('deleted'),
})

/** Marks orders as being packed. A shopper can then only ask to cancel them. */
export const packOrders = command('order.pack', { level: 1, body: packingBody, apply: applyPacking })

/** Records that the customer has collected a pickup. */
export const collectOrder = command('order.collect', {
  level: 4,
  body: transitionBody.pick({ order: true, by: true, revision: true }),
  apply: applyPickup,
  ...resultByReference,
  audit: auditOrder('collected'),
})

/** Confirms an order that is paid on delivery, so that it does not expire. */
export const confirmOrder = command('order.confirm', {
  level: 1,
  body: orderBody,
  apply: applyConfirmation,
  audit: auditOrder('confirmed'),
})

/** Ends a hold of an order. */
export const releaseHold = command('order.release-hold', {
  level: 1,
  body: holdBody,
  apply: applyHoldRelease,
  audit: auditOrder('released'),
})

/** Cancels an order if it is still unpaid after its deadline. */
export const expireOrder = command('order.expire', {
  level: 1,
  body: orderBody,
  apply: applyExpiry,
})

/**
 * Issues an order's invoice on request. Invoices are issued automatically only when an order is paid or
 * shipped, and only if the shop has seller details. This command covers the other cases.
 */
export const invoiceOrder = command('order.invoice', {
  level: 1,
  body: z.object({ order: orderIdSchema, shopName: text().min(1).max(200) }),
  apply: applyInvoice,
  audit: auditOrder('invoiced'),
})

/**
 * Withdraws an order's invoice, and issues a new one. Repeating the command for the same withdrawn invoice
 * has no effect.
 */
export const reissueOrderInvoice = command('order.reissue-invoice', {
  level: 1,
  body: z.object({ order: orderIdSchema, invoice: text().max(invoiceNumberLengthMax) }),
  apply: applyReissue,
  audit: auditOrder('invoiced'),
})

/** Releases one order from the review that follows a restore or recovery, after staff have checked it. */
export const releaseOrder = command('order.release', {
  level: 1,
  body: releaseBody,
  apply: applyRelease,
  ...resultByReference,
  audit: auditOrder('released'),
})

/** Ends the review of orders after a restore or recovery, if no order is left to review. */
export const endReview = command('review.end', {
  level: 1,
  body: z.object({}),
  apply: applyReviewEnd,
  audit: () => named('review.ended'),
})

/** Issues an order's documents that were held back because the servers' clocks had jumped. */
export const issueHeldInvoice = command('order.issue-held-invoice', {
  level: 1,
  body: orderBody,
  apply: applyHeldInvoice,
})

/** All commands of orders. */
export const orderCommands = [
  issueHeldInvoice,
  placeOrder,
  refuseOrder,
  markLateRefusal,
  transitionOrder,
  correctOrder,
  updateOrderMetadata,
  deleteOrder,
  packOrders,
  collectOrder,
  confirmOrder,
  releaseHold,
  expireOrder,
  completeOrder,
  invoiceOrder,
  reissueOrderInvoice,
  releaseOrder,
  endReview,
]
