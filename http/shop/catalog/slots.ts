/** What other features can add to the pages of products. */

import type { AppContext, SharedContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { defineSlot } from '#http/core/slots.ts'
import type { FormValues } from '#http/core/ui/forms/fields.ts'
import { defineSharedSlot } from '#http/core/ui/html-slots.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { ViewParts } from '#http/core/ui/layouts/parts.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import type { Variant } from '#node/shop/catalog/variant.ts'
import type { SoukError } from '#util/errors.ts'

/** A product with the prices that shoppers see, and its chosen variant. */
export type ShownProduct = { readonly product: Product; readonly variant: Variant }

/** The product page, below the description. */
export const productBlocks = defineSharedSlot<ShownProduct>()

/** The add-to-cart form, above its button. `typed` is the page's query. */
export const productInputs = defineSharedSlot<{ readonly product: Product; readonly typed: FormValues }>()

/** A product's card, below its price. The card is a link. */
export const productCardNotes = defineSharedSlot<Product>()

/** Further properties of a product's structured data. They replace none. */
export const productData = defineSlot<{
  readonly read: (shop: SharedContext, product: Product) => object | null
}>()

/** The product page's breadcrumbs. A part gets the stored product, and renders `<li>` elements. */
export const productBreadcrumbs = defineSharedSlot<Product>()

/** Adds to the view of the product page. */
export const productViews = defineSlot<{
  readonly extend: (shop: SharedContext, view: ViewParts, shown: ShownProduct) => ViewParts
}>()

/** Further paths for the sitemap. */
export const sitemapPaths = defineSlot<{ readonly list: (shop: AppContext) => readonly string[] }>()

/** A section of the product form, with what was typed into it. */
export type ProductSection = {
  /** The product is saved only if no section has an error. */
  readonly errorCount: number
  readonly render: (product: Product) => Promise<Html>
  /** Runs after the product is saved. Returns null, or why it failed, in the admin's language. */
  readonly save: () => Promise<{ readonly error: SoukError; readonly message: string } | null>
}

/** The admin's form of an existing product, below its variants. `form` is empty until it is submitted. */
export const productSections = defineSlot<{
  readonly read: (visit: AdminVisit, form: FormValues) => ProductSection
}>()

/** The admin's list of products, after the status. `label` is marked with `msg`. */
export const productColumns = defineSlot<{
  readonly label: string
  /** Returns one cell for each product. */
  readonly render: (shop: AppContext, products: readonly Product[]) => Promise<Html[]>
}>()

/** A list of products with a checkbox in each row, of the `total` that match its filter. */
export type SelectableProducts = { readonly filter: FormValues; readonly total: number; readonly list: Html }

/** The form around the admin's list of products. Only the first part is used. */
export const productSelectionForms = defineSlot<{
  readonly render: (shop: AppContext, products: SelectableProducts) => Html
}>()
