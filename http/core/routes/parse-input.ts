/** Parses untrusted values at a cost that doesn't grow with the number of their problems. */

import { z } from 'zod'
import { fieldErrorsMax } from '#util/field-errors.ts'
import { compiled } from '#util/id-schemas.ts'

/** Returns the most items that a list may have. */
export function getItemsMax({ def }: z.ZodArray): number {
  return def.checks?.find((check) => check instanceof z.core.$ZodCheckMaxLength)?._zod.def.maximum ?? Infinity
}

/**
 * Adds the problems of the items in the lists of `value` to `issues`, until there are `fieldErrorsMax`. It
 * skips a list that is too long, because Zod refuses that list without reading its items.
 */
function addItemIssues(
  schema: unknown,
  value: unknown,
  path: PropertyKey[],
  issues: z.core.$ZodIssue[],
): void {
  if (typeof value !== 'object' || value === null) return
  if (schema instanceof z.ZodOptional || schema instanceof z.ZodNullable || schema instanceof z.ZodDefault)
    addItemIssues(schema.unwrap(), value, path, issues)
  else if (schema instanceof z.ZodObject)
    for (const [name, field] of Object.entries(value))
      addItemIssues(schema.shape[name], field, [...path, name], issues)
  else if (schema instanceof z.ZodArray && Array.isArray(value) && value.length <= getItemsMax(schema))
    for (let at = 0; at < value.length && issues.length < fieldErrorsMax; at += 1)
      for (const issue of compiled(schema.element as z.ZodType).safeParse(value[at]).error?.issues ?? [])
        issues.push({ ...issue, path: [...path, at, ...issue.path] })
}

/**
 * Like `schema.safeParse`, but stops at the item with which the problems reach `fieldErrorsMax`. Zod would
 * collect all problems. Lists within lists can have 200,000, which take seconds and overflow its stack.
 */
export function parseInput<S extends z.ZodType>(
  schema: S,
  value: unknown,
): z.ZodSafeParseResult<z.output<S>> {
  const issues: z.core.$ZodIssue[] = []
  addItemIssues(schema, value, [], issues)
  if (issues.length < fieldErrorsMax) return schema.safeParse(value)
  return { success: false, error: new z.ZodError(issues) as z.ZodError<z.output<S>> }
}
