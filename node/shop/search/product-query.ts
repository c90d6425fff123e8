import type { ProductStatus } from '#node/shop/catalog/product.ts'
import type { SellingCurrency } from '#node/shop/currency/conversion.ts'
import type { VariantId } from '#util/ids.ts'

/**
 * The sort order of a product list. `-price` is descending. `manual` is the order of `scope.handles`. For
 * sorting, a product's price is the lowest price among its matching variants.
 */
export type ProductSort = 'relevance' | 'title' | 'price' | '-price' | 'newest' | 'manual'
/**
 * A filter that defines a scope, such as a collection. A product matches if it has at least one value from
 * each non-empty list, and a variant within the price bounds.
 */
export type ScopeFilter = {
  readonly categories: readonly string[]
  readonly tags: readonly string[]
  readonly vendors: readonly string[]
  readonly minPrice: number | null
  readonly maxPrice: number | null
}
/**
 * The set of products that a query and its facets are confined to, such as a collection. Results are cached
 * by `key`, so the key must change whenever the handles or the filter do.
 */
export type ProductScope = { readonly key: string } & (
  | { readonly handles: readonly string[] }
  | { readonly filter: ScopeFilter }
)
/** A value of a product option, such as the size M. */
export type OptionValue = { readonly name: string; readonly value: string }
/** The most option values in a query. Each option takes a bit of a 32-bit mask. */
export const optionValuesMax = 28
/** The conversion and the tax with which shoppers see the entered prices. */
export type AddedTax = {
  /** Every price, taxable or not, is first converted to this currency. */
  readonly currency: SellingCurrency
  /** Changes whenever the results of `add` do. */
  readonly key: string
  /**
   * Returns a taxable price with its tax, in minor units. Null is the standard class. Without it, prices are
   * only converted.
   */
  readonly add?: (amount: number, taxClass: string | null) => number
}
/** The search text, filters, sort order and page of a product list. */
export type ProductQuery = {
  /** The search text. Empty matches all products. */
  q?: string
  /**
   * If true, and no active product contains all words of `q`, returns near matches instead. The query then
   * also accepts partial results while the text index is being built.
   */
  nearest?: boolean
  scope?: ProductScope
  /** Filters by category, tag and vendor. All three ignore case. */
  category?: string
  tag?: string
  vendor?: string
  /**
   * Like `scope`, confines the query to the products that have a tag for each of these handles, such as
   * `light-blue`.
   */
  tagHandles?: readonly string[]
  /** If true, confines the query to the products with a variant that is not taxable. */
  untaxed?: boolean
  /** Inclusive bounds, in minor units. A product matches if the price of any variant is within them. */
  minPrice?: number
  maxPrice?: number
  /**
   * If set, the price bounds, the price facet and the sort order use prices with this tax. A scope does not.
   */
  addedTax?: AddedTax | undefined
  /** If set, the price facet is converted to this currency. The price bounds are not. Omit it with `addedTax`. */
  currency?: SellingCurrency
  /**
   * Filters by option values, ignoring case. For each option listed, a variant must have one of the listed
   * values. The same variant must also pass `available` and the price bounds. An attribute counts as an
   * option whose values every variant has.
   */
  options?: readonly OptionValue[]
  /** Whether the variant must be available, or sold out. */
  available?: boolean
  /** If omitted, every status matches (administrators only). */
  status?: ProductStatus
  sort: ProductSort
  limit: number
  cursor?: string
}
/**
 * Describes the substitute search that ran because the original matched nothing. `q` is its text, and `fits`
 * says whether the results match all words of `q` or only some. `partial` means that the text index is still
 * being built, so products may be missing.
 */
export type SearchFallback = { readonly q: string; readonly fits: 'all' | 'some' | 'partial' }
/** A page of products. `items` holds their JSON, so the hot path does no parsing. */
export type ProductPage = {
  items: string[]
  total: number
  next: string | null
  /**
   * The substitute search that ran because the original matched nothing, or null if the original was used.
   */
  nearest: SearchFallback | null
  /**
   * For each product handle, the variants that pass the filters and fit the search best, the cheapest first.
   * A product is left out if all its variants match, unless the query filters by one of its options.
   */
  matchingVariants: { readonly [handle: string]: readonly VariantId[] }
}

/** A facet value and its number of matching products. */
export type FacetCount = { name: string; count: number }
/** A price range, inclusive and in minor units, and the number of matching products with a variant in it. */
export type PriceBand = { minPrice: number; maxPrice: number; count: number }
/**
 * The facets of a query. Each count is the `total` that the query would have with that value selected. Values
 * are sorted by count, and the selected value is always included.
 */
export type ProductFacets = {
  category: FacetCount[]
  vendor: FacetCount[]
  tag: FacetCount[]
  /** Null if no product matches at any price. */
  price: { min: number; max: number; bands: PriceBand[] } | null
}
/**
 * An option with its values in the merchant's order. Each value's count is the number of products that the
 * query would find if that value were the only one selected for the option.
 */
export type OptionFacet = { name: string; values: FacetCount[] }
/**
 * The facets of a query's variants. `options` are the merchant's filters, or else the most used options.
 * `available` is the number of products that the query would find with `available: true`.
 */
export type VariantFacets = { options: OptionFacet[]; available: number }
