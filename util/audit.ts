/** What commands tell the audit log, and how two JSON values are compared field by field. */

import { z } from 'zod'
import { text } from './id-schemas.ts'

/** The most changed fields that the history of a product, or a preview, lists. */
export const fieldChangesMax = 20
/** The length limit of a field's path, and of a value whose whole text is recorded elsewhere. */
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
  /** What staff call it: an order's number, a handle, a code, or the name of a setting. It may be empty. */
  subject: text(),
  /** The id of the subject, if its page needs one. */
  subjectId: text().optional(),
  /** Both values are null for a field whose values are withheld. */
  changes: z.array(fieldChangeSchema),
})
/** The part of an audit entry that follows from the command. */
export type Audited = z.infer<typeof auditedSchema>
/** Gets the result of a command that has succeeded, and returns its entries. */
export type Describe = (result: unknown) => Audited[]
/** The top-level fields of which an entry says only that they have changed. */
export type SecretFields<Field extends string = string> = readonly Field[] | 'all'

function truncate(value: string): string {
  return value.length <= textLengthMax ? value : `${value.slice(0, textLengthMax - 1).toWellFormed()}…`
}

/** Returns a changed field, with texts that are short enough to keep. */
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

/** The fields by which the objects of a list are told apart. */
const namingFields = ['name', 'handle', 'country', 'region', 'postalPrefix', 'taxClass']

/** How much of their common start and end two texts keep. */
const contextLength = 100
/**
 * With more changed fields, their paths would outweigh their values, so whole top-level fields are listed.
 */
const pathsMax = 1_000

function isNested(value: unknown): value is object {
  if (Array.isArray(value)) return value.length === 0 || value.some(isNested)
  return typeof value === 'object' && value !== null
}

/**
 * Returns the fields of an object, or the objects of a list by their names, so that removing one does not
 * change the others.
 */
function listFields(value: unknown): Map<string, unknown> {
  if (!isNested(value)) return new Map()
  if (!Array.isArray(value)) return new Map(Object.entries(value))
  const named = Map.groupBy(value as Record<string, unknown>[], (item) =>
    namingFields.flatMap((field) => (typeof item?.[field] === 'string' ? item[field] : [])).join(' '),
  )
  // A name with `#` gets a number too, so that it can't take another object's key and hide its changes.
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
 * Returns a change with all of the new text that differs. Of the old text it keeps only the start of that
 * part, because an earlier entry has it. So an entry is never much larger than the value that was written.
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

/** Lists all fields that differ, by their paths. Those in `secretFields` have no values. */
export function diffValues(before: unknown, after: unknown, secretFields: SecretFields = []): FieldChange[] {
  const isSecret = ([first = '']: readonly string[]) => secretFields === 'all' || secretFields.includes(first)
  const all = [...compare([], before, after, Infinity).take(pathsMax + 1)]
  return (all.length > pathsMax ? [...compare([], before, after, 1)] : all).map(([path, was, is]) =>
    isSecret(path) ? fieldChange(path.join('.'), null, null) : toChange(path.join('.'), was, is),
  )
}

/** Describes the change of a value, which is null while it does not exist. Equal values give no entry. */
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

/** Describes a batch as one entry with a count, which names none of its items. */
export function describeBatch(action: string, field: string, count: number): Audited[] {
  return count === 0 ? [] : [{ action, subject: '', changes: [fieldChange(field, null, String(count))] }]
}

/** Returns the description of an action without changed fields. */
export function named(action: string, subject = ''): () => Audited[] {
  return () => [{ action, subject, changes: [] }]
}
