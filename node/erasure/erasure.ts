import { z } from 'zod'
import { orderIdSchema, text } from '../kit/id-schemas.ts'
import type { UserId } from '../kit/ids.ts'

/** The orders that one command erases. Each may have 100 kB. */
export const ordersPerCommandMax = 200
/** The open orders that a report lists. */
export const openOrdersListedMax = 100

/** An order that has personal data of the person who is to be erased. */
export const foundOrderSchema = z.object({
  id: orderIdSchema,
  number: text().nullable(),
  isClosed: z.boolean(),
})

/** What the shop has of a person, and so what an erasure removes. */
export type ErasureReport = {
  /** The account with the e-mail address. */
  account: UserId | null
  /** The number of orders that lose their personal data at once. */
  closedOrders: number
  /** The number of orders that lose it when they are closed. */
  openOrders: number
  /** The oldest open orders, at most `openOrdersListedMax`. */
  pending: Pick<z.infer<typeof foundOrderSchema>, 'id' | 'number'>[]
}
