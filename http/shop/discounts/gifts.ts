/** The texts by which staff name the variant that a promotion gives away. */

import type { AppContext } from '#http/core/context.ts'
import { queryTextLengthMax } from '#http/core/limits.ts'
import type { Choice } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { fullTitle, type Product } from '#node/shop/catalog/product.ts'
import type { Handle, Sku, VariantId } from '#util/ids.ts'
import { truncate } from '#util/unicode.ts'

/** Longest text in the field for a gift, in characters. A product's title, a variant's and a handle fit. */
export const giftLengthMax = 1_000
const suggestionsMax = 20

type Titled = { readonly id: VariantId; readonly title: string }

const toQuery = (text: string): string => truncate(text, queryTextLengthMax)

function listVariants({ title, variants }: Product): Titled[] {
  return variants.map(({ id, title: variantTitle }) => ({ id, title: fullTitle({ title, variantTitle }) }))
}

function searchVariants({ node }: AppContext, text: string): Titled[] {
  const { items } = node.search.products({ q: toQuery(text), sort: 'relevance', limit: suggestionsMax })
  return items.flatMap((json) => listVariants(JSON.parse(json) as Product))
}

/**
 * Returns the one variant that a text names, or null. The text is a SKU or a whole title in any case, or a
 * title followed by its product's handle, as in "Mug (blue-mug)".
 */
export function findGift(shop: AppContext, text: string): VariantId | null {
  const { catalog } = shop.node
  const pick = (variants: readonly Titled[], title: string): Titled[] =>
    variants.filter((one) => one.title.toLowerCase() === title.toLowerCase())
  const [, title = '', handle] = /^(.+) \(([^()]+)\)$/s.exec(text) ?? []
  const product = handle ? catalog.product(handle as Handle) : null
  const only = (found: readonly { id: VariantId }[]) => (found.length === 1 ? found[0]!.id : null)
  return (
    only(catalog.variantsBySku(text as Sku, 2)) ??
    (product && only(pick(listVariants(product), title))) ??
    only(pick(searchVariants(shop, text), text)) ??
    only(catalog.variantsBySkuInAnyCase(text as Sku, 2))
  )
}

/**
 * Returns the first of those texts by which `findGift` finds a variant. A deleted variant is marked as such.
 */
export function nameGift(shop: AppContext, id: VariantId): string {
  const variant = shop.node.catalog.variant(id)
  const { title } = shop.node.catalog.variantLabel(id)
  if (variant === null) return t('{name} (deleted)', { name: title })
  return (
    [variant.sku, title].find((text) => text && findGift(shop, text) === id) ?? `${title} (${variant.handle})`
  )
}

/** Returns the variants of the products that match a search text, as the choices of the field for a gift. */
export async function suggestGifts(shop: AppContext, q: string): Promise<Choice[]> {
  await shop.node.search.preparingLists(toQuery(q))
  return searchVariants(shop, q)
    .slice(0, suggestionsMax)
    .map(({ id, title }) => [nameGift(shop, id), title])
}
