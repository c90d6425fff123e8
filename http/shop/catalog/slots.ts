/** The slots (extension points) through which other features add to the product pages. */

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
import type { Handle, VariantId } from '#util/ids.ts'

/** A product with the prices that shoppers see, and its chosen variant. */
export type ShownProduct = { readonly product: Product; readonly variant: Variant }

/** A slot for content on the product page, below the description. */
export const productBlocks = defineSharedSlot<ShownProduct>()

/** A slot for content directly below the button "Add to cart" or "Sold out", outside of its form. */
export const productActions = defineSharedSlot<ShownProduct>()

/** A slot for inputs in the add-to-cart form, above its button. `typed` is the page's query. */
export const productInputs = defineSharedSlot<{ readonly product: Product; readonly typed: FormValues }>()

/**
 * A slot for notes on a product's card, below its price. The whole card is a link, so notes must not contain
 * links.
 */
export const productCardNotes = defineSharedSlot<Product>()

/**
 * A slot for extra properties in a product's structured data. They can't override the built-in properties.
 */
export const productData = defineSlot<{
  readonly read: (shop: SharedContext, product: Product) => object | null
}>()

/**
 * A slot for the product page's breadcrumbs. Each contribution gets the stored product, and renders `<li>`
 * elements.
 */
export const productBreadcrumbs = defineSharedSlot<Product>()

/** A slot for modifying the product page's view, such as by adding data for scripts. */
export const productViews = defineSlot<{
  readonly extend: (shop: SharedContext, view: ViewParts, shown: ShownProduct) => ViewParts
}>()

/** A slot for extra paths in the sitemap. */
export const sitemapPaths = defineSlot<{ readonly list: (shop: AppContext) => readonly string[] }>()

/** A slot for sections in the side column of an existing product's form. They have no inputs. */
export const productSections = defineSlot<{
  readonly render: (visit: AdminVisit, product: Product) => Promise<Html>
}>()

/** The stock of a stored variant in the product form. */
export type VariantStock = {
  /** The field of the quantity. */
  readonly quantity: Html
  /** The controls that few merchants need, such as "Sell when out of stock". */
  readonly settings: Html
  /** Whether `settings` differ from the usual ones. */
  readonly hasSettings: boolean
  readonly badge: Html | ''
  readonly isSoldOut: boolean
}

/** The stock of the variants on one page of the product form. */
export type StockInputs = {
  /** It lacks the variants whose stock can't be read now. */
  readonly byVariant: ReadonlyMap<VariantId, VariantStock>
  /** A hint, and hidden inputs that carry what staff have typed on other pages. */
  readonly footer: Html
}

/** What staff have typed into the product form about the stock of stored variants. */
export type StockEdits = {
  /** Lists the variants whose stock has an error. The product is saved only if there is none. */
  readonly listInvalid: () => VariantId[]
  readonly render: (product: Product, shown: ReadonlySet<VariantId | null>) => Promise<StockInputs>
  /** Runs after the product is saved. Returns null, or why it failed, in the admin's language. */
  readonly save: () => Promise<{ readonly error: SoukError; readonly message: string } | null>
}

/**
 * A slot for the stock in the form of an existing product. Only the first contribution is used. `form` is empty
 * until the form is submitted. Edits of variants other than `variants` are dropped, because the form no longer has
 * those variants.
 */
export const productStock = defineSlot<{
  readonly read: (visit: AdminVisit, form: FormValues, variants: ReadonlySet<VariantId | null>) => StockEdits
}>()

/** A slot for copying what a feature stores about a product, once staff have saved a duplicate of it. */
export const productCopies = defineSlot<{
  readonly copy: (shop: AppContext, from: Handle, to: Handle) => Promise<void>
}>()

/**
 * A slot for columns in the admin's product list, after the status column. `label` must be marked for
 * translation with `msg`.
 */
export const productColumns = defineSlot<{
  readonly label: string
  /** Returns one cell for each product. */
  readonly render: (shop: AppContext, products: readonly Product[]) => Promise<Html[]>
}>()

/**
 * The rendered product `list`, with a checkbox in each row, along with its `filter` and the `total` number of
 * matching products.
 */
export type SelectableProducts = { readonly filter: FormValues; readonly total: number; readonly list: Html }

/**
 * A slot for the form that wraps the admin's product list, for bulk actions. Only the first contribution is
 * used.
 */
export const productSelectionForms = defineSlot<{
  readonly render: (shop: AppContext, products: SelectableProducts) => Html
}>()
