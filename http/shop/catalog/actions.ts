import { setImmediate } from 'node:timers/promises'
import { z } from '@hono/zod-openapi'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { SharedContext, AppContext, SharedNode } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import type { SharedVisit } from '#http/core/routes/shared.ts'
import {
  isImageCopy,
  type ProductChange,
  type ProductOutcome,
  type Product,
} from '#node/shop/catalog/product.ts'
import type { CatalogHistoryQuery } from '#node/shop/catalog/queries.ts'
import type { Variant } from '#node/shop/catalog/variant.ts'
import { type Collection, toCollectionQuery } from '#node/shop/collections/collection.ts'
import type { ProductPage, ProductQuery } from '#node/shop/search/product-query.ts'
import type { ImportedProduct } from '#node/shop/stock/stock.ts'
import { SoukError, notFound, requireFound } from '#util/errors.ts'
import { handleSchema, omitUndefined } from '#util/id-schemas.ts'
import type { CommandId, Handle, VariantId } from '#util/ids.ts'
import { productsQuery } from './schemas.ts'
import { createPhotoFinder } from './storefront/gallery.ts'

/**
 * Commits one product change, and adds the new catalog version to its outcome. A retry with the same command
 * `id` returns the first attempt's result. `stock` is set in the same log entry, so that no order can buy a
 * new variant before it has its stock.
 * @throws the code of the rejection, such as `precondition-failed` or `conflict`
 */
export async function commitProductChange(
  shop: AppContext,
  change: ProductChange,
  by: string,
  id?: CommandId,
  stock: ImportedProduct['stock'] = [],
): Promise<ProductOutcome & { readonly version: number }> {
  // Yield to the event loop before and after the commit. For a large product, validating the request,
  // committing and rendering the response are each slow, and should not block the node in one stretch.
  await setImmediate()
  const { outcomes, version } = await (
    stock.some(Boolean)
      ? shop.node.stock.import([{ change, stock }], id, { by, importId: 0, copiesImages: false })
      : shop.node.catalog.change([change], by, id)
  ).finally(setImmediate)
  const outcome = outcomes[0]!
  if (outcome.outcome !== 'rejected') return { ...outcome, version }
  throw new SoukError(outcome.code ?? 'invalid-request', outcome.reason ?? 'the change was rejected')
}

/** How many entries of a product's change history are searched for the version that staff have seen. */
const entriesMax = 200

/**
 * Returns the newest version of the product of `change` that has no edits since `version`, apart from image
 * URLs rewritten by the job that copies remote images into the shop. For example, if versions 6 and 7 are by
 * that job and 8 is by staff, it returns 7 for version 5.
 */
export async function skipImageCopies(
  shop: AppContext,
  change: ProductChange,
  version: number,
): Promise<number> {
  const handle = (change.op === 'merge' && change.previousHandle) || change.handle
  const { items } = await shop.node.catalog.history({ handle, limit: entriesMax })
  // Give up if the fetched change history doesn't reach back to `version`, because it could then be missing
  // real edits made after that version.
  if (!items.some((entry) => entry.version === version)) return version
  const newer = items.filter((entry) => entry.version > version)
  return newer[newer.findLastIndex((entry) => !isImageCopy(entry)) + 1]?.version ?? version
}

/**
 * Returns a page of the catalog's change history, without the changes of costs if staff may not see costs.
 * @throws `no-primary`, `invalid-request`
 */
export async function readHistory({ shop, staff }: AdminVisit, query: CatalogHistoryQuery) {
  const page = await shop.node.catalog.history(query)
  if (hasPermission(staff, 'costs:read')) return page
  // A long SKU truncates a field's path before its last part, so any truncated path may be that of a cost.
  const items = page.items.map((entry) => ({
    ...entry,
    fields: entry.fields.filter(({ field }) => !/\.cost$|.…$/s.test(field)),
  }))
  return { ...page, items }
}

/**
 * Returns the `handle` and `previousHandle` fields for a change to the product whose handle is `current`. If
 * `wanted` is a different handle, the change renames the product.
 */
export function toHandles(current: Handle, wanted = current): { handle: Handle; previousHandle?: Handle } {
  return wanted === current ? { handle: current } : { handle: wanted, previousHandle: current }
}

/** Converts the parameters of a product list request to a catalog query. */
export function toProductQuery(
  { facets: _facets, q, sort = 'relevance', option: options, ...filters }: z.output<typeof productsQuery>,
  status?: ProductQuery['status'],
): ProductQuery {
  const words = q?.trim() ?? ''
  return {
    ...omitUndefined({ ...filters, options, status }),
    ...(words && { q: words }),
    // Without search terms there is no relevance to sort by, so sort by title.
    sort: sort === 'relevance' && words === '' ? 'title' : sort,
  }
}

/**
 * Returns the product with this handle, if shoppers may see it.
 * @throws `not-found`
 */
export function requireActiveProduct(shop: SharedContext, handle: Handle): Product {
  const product = requireProduct(shop, handle)
  if (product.status !== 'active') throw notFound('there is no such product')
  return product
}

/**
 * Returns the product that the path names, if shoppers may see it.
 * @throws `not-found`, also for a malformed handle
 */
export function requirePathProduct(shop: SharedContext, params: SharedVisit['params']): Product {
  const { data: handle } = handleSchema.safeParse(params['handle'])
  if (handle === undefined) throw notFound('there is no such product')
  return requireActiveProduct(shop, handle)
}

/**
 * Returns the product with this handle.
 * @throws `not-found`
 */
export function requireProduct(shop: SharedContext, handle: Handle): Product {
  return requireFound(shop.node.catalog.product(handle), 'there is no such product')
}

/** Returns how many products match a filter. */
export function countProducts({ node }: SharedContext, filter: Partial<ProductQuery>): number {
  return node.search.products({ sort: 'title', ...filter, limit: 1 }).total
}

/** Returns up to four available products that are similar to a product. */
export function listRelatedProducts({ node }: SharedContext, to: Product): Product[] {
  const products = node.search.related(to).flatMap((handle) => node.catalog.product(handle as Handle) ?? [])
  return products.filter(({ status }) => status === 'active')
}

/** Returns the products on a page of a list. */
export function parseProducts({ items }: ProductPage): Product[] {
  return items.map((text) => JSON.parse(text) as Product)
}

/**
 * Converts the parameters of a product list request to a query within a collection. The collection's own sort
 * order applies, unless the request has a search or a sort order.
 */
export function toScopedQuery(collection: Collection, query: z.output<typeof productsQuery>): ProductQuery {
  const wanted = toProductQuery(query, 'active')
  const hasOrder = wanted.q !== undefined || (query.sort ?? 'relevance') !== 'relevance'
  const sort = hasOrder ? wanted.sort : collection.sort
  return { ...toCollectionQuery(collection, query.limit), ...wanted, sort }
}

/** A product in a list. */
export type ListedProduct = {
  /** The product with only the variants that match the list's filters and search. */
  readonly product: Product
  /** The variants that don't match. */
  readonly otherVariants?: readonly Variant[]
  /**
   * The id of the variant that the product's link preselects. It is undefined unless the list's filters or
   * search matched specific variants.
   */
  readonly variant: VariantId | undefined
  /** The URL of the photo to show. */
  readonly image: string | null
}

/** Returns a product for a list that prefers none of its variants. */
export function toListed(product: Product): ListedProduct {
  return { product, variant: undefined, image: product.images[0]?.src ?? null }
}

/** Returns the first of the `matching` variants that is not sold out, or the first of all if every one is. */
export function chooseVariant({ stock }: SharedNode, matching: readonly VariantId[]): VariantId {
  return matching.find((id) => !stock.isSoldOut(id)) ?? matching[0]!
}

/** Returns the products on a page of a list, as the storefront shows them. */
export function listShownProducts(node: SharedNode, page: ProductPage): ListedProduct[] {
  return parseProducts(page).map((product) => {
    if (!Object.hasOwn(page.matchingVariants, product.handle)) return toListed(product)
    const ids = page.matchingVariants[product.handle]!
    const variant = chooseVariant(node, ids)
    const matching = new Set(ids)
    const variants = product.variants.filter(({ id }) => matching.has(id))
    return {
      product: { ...product, variants },
      otherVariants: product.variants.filter(({ id }) => !matching.has(id)),
      variant,
      image: createPhotoFinder(product)(variants.find((item) => item.id === variant)!)?.src ?? null,
    }
  })
}
