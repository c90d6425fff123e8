import { createHash } from 'node:crypto'
import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { quantityMax, type CartChange, type CartChangeResult } from '../../../node/shop/carts/cart.ts'
import { SoukError, isSoukError } from '../../../node/util/errors.ts'
import { parseSku, type Sku, type UserId } from '../../../node/util/ids.ts'
import { idempotencyKey } from '../../common/input.ts'
import { keyHeader, skuField } from '../../common/request-schemas.ts'
import { cartResponse } from '../../common/response-schemas.ts'
import { serializeCart, serializeCartErrorChanges } from '../../common/serializers.ts'
import type { AppContext } from '../../context.ts'
import { shopper, type JsonResult } from '../endpoint.ts'

const addItemBody = z
  .strictObject({ sku: skuField, quantity: z.int().min(1).max(quantityMax) })
  .openapi('AddItem')

const setItemBody = z.strictObject({ quantity: z.int().min(0).max(quantityMax) }).openapi('SetItem')

/** Returns the change that sets a SKU's quantity. Zero removes the SKU. */
export function quantityChange(sku: Sku, quantity: number): CartChange {
  return quantity === 0 ? { kind: 'remove', sku } : { kind: 'set', sku, quantity }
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
    if (!isSoukError(error) || error.code !== 'not-for-sale' || !('sku' in change)) throw error
    const changes = serializeCartErrorChanges(error.data['changes'], change.sku, shop.node.catalog.currency())
    throw new SoukError(error.code, error.message, { ...error.data, changes }, { cause: error })
  }
}

type CartRequest = { readonly shop: AppContext; readonly context: Context; readonly user: UserId }

async function respondToChange(
  { shop, context, user }: CartRequest,
  change: CartChange,
): Promise<JsonResult> {
  const { cart, acks, wanted } = await changeCart(shop, user, change, idempotencyKey(context))
  const value = serializeCart(cart, shop.node.catalog.currency())
  return { value, status: 200, headers: { 'Souk-Cart-Acks': `${acks}/${wanted}` } }
}

const changeEndpoint = {
  headers: keyHeader,
  responses: { 200: cartResponse },
  problems: ['no-home', 'outcome-unknown', 'key-reused', 'overloaded', 'disk-full'],
} as const
const addEndpoint = {
  ...changeEndpoint,
  problems: [...changeEndpoint.problems, 'not-found', 'not-for-sale'],
} as const

/** The JSON API of the shopping cart. */
export const cartRoutes = [
  shopper.get('/api/cart', {
    summary: 'Get the shopping cart',
    responses: { 200: cartResponse },
    problems: ['no-home'],
    handler: async ({ shop, user }) => {
      const value = serializeCart(await shop.node.carts.view(user), shop.node.catalog.currency())
      return { value, status: 200, headers: {} }
    },
  }),
  shopper.post('/api/cart/items', {
    ...addEndpoint,
    summary: 'Add an item to the cart',
    body: addItemBody,
    handler: (request) => respondToChange(request, { kind: 'add', ...request.body }),
  }),
  shopper.put('/api/cart/items/{sku}', {
    ...addEndpoint,
    summary: 'Set the quantity of an item; 0 removes it',
    body: setItemBody,
    handler: (request) => {
      const sku = parseSku(request.context.req.param('sku'))
      return respondToChange(request, quantityChange(sku, request.body.quantity))
    },
  }),
  shopper.delete('/api/cart/items/{sku}', {
    ...changeEndpoint,
    summary: 'Remove an item. Idempotent',
    handler: (request) =>
      respondToChange(request, { kind: 'remove', sku: parseSku(request.context.req.param('sku')) }),
  }),
  shopper.delete('/api/cart', {
    ...changeEndpoint,
    summary: 'Empty the cart',
    handler: (request) => respondToChange(request, { kind: 'clear' }),
  }),
]
