/**
 * What staff enter to create, edit or exchange an order. Amounts are in minor units, and include tax only if
 * prices do.
 */

import { z } from 'zod'
import { orderDetailsSchema } from '#crdt/order-details.ts'
import { orderLinesMax } from '#node/shop/carts/cart.ts'
import { discountCodeSchema } from '#node/shop/discounts/discount.ts'
import { transitionBody } from '#node/shop/orders/changes/order-change.ts'
import { personalKeysSchema } from '#node/shop/orders/metadata.ts'
import { itemsSchema, type OrderRecord } from '#node/shop/orders/order.ts'
import { paymentMethodSchema } from '#node/shop/orders/payment-methods.ts'
import { quoteSchema } from '#node/shop/quotes/quote.ts'
import { shippingMethodLengthMax, shippingOptionSchema } from '#node/shop/quotes/shipping.ts'
import { messageSchema, orderIdSchema, text, variantIdSchema } from '#util/id-schemas.ts'
import { metadataSchema } from '#util/metadata.ts'
import { priceAmountSchema } from '#util/money.ts'

/** The most units in a line. */
export const lineQuantityMax = 1_000_000

const baseSchema = z.object({ order: orderIdSchema, revision: z.int().min(0).optional() })

/** A draft. With `edit` or `exchange`, it has the contact and the note of that order. */
export const draftSchema = z.object({
  lines: z
    .array(
      z.object({
        variant: variantIdSchema,
        quantity: z.int().min(1).max(lineQuantityMax),
        /** By default that of `line`, unless the variant has another price in the catalog. */
        unitPrice: priceAmountSchema.optional(),
        /** By default that of `line`. Null removes it. */
        metadata: metadataSchema.nullable().optional(),
        /**
         * The index of the edited or returned line that this one continues, also with another variant. By
         * default, one with its variant, or else with its product.
         */
        line: z.int().min(0).optional(),
      }),
    )
    .max(orderLinesMax),
  /**
   * By default that of the order that is edited or exchanged, or else the first. With a price, it may be any
   * name.
   */
  personalKeys: personalKeysSchema,
  shippingMethod: text().min(1).max(shippingMethodLengthMax).optional(),
  /**
   * By default the method's rate. An edit keeps the price of an unchanged method, and an exchange ships free.
   */
  shippingPrice: priceAmountSchema.optional(),
  /** An edit keeps its order's code unless this is null or another. */
  discountCode: discountCodeSchema.nullable().optional(),
  paymentMethod: paymentMethodSchema.optional(),
  ...orderDetailsSchema.shape,
  /** The order whose items these replace. */
  edit: baseSchema.optional(),
  /** Edits an order although it is being packed. */
  ignorePacking: z.boolean().optional(),
  /** The order of which `lines` come back for these items. */
  exchange: baseSchema.extend(transitionBody.pick({ lines: true, restock: true }).shape).optional(),
  /** Precondition: the total that staff saw, of the preview's `current` or `quote`. */
  total: z.int().min(0).optional(),
})
/** The items, prices and customer of an order as staff enter them. */
export type Draft = z.infer<typeof draftSchema>

/** A draft, with the order that it edits or exchanges, and its customer. */
export type Subject = Pick<OrderRecord, 'user' | 'contact'> & {
  readonly draft: Draft
  readonly base: OrderRecord | null
}

/** What a draft would become. */
export const previewSchema = z.object({
  lines: itemsSchema.shape.lines,
  /** The index of the order's line that each line continues, or -1. */
  origins: z.array(z.int()),
  /** All that the order has then been charged, and what its credits leave of that. */
  quote: quoteSchema,
  current: quoteSchema,
  shippingOptions: z.array(shippingOptionSchema),
  /** Of an exchange: the value of the returned items. Of an edit: all credits of the order from then on. */
  credited: z.int(),
  /** What the customer then owes in all. Below 0, the shop owes it. */
  balance: z.int(),
  /** Why the draft would be refused. `path` names its field. */
  rejection: z
    .object({ problem: messageSchema, path: text().optional(), max: z.int().optional() })
    .nullable(),
})
/** The prices of a draft, and why it would be refused. */
export type Preview = z.infer<typeof previewSchema>
