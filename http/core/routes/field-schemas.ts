/** The schemas of fields that recur in requests and responses. Add `.describe(…)` where they are used. */

import { z } from '@hono/zod-openapi'

/** A string that may be absent. */
export const optionalString = z.string().optional()
/** A string or null. */
export const nullableString = z.string().nullable()
/** A list of strings. In a request, it needs `.max(…)`. */
export const stringList = z.array(z.string())
/** An object whose values are strings. */
export const stringMap = z.record(z.string(), z.string())

/** Returns the schema of a string with at most `lengthMax` characters. */
export function boundedString(lengthMax: number): z.ZodString {
  return z.string().max(lengthMax)
}

/** Returns the schema of a string with 1 to `lengthMax` characters. */
export function nonEmptyString(lengthMax: number): z.ZodString {
  return z.string().min(1).max(lengthMax)
}

/** Like `nonEmptyString`, but first removes the white space around the string. */
export function trimmedString(lengthMax: number): z.ZodString {
  return z.string().trim().min(1).max(lengthMax)
}
