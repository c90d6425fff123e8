/** The bodies of the commands that change a placed order. */

import { z } from 'zod'
import { contactSchema } from '#crdt/order-details.ts'
import { orderLinesMax } from '#node/shop/carts/cart.ts'
import { commandDayField } from '#node/shop/catalog/release-date.ts'
import type { EntryFields } from '#node/shop/orders/ledger/entry.ts'
import { personalKeysSchema } from '#node/shop/orders/metadata.ts'
import { orderStepSchema, referenceLengthMax, releasableHoldSchema } from '#node/shop/orders/order.ts'
import { trackingSchema } from '#node/shop/orders/shipments/tracking.ts'
import { storeIdSchema } from '#node/shop/stock/stores.ts'
import { orderIdSchema, text, userIdSchema } from '#util/id-schemas.ts'
import { nested, withValues, type Message } from '#util/message.ts'
import { metadataPatchSchema } from '#util/metadata.ts'

/** Longest name of a staff member or API key. */
const staffNameLengthMax = 60

/** The body of `order.transition`. Amounts are in minor units, and include tax. */
export const transitionBody = z.object({
  order: orderIdSchema,
  to: z.enum([
    ...orderStepSchema.options,
    'credited',
    'reopened',
    'shipment-cancelled',
    'charged-back',
    'payment-voided',
    'refund-voided',
    'written-off',
    'voided',
    'return-received',
    'return-waived',
  ]),
  /**
   * Set if a shopper makes the request. Shoppers can only cancel, even an order that is not in the log yet.
   */
  user: userIdSchema.optional(),
  /** The name of the administrator or API key. */
  by: text().max(staffNameLengthMax).optional(),
  /**
   * The payment provider's or bank's id of the transaction. It is required for `paid`, `refunded` and
   * `charged-back`, and repeating an id has no effect. For `payment-voided` and `refund-voided`, it
   * identifies the payment or refund to void.
   */
  reference: text().max(referenceLengthMax).optional(),
  /** Precondition: the order's current revision (optimistic concurrency). */
  revision: z.int().min(0).optional(),
  /**
   * The tracking details, only for `shipped`. They correct an existing shipment if `shipmentNumber` is given,
   * or if the order has already shipped and `revision` is given.
   */
  shipment: trackingSchema.optional(),
  /**
   * The number of the shipment to correct or cancel. Null always records a new shipment, whatever the order's
   * status.
   */
  shipmentNumber: z.int().min(1).nullable().optional(),
  /**
   * The amount of money.
   * - For `paid`, it defaults to the amount due. If nothing is due, it defaults to the order's total.
   * - For `refunded`, it defaults to what the shop owes after crediting `lines` and `shipping`. Without
   *   those, the default is one surplus payment if a refund is due, and otherwise everything. Any amount
   *   beyond what the shop owes is also credited, as goodwill.
   * - For `credited`, it is an amount to take off in addition to `lines` and `shipping`.
   */
  amount: z.int().min(1).optional(),
  /** For `paid`: the day on which the money arrived. */
  receivedOn: z.iso.date().optional(),
  /**
   * For `refunded` and `credited`: the units to credit, and an `amount` off the units that the customer
   * keeps. `line` is an index into the order's lines. Like `shippingAmount` and `fee`, the amount includes
   * tax only if prices do. For `shipped`: the units in the shipment, by default all that are left. For
   * `return-received` and `return-waived`: the units of the return, by default all that are still awaited.
   */
  lines: z
    .array(z.object({ line: z.int().min(0), quantity: z.int().min(0), amount: z.int().min(1).optional() }))
    .max(orderLinesMax)
    .optional(),
  /**
   * For `refunded` and `credited`: `shipping` credits all remaining shipping costs, and `shippingAmount`
   * credits a part of them.
   */
  shipping: z.boolean().optional(),
  shippingAmount: z.int().min(1).optional(),
  /**
   * Declares that earlier credits of a plain amount were really for these `lines` and this shipping. Only the
   * rest of their value is then credited. For example, after a $5 refund that named no items, crediting a $30
   * shirt with this flag credits $25.
   */
  alreadyCredited: z.boolean().optional(),
  /**
   * For a shipped order: a restocking fee, which is deducted from the credit for `lines` and `shipping`. It
   * includes tax only if prices do.
   */
  fee: z.int().min(1).optional(),
  /** Whether credited, canceled or received units go back into stock. By default, only unshipped units do. */
  restock: z.boolean().optional(),
  /**
   * The store that gets the returned units that are restocked, or null for the main stock. By default, the
   * order's.
   */
  store: storeIdSchema.nullable().optional(),
  /**
   * For `refunded` and `credited`: the shipped units among `lines` have yet to come back. The order then
   * awaits their return. It can't be combined with `restock: true`.
   */
  awaitsReturn: z.boolean().optional(),
  /**
   * Whether `lines` come back from a shipment. Otherwise the units that have yet to ship are credited first.
   */
  isReturn: z.boolean().optional(),
  /** For `refunded` and `credited`: `lines` are ready for pickup, and the customer keeps what was collected. */
  isUncollected: z.literal(true).optional(),
  /**
   * For `refunded` and `credited`: the id of the return request that the units settle first. By default, that is the
   * oldest which asks for them.
   */
  settles: text().min(1).max(100).optional(),
  /** For `shipped`: records the shipment although the order has a hold. */
  ignoreHolds: z.boolean().optional(),
  /**
   * For `shipped`: the parcel has already left, so it is recorded whatever the order's state. A canceled
   * order is reopened. Units that should not have shipped are recorded as overshipped.
   */
  hasLeft: z.boolean().optional(),
  /**
   * For `reopened` and for voiding a credit: proceed even if there is too little stock, or the discount code
   * is used up.
   */
  ignoreLimits: z.boolean().optional(),
  /**
   * For `shipment-cancelled`: cancel only the units that should not have shipped, because only those came
   * back. The rest of the shipment stays recorded.
   */
  onlyOvershipped: z.boolean().optional(),
  /**
   * For `cancelled`, on an exchange: also void the credit for the returned items, because the customer keeps
   * them.
   */
  voidsReturn: z.boolean().optional(),
  /**
   * For `refund-voided`: void only the transfer of money, and keep the refund's credit. The shop then still
   * owes the money.
   */
  keepsCredit: z.boolean().optional(),
  /**
   * For `refunded`: issue a gift card instead of paying money back. What gift cards have paid still returns to
   * those cards.
   */
  isStoreCredit: z.literal(true).optional(),
  /**
   * For `refunded`: what closed gift cards have paid is taken off like their balance, instead of becoming store
   * credit.
   */
  keepsClosedShares: z.literal(true).optional(),
  /**
   * The index of a history entry. For `voided`, it is the entry to void. For `return-received` and
   * `return-waived`, it is the entry that has credited the awaited units.
   */
  entry: z.int().min(0).optional(),
  /** Only for `shipped`. */
  today: commandDayField,
})
/** The body of `order.transition`. */
export type TransitionBody = z.infer<typeof transitionBody>
/** A transition that an administrator or an integration requests. */
export type OrderChange = Omit<TransitionBody, 'order' | 'user'>
/**
 * What a transition adds to its history entry: the amounts and units. It has a `kind` only if the entry's kind
 * differs from the change's `to`.
 */
export type Plan = Omit<EntryFields, 'at' | 'by' | 'name' | 'reference' | 'settles' | 'claim' | 'effects'>
/**
 * Why a transition is not allowed. `path` names the field at fault, and `max` its limit, in units or minor
 * units.
 */
export type Rejection = { readonly problem: Message; readonly path?: string; readonly max?: number }

/** Returns the error message for an order that can't go from `status` to `to`. */
export function describeImpossibleChange(status: string, to: string): Message {
  return withValues("an order that is {status} can't become {to}", { status: nested(status), to: nested(to) })
}

/**
 * Rejects a change whose `lines` have more units of an order line than are `available`. A line that the
 * change names twice counts with both quantities. Returns null otherwise.
 * @param describe Returns the error message, given the units that are left of the line. The
 * default is the message for a return.
 */
export function checkUnits(
  lines: readonly { readonly line: number; readonly quantity: number }[],
  available: readonly number[],
  describe = (max: number, line: number): Message =>
    withValues('at most {max} of line {line} can be returned', { max, line }),
): Rejection | null {
  const left = [...available]
  for (const [index, { line, quantity }] of lines.entries()) {
    const max = left[line]
    if (max === undefined)
      return {
        problem: withValues('the order has no line {line}', { line }),
        path: `lines.${index}.line`,
        max: left.length - 1,
      }
    if (quantity > max) return { problem: describe(max, line), path: `lines.${index}.quantity`, max }
    left[line] = max - quantity
  }
  return null
}

export const correctionBody = transitionBody.pick({ order: true, by: true, revision: true }).extend({
  contact: contactSchema,
  /**
   * Accepts the new address even if the order's shipping method is not offered there, or has another price
   * there.
   */
  ignoreShippingRates: z.boolean().optional(),
})
/** The body of `order.correct`. */
export type CorrectionBody = z.infer<typeof correctionBody>

export const metadataBody = transitionBody
  .pick({ order: true, revision: true })
  .extend({ metadata: metadataPatchSchema, personalKeys: personalKeysSchema })
/** The body of `order.update-metadata`. */
export type MetadataBody = z.infer<typeof metadataBody>

export const deletionBody = transitionBody.pick({ order: true, by: true })
/** The body of `order.delete`. */
export type DeletionBody = z.infer<typeof deletionBody>

/** The body of `order.release`. */
export const releaseBody = transitionBody.pick({ order: true }).extend({
  /** Whether to issue the invoice and credit notes that were withheld. */
  issueDocuments: z.boolean(),
  /** Whether to publish the events that were held back, which sends their emails and webhooks. */
  notify: z.boolean(),
})
/**
 * What to do with the withheld documents and events of an order when staff release it from the review after a
 * restore.
 */
export type Release = Omit<z.infer<typeof releaseBody>, 'order'>

/** The most orders in one `order.pack`. */
export const packedOrdersMax = 200
/** The body of `order.pack`. */
export const packingBody = z.object({ orders: z.array(orderIdSchema).max(packedOrdersMax) })

export const holdBody = transitionBody.pick({ order: true }).extend({ hold: releasableHoldSchema })
/** The body of `order.release-hold`. */
export type HoldBody = z.infer<typeof holdBody>

/** The body of a command that only names an order. */
export const orderBody = z.object({ order: orderIdSchema })
/** The fields of `orderBody`. */
export type OrderBody = z.infer<typeof orderBody>
