import type { z } from 'zod'
import type { Logger } from './clock.ts'
import { findMissingField, listMissingFields } from './json.ts'
import { withValues, type Message } from './message.ts'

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

/** Returns the path of a field that a stored value has and its schema lacks, or null. */
export function findUnknownField(schema: z.ZodType, stored: unknown): string | null {
  return findMissingField(stored, schema.safeParse(stored).data)
}

/** Returns the path of a field that `before` has, and that both its schema and `after` lack, or null. */
export function findDroppedField(schema: z.ZodType, before: unknown, after: unknown): string | null {
  const unknown = listMissingFields(before, schema.safeParse(before).data)
  const read = (path: string) => path.split('.').reduce((value, name) => Object(value)[name], after)
  return unknown.find((path) => read(path) === undefined) ?? null
}

/** Returns why this release does not rewrite a value with an unknown field. */
export function describeUnknownField(field: string): Message {
  return withValues('this change would drop {field}, which a newer release has set; upgrade all nodes', {
    field,
  })
}

/** Warns if a value that is about to be replaced has an unknown field. `subject` names the value. */
export function warnOfUnknownField(
  logger: Logger,
  subject: object,
  schema: z.ZodType,
  stored: unknown,
): void {
  const field = findUnknownField(schema, stored)
  if (field !== null) logger.warn({ ...subject, field }, 'a write drops a field of another release')
}
