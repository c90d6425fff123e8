/** Builds the audit log's entries for commands, and compares two JSON values field by field. */

import { z } from 'zod'
import { text } from './id-schemas.ts'

/**
 * The maximum number of changed fields that are listed in one entry of a product's change history, or in a
 * preview.
 */
export const fieldChangesMax = 20
/**
 * A field's path is truncated to this many characters. So is a value, unless this entry is the only place
 * where its whole text is stored.
 */
const textLengthMax = 200

/** A changed field. `field` is a path such as `variants.SKU.price`. An absent value is null. */
export const fieldChangeSchema = z.object({
  field: text(),
  before: text().nullable(),
  after: text().nullable(),
})
/** The old and the new value of a field. */
export type FieldChange = z.infer<typeof fieldChangeSchema>

/** What a command has done. It never holds a secret, or the personal data of a customer. */
export const auditedSchema = z.object({
  /** `NOUN.VERB`, such as `order.refunded`. */
  action: text(),
  /**
   * The name by which staff know the affected object: an order's number, a handle, a code, or the name of a
   * setting. It may be empty.
   */
  subject: text(),
  /** The id of the affected object, if the link to its admin page needs an id. */
  subjectId: text().optional(),
  /** The changed fields. For a field whose values must not be logged, `before` and `after` are both null. */
  changes: z.array(fieldChangeSchema),
})
/** The part of an audit log entry that describes what the command did. */
export type Audited = z.infer<typeof auditedSchema>
/** Takes the result of a command that has succeeded, and returns the command's audit log entries. */
export type Describe = (result: unknown) => Audited[]
/**
 * The top-level fields whose values must not be logged. The audit log only records that they have changed.
 */
export type SecretFields<Field extends string = string> = readonly Field[] | 'all'

function truncate(value: string): string {
  return value.length <= textLengthMax ? value : `${value.slice(0, textLengthMax - 1).toWellFormed()}…`
}

/** Creates a `FieldChange`, with the path and both values truncated to 200 characters. */
export function fieldChange(field: string, before: string | null, after: string | null): FieldChange {
  return {
    field: truncate(field),
    before: before === null ? null : truncate(before),
    after: after === null ? null : truncate(after),
  }
}

/** Cuts a list of changes to `fieldChangesMax`. A final field `…` marks truncation. */
export function limitChanges(all: FieldChange[]): FieldChange[] {
  if (all.length <= fieldChangesMax) return all
  return [...all.slice(0, fieldChangesMax - 1), { field: '…', before: null, after: null }]
}

/**
 * The fields whose values identify an object within a list, so that two versions of the list can be compared
 * by object and not by position.
 */
const namingFields = ['name', 'handle', 'country', 'region', 'postalPrefix', 'taxClass']

/**
 * When a long text changes, this many unchanged characters before and after the change are logged as context.
 */
const contextLength = 100
/**
 * If more fields than this have changed, only the top-level fields are listed, each as a whole. The
 * individual paths would take more space than the values.
 */
const pathsMax = 1_000

function isNested(value: unknown): value is object {
  if (Array.isArray(value)) return value.length === 0 || value.some(isNested)
  return typeof value === 'object' && value !== null
}

/**
 * Returns the fields of an object, or the objects of a list keyed by their identifying fields
 * (`namingFields`). With positions as keys, removing one object would make all later objects appear changed.
 */
function listFields(value: unknown): Map<string, unknown> {
  if (!isNested(value)) return new Map()
  if (!Array.isArray(value)) return new Map(Object.entries(value))
  const named = Map.groupBy(value as Record<string, unknown>[], (item) =>
    namingFields.flatMap((field) => (typeof item?.[field] === 'string' ? item[field] : [])).join(' '),
  )
  // Append a number to duplicate and empty names, as in `Standard#2`. A name that itself contains `#` gets a
  // number too, so that it can't collide with another object's key and hide that object's changes.
  const toKey = (name: string, index: number): string =>
    index > 0 || !name || name.includes('#') ? `${name}#${index + 1}` : name
  return new Map(
    [...named].flatMap(([name, items]) => items.map((item, index) => [toKey(name, index), item])),
  )
}

function format(value: unknown): string | null {
  if (value === undefined || value === null || (Array.isArray(value) && value.length === 0)) return null
  return typeof value === 'string' ? value : JSON.stringify(value)
}

/**
 * Describes the change of one text. `after` is the whole part of the new text that differs, with some
 * context. `before` is the matching part of the old text, cut to 200 characters, because an earlier audit
 * entry has the rest. So an entry is never much larger than the value that was written.
 */
function toChange(field: string, before: string | null, after: string | null): FieldChange {
  if (before === null || after === null) return { ...fieldChange(field, before, null), after }
  const shorter = Math.min(before.length, after.length)
  let start = 0
  let end = 0
  while (start < shorter && before[start] === after[start]) start += 1
  while (end < shorter - start && before.at(-1 - end) === after.at(-1 - end)) end += 1
  const skippedStart = Math.max(0, start - contextLength)
  const skippedEnd = Math.max(0, end - contextLength)
  const cut = (value: string): string =>
    (skippedStart > 0 ? '…' : '') +
    value.slice(skippedStart, value.length - skippedEnd).toWellFormed() +
    (skippedEnd > 0 ? '…' : '')
  return { ...fieldChange(field, cut(before), null), after: cut(after) }
}

type Difference = [path: readonly string[], before: string | null, after: string | null]

function* compare(
  path: readonly string[],
  before: unknown,
  after: unknown,
  depthMax: number,
): Generator<Difference> {
  const was = format(before)
  const is = format(after)
  if (was === is) return
  const isPlain = (was !== null && !isNested(before)) || (is !== null && !isNested(after))
  if (isPlain || path.length === depthMax) return yield [path, was, is]
  const old = listFields(before)
  const now = listFields(after)
  for (const name of new Set([...old.keys(), ...now.keys()]))
    yield* compare([...path, name], old.get(name), now.get(name), depthMax)
}

/**
 * Lists all fields that differ between two JSON values, by their paths. Fields in `secretFields` are listed
 * without their values.
 */
export function diffValues(before: unknown, after: unknown, secretFields: SecretFields = []): FieldChange[] {
  const isSecret = ([first = '']: readonly string[]) => secretFields === 'all' || secretFields.includes(first)
  const all = [...compare([], before, after, Infinity).take(pathsMax + 1)]
  return (all.length > pathsMax ? [...compare([], before, after, 1)] : all).map(([path, was, is]) =>
    isSecret(path) ? fieldChange(path.join('.'), null, null) : toChange(path.join('.'), was, is),
  )
}

/**
 * Returns the audit log entry for a value that was created, updated or deleted. `before` or `after` is null
 * if the value did not or does not exist. Returns no entry if nothing has changed.
 */
export function describeChange(
  noun: string,
  subject: string,
  [before, after]: readonly [before: unknown, after: unknown],
  secretFields: SecretFields = [],
): Audited[] {
  const verb = before === null ? 'created' : after === null ? 'deleted' : 'updated'
  const changes = diffValues(before, after, secretFields)
  return changes.length === 0 ? [] : [{ action: `${noun}.${verb}`, subject, changes }]
}

/** Reads a value now, and returns the function that describes how it has changed since. */
export function watch(noun: string, subject: string, read: () => unknown): () => Audited[] {
  const before = read()
  return () => describeChange(noun, subject, [before, read()])
}

/**
 * Returns one audit log entry for a bulk operation. The entry has the number of items, but names none of
 * them.
 */
export function describeBatch(action: string, field: string, count: number): Audited[] {
  return count === 0 ? [] : [{ action, subject: '', changes: [fieldChange(field, null, String(count))] }]
}

/**
 * Returns a function that produces one audit log entry with this action and subject, and no changed fields.
 */
export function named(action: string, subject = ''): () => Audited[] {
  return () => [{ action, subject, changes: [] }]
}
