/** The parts that an order and the entries of its history have in common. */

import { z } from 'zod'
import { variantReferenceShape } from '#node/shop/catalog/variant.ts'
import { quoteSchema } from '#node/shop/quotes/quote.ts'
import { compiledApart, orderIdSchema, text } from '#util/id-schemas.ts'
import type { CatalogAmount, OrderAmount } from '#util/money.ts'

export const orderStatusSchema = z.enum([
  'pending',
  'placed',
  'paid',
  'shipped',
  'cancelled',
  'refunded',
  'refused',
])
/** The status of an order. `pending` means that it is not committed yet. */
export type OrderStatus = z.infer<typeof orderStatusSchema>

/** An order's items and their prices: the fields that an edit changes. */
export const itemsSchema = z.object({
  lines: z.array(
    z.object({
      ...variantReferenceShape,
      title: text(),
      quantity: z.int(),
      unitPrice: z.int() as z.ZodType<OrderAmount, number>,
      /** Set to false for a line that needs no shipping, such as a download. */
      requiresShipping: z.literal(false).optional(),
      /** The units that were not in stock when the order took them. Absent if there were none. */
      backordered: z.int().optional(),
      /** Set for the one free unit that a promotion has added. */
      isGift: z.literal(true).optional(),
      /** For a free line, such as a gift: its price when it was ordered, in the shop's own currency. */
      catalogPrice: (z.int() as z.ZodType<CatalogAmount, number>).optional(),
      /** For a pre-order: the release date that was promised. */
      releaseDate: text().optional(),
      /** The id of the shipping class with which the line was ordered. */
      shippingClass: text().optional(),
    }),
  ),
  /**
   * Set to false if no line needs shipping. The order then becomes `shipped` automatically as soon as nothing
   * is due.
   */
  requiresShipping: z.literal(false).optional(),
  /**
   * The total with shipping, tax and discount. Credits don't change it, so display the total from
   * `getCurrent` instead.
   */
  total: z.int(),
  /**
   * Absent if the order has no discount, and the shop had no tax or shipping rates. Read it with
   * `getQuote`.
   */
  quote: compiledApart(quoteSchema).optional(),
})
/** The lines of an order, and what they cost. */
export type OrderItems = z.infer<typeof itemsSchema>

/** Names another order. */
export const orderReferenceSchema = z.object({ order: orderIdSchema, number: text() })

/** Some units of an order. `line` is an index of the order's `lines`. */
export const unitsSchema = z.array(z.object({ line: z.int(), quantity: z.int() }))

/** The schema of a {@link CardShare}. */
export const cardShareSchema = z.object({
  id: orderIdSchema,
  /** The last characters of the card's code. New store credit has no code yet. */
  last4: text().optional(),
  amount: z.int(),
  /** Set if the refund issues this card, instead of paying money back. */
  isStoreCredit: z.literal(true).optional(),
  /** The closed card whose share this store credit is. */
  replaces: orderIdSchema.optional(),
  /** Set if the card was closed, so that nobody got this share of a refund. */
  isKept: z.literal(true).optional(),
  /** Set if the card was closed, and this share of a refund has lowered what the card's buyer owes. */
  paysDebt: z.literal(true).optional(),
})
/** What one gift card gives of a payment, or gets of a refund. */
export type CardShare = z.infer<typeof cardShareSchema>
