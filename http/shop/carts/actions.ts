import { createHash } from 'node:crypto'
import type { CartChange, CartChangeResult } from '../../../node/shop/carts/cart.ts'
import { orderRecordSchema } from '../../../node/shop/orders/order.ts'
import { SoukError, isSoukError } from '../../../node/util/errors.ts'
import { invalidField } from '../../../node/util/field-errors.ts'
import type { Sku, UserId, VariantId } from '../../../node/util/ids.ts'
import type { AppContext } from '../../core/context.ts'
import { serializePriceChanges } from './serializers.ts'

/** Names a variant by its id or its SKU. */
export type VariantSelector = { readonly variant: VariantId } | { readonly sku: Sku }

type SelectorFields = { variant?: VariantId | undefined; sku?: Sku | undefined }

/** Returns the selector for a request's fields. `variant` takes precedence. @throws `invalid-request` if it has neither */
export function toSelector({ variant, sku }: SelectorFields): VariantSelector {
  if (variant !== undefined) return { variant }
  if (sku !== undefined) return { sku }
  throw invalidField('variant', 'missing; send `variant` or `sku`')
}

/** Returns the change that sets an item's quantity. Zero removes the item. */
export function quantityChange(
  selector: { variant: VariantId } | { item: string },
  quantity: number,
): CartChange {
  return quantity === 0 ? { kind: 'remove', ...selector } : { kind: 'set', ...selector, quantity }
}

/** Derives a stable idempotency key for one of several changes that share a form's key. */
export function deriveIdempotencyKey(key: string, part: string): string {
  return createHash('sha256').update(`${key} ${part}`).digest('hex')
}

/**
 * Applies a change to the user's cart. `key` is the idempotency key.
 * @throws `not-for-sale`, with the old and new price in `changes`
 */
export async function changeCart(
  shop: AppContext,
  user: UserId,
  change: CartChange,
  key: string | undefined,
): Promise<CartChangeResult> {
  try {
    return await shop.node.carts.change(user, change, key)
  } catch (error) {
    if (!isSoukError(error) || error.code !== 'not-for-sale') throw error
    const changes = serializePriceChanges(
      shop,
      orderRecordSchema.shape.changes.safeParse(error.data['changes']).data,
    )
    throw new SoukError(error.code, error.message, { ...error.data, changes }, { cause: error })
  }
}
