import { indexBy } from '#util/lists.ts'
import { hasFields } from '#util/objects.ts'
import type { Variant, VariantPatch } from './variant.ts'

/** Returns the text by which a rule compares variants, or null if the rule does not apply to this one. */
type Key = (variant: VariantPatch) => string | null

function getOptionsKey({ options = {} }: VariantPatch): string {
  return JSON.stringify(Object.entries(options).sort(([one], [other]) => (one < other ? -1 : 1)))
}

function hasOptions({ options = {} }: VariantPatch): boolean {
  return hasFields(options)
}

function getWholeKey(variant: VariantPatch): string {
  const title = hasOptions(variant) ? '' : (variant.title ?? '')
  return JSON.stringify([variant.sku ?? null, getOptionsKey(variant), title])
}

/**
 * The rules that match a patch without an id to an existing variant, strongest first. With `mustBeUnique`, a
 * rule is skipped for a key that several patches or several variants share.
 */
const rules: readonly { readonly getKey: Key; readonly mustBeUnique: boolean }[] = [
  { getKey: getWholeKey, mustBeUnique: false },
  { getKey: (variant) => (hasOptions(variant) ? getOptionsKey(variant) : null), mustBeUnique: true },
  { getKey: ({ sku }) => sku ?? null, mustBeUnique: true },
  { getKey: getOptionsKey, mustBeUnique: true },
]

/**
 * Returns, for each patch, the existing variant that it changes, or undefined if it adds a variant.
 *
 * A patch with an `id` matches only by that id. Any other patch is matched by the first of these rules that
 * applies:
 *
 * 1. The same SKU and the same options.
 * 2. The same options.
 * 3. The same SKU.
 * 4. Neither the patch nor the variant has options.
 *
 * Rules 2 to 4 apply only if the match is unambiguous. Options outrank the SKU, so that renumbering SKUs
 * can't turn the size in a shopper's cart into another size.
 */
export function matchVariants(
  patches: readonly VariantPatch[],
  variants: readonly Variant[],
): (Variant | undefined)[] {
  const byId = indexBy(variants, 'id')
  const matches = patches.map(({ id }) => (id === undefined ? undefined : byId.get(id)))
  const unmatched = new Set(variants).difference(new Set(matches))
  for (const { getKey, mustBeUnique } of rules) {
    if (unmatched.size === 0 || patches.every(({ id }, index) => id ?? matches[index])) break
    const variantsByKey = Map.groupBy(variants, getKey)
    for (const [key, group] of Map.groupBy(patches.entries(), ([, patch]) => getKey(patch))) {
      const candidates = key === null ? [] : (variantsByKey.get(key) ?? [])
      if (mustBeUnique && (group.length > 1 || candidates.length > 1)) continue
      const available = candidates.values().filter((variant) => unmatched.has(variant))
      for (const [index, { id }] of group) {
        if (id !== undefined || matches[index] !== undefined) continue
        const { value: match } = available.next()
        if (match === undefined) break
        matches[index] = match
        unmatched.delete(match)
      }
    }
  }
  return matches
}
