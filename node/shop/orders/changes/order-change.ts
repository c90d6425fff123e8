/** The bodies of the commands that change a placed order. */

import { z } from 'zod'
import { contactSchema } from '#crdt/order-details.ts'
import { orderLinesMax } from '#node/shop/carts/cart.ts'
import { personalKeysSchema } from '#node/shop/orders/metadata.ts'
import {
  orderStepSchema,
  referenceLengthMax,
  releasableHoldSchema,
  trackingSchema,
  type HistoryEntry,
} from '#node/shop/orders/order.ts'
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
  ]),
  /**
   * Set if a shopper makes the request. Shoppers can only cancel, even an order that is not in the log yet.
   */
  user: userIdSchema.optional(),
  /** The name of the administrator or API key. */
  by: text().max(staffNameLengthMax).optional(),
  /**
   * The provider's id of the money that moved, required for `paid`, `refunded` and `charged-back`. Repeating
   * an id has no effect. For `payment-voided` and `refund-voided`, it names the entry to void.
   */
  reference: text().max(referenceLengthMax).optional(),
  /** Precondition: the order's current revision (optimistic concurrency). */
  revision: z.int().min(0).optional(),
  /**
   * Only with `shipped`. With `shipmentNumber`, or for a shipped order with `revision`, it corrects a
   * shipment.
   */
  shipment: trackingSchema.optional(),
  /** The shipment to correct or cancel. Null asks for a new one, whatever the order's status. */
  shipmentNumber: z.int().min(1).nullable().optional(),
  /**
   * For `paid`, the default is what is owed, or else the total. For `refunded`, it is what is due after
   * crediting `lines` and `shipping`; if nothing is named, it is one payment that is due, or else everything.
   * A refund beyond what is due credits the rest. For `credited`, it is money to take off besides `lines` and
   * `shipping`.
   */
  amount: z.int().min(1).optional(),
  /**
   * For `refunded` and `credited`: the units to credit, and an `amount` off the units that the customer
   * keeps. `line` is an index into the order's lines. Like `shippingAmount` and `fee`, the amount includes
   * tax only if prices do. For `shipped`: the units in the shipment, by default all that are left.
   */
  lines: z
    .array(z.object({ line: z.int().min(0), quantity: z.int().min(0), amount: z.int().min(1).optional() }))
    .max(orderLinesMax)
    .optional(),
  /**
   * For `refunded` and `credited`: whether to credit all that is left of the shipping, or else how much of
   * it.
   */
  shipping: z.boolean().optional(),
  shippingAmount: z.int().min(1).optional(),
  /**
   * Whether earlier amounts that named nothing were for `lines` and the shipping. Only the rest of their
   * value is credited.
   */
  alreadyCredited: z.boolean().optional(),
  /**
   * For a shipped order: the part of `lines` and `shipping` that is not credited. It includes tax only if
   * prices do.
   */
  fee: z.int().min(1).optional(),
  /** Whether credited or canceled units go back into stock. By default those do that have not shipped. */
  restock: z.boolean().optional(),
  /**
   * Whether `lines` come back from a shipment. Otherwise the units that have yet to ship are credited first.
   */
  isReturn: z.boolean().optional(),
  /** For `shipped`: records the shipment although the order has a hold. */
  ignoreHolds: z.boolean().optional(),
  /**
   * For `shipped`: the parcel has left, so it is recorded in any state. A canceled order is reopened, and
   * units that are not to ship are overshipped.
   */
  hasLeft: z.boolean().optional(),
  /**
   * For `reopened` and the void of a credit: takes the stock and the code although too little of them is
   * left.
   */
  ignoreLimits: z.boolean().optional(),
  /** For `shipment-cancelled`: only the overshipped units are back, and the rest of the shipment stands. */
  onlyOvershipped: z.boolean().optional(),
  /** For `cancelled`, of an exchange: the customer keeps the items that were to come back. */
  voidsReturn: z.boolean().optional(),
  /** For `refund-voided`: the customer is still owed the money. */
  keepsCredit: z.boolean().optional(),
  /** For `voided`: the index of the history entry with the credit or the write-off. */
  entry: z.int().min(0).optional(),
})
/** The body of `order.transition`. */
export type TransitionBody = z.infer<typeof transitionBody>
/** A transition that an administrator or an integration requests. */
export type OrderChange = Omit<TransitionBody, 'order' | 'user'>
/** The money and the goods of a history entry, and its name if that is not the change's target. */
export type Plan = Partial<
  Pick<
    HistoryEntry,
    | 'amount'
    | 'credit'
    | 'isReturn'
    | 'status'
    | 'lines'
    | 'overshipped'
    | 'shipment'
    | 'isChargeback'
    | 'voids'
    | 'voidsReturn'
    | 'isUnshipping'
  >
>
/**
 * Why a transition is not allowed. `path` names the field at fault, and `max` its limit, in units or minor
 * units.
 */
export type Rejection = { readonly problem: Message; readonly path?: string; readonly max?: number }

/** Returns the message that an order with a status can't make the change `to`. */
export function describeImpossibleChange(status: string, to: string): Message {
  return withValues("an order that is {status} can't become {to}", { status: nested(status), to: nested(to) })
}

export const correctionBody = transitionBody.pick({ order: true, by: true, revision: true }).extend({
  contact: contactSchema,
  /** Accepts an address to which the order's shipping method does not go, or costs another price. */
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
  /** Whether to publish the events that were held back, which sends their e-mails and webhooks. */
  notify: z.boolean(),
})
/** What the shop catches up on when it releases an order from review. */
export type Release = Omit<z.infer<typeof releaseBody>, 'order'>

/** The most orders in one `order.pack`. */
export const packedOrdersMax = 200
/** The body of `order.pack`. */
export const packingBody = z.object({ orders: z.array(orderIdSchema).max(packedOrdersMax) })

export const holdBody = transitionBody.pick({ order: true }).extend({ hold: releasableHoldSchema })
/** The body of `order.release-hold`. */
export type HoldBody = z.infer<typeof holdBody>
