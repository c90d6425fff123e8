/**
 * The attributes of a product or a vendor. An attribute is a name with text values, such as "Material: Wool".
 */

import { z } from 'zod'
import { defineRecords } from '#node/shop/records/kind.ts'
import type { Setting } from '#node/shop/settings/setting.ts'
import { text } from '#util/id-schemas.ts'
import { toIssue, withValues, type Message } from '#util/message.ts'

/** The feature level that attributes need. An older primary can't change a product that has them. */
export const attributesLevel = 3
/** The most attributes of a product or a vendor. */
export const attributesMax = 50
/** The length limit of an attribute's name, in characters. */
export const attributeNameLengthMax = 255
const valuesMax = 20
const valueLengthMax = 2_000
/** The most options and attributes that can be filters, and the most names for one property of the feed. */
export const filtersMax = 20

/** The shape of an attribute. `checkAttributes` has the limits, so that its errors can name the attribute. */
export const attributeSchema = z.object({ name: text().trim(), values: z.array(text().trim()) })
/** A name with its values. */
export type Attribute = z.infer<typeof attributeSchema>

/** Returns a key that is equal for names that differ only in case or spacing. */
export function toNameKey(name: string): string {
  return name.toLowerCase().replaceAll(/\s+/g, ' ').trim()
}

/** Splits a text that has one value on each line. Commas can't separate values, because "0,5 l" has one. */
export function splitLines(lines: string): string[] {
  return lines.split(/[\r\n]/).flatMap((line) => line.trim() || [])
}

function checkAttribute({ name, values }: Attribute): Message | null {
  const isLine = (line: string): boolean => /^[^\r\n]+$/.test(line)
  const quoted = name.slice(0, 60).toWellFormed()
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

const nameSchema = text().trim().min(1).max(attributeNameLengthMax)

/**
 * The vendors that have attributes. All products of a vendor show them, such as the manufacturer's address.
 */
export const vendorRecords = defineRecords({
  name: 'vendors',
  noun: 'vendor',
  level: attributesLevel,
  schema: z.object({
    name: nameSchema.describe('The `vendor` of the products, in any case'),
    attributes: z.array(attributeSchema).superRefine((attributes, context) => {
      const reason = checkAttributes(attributes)
      if (reason !== null) context.addIssue(toIssue(reason))
    }),
  }),
  idField: 'name',
  toIdKey: toNameKey,
  countMax: 5_000,
  detailFields: ['attributes'],
  secretFields: [],
})

const namesSchema = z.array(nameSchema).max(filtersMax).default([])
const feedNamesSchema = namesSchema.describe(
  'The names that mean this in the feed. If empty, the usual names do',
)

/** The schema of `attributeSetting`. Each field lists names of options and attributes. */
export const attributeSettingSchema = z.object({
  filters: namesSchema.describe(
    'The filters of product lists, in order. If empty, the most used options are',
  ),
  color: feedNamesSchema,
  size: feedNamesSchema,
  material: feedNamesSchema,
  pattern: feedNamesSchema,
})

/** Says which options and attributes are filters, and which are the color or the size in the product feed. */
export const attributeSetting: Setting<z.output<typeof attributeSettingSchema>> = {
  name: 'attributes',
  level: attributesLevel,
  schema: attributeSettingSchema,
  initial: attributeSettingSchema.parse({}),
}
