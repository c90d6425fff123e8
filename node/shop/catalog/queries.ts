import type { Handle, Sku, VariantId } from '#util/ids.ts'
import type { CatalogAmount } from '#util/money.ts'
import type { CatalogHistoryEntry, ProductStatus } from './product.ts'

/** The variant data that carts and orders need. `price` is in minor units. */
export type VariantInfo = {
  readonly id: VariantId
  readonly sku: Sku | null
  readonly handle: Handle
  readonly title: string
  readonly variantTitle: string
  readonly image: string | null
  readonly price: CatalogAmount
  readonly status: ProductStatus
}

/** What people see of a variant. `title` includes the product's title, and is empty if nothing is known. */
export type VariantLabel = { readonly sku: Sku | null; readonly title: string }

/** Selects a page of the catalog history, optionally for one product. */
export type CatalogHistoryQuery = { handle?: Handle; limit: number; cursor?: string }
/** A page of the catalog history. `next` is null on the last page. */
export type CatalogHistoryPage = { items: CatalogHistoryEntry[]; next: string | null }
