import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { withMetadata } from '#crdt/lines.ts'
import { getCurrency } from '#http/core/currencies.ts'
import { shopper, JsonResult, type ShopperRequest } from '#http/core/routes/endpoint.ts'
import { idempotencyKey } from '#http/core/routes/input.ts'
import { encode } from '#http/core/routes/money.ts'
import { keyHeader, requestObject } from '#http/core/routes/request-schemas.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { skuField, variantField } from '#http/shop/catalog/schemas.ts'
import { quantityMax, type CartChange } from '#node/shop/carts/cart.ts'
import { priceVariant } from '#node/shop/currency/prices.ts'
import { orderRecordSchema } from '#node/shop/orders/order.ts'
import { SoukError, rethrowUnless } from '#util/errors.ts'
import { parseSku } from '#util/ids.ts'
import { toSelector, quantityChange } from './actions.ts'
import { checkChange, requireFields } from './fields.ts'
import { chargeMetadata, newMetadataField } from './metadata.ts'
import { cartResponse, priceChangesResponse } from './schemas.ts'
import { serializeCart } from './serializers.ts'

const addItemBody = requestObject('AddItem', {
  variant: variantField.optional(),
  sku: skuField.optional().describe('Instead of `variant`, if only one variant for sale has this SKU'),
  quantity: z.int().min(1).max(quantityMax),
  metadata: newMetadataField.describe('Such as an engraving. Other metadata makes another item'),
})

const setItemBody = requestObject('SetItem', { quantity: z.int().min(0).max(quantityMax) })

/**
 * Returns the selector for the cart item in the URL path. The path parameter may be the item's id, its
 * variant's id, or its SKU.
 */
function pathSelector(context: Context): { item: string } {
  return { item: parseSku(context.req.param('variant')) }
}

/**
 * Applies a change to the cart.
 * @throws `not-for-sale`, with the old and new price in `changes`
 */
async function respondToChange({ shop, context, user }: ShopperRequest, change: CartChange) {
  requireFields(checkChange(shop, change))
  try {
    const { cart, acks, wanted } = await shop.node.carts.change(user, change, idempotencyKey(context))
    chargeMetadata({ shop, context }, user, cart, change)
    return new JsonResult(await serializeCart(shop, cart), { 'Souk-Cart-Acks': `${acks}/${wanted}` })
  } catch (error) {
    rethrowUnless(error, 'not-for-sale')
    const { data = [] } = orderRecordSchema.shape.changes.safeParse(error.data['changes'])
    const currency = getCurrency(shop)
    const converted = data.map((one) => ({
      ...one,
      old: priceVariant(
        { price: one.old, isGiftCard: shop.node.quotes.isGiftCard(one.variant) },
        { currency },
      ),
    }))
    const changes = encode(priceChangesResponse, converted, currency)
    throw new SoukError(error.code, error.source.message, { ...error.source.data, changes }, { cause: error })
  }
}

const changeEndpoint = {
  cost: costs.cartChange,
  isTranslated: true,
  headers: keyHeader,
  response: cartResponse,
  problems: ['no-home', 'outcome-unknown', 'key-reused', 'conflict', 'overloaded', 'disk-full'],
} as const
const addEndpoint = {
  ...changeEndpoint,
  problems: [...changeEndpoint.problems, 'not-found', 'not-for-sale', 'too-large'],
} as const

/** The JSON API of the shopping cart. */
export const cartRoutes = [
  shopper.get('/api/cart', {
    summary: 'Get the shopping cart, with its estimated total',
    cost: costs.remote,
    isTranslated: true,
    response: cartResponse,
    problems: ['no-home'],
    handler: async ({ shop, user }) => await serializeCart(shop, await shop.node.carts.view(user)),
  }),
  shopper.post('/api/cart/items', {
    ...addEndpoint,
    summary: 'Add an item to the cart',
    body: addItemBody,
    handler: (request) => {
      const { body } = request
      const change = { kind: 'add', ...toSelector(body), quantity: body.quantity } as const
      return respondToChange(request, withMetadata(change, body.metadata))
    },
  }),
  shopper.put('/api/cart/items/{variant}', {
    ...addEndpoint,
    summary: 'Set the quantity of an item, named by its `id`, or its variant’s id or SKU; 0 removes it',
    body: setItemBody,
    handler: (request) =>
      respondToChange(request, quantityChange(pathSelector(request.context), request.body.quantity)),
  }),
  shopper.delete('/api/cart/items/{variant}', {
    ...changeEndpoint,
    summary: 'Remove an item, named by its `id`, or its variant’s id or SKU. Idempotent',
    handler: (request) => respondToChange(request, { kind: 'remove', ...pathSelector(request.context) }),
  }),
  shopper.delete('/api/cart', {
    ...changeEndpoint,
    summary: 'Empty the cart',
    handler: (request) => respondToChange(request, { kind: 'clear' }),
  }),
]
