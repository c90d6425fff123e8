/**
 * A draft is what staff enter to create, edit or exchange an order. Amounts are in minor units of the order's
 * currency, and include tax only if the shop's prices do.
 */

import { z } from 'zod'
import { orderDetailsSchema } from '#crdt/order-details.ts'
import { orderLinesMax } from '#node/shop/carts/cart.ts'
import type { VariantLabel } from '#node/shop/catalog/queries.ts'
import { commandDayField } from '#node/shop/catalog/release-date.ts'
import { sellingCurrencySchema } from '#node/shop/currency/conversion.ts'
import { discountCodeSchema } from '#node/shop/discounts/discount.ts'
import { groupIdSchema } from '#node/shop/groups/group.ts'
import { transitionBody } from '#node/shop/orders/changes/order-change.ts'
import { personalKeysSchema } from '#node/shop/orders/metadata.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { itemsSchema } from '#node/shop/orders/parts.ts'
import { paymentMethodSchema } from '#node/shop/orders/payment-methods.ts'
import { orderExemptionSchema } from '#node/shop/quotes/exemption.ts'
import { quoteSchema } from '#node/shop/quotes/quote.ts'
import { shippingMethodLengthMax, shippingOptionSchema } from '#node/shop/quotes/shipping.ts'
import { messageSchema, orderIdSchema, requestLocaleSchema, text, variantIdSchema } from '#util/id-schemas.ts'
import type { VariantId } from '#util/ids.ts'
import { metadataSchema } from '#util/metadata.ts'
import { currencySchema, priceAmountSchema } from '#util/money.ts'

/** The most units in a line. */
export const lineQuantityMax = 1_000_000

const baseSchema = z.object({ order: orderIdSchema, revision: z.int().min(0).optional() })

/**
 * The schema of a draft. With `edit` or `exchange`, the contact and the note come from the existing order.
 */
export const draftSchema = z.object({
  lines: z
    .array(
      z.object({
        variant: variantIdSchema,
        quantity: z.int().min(1).max(lineQuantityMax),
        /**
         * Defaults to the price of the continued `line`. Another variant of the same product adds the
         * difference between the two variants (see `variants.ts`). Another product has its catalog price.
         */
        unitPrice: priceAmountSchema.optional(),
        /** Defaults to the metadata of the continued `line`. Null removes the metadata. */
        metadata: metadataSchema.nullable().optional(),
        /**
         * The index of the existing order's line that this line continues, that is, whose units it takes
         * over, possibly with another variant. Defaults to a line with the same variant, or else with the
         * same product.
         */
        line: z.int().min(0).optional(),
      }),
    )
    .max(orderLinesMax),
  personalKeys: personalKeysSchema,
  today: commandDayField,
  /**
   * Defaults to the method of the edited or exchanged order, or else to the first method offered. With
   * `shippingPrice`, it may be any name.
   */
  shippingMethod: text().min(1).max(shippingMethodLengthMax).optional(),
  /**
   * Defaults to the shipping method's rate. An edit that keeps the method keeps its price, and an exchange
   * ships free.
   */
  shippingPrice: priceAmountSchema.optional(),
  /** If omitted, an edit keeps the order's discount code. Null removes the code. */
  discountCode: discountCodeSchema.nullable().optional(),
  paymentMethod: paymentMethodSchema.optional(),
  /** For a new order or an exchange: it ships before it is paid, by bank transfer. No credit limit applies. */
  isOnInvoice: z.literal(true).optional(),
  /** Exempts the buyer of a new order from tax. An edit or an exchange keeps the order's exemption. */
  exemption: orderExemptionSchema.optional(),
  ...orderDetailsSchema.shape,
  /**
   * The customer's language for a new order, unless it is the shop's own. An exchange inherits the language
   * of the original order.
   */
  locale: requestLocaleSchema,
  /** The currency of a new order, unless it is the shop's own. An edit or an exchange has that of its order. */
  currency: currencySchema.optional(),
  /** The customer group of a new order, whose percentages apply. An edit or an exchange has that of its order. */
  group: groupIdSchema.optional(),
  /** Set for an edit: the order whose items the draft's `lines` replace. */
  edit: baseSchema.optional(),
  /** Edits an order although it is being packed. */
  ignorePacking: z.boolean().optional(),
  /** Set for an exchange: the original order, and which of its `lines` the customer returns. */
  exchange: baseSchema
    .extend(transitionBody.pick({ lines: true, restock: true, store: true, settles: true }).shape)
    .optional(),
  /** A precondition: the total that staff saw in the preview, either in `current` or in `quote`. */
  total: z.int().min(0).optional(),
})
/** The items, prices and customer of an order as staff enter them. */
export type Draft = z.infer<typeof draftSchema>

/** A draft, with the order that it edits or exchanges, its customer, and the rule that converts its prices. */
export type Subject = Pick<OrderRecord, 'user' | 'contact' | 'conversion' | 'group'> & {
  readonly draft: Draft
  readonly base: OrderRecord | null
  /**
   * Returns the last SKU and title of a deleted variant. Only a preview has it, because commands must not read
   * those names. A draft that adds such a variant is refused anyway.
   */
  readonly labelDeleted?: (variant: VariantId) => VariantLabel
}

/** The prices that a draft would have if it were saved. */
export const previewSchema = z.object({
  /** The currency of all amounts, unless it is the shop's own. */
  conversion: sellingCurrencySchema.optional(),
  lines: itemsSchema.shape.lines,
  /** For each line, the index of the existing order's line that it continues, or -1 for a new line. */
  origins: z.array(z.int()),
  /**
   * `quote` has all charges of the order, including those for items that were credited later. `current` has
   * the amounts that remain after the credits.
   */
  quote: quoteSchema,
  current: quoteSchema,
  shippingOptions: z.array(shippingOptionSchema),
  /** The indexes of the `lines` whose shipping class has no route with the method. Absent if there are none. */
  unrouted: z.array(z.int()).optional(),
  /**
   * For an exchange, the value of the returned items. For an edit, the sum of all the order's credits after
   * the edit.
   */
  credited: z.int(),
  /**
   * What the customer would owe for the order and its exchanges together. If it is negative, the shop owes a
   * refund.
   */
  balance: z.int(),
  /** For an exchange, how much it adds to that balance. Absent if the returned items are refused. */
  difference: z.int().optional(),
  /** Why the draft would be refused. `path` names its field. */
  rejection: z
    .object({ problem: messageSchema, path: text().optional(), max: z.int().optional() })
    .nullable(),
})
/** The prices of a draft, and why it would be refused. */
export type Preview = z.infer<typeof previewSchema>
