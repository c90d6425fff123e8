import { z } from 'zod'

/** The review after a restore or recovery. `orders` counts the listed ones, up to `reviewCountMax`. */
export const reviewSchema = z.object({ isOpen: z.boolean(), orders: z.int() })
/** The state of the review after a restore or recovery. */
export type Review = z.infer<typeof reviewSchema>
/** The orders in review are counted up to this number. */
export const reviewCountMax = 10_000
