/**
 * Parses a value that another release of Souk has written, keeping as much of it as this release's schema
 * accepts.
 */

import type { z } from 'zod'

type Path = readonly PropertyKey[]

function listRejected(issue: z.core.$ZodIssue): Path[] {
  if (issue.code === 'unrecognized_keys') return issue.keys.map((key) => [...issue.path, key])
  if (issue.code !== 'too_big' || !Array.isArray(issue.input)) return [issue.path]
  return [...issue.input.keys().drop(Number(issue.maximum))].map((index) => [...issue.path, index])
}

/**
 * Returns `value` without the parts at `paths`. If a path names a missing field, the whole object that lacks
 * the field is removed.
 */
function omit(value: unknown, paths: readonly Path[]): unknown {
  if (paths.length === 0) return value
  if (paths.some(([key]) => key === undefined || !Object.hasOwn(value as object, key))) return undefined
  const byKey = Map.groupBy(paths, ([key]) => String(key))
  const entries = Object.entries(value as object)
    .map(([key, part]) => [key, omit(part, byKey.get(key)?.map((path) => path.slice(1)) ?? [])] as const)
    .filter(([, part]) => part !== undefined)
  return Array.isArray(value) ? entries.map(([, part]) => part) : Object.fromEntries(entries)
}

/**
 * Parses `value`, and drops the smallest parts that `schema` rejects: an invalid field if it is optional, and
 * otherwise the list item that contains the field. Returns undefined if nothing is left.
 */
export function parseReadable<Value>(schema: z.ZodType<Value>, value: unknown): Value | undefined {
  if (value === undefined) return undefined
  const { data, error } = schema.safeParse(value, { reportInput: true })
  return error === undefined ? data : parseReadable(schema, omit(value, error.issues.flatMap(listRejected)))
}
