import { z } from 'zod'
import { paymentMethodSchema } from '#node/shop/orders/payment-methods.ts'
import { text } from '#util/id-schemas.ts'

/** What has moved money, or has taken such a movement back. Each kind is named after its entry in the history. */
export const movementKindSchema = z.enum([
  'paid',
  'payment-voided',
  'refunded',
  'refund-voided',
  'refund-reversed',
  'charged-back',
  'chargeback-voided',
  'chargeback-reversed',
])
/** What has moved money. */
export type MovementKind = z.infer<typeof movementKindSchema>

const movementSchema = z.object({
  kind: movementKindSchema,
  /** When it was recorded. */
  at: text(),
  /** The day on which the money of a payment arrived, if staff have entered it. Its void has that day too. */
  receivedOn: text().optional(),
  /** In minor units. It is positive if the shop has received it. */
  amount: z.int(),
  /** Set for an order in a further currency, with the amount in the shop's own. */
  currency: text().optional(),
  bookAmount: z.int().optional(),
  /** Absent if the order had no method. */
  method: z.enum([...paymentMethodSchema.options, 'gift-card']).optional(),
  /** The gateway that has reported it. */
  provider: text().optional(),
  reference: text().optional(),
  /** The numbers of its order and of that order's invoice. */
  order: text(),
  invoice: text().optional(),
})
/** Money that has moved between a customer and the shop, by one means. */
export type Movement = z.infer<typeof movementSchema>

/** The schema of a {@link MovementPageQuery}. */
export const movementPageQuerySchema = z.object({
  from: text().max(40),
  to: text().max(40),
  after: z.int().min(0),
})
/**
 * A request for what was recorded from the instant `from` until before `to`. `after` is the `next` of the
 * previous page.
 */
export type MovementPageQuery = z.infer<typeof movementPageQuerySchema>

/** The schema of a {@link MovementPage}. */
export const movementPageSchema = z.object({ items: z.array(movementSchema), next: z.int().nullable() })
/** A page of movements, the oldest order first. It may be empty and still have a `next`. */
export type MovementPage = z.infer<typeof movementPageSchema>

const movementSumSchema = movementSchema.pick({
  kind: true,
  amount: true,
  currency: true,
  method: true,
  provider: true,
})
/** The sum of the movements of one kind, currency, method and provider. */
export type MovementSum = z.infer<typeof movementSumSchema>

/** The schema of a {@link MovementSumPage}. */
export const movementSumPageSchema = movementPageSchema.extend({ items: z.array(movementSumSchema) })
/** The sums of the orders that a report has read in time. If it has a `next`, add the sums of that page. */
export type MovementSumPage = z.infer<typeof movementSumPageSchema>
