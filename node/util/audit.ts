/** Compares two JSON values field by field. */

import { fieldChange, limitChanges } from '../shop/catalog/diff.ts'
import { fieldChangesMax, type FieldChange } from '../shop/catalog/product.ts'

/** The fields by which the objects of a list are told apart. */
const namingFields = ['name', 'handle', 'country', 'region', 'postalPrefix', 'taxClass']

/** How much of their common start two texts keep. */
const contextLength = 100

function isNested(value: unknown): value is object {
  if (Array.isArray(value)) return value.length === 0 || value.some(isNested)
  return typeof value === 'object' && value !== null
}

/** Returns the fields of an object, or the objects of a list by their names, so that removing one does not change the others. */
function listFields(value: unknown): Map<string, unknown> {
  if (!isNested(value)) return new Map()
  if (!Array.isArray(value)) return new Map(Object.entries(value))
  const named = Map.groupBy(value as Record<string, unknown>[], (item) =>
    namingFields.flatMap((field) => (typeof item?.[field] === 'string' ? item[field] : [])).join(' '),
  )
  const toKey = (name: string, index: number): string => (index > 0 || !name ? `${name}#${index + 1}` : name)
  return new Map(
    [...named].flatMap(([name, items]) => items.map((item, index) => [toKey(name, index), item])),
  )
}

function format(value: unknown): string | null {
  if (value === undefined || value === null || (Array.isArray(value) && value.length === 0)) return null
  return typeof value === 'string' ? value : JSON.stringify(value)
}

/** Only the start of a value is kept, so long texts begin shortly before their first difference. */
function toChange(field: string, before: string | null, after: string | null): FieldChange {
  if (before === null || after === null) return fieldChange(field, before, after)
  let common = 0
  while (common < before.length && before[common] === after[common]) common += 1
  const cut = (text: string): string =>
    common > contextLength ? `…${text.slice(common - contextLength).toWellFormed()}` : text
  return fieldChange(field, cut(before), cut(after))
}

function* compare(path: readonly string[], before: unknown, after: unknown): Generator<FieldChange> {
  const [was, is] = [format(before), format(after)]
  if (was === is) return
  if ((was !== null && !isNested(before)) || (is !== null && !isNested(after)))
    return yield toChange(path.join('.'), was, is)
  const [old, now] = [listFields(before), listFields(after)]
  for (const name of new Set([...old.keys(), ...now.keys()]))
    yield* compare([...path, name], old.get(name), now.get(name))
}

/** Lists the first fields that differ, by their paths. Only those that match `shown` have their values. */
export function diffValues(before: unknown, after: unknown, shown: RegExp | null = /^/): FieldChange[] {
  const changes = [...compare([], before, after).take(fieldChangesMax + 1)]
  const withhold = ({ field }: FieldChange): FieldChange => ({ field, before: null, after: null })
  return limitChanges(changes.map((change) => (shown?.test(change.field) ? change : withhold(change))))
}
