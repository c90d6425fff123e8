import { z } from 'zod'
import { generationIdSchema } from '../../../util/generations.ts'

/** The most histories of one cluster that are told apart, and that a history remembers. */
export const historiesMax = 100

/** Validates what a history has decided about another, which it names by its last generation. */
export const rivalSchema = z.object({ id: generationIdSchema, mustStop: z.boolean() })
/** Another history of the same cluster. It `mustStop` if it was started while this one ran. */
export type Rival = z.infer<typeof rivalSchema>
