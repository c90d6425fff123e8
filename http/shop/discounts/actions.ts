import { hash } from 'node:crypto'
import type { Context } from 'hono'
import type { AppContext } from '#http/core/context.ts'
import { pathParameter } from '#http/core/routes/input.ts'
import { slugify } from '#http/core/ui/format.ts'
import {
  type DiscountFields,
  discountCodeLengthMax,
  normalizeCode,
  type Discount,
} from '#node/shop/discounts/discount.ts'
import { hasErrorCode, requireFound } from '#util/errors.ts'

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

/**
 * Creates a promotion under a code that is made of its title, such as `3FOR2SOCKS-7F3A9C`. The same form, which
 * has the idempotency `key`, gets the same code, so sending it twice creates one promotion.
 * @throws what `discounts.put` throws
 */
export async function createPromotion(
  { node }: AppContext,
  fields: Omit<DiscountFields, 'code'>,
  key: string,
): Promise<void> {
  const words = slugify(fields.title ?? '', 'en').replaceAll(/[^a-z\d]/g, '')
  const suffix = hash('sha256', JSON.stringify([key, fields])).slice(0, 6)
  const code = `${words.slice(0, 24) || 'promotion'}-${suffix}`.toUpperCase()
  try {
    await node.discounts.put({ ...fields, code }, 0)
  } catch (error) {
    if (!hasErrorCode(error, 'conflict') || (await node.discounts.get(code)) === null) throw error
  }
}

/**
 * Switches the discount in the path on or off, and leaves its other fields as they are now.
 * @throws `not-found`, and what `discounts.put` throws
 */
export async function switchDiscount(shop: AppContext, context: Context, isEnabled: boolean): Promise<void> {
  const { id: _id, uses: _uses, revision, ...fields } = await requireDiscount(shop, context)
  if (fields.isEnabled !== isEnabled) await shop.node.discounts.put({ ...fields, isEnabled }, revision)
}
