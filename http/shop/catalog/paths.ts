import { textLink } from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import type { Variant } from '#node/shop/catalog/variant.ts'

/** Returns the path of a product's page in the storefront, with the variant of this id selected. */
export function productPath(handle: string, variant?: string): string {
  return `/products/${encodeURIComponent(handle)}${variant === undefined ? '' : toQueryString({ variant })}`
}

/** Returns the path of a product's admin page. */
export function productHref(handle: string): string {
  return `/admin/products/${encodeURIComponent(handle)}`
}

/** Returns the path of the product's page with this variant selected. */
export function variantPath({ handle, variants }: Product, { id }: Variant): string {
  return productPath(handle, variants.length === 1 ? undefined : id)
}

/** Renders a link to a product's admin page. */
export function productLink(handle: string, text = handle): Html {
  return textLink(productHref(handle), text)
}
