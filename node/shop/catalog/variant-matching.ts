import type { Variant, VariantPatch } from './variant.ts'

/** The rules of `matchVariants`, strongest first. */
const rules = ['whole', 'options', 'sku', 'noOptions'] as const

/** The text by which each rule compares a variant, or null if the rule does not apply to the variant. */
type Keys = Record<(typeof rules)[number], string | null>

function toKeys({ sku = null, title = '', options = {} }: VariantPatch): Keys {
  const names = Object.keys(options).sort()
  if (names.length === 0) return { whole: JSON.stringify([sku, title]), options: null, sku, noOptions: '' }
  const text = JSON.stringify([names, names.map((name) => options[name])])
  return { whole: JSON.stringify(sku) + text, options: text, sku, noOptions: null }
}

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
  const byId = new Map(variants.map((variant) => [variant.id, variant]))
  const matches = patches.map(({ id }) => (id === undefined ? undefined : byId.get(id)))
  const unmatched = new Set(variants).difference(new Set(matches))
  // Compute a variant's keys only once for all rules, because serializing 2,048 variants' options takes 4 ms.
  const keys = new Map<VariantPatch, Keys>()
  for (const rule of rules) {
    if (unmatched.size === 0 || patches.every(({ id }, index) => id ?? matches[index])) break
    const getKey = (variant: VariantPatch) => keys.getOrInsertComputed(variant, toKeys)[rule]
    const variantsByKey = Map.groupBy(variants, getKey)
    for (const [key, group] of Map.groupBy(patches.entries(), ([, patch]) => getKey(patch))) {
      const candidates = key === null ? [] : (variantsByKey.get(key) ?? [])
      if (rule !== 'whole' && (group.length > 1 || candidates.length > 1)) continue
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
