/** Lists earlier costs for the admin's pages and the API. */

import type { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { invalidField } from '#util/field-errors.ts'
import type { Handle } from '#util/ids.ts'
import { reportsModule } from './node/module.ts'
import type { earlierCostsQuery } from './schemas.ts'

/**
 * Returns a page of earlier costs, newest first, each with the name of its variant.
 * @throws `invalid-request` for an unknown product, or `no-primary`
 */
export async function listEarlierCosts(
  { node }: AppContext,
  { handle, cursor, limit }: z.output<typeof earlierCostsQuery>,
) {
  const product = handle === undefined ? undefined : node.catalog.product(handle as Handle)
  if (product === null) throw invalidField('handle', 'there is no such product')
  const { items, hasMore } = await node.servicesOf(reportsModule).listEarlierCosts({
    variants: product && product.variants.map((variant) => variant.id),
    beforeId: cursor === undefined ? undefined : Number(cursor),
    limit,
  })
  return {
    items: items.map((item) => ({ ...item, ...node.catalog.variantLabel(item.variant) })),
    next: hasMore ? String(items.at(-1)!.id) : null,
  }
}
