import type { CatalogHistoryEntry } from './product.ts'
import type { Handle, Sku } from '../kit/ids.ts'

export type ProductSort = 'relevance' | 'title' | 'price' | '-price' | 'newest'
export type ProductQuery = {
  /** Words to search; empty means all. */
  q?: string
  /** When no active product has all words: those that come nearest. */
  nearest?: boolean
  category?: string
  tag?: string
  vendor?: string
  /** Price of the cheapest variant, in minor units, both ends inclusive. */
  minPrice?: number
  maxPrice?: number
  /** Absent: every status (administrators only). */
  status?: 'active' | 'draft' | 'archived'
  sort: ProductSort
  limit: number
  cursor?: string
}
/** The query that ran instead of words that no product has. `some`: the results have only some of these words. */
export type Nearest = { readonly q: string; readonly fits: 'all' | 'some' }
/** `items` are the stored JSON texts of products, so that the hot path parses nothing. */
export type ProductPage = {
  items: string[]
  total: number
  next: string | null
  /** Null when the words were found as they are. */
  nearest: Nearest | null
}

export type FacetCount = { name: string; count: number }
/** Both ends inclusive, in minor units. */
export type PriceBand = { minPrice: number; maxPrice: number; count: number }
/**
 * The choices that a shopper has from a query. Each count is the `total` of the same query with that choice instead of
 * the present one. The choices with most products come first, and the present one is always in the list.
 */
export type ProductFacets = {
  category: FacetCount[]
  vendor: FacetCount[]
  tag: FacetCount[]
  /** Null when nothing is found at any price. */
  price: { min: number; max: number; bands: PriceBand[] } | null
}

export type SkuInfo = {
  readonly sku: Sku
  readonly handle: Handle
  readonly title: string
  readonly variantTitle: string
  readonly image: string | null
  readonly price: number
  readonly status: 'active' | 'draft' | 'archived'
}

export type CatalogHistoryQuery = { handle?: Handle; limit: number; cursor?: string }
export type CatalogHistoryPage = { items: CatalogHistoryEntry[]; next: string | null }
