import type { Context } from 'hono'
import type { AppContext } from '#http/core/context.ts'
import { pathParameter } from '#http/core/routes/input.ts'
import { discountCodeLengthMax, normalizeCode, type Discount } from '#node/shop/discounts/discount.ts'
import { requireFound } from '#util/errors.ts'

/** Returns the discount code in the path. */
export function pathCode(context: Context): string {
  return normalizeCode(pathParameter(context, 'code').slice(0, 4 * discountCodeLengthMax))
}

/**
 * Returns the discount that the path names.
 * @throws `not-found`
 */
export async function requireDiscount({ node }: AppContext, context: Context): Promise<Discount> {
  return requireFound(await node.discounts.get(pathCode(context)), 'there is no such discount code')
}
