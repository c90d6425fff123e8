/** Reads the inputs of forms that edit stored data. */

import { t } from '#http/core/ui/i18n/admin.ts'
import { ascending } from '#util/comparators.ts'
import { truncate } from '#util/unicode.ts'
import type { Errors, FormValues } from './fields.ts'
import { readTypedPosition } from './numbers.ts'

/**
 * Returns an input's trimmed text. If the input is absent or was not edited, it returns `stored` exactly. An
 * input counts as not edited if only its line breaks differ, because browsers normalize those in a textarea,
 * and strip them in a single-line input.
 */
export function readText(given: string | undefined, stored: string): string {
  if (given === undefined || given === stored) return stored
  const text = given.replace(/\r\n?/g, '\n')
  const before = stored.replace(/\r\n?/g, '\n')
  return text === before || text === before.replaceAll('\n', '') ? stored : text.trim()
}

/** Returns an input's text without the white space around it. An absent input is empty. */
export function readTrimmed(typed: Partial<FormValues>, name: string): string {
  return typed[name]?.trim() ?? ''
}

/** Returns an error for each input that `pattern` names, and that has a text which is no position. */
export function checkPositions(form: FormValues, pattern: RegExp): Errors {
  const unreadable = Object.keys(form).filter(
    (name) => pattern.test(name) && readTrimmed(form, name) !== '' && readTypedPosition(form[name]) === null,
  )
  const describe = (text: string): string =>
    t('“{text}” is not a position. Enter a whole number from 1.', { text: truncate(text, 20) })
  return Object.fromEntries(unreadable.map((name) => [name, describe(readTrimmed(form, name))]))
}

/**
 * Reorders items by the 1-based positions that the user typed for them. An item without a valid position
 * keeps its current one, so refuse the form with `checkPositions`.
 */
export function moveToPositions<Item>(
  items: readonly Item[],
  getPosition: (index: number) => string | undefined,
): Item[] {
  const keyed = items.map((item, index) => {
    const before = index + 1
    const position = readTypedPosition(getPosition(index)) ?? before
    // Shift a moved item by 0.5 in the direction of its move, so that it sorts past the item already at that
    // position.
    return { item, sortKey: position + Math.sign(position - before) / 2 }
  })
  return keyed.sort(ascending(({ sortKey }) => sortKey)).map(({ item }) => item)
}
