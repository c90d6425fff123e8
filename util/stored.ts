import type { z } from 'zod'
import type { Logger } from './clock.ts'
import { findMissingField, listMissingFields } from './json.ts'
import { withValues, type Message } from './message.ts'

/** The zod issue codes that mean a value has the right type, but violates a limit or a format. */
const limitCodes = new Set<z.core.$ZodIssue['code']>(['too_big', 'too_small', 'invalid_format', 'custom'])

/**
 * Parses a value that the state machine has stored, or derived from its rows. A value that only violates a
 * limit, such as a maximum length, is returned as it is. Limits are for new input, and a row that is already
 * stored must stay readable.
 *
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

/**
 * Returns the path of a field that would be lost if `after` overwrote `before`, or null if there is none.
 * Only fields that the schema does not know are checked. A newer release may have set such a field, and this
 * release would drop it without meaning to.
 */
export function findDroppedField(schema: z.ZodType, before: unknown, after: unknown): string | null {
  const unknown = listMissingFields(before, schema.safeParse(before).data)
  const read = (path: string) => path.split('.').reduce((value, name) => Object(value)[name], after)
  return unknown.find((path) => read(path) === undefined) ?? null
}

/**
 * Returns the error message for a change that is refused because it would drop a field that a newer release
 * has set.
 */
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
