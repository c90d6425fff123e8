import type { z } from 'zod'

/** The issues of a value that has the right type. */
const limitCodes = new Set<z.core.$ZodIssue['code']>(['too_big', 'too_small', 'invalid_format', 'custom'])

/**
 * Parses a value that the state machine has stored, or derived from its rows. Limits apply to input: a row
 * that exceeds one is permanent, and must stay readable. Such a value is returned as it is.
 * @throws ZodError if a part is missing or has another type
 */
export function parseStored<Value>(schema: Pick<z.ZodType<Value>, 'safeParse'>, value: unknown): Value {
  const parsed = schema.safeParse(value)
  if (parsed.success) return parsed.data
  if (parsed.error.issues.every(({ code }) => limitCodes.has(code))) return value as Value
  throw parsed.error
}
