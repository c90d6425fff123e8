/** Which stores have a variant, as shoppers are told. */

import type { SharedNode } from '#http/core/context.ts'
import { listPickupStores } from '#node/shop/quotes/stock-filter.ts'
import type { Store } from '#node/shop/stock/stores.ts'
import type { VariantId } from '#util/ids.ts'

type Goods = { readonly id: VariantId; readonly requiresShipping: boolean }

/** Returns the stores that have a variant. An item that needs no shipping is only in the main stock. */
export function listStocking({ stock }: SharedNode, { id, requiresShipping }: Goods): readonly Store[] {
  return requiresShipping ? stock.listStocking(id) : []
}

/** Returns the stores that have a variant, and a rate with which shoppers can pick it up. */
export function listOffering(node: SharedNode, variant: Goods): Store[] {
  return listStocking(node, variant).filter(({ id }) =>
    listPickupStores(node.quotes.checkoutSettings.shippingRates).includes(id),
  )
}

/** Returns whether a variant can be ordered neither from the main stock nor from a store. */
export function isGone(node: SharedNode, variant: Goods): boolean {
  return node.stock.isSoldOut(variant.id) && listOffering(node, variant).length === 0
}

/** Lists the names of stores in a sentence. */
export function nameStores(stores: readonly Store[]): string {
  return stores.map(({ name }) => name).join(', ')
}
