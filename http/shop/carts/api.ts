import { createHash } from 'node:crypto'
import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { quantityMax, type CartChange, type CartChangeResult } from '../../../node/shop/carts/cart.ts'
import { orderRecordSchema } from '../../../node/shop/orders/order.ts'
import { SoukError, isSoukError } from '../../../node/util/errors.ts'
import { parseSku, type Sku, type UserId, type VariantId } from '../../../node/util/ids.ts'
import type { AppContext } from '../../core/context.ts'
import { shopper, type JsonResult } from '../../core/routes/endpoint.ts'
import { idempotencyKey, invalidField } from '../../core/routes/input.ts'
import { keyHeader, skuField, variantField } from '../../core/routes/request-schemas.ts'
import { cartResponse } from '../../core/routes/response-schemas.ts'
import { serializeCart, serializePriceChanges } from '../../core/routes/serializers.ts'

const addItemBody = z
  .strictObject({
    variant: variantField.optional(),
    sku: skuField.optional().describe('Instead of `variant`, if only one variant for sale has this SKU'),
    quantity: z.int().min(1).max(quantityMax),
  })
  .openapi('AddItem')

const setItemBody = z.strictObject({ quantity: z.int().min(0).max(quantityMax) }).openapi('SetItem')

/** Names a variant by its id or its SKU. */
export type VariantSelector = { readonly variant: VariantId } | { readonly sku: Sku }

/** Returns the selector for a request's fields. `variant` takes precedence. @throws `invalid-request` if it has neither */
export function toSelector({
  variant,
  sku,
}: {
  variant?: VariantId | undefined
  sku?: Sku | undefined
}): VariantSelector {
  if (variant !== undefined) return { variant }
  if (sku !== undefined) return { sku }
  throw invalidField('variant', 'missing; send `variant` or `sku`')
}

/** Returns the item in the path, which is a variant's id or its SKU. */
function pathSelector(context: Context): { item: string } {
  return { item: parseSku(context.req.param('variant')) }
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

type CartRequest = { readonly shop: AppContext; readonly context: Context; readonly user: UserId }

async function respondToChange(
  { shop, context, user }: CartRequest,
  change: CartChange,
): Promise<JsonResult> {
  const { cart, acks, wanted } = await changeCart(shop, user, change, idempotencyKey(context))
  const value = serializeCart(shop, cart)
  return { value, status: 200, headers: { 'Souk-Cart-Acks': `${acks}/${wanted}` } }
}

const changeEndpoint = {
  headers: keyHeader,
  responses: { 200: cartResponse },
  problems: ['no-home', 'outcome-unknown', 'key-reused', 'conflict', 'overloaded', 'disk-full'],
} as const
const addEndpoint = {
  ...changeEndpoint,
  problems: [...changeEndpoint.problems, 'not-found', 'not-for-sale'],
} as const

/** The JSON API of the shopping cart. */
export const cartRoutes = [
  shopper.get('/api/cart', {
    summary: 'Get the shopping cart, with its estimated total',
    responses: { 200: cartResponse },
    problems: ['no-home'],
    handler: async ({ shop, user }) => {
      const value = serializeCart(shop, await shop.node.carts.view(user))
      return { value, status: 200, headers: {} }
    },
  }),
  shopper.post('/api/cart/items', {
    ...addEndpoint,
    summary: 'Add an item to the cart',
    body: addItemBody,
    handler: (request) =>
      respondToChange(request, { kind: 'add', ...toSelector(request.body), quantity: request.body.quantity }),
  }),
  shopper.put('/api/cart/items/{variant}', {
    ...addEndpoint,
    summary: 'Set the quantity of an item, named by its variant’s id or SKU; 0 removes it',
    body: setItemBody,
    handler: (request) =>
      respondToChange(request, quantityChange(pathSelector(request.context), request.body.quantity)),
  }),
  shopper.delete('/api/cart/items/{variant}', {
    ...changeEndpoint,
    summary: 'Remove an item, named by its variant’s id or SKU. Idempotent',
    handler: (request) => respondToChange(request, { kind: 'remove', ...pathSelector(request.context) }),
  }),
  shopper.delete('/api/cart', {
    ...changeEndpoint,
    summary: 'Empty the cart',
    handler: (request) => respondToChange(request, { kind: 'clear' }),
  }),
]
