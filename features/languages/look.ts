/** Finds the merchant's texts in the brand and in the theme. */

import type { ResolvedBrand } from '#node/shop/theme/schema/brand.ts'
import type { Theme } from '#node/shop/theme/schema/theme.ts'

/** The names of the fields that hold a text for shoppers, at any depth of a brand or a theme. */
const textFields = new Set(['description', 'label', 'heading', 'text', 'alt'])

/**
 * Returns a copy of a brand or a theme in which `map` has replaced each of the merchant's texts. `map` also
 * gets the text's place, such as `theme/menu/0/label` if `place` is `theme`.
 *
 * The same function both translates the texts and lists them for translators, so the two can't disagree.
 */
export function mapTexts<Value extends ResolvedBrand | Theme>(
  value: Value,
  place: string,
  map: (source: string, place: string) => string,
): Value {
  const visit = (part: unknown, name: string, path: string): unknown => {
    if (typeof part === 'string') return textFields.has(name) && part !== '' ? map(part, path) : part
    if (typeof part !== 'object' || part === null) return part
    const entries = Object.entries(part).map(
      ([key, one]) => [key, visit(one, key, `${path}/${key}`)] as const,
    )
    return Array.isArray(part) ? entries.map(([, one]) => one) : Object.fromEntries(entries)
  }
  return visit(value, '', place) as Value
}
