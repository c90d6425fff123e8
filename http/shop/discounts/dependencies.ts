/** What a discount depends on: its gift, its products, its collections and its shipping methods. */

import type { AppContext } from '#http/core/context.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { usages, type Deletable } from '#http/core/ui/usages.ts'
import { toCollectionQuery } from '#node/shop/collections/collection.ts'
import type { DiscountFields } from '#node/shop/discounts/discount.ts'
import { listMethodNames } from '#node/shop/quotes/shipping.ts'
import type { Handle, VariantId } from '#util/ids.ts'

/** The reasons why a discount gives nothing, by their names in the API, each with its text for staff. */
export const obstacleTexts = {
  'no-products': msg('Its collections were deleted, or have no active product.'),
  'products-inactive': msg('Its products were deleted, or are not active.'),
  'no-shipping-method': msg('Its shipping methods were renamed or deleted.'),
  'gift-deleted': msg('The gift was deleted.'),
  'gift-archived': msg('The gift is archived.'),
  'gift-sold-out': msg('The gift is out of stock.'),
}
/** A reason why a discount gives nothing. */
export type Obstacle = keyof typeof obstacleTexts

/** Returns the names of the shop's shipping methods. */
export function listShopMethods({ node }: AppContext): string[] {
  return listMethodNames(node.quotes.checkoutSettings.shippingRates)
}

function findGiftObstacle({ node }: AppContext, id: VariantId): Obstacle | null {
  const variant = node.catalog.variant(id)
  if (variant === null) return 'gift-deleted'
  if (variant.status === 'archived') return 'gift-archived'
  return node.stock.isSoldOut(id) || node.stock.isBackordered(id) ? 'gift-sold-out' : null
}

function hasProducts({ node }: AppContext, handle: string): boolean {
  const collection = node.collections.find(handle)
  return (
    collection !== null &&
    node.search.products({ ...toCollectionQuery(collection, 1), status: 'active' }).total > 0
  )
}

/** Returns why no order can get anything from a discount, or null if one can. */
export function findObstacle(
  shop: AppContext,
  { value, collections, products }: Pick<DiscountFields, 'value' | 'collections' | 'products'>,
): Obstacle | null {
  const coversAny =
    products?.some((handle) => shop.node.catalog.productStatus(handle as Handle) === 'active') ||
    collections?.some((handle) => hasProducts(shop, handle))
  if (!coversAny && products) return 'products-inactive'
  if (!coversAny && collections) return 'no-products'
  if (value.type === 'gift') return findGiftObstacle(shop, value.variant)
  if (value.type !== 'free-shipping' || value.methods === undefined) return null
  const known = listShopMethods(shop)
  return value.methods.some((name) => known.includes(name)) ? null : 'no-shipping-method'
}

async function listCodes({ node }: AppContext, { kind, handle }: Deletable): Promise<string[]> {
  if (kind === 'pages') return []
  // Every node has the promotions, but only a voter can name the codes too.
  const all = kind === 'collections' ? await bestEffort(node.discounts.listNaming(handle)) : null
  const uses = ({ value, collections, products = [] }: DiscountFields): boolean =>
    kind === 'collections'
      ? collections?.includes(handle) === true
      : products.includes(handle) ||
        (value.type === 'gift' && node.catalog.variant(value.variant)?.handle === handle)
  return (
    all ??
    node.discounts
      .listPromotions()
      .filter(uses)
      .map(({ code }) => code)
  )
}

/** Names the discounts that cover a collection, or name a product. */
export const discountUsages = usages.fill({
  list: async (shop, target) =>
    (await listCodes(shop, target)).map((code) => t('the discount {code}', { code })),
})
