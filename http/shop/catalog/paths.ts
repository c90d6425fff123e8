import type { Product } from '../../../node/shop/catalog/product.ts'
import type { Variant } from '../../../node/shop/catalog/variant.ts'
import { toQueryString } from '../../core/ui/format.ts'

/** Returns the path of a product's page in the storefront. */
export function productPath(handle: string): string {
  return `/products/${encodeURIComponent(handle)}`
}

/** Returns the path of a product's admin page. */
export function productHref(handle: string): string {
  return `/admin/products/${encodeURIComponent(handle)}`
}

/** Returns the path of the product's page with this variant selected. */
export function variantPath({ handle, variants }: Product, { id }: Variant): string {
  return productPath(handle) + (variants.length === 1 ? '' : toQueryString({ variant: id }))
}
