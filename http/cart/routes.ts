/** The cart of a shopper. */
import { createHash } from 'node:crypto'
import type { Context } from 'hono'
import { Fault, isFault } from '../../node/kit/faults.ts'
import type { Sku, UserId } from '../../node/kit/ids.ts'
import { parseSku } from '../../node/kit/ids.ts'
import type { CartChange, CartChangeResult } from '../../node/carts/cart.ts'
import type { Endpoint } from '../endpoint.ts'
import { shopper } from '../endpoint.ts'
import { cartDocument } from '../kit/documents.ts'
import { idempotencyKey } from '../kit/input.ts'
import { addItemBody, keyHeader, setItemBody } from '../kit/schemas.ts'
import type { Shop } from '../shop.ts'
import { cartDocumentOf, changesOfRefusal } from '../kit/views.ts'

/** Zero takes the SKU out of the cart. */
export function quantityChange(sku: Sku, quantity: number): CartChange {
  return quantity === 0 ? { kind: 'remove', sku } : { kind: 'set', sku, quantity }
}

/** A form that makes several changes has one key for each, which is the same when the form is sent again. */
export function keyOfPart(key: string, part: string): string {
  return createHash('sha256').update(`${key} ${part}`).digest('hex')
}

/** The fault `not-for-sale` tells the old and the new price in its `changes`. */
export async function changeCart(
  shop: Shop,
  user: UserId,
  change: CartChange,
  key: string | undefined,
): Promise<CartChangeResult> {
  try {
    return await shop.replica.carts.change(user, change, key)
  } catch (error) {
    if (!isFault(error) || error.code !== 'not-for-sale' || !('sku' in change)) throw error
    const changes = changesOfRefusal(error.data['changes'], change.sku, shop.replica.catalog.currency())
    throw new Fault(error.code, error.message, { ...error.data, changes }, { cause: error })
  }
}

type Asked = { readonly shop: Shop; readonly context: Context; readonly user: UserId }

async function changed({ shop, context, user }: Asked, change: CartChange): Promise<Response> {
  const { cart, acks, wanted } = await changeCart(shop, user, change, idempotencyKey(context))
  return shop.answers.json(cartDocumentOf(cart, shop.replica.catalog.currency()), 200, {
    'Souk-Cart-Acks': `${acks}/${wanted}`,
  })
}

const changing = {
  headers: keyHeader,
  answers: { 200: cartDocument },
  problems: ['no-home', 'outcome-unknown', 'key-reused', 'overloaded', 'disk-full'],
} as const
const buying = { ...changing, problems: [...changing.problems, 'not-found', 'not-for-sale'] } as const

export const cartRoutes: readonly Endpoint[] = [
  shopper.get('/api/cart', {
    summary: 'The cart',
    answers: { 200: cartDocument },
    problems: ['no-home'],
    handler: async ({ shop, user }) =>
      shop.answers.json(cartDocumentOf(await shop.replica.carts.view(user), shop.replica.catalog.currency())),
  }),
  shopper.post('/api/cart/items', {
    ...buying,
    summary: 'Adds to the cart',
    body: addItemBody,
    handler: (request) => changed(request, { kind: 'add', ...request.body }),
  }),
  shopper.put('/api/cart/items/{sku}', {
    ...buying,
    summary: 'Sets the quantity of one SKU; 0 removes it',
    body: setItemBody,
    handler: (request) => {
      const sku = parseSku(request.context.req.param('sku'))
      return changed(request, quantityChange(sku, request.body.quantity))
    },
  }),
  shopper.delete('/api/cart/items/{sku}', {
    ...changing,
    summary: 'Removes a SKU, also when it is not there',
    handler: (request) =>
      changed(request, { kind: 'remove', sku: parseSku(request.context.req.param('sku')) }),
  }),
  shopper.delete('/api/cart', {
    ...changing,
    summary: 'Empties the cart',
    handler: (request) => changed(request, { kind: 'clear' }),
  }),
]
