import type { OrderIntent } from '#crdt/types.ts'
import type { QuoteRows } from '#node/shop/quotes/pricing-table.ts'
import { findMethodStore } from '#node/shop/quotes/stock-filter.ts'
import type { StoreId } from '#node/shop/stock/stores.ts'
import type { VariantId } from '#util/ids.ts'
import { getOffer } from './intent.ts'

/**
 * Returns the store from which an intent would take a variant, or undefined for the main stock. Only a method
 * that the shopper has named can have a store, so this needs no quote.
 */
export function findIntentStore(
  { pricing }: QuoteRows,
  intent: OrderIntent,
  variant: VariantId,
): StoreId | undefined {
  const store = findMethodStore(
    pricing.checkoutSettings.shippingRates,
    intent.terms.shippingMethod,
    getOffer(intent),
  )
  return store !== undefined && pricing.requiresShipping(variant) ? store : undefined
}
