/** The filter of the admin's product list, with which bulk changes and exports choose their products. */

import { setImmediate } from 'node:timers/promises'
import type { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { importProductsMax } from '#http/core/csv/limits.ts'
import { listLimitMax } from '#http/core/limits.ts'
import { SoukError } from '#util/errors.ts'
import type { Handle } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import { parseProducts, toProductQuery } from './actions.ts'
import { adminProductsQuery } from './schemas.ts'

/**
 * The filter as query parameters. It depends only on the catalog and not on the stock, so a product begins to
 * match only if it gets a new catalog version.
 */
export const productFilterQuery = adminProductsQuery.pick({
  q: true,
  category: true,
  tag: true,
  vendor: true,
  minPrice: true,
  maxPrice: true,
  status: true,
  untaxed: true,
})
/** A filter of the admin's product list. */
export type ProductFilter = z.output<typeof productFilterQuery>

/**
 * Returns the handles of all products that match a filter, in the order of their titles.
 * @throws `too-large`
 */
export async function listMatchingHandles({ node }: AppContext, filter: ProductFilter): Promise<Handle[]> {
  const handles = new Set<Handle>()
  let cursor: string | undefined
  do {
    await node.search.preparingLists(filter.q)
    const query = toProductQuery({ ...filter, sort: 'title', limit: listLimitMax, cursor }, filter.status)
    const page = node.search.products(query)
    for (const { handle } of parseProducts(page)) handles.add(handle)
    if (handles.size > importProductsMax)
      throw new SoukError(
        'too-large',
        withValues('a filter may match at most {count} products', { count: importProductsMax }),
      )
    cursor = page.next ?? undefined
    await setImmediate()
  } while (cursor !== undefined)
  return [...handles]
}
