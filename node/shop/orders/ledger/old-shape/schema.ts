/** The shape in which history entries were stored below feature level 5. Never change it. */

import { z } from 'zod'
import {
  cardShareSchema,
  itemsSchema,
  orderReferenceSchema,
  orderStatusSchema,
  unitsSchema,
} from '#node/shop/orders/parts.ts'
import { paymentMethodSchema } from '#node/shop/orders/payment-methods.ts'
import { creditSchema } from '#node/shop/quotes/credits.ts'
import { text } from '#util/id-schemas.ts'

/** The schema of an {@link OldEntry}. */
export const oldEntrySchema = z.object({
  /**
   * The kind of entry. Most are named after the status that they lead to. In addition:
   * - `credited` is a credit without a refund.
   * - `changed` is a correction of the contact, the tracking or the payment method, or a failed payment.
   * - A refund through a gateway is `refund-requested`, followed by `refunded` or `refund-failed`. It can
   *   still fail after `refunded`. A refund that staff withdraw or void gets `refund-failed` by `admin`.
   * - `reopened` undoes a cancellation.
   * - A shipment is `shipped` if it leaves nothing to ship, `overshipped` if none of its units should have
   *   shipped, and otherwise `partially-shipped`.
   * - `return-received` records that awaited units have arrived, and `return-waived` that they never will.
   */
  status: z.enum([
    ...orderStatusSchema.options,
    'credited',
    'changed',
    'refund-requested',
    'refund-failed',
    'reopened',
    'edited',
    'partially-shipped',
    'shipment-cancelled',
    'overshipped',
    'payment-voided',
    'written-off',
    'voided',
    'return-received',
    'return-waived',
  ]),
  at: text(),
  by: z.enum(['system', 'user', 'admin']),
  /** The name of the administrator or API key. */
  name: text().optional(),
  reference: text().optional(),
  /** The money that was paid, refunded, voided or written off. */
  amount: z.int().optional(),
  /** For `paid`, `refunded`, and a refund's void: the gift cards' shares of `amount`. */
  giftCards: z.array(cardShareSchema).optional(),
  /**
   * The amount that the entry takes off what the customer owes. A cancellation stores no credit, because it
   * always credits everything that remains.
   */
  credit: creditSchema.optional(),
  /**
   * Whether the units that the entry credits or receives went back into stock. If absent, only unshipped
   * units did.
   */
  restock: z.boolean().optional(),
  /**
   * Set if the credited units come back from a shipment. Otherwise those that have yet to ship are credited
   * first.
   */
  isReturn: z.literal(true).optional(),
  /** The credited units that the customer has yet to send back. They are not in stock until they arrive. */
  awaited: unitsSchema.optional(),
  /** For `return-received` and `return-waived`: the units that are no longer awaited. */
  returned: unitsSchema.optional(),
  /** With `returned`: the index of the entry that has those units as `awaited`. */
  returnOf: z.int().optional(),
  /** The units in a shipment. No other entry has them. */
  lines: unitsSchema.optional(),
  /**
   * The units in a shipment that should not have shipped, because they were credited or had shipped already.
   * On a `shipment-cancelled` entry, it is set if only those units came back.
   */
  overshipped: unitsSchema.optional(),
  /** The number of the shipment that the entry cancels, or whose tracking it has `changed`. */
  shipment: z.int().optional(),
  /**
   * For `voided`, and a refund's void: the index of the entry whose credit, write-off or `returned` units no
   * longer count.
   */
  voids: z.int().optional(),
  /**
   * Set on the cancellation of an exchange if the customer keeps the items that they were going to return.
   */
  voidsReturn: z.literal(true).optional(),
  /** For `changed`: how the order is to be paid from then on. */
  paymentMethod: paymentMethodSchema.optional(),
  /**
   * For `changed`: set if a delayed payment, such as a direct debit, has failed before it was booked.
   */
  isPaymentFailure: z.literal(true).optional(),
  /** For `changed`: the customer has collected all that was ready for pickup. */
  isCollected: z.literal(true).optional(),
  /** Set on a void that gives the order units to ship again, so that a `shipped` order becomes open again. */
  isUnshipping: z.literal(true).optional(),
  /** Set if the entry is the outcome of a `refund-requested` entry. */
  wasPending: z.literal(true).optional(),
  /**
   * With `wasPending`: the index of that `refund-requested` entry, if staff have requested the refund.
   * Entries from below feature level 3 lack it.
   */
  request: z.int().optional(),
  /**
   * Set on a `refunded` entry that is a chargeback, and on the `refund-failed` that reverses it. A chargeback
   * credits nothing, so the customer owes the money again.
   */
  isChargeback: z.literal(true).optional(),
  /** For `edited`: the order's items before the edit. */
  previous: itemsSchema.optional(),
  /**
   * For `edited`: set if the edit kept all stored lines and credits, and only added to them. Otherwise the
   * edit replaced the lines, and earlier credits no longer count. With `exchange`: set if the entry leaves an
   * open order without money, but must not end it while items remain.
   */
  keepsLines: z.literal(true).optional(),
  /**
   * Set on an offset between an order and its exchange, and identifies the other order. The entry's `amount`
   * only moves between the two orders, and is no real payment or refund.
   */
  exchange: orderReferenceSchema.optional(),
})
/** An entry as 1.0.0 and earlier releases stored it. Its meaning depends on the combination of its fields. */
export type OldEntry = z.infer<typeof oldEntrySchema>
