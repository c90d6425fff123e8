/**
 * Every list in a request has a size, which is checked before its items. `parseJson` bounds the maps, and
 * `parseInput` the number of problems. A form has at most `formFieldsMax` fields, so its only other lists are
 * texts that a parser splits.
 */

import { expect, test } from 'vitest'
import { z } from 'zod'
import { productLine } from '#features/imports/read.ts'
import { formFieldsMax, jsonFieldsMax } from '#http/core/limits.ts'
import { getItemsMax } from '#http/core/routes/parse-input.ts'
import { readMetadata } from '#http/shop/catalog/admin/editor/metadata.ts'
import { splitValues } from '#http/shop/catalog/admin/editor/option-edits.ts'
import { parseSynonyms } from '#http/shop/search/admin.ts'
import { featureParts } from '#server/features.ts'

/** The most values that Zod may check in one piece. Each may be a problem, which takes microseconds. */
const valuesAtOnceMax = 20_000

/** Lists the schemas that a schema consists of, such as its fields or its alternatives, by their paths. */
function listParts(schema: z.ZodType): [string, z.ZodType][] {
  if (schema instanceof z.ZodObject)
    return Object.entries<z.ZodType>(schema.shape).map(([name, field]) => [`.${name}`, field])
  if (schema instanceof z.ZodLazy) return [['', schema.unwrap() as z.ZodType]]
  const parts = Object.values(schema.def).flat()
  return parts.filter((part) => part instanceof z.ZodType).map((part) => ['', part])
}

/** Returns whether a list that is too long is refused without a look at its items. */
function isBounded(list: z.ZodArray): boolean {
  const itemsMax = getItemsMax(list)
  if (itemsMax === Infinity) return false
  let isRead = false
  const items = Object.defineProperty(Array(itemsMax + 1), 0, { get: () => void (isRead = true) })
  return !list.safeParse(items).success && !isRead
}

function listUnbounded(schema: z.ZodType, path: string): string[] {
  const below = listParts(schema).flatMap(([name, part]) => listUnbounded(part, path + name))
  return schema instanceof z.ZodArray && !isBounded(schema) ? [path, ...below] : below
}

/** Returns the most values that Zod checks for one value of the schema. */
function countValues(schema: z.ZodType): number {
  const below = listParts(schema).reduce((sum, [, part]) => sum + countValues(part), 0)
  if (schema instanceof z.ZodArray) return getItemsMax(schema) * below
  return schema instanceof z.ZodRecord ? jsonFieldsMax * below : Math.max(1, below)
}

/** Lists the parts that `parseInput` hands to Zod in one piece, although they may have too many values. */
function listTooLarge(schema: z.ZodType, path: string): string[] {
  if ([z.ZodObject, z.ZodOptional, z.ZodNullable, z.ZodDefault].some((kind) => schema instanceof kind))
    return listParts(schema).flatMap(([name, part]) => listTooLarge(part, path + name))
  const piece = schema instanceof z.ZodArray ? (schema.element as z.ZodType) : schema
  return countValues(piece) > valuesAtOnceMax ? [path] : []
}

const requests: [string, z.ZodType | undefined][] = [
  ['a line of an import', productLine],
  ...featureParts.endpoints.flatMap(({ method, path, body, query }): typeof requests => [
    [`${method} ${path} body`, body],
    [`${method} ${path} query`, query],
  ]),
]

test('every list in a request has a leading .max(), at any depth', () => {
  expect(requests.filter(([, schema]) => schema).length).toBeGreaterThan(100)
  expect(requests.flatMap(([name, schema]) => (schema ? listUnbounded(schema, name) : []))).toEqual([])
})

test('no item of a list, and no union or pipe, in a request can have tens of thousands of problems', () => {
  expect(requests.flatMap(([name, schema]) => (schema ? listTooLarge(schema, name) : []))).toEqual([])
})

test('the checks find a list without a size, a size that follows an overwrite, and lists within a union', () => {
  const list = z.array(z.string())
  const schema = z.object({
    open: z.array(z.object({ inner: list.optional() })).max(3),
    late: list.overwrite((items) => items).max(3),
    bounded: list.min(1).max(3),
  })
  expect(listUnbounded(schema, '')).toEqual(['.open.inner', '.late'])
  const nested = z.array(list.max(200)).max(200)
  expect(listTooLarge(z.object({ nested, either: nested.or(z.null()) }), '')).toEqual(['.either'])
})

test('the lists in the texts of large forms are not read beyond their limits', () => {
  const items = Array.from({ length: formFieldsMax + 1 }, (_, at) => `item${at}`)
  const toLines = (end: string): string => `${items.join(`${end}\n`)}${end}\nmalformed`
  expect(parseSynonyms(toLines(' = other'))).toMatch(/more than .* lines/)
  expect(readMetadata(toLines(': value'))).toMatch(/at most .* keys/)
  expect(splitValues(items.join('|'), 'en')).toHaveLength(formFieldsMax)
})
