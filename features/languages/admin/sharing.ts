/** Tells a rewording of a text from a product's move to a text that other products already have. */

import { productsPerSlice, readProductTexts } from '#features/languages/indexes.ts'
import { toEntryId } from '#features/languages/node/entry-ids.ts'
import type { Text } from '#features/languages/texts.ts'
import type { AppContext } from '#http/core/context.ts'

/** Returns whether a text is a name, such as a category or a tag. All products share a name's translation. */
export function isName({ id }: Pick<Text, 'id'>): boolean {
  return /:(?:category|tag|option(?:-.+)?)$/.test(id)
}

/**
 * Returns whether a product's outdated text may belong to other products that were not reworded with it, so
 * that its old translation would be false for them. That is so if other products have the new wording, and
 * either one of them was last changed at or before `versionBefore`, or a product still has the old wording.
 */
export async function hasJoinedOthers(shop: AppContext, text: Text, versionBefore: number): Promise<boolean> {
  const products = await readProductTexts(shop)
  const id = toEntryId(text.source, isName(text) ? text.context : 'product')
  if (!products.sharedIds.has(id)) return false
  const oldId = toEntryId(text.earlier!.source, isName(text) ? text.context : 'product')
  if (oldId !== id && products.handles.has(oldId)) return true
  const slice = shop.node.createTimeSlice(productsPerSlice)
  for (const [handle, { ids }] of products.listProducts()) {
    await slice.step()
    if (ids.includes(id) && (shop.node.catalog.product(handle)?.catalogVersion ?? 0) <= versionBefore)
      return true
  }
  return false
}
