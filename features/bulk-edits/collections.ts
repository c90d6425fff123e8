/** Adds many products to a collection, or removes them. The products themselves don't change. */

import { chosenProductsMax, type Collection } from '#node/shop/collections/collection.ts'
import { fieldChange } from '#util/audit.ts'
import { invalidField } from '#util/field-errors.ts'
import { withValues } from '#util/message.ts'
import { readTargets, type BulkRun } from './selection.ts'

const path = 'change.collection'

function requireChosen(collection: Collection | null): Collection {
  if (collection === null) throw invalidField(path, 'there is no such collection')
  if (collection.filter !== null)
    throw invalidField(path, 'a collection with a filter has no chosen products')
  return collection
}

/**
 * Adds the products to the end of a collection of chosen products, or removes them, in one write.
 * @throws `invalid-request` if there is no such collection, or the products don't fit into it
 */
export async function changeCollection(run: BulkRun, handle: string, isAdding: boolean): Promise<void> {
  const { shop, tally } = run
  const { collections } = shop.node
  const collection = requireChosen(collections.find(handle))
  const members = new Set(collection.products)
  const { title } = collection
  const fields = [isAdding ? fieldChange('collection', null, title) : fieldChange('collection', title, null)]
  const changed = new Set<string>()
  const targets = readTargets(run, (product) => product !== null && members.has(product.handle) === isAdding)
  for await (const { product, line } of targets) {
    changed.add(product.handle)
    tally.addDifference({ handle: product.handle, line, title: product.title, change: 'updated', fields })
  }
  const apply = (current: Collection): Collection => {
    const before = new Set(current.products)
    const products = [...(isAdding ? before.union(changed) : before.difference(changed))]
    if (products.length <= chosenProductsMax) return { ...current, products }
    const count = chosenProductsMax
    throw invalidField(path, withValues('a collection can have at most {count} chosen products', { count }))
  }
  if (run.dryRun) apply(collection)
  else if (changed.size > 0) await collections.put(handle, (current) => apply(requireChosen(current)))
  tally.counts.updated = changed.size
}
