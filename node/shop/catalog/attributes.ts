/**
 * The attributes of a product or a vendor. An attribute is a name with text values, such as "Material: Wool".
 */

import { z } from 'zod'
import { text } from '#util/id-schemas.ts'
import { withValues, type Message } from '#util/message.ts'
import { truncate } from '#util/unicode.ts'

/** The most attributes of a product or a vendor. */
export const attributesMax = 50
/** The length limit of an attribute's name, in characters. */
export const attributeNameLengthMax = 255
/** The most values of an attribute. */
export const valuesMax = 20
/** The length limit of an attribute's value, in characters. */
export const valueLengthMax = 2_000

/** The shape of an attribute. `checkAttributes` has the limits, so that its errors can name the attribute. */
export const attributeSchema = z.object({ name: text().trim(), values: z.array(text().trim()) })
/** A name with its values. */
export type Attribute = z.infer<typeof attributeSchema>

/** Validates the name of an attribute, an option or a vendor. */
export const attributeNameSchema = text().trim().min(1).max(attributeNameLengthMax)

/** Returns a key that is equal for names that differ only in case or spacing. */
export function toNameKey(name: string): string {
  return name.toLowerCase().replaceAll(/\s+/g, ' ').trim()
}

/** No more lines of a text are read, because far fewer values are already refused. */
const linesMax = 10_000

/** Splits a text that has one value on each line. Commas can't separate values, because "0,5 l" has one. */
export function splitLines(lines: string): string[] {
  return lines.split(/[\r\n]+/, linesMax).flatMap((line) => line.trim() || [])
}

function checkAttribute({ name, values }: Attribute): Message | null {
  const isLine = (line: string): boolean => /^[^\r\n]+$/.test(line)
  const quoted = truncate(name, 60)
  if (!isLine(name) || name.length > attributeNameLengthMax)
    return withValues('the attribute “{name}” needs a name of one line, with at most {count} characters', {
      name: quoted,
      count: attributeNameLengthMax,
    })
  if (values.length === 0 || values.length > valuesMax)
    return withValues('the attribute “{name}” has {count} values, and needs 1 to {max}', {
      name: quoted,
      count: values.length,
      max: valuesMax,
    })
  if (values.every((value) => isLine(value) && value.length <= valueLengthMax)) return null
  return withValues('each value of the attribute “{name}” must be one line of 1 to {count} characters', {
    name: quoted,
    count: valueLengthMax,
  })
}

/** Returns why a list of attributes is invalid, or null if it is valid. */
export function checkAttributes(attributes: readonly Attribute[]): Message | null {
  const keys = new Set<string>()
  for (const attribute of attributes) {
    const { name } = attribute
    const reason = checkAttribute(attribute)
    if (reason !== null) return reason
    if (keys.has(toNameKey(name))) return withValues('the attribute “{name}” occurs twice', { name })
    if (keys.add(toNameKey(name)).size > attributesMax)
      return withValues('the attribute “{name}” exceeds the limit of {count} attributes', {
        name,
        count: attributesMax,
      })
  }
  return null
}

/**
 * Returns `before` with the attributes that `changes` names replaced. A change without values removes its
 * attribute, and new attributes go last. Several changes with the same name add up.
 */
export function setAttributes(before: readonly Attribute[], changes: readonly Attribute[]): Attribute[] {
  const byKey = new Map(before.map((attribute) => [toNameKey(attribute.name), attribute]))
  const filled = changes.filter(({ values }) => values.length > 0)
  for (const { name } of omitNamed(changes, filled)) byKey.delete(toNameKey(name))
  for (const [key, group] of Map.groupBy(filled, ({ name }) => toNameKey(name)))
    byKey.set(key, { name: group[0]!.name, values: [...new Set(group.flatMap(({ values }) => values))] })
  return [...byKey.values()]
}

/** Returns the `attributes` whose names none of `others` has. */
export function omitNamed(
  attributes: readonly Attribute[],
  others: readonly { name: string }[],
): Attribute[] {
  const keys = new Set(others.map(({ name }) => toNameKey(name)))
  return attributes.filter(({ name }) => !keys.has(toNameKey(name)))
}
