import type { Context } from 'hono'
import type { AppContext } from '#http/core/context.ts'
import { pathParameter } from '#http/core/routes/input.ts'
import { discountCodeLengthMax, normalizeCode, type Discount } from '#node/shop/discounts/discount.ts'
import { SoukError } from '#util/errors.ts'

/** Returns the discount code in the path. */
export function pathCode(context: Context): string {
  return normalizeCode(pathParameter(context, 'code').slice(0, 4 * discountCodeLengthMax))
}

/**
 * Returns the discount that the path names.
 * @throws `not-found`
 */
export async function requireDiscount({ node }: AppContext, context: Context): Promise<Discount> {
  const discount = await node.discounts.get(pathCode(context))
  if (discount === null) throw new SoukError('not-found', 'there is no such discount code')
  return discount
}
