/** The history of a variant's stock: each change of a quantity, with its cause. */

import { z } from 'zod'
import { orderIdSchema, text } from '#util/id-schemas.ts'
import { storeIdSchema } from './stores.ts'

/** How many of a variant's latest changes are kept at least. */
export const stockHistoryLengthMax = 500

/**
 * Why a quantity has changed:
 * - `order`: an order has taken units or given back unshipped ones, as by an edit, an expiry or a reopening.
 * - `return`: units have come back from a customer, or that was undone.
 * - `count`, `delivery`, `move`: staff or a program have counted, received or moved units.
 * - `adjustment`: staff or a program have set the quantity or added to it, or have started or stopped tracking.
 * - `import`: a file has set the quantity.
 */
export const stockReasonSchema = z.enum([
  'order',
  'return',
  'count',
  'delivery',
  'move',
  'adjustment',
  'import',
])

const causeSchema = z.object({
  reason: stockReasonSchema,
  order: orderIdSchema.optional(),
  /** The reference of a count, a delivery or a move. */
  reference: text().optional(),
  /** The units on hand that a count has found. */
  counted: z.int().optional(),
  /** The name of the staff member or API key. Absent if a shopper or the shop itself has caused the change. */
  by: text().optional(),
})
/** Why a quantity changes. */
export type StockCause = z.infer<typeof causeSchema>

/** The schema of a {@link StockHistoryEntry}. */
export const stockHistoryEntrySchema = causeSchema.extend({
  /** Counts a variant's changes in all stocks, from 1. */
  number: z.int(),
  atMs: z.number(),
  store: storeIdSchema.optional(),
  /** What was added to the quantity. */
  delta: z.int(),
  /** The quantity afterward, or null if tracking has stopped. */
  quantity: z.int().nullable(),
  /** The number of `order`. It is looked up when the entry is read, because a recovery can change it. */
  orderNumber: text().optional(),
})
/** One change of a variant's quantity in one stock. */
export type StockHistoryEntry = z.infer<typeof stockHistoryEntrySchema>

/** The schema of a {@link StockHistoryQuery}, without the variant. */
export const stockHistoryQuerySchema = z.object({
  /** Only the changes of this store, or with null those of the main stock. By default, those of all stocks. */
  store: storeIdSchema.nullable().optional(),
  /** Only the changes with a lower `number`. */
  before: z.int().optional(),
  limit: z
    .int()
    .min(1)
    .max(2 * stockHistoryLengthMax),
})
/** Selects a page of a variant's history. */
export type StockHistoryQuery = z.infer<typeof stockHistoryQuerySchema>
