import { z } from 'zod'
import { requestLocaleSchema, orderIdSchema, text, variantIdSchema } from '#util/id-schemas.ts'

/** The longest fields of a statement, in characters. */
export const statementLengthsMax = { name: 200, email: 254, order: 200, items: 2_000, reply: 2_000 } as const

/**
 * A withdrawal's id. It has the same format as an order id, so that erased withdrawals can be stored in the
 * list of erased orders.
 */
export const withdrawalIdSchema = text().regex(/^o[0-9a-f]{32}$/)

/**
 * A statement: the details that the consumer typed into the withdrawal form. Anybody can submit the form, so
 * none of them are verified.
 */
export const statementSchema = z.object({
  name: text().min(1).max(statementLengthsMax.name),
  /** Where the receipt goes. */
  email: text().min(1).max(statementLengthsMax.email),
  /** The order number, or any other text that identifies the contract. */
  order: text().min(1).max(statementLengthsMax.order),
  /** The items that the consumer withdraws from. Absent if the withdrawal covers the whole order. */
  items: text().min(1).max(statementLengthsMax.items).optional(),
  /**
   * The language of the form. The receipt is in this language, unless the statement matches an order. The
   * receipt then has the order's language.
   */
  locale: requestLocaleSchema,
  /**
   * The message with which staff have declined a return. It is stored here, so that it is erased with the
   * statement.
   */
  reply: text().min(1).max(statementLengthsMax.reply).optional(),
})
/** What the consumer declared. It is personal data. */
export type Statement = z.infer<typeof statementSchema>

/** The reasons for a return. */
export const returnReasons = [
  'too-small',
  'too-large',
  'not-as-expected',
  'damaged',
  'wrong-item',
  'other',
] as const

/** Units of an order's line that a customer wants to return. */
export const requestedItemSchema = z.object({
  line: z.int().min(0),
  quantity: z.int().min(1),
  reason: z.enum(returnReasons),
  /** The variant that the customer wants instead. Absent for a refund. */
  exchangeFor: variantIdSchema.optional(),
})
/** An item of a return, as the customer has chosen it. */
export type RequestedItem = z.infer<typeof requestedItemSchema>

/** An item of a stored return. */
export const returnItemSchema = requestedItemSchema.extend({
  sku: text().nullable(),
  title: text(),
  /** The units that are settled, each with the index of the entry in the order's history that did so. */
  credits: z.array(z.object({ entry: z.int(), quantity: z.int() })),
})

export const withdrawalSchema = z.object({
  id: withdrawalIdSchema,
  receivedAt: text(),
  /** Absent if it was erased. */
  statement: statementSchema.optional(),
  /**
   * The order with the statement's number and email address, or the one that staff assigned. For staff only.
   */
  order: z.object({ id: orderIdSchema, number: text() }).nullable(),
  /**
   * Whether the withdrawal probably arrived after the withdrawal period. This is an estimate, because the
   * shop doesn't know the delivery date. For staff only.
   */
  isLate: z.boolean(),
  /**
   * Which receipt is emailed. The distinction keeps the form from being used to send spam.
   * - `full` repeats the statement, and goes only to the address of a paid or shipped order.
   * - `short` goes to any other address. It must contain no text that the sender typed, except for an order
   *   number (`parseOrderNumber`).
   * - `none` means that a limit was reached. Neither the consumer nor the merchant gets an email.
   */
  receipt: z.enum(['full', 'short', 'none']),
  /** When staff marked it as resolved, or null while it is open. */
  resolvedAt: text().nullable(),
  /** Set if the withdrawal is a return: it names units of its order. */
  return: z
    .object({
      items: z.array(returnItemSchema),
      isDeclined: z.literal(true).optional(),
      /** Set if the customer has taken back the request for the unsettled units. */
      isCancelled: z.literal(true).optional(),
      /** When staff marked the parcel with all unsettled units as arrived. */
      arrivedAt: text().optional(),
    })
    .optional(),
})
/** A consumer's withdrawal from a contract (Directive 2011/83/EU, article 11a). */
export type Withdrawal = z.infer<typeof withdrawalSchema>

/** The most withdrawals in a page, and in one erasure command. */
export const withdrawalsPerPageMax = 200
/**
 * The maximum number of withdrawals linked to one order or account. It bounds the work of reading or erasing
 * them.
 */
export const linkedMax = 100
/** Open withdrawals are counted up to this number. */
export const openCountMax = 1_000

/** Whether a stored withdrawal is a `return`, or a `statement` from the withdrawal function. */
export const withdrawalKindSchema = z.enum(['return', 'statement'])
/** The kind of a withdrawal. Staff have a list for each. */
export type WithdrawalKind = z.infer<typeof withdrawalKindSchema>

/** A query for withdrawals, newest first. Filters are combined with AND. */
export const withdrawalQuerySchema = z.object({
  status: z.enum(['open', 'resolved']).optional(),
  kind: withdrawalKindSchema.optional(),
  order: orderIdSchema.optional(),
  limit: z.int().min(1).max(withdrawalsPerPageMax),
  /** The id of the last withdrawal of the previous page. */
  cursor: withdrawalIdSchema.optional(),
})
/** A query for a page of withdrawals. */
export type WithdrawalQuery = z.infer<typeof withdrawalQuerySchema>
/** A page of withdrawals. `next` is the cursor of the next page. */
export type WithdrawalPage = { items: Withdrawal[]; next: string | null }

/** The events about a withdrawal. Their subject is its id. */
export const withdrawalEventTypes = [
  'withdrawal.received',
  'withdrawal.updated',
  'withdrawal.declined',
  'withdrawal.closed',
] as const
