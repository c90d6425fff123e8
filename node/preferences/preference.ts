/** The merchant's shop-wide settings, as named documents. The room that uses one gives its schema. */
import type { z } from 'zod'

export type Preference<Value> = {
  /** Lower case with dashes; it never changes. */
  readonly name: string
  readonly schema: z.ZodType<Value>
  /** Until somebody sets it, and where a stored one can't be read. */
  readonly initial: Value
}

/** `revision` grows with each change; 0: nobody has set it. */
export type Preferred<Value> = { readonly value: Value; readonly revision: number }

/** As JSON, in characters: a logo and some hundred texts. */
export const preferenceLengthMax = 400_000
