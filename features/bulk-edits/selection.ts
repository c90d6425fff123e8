/** The products of a bulk change, as its sender has reviewed them. */

import type { Sending } from '#features/imports/batches.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import type { Handle } from '#util/ids.ts'
import { withValues } from '#util/message.ts'

/** The most products that a bulk change reads before it yields to the event loop. */
const productsPerSlice = 50

/** A bulk change in progress. `seen` is the catalog version that its sender has reviewed. */
export type BulkRun = Sending & { readonly handles: readonly Handle[]; readonly seen: number }

/** A product to change. `line` is its position in the run's `handles`. */
export type Target = { readonly product: Product; readonly line: number }

/**
 * Yields the products to change, and counts the others. A product counts as unchanged if it `isDone`, as it is
 * when a request is repeated. Otherwise it is skipped if it is missing, or has changed since the review.
 */
export async function* readTargets(
  { shop, tally, handles, seen }: BulkRun,
  isDone: (product: Product | null) => boolean,
): AsyncGenerator<Target> {
  // A skipped product gets no batch, after which the caller would yield, but reading it can take 20 ms.
  const slice = shop.node.createTimeSlice(productsPerSlice)
  for (const [line, handle] of handles.entries()) {
    await slice.step()
    const product = shop.node.catalog.product(handle)
    if (isDone(product)) tally.counts.unchanged += 1
    else if (product === null) tally.reject({ line, reason: 'there is no such product' })
    else if (product.catalogVersion > seen) {
      const version = product.catalogVersion
      tally.reject({ line, reason: withValues('it was changed in catalog version {version}', { version }) })
    } else yield { product, line }
  }
}
