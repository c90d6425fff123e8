/** Puts an order's items into the cart. */

import { toLineId, withMetadata } from '#crdt/lines.ts'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { deriveIdempotencyKey, quantityChange } from '#http/shop/carts/actions.ts'
import { checkChange } from '#http/shop/carts/fields.ts'
import { chargeMetadata } from '#http/shop/carts/metadata.ts'
import { orderLinesMax, quantityMax, type CartView } from '#node/shop/carts/cart.ts'
import { getCurrent, withCredit, type CurrentItems } from '#node/shop/orders/ledger/current.ts'
import { findLatest } from '#node/shop/orders/ledger/events.ts'
import { listExchanges } from '#node/shop/orders/ledger/exchanges.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { getOrdered } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { mapConcurrently } from '#util/concurrency.ts'
import { rethrowUnless } from '#util/errors.ts'
import type { UserId } from '#util/ids.ts'

const changeConcurrency = 20

/**
 * Returns the lines that "Order again" puts into the cart: what was ordered, with each exchanged item
 * replaced by what the customer got for it. Items that were only refunded or canceled stay in the list. Gifts
 * are left out, because the customer would have to pay for them.
 */
export async function listLinesToReorder(
  shop: AppContext,
  order: OrderRecord,
): Promise<CurrentItems['lines']> {
  let kept: OrderRecord = { ...getOrdered(order), lineMetadata: order.lineMetadata }
  const revision = getRevision(kept)
  const replacements = []
  for (const { order: id, entry, credit, isVoided } of listExchanges(order)) {
    const { order: exchange } = await shop.node.orders.get(id)
    if (isVoided || exchange.status === 'cancelled') continue
    // The order as of its last edit already lacks the items that were exchanged before that edit.
    if (entry >= revision) kept = withCredit(kept, credit)
    replacements.push(...(await listLinesToReorder(shop, exchange)))
  }
  return [...getCurrent(kept).lines.filter(({ isGift }) => !isGift), ...replacements]
}

/**
 * Adds lines to a user's cart, once per `key`, and returns whether all were added. It skips the lines that
 * are no longer for sale, and those with a quantity of 0.
 */
export async function addToCart(
  { shop, context }: AppRequest,
  user: UserId,
  all: CurrentItems['lines'],
  key: string,
): Promise<boolean> {
  const client = { address: shop.clientIps.of(context), user }
  shop.limiter.require('cartChanges', client)
  const lines = all.slice(0, orderLinesMax)
  shop.limiter.charge('cartChanges', client, lines.length)
  const add = async (line: (typeof lines)[number]): Promise<boolean> => {
    const { variant, quantity, metadata } = line
    if (quantity === 0) return true
    const change = { kind: 'add', variant, metadata, quantity: Math.min(quantity, quantityMax) } as const
    if (checkChange(shop, change).length > 0) return false
    try {
      const lineKey = deriveIdempotencyKey(key, String(lines.indexOf(line)))
      const { cart } = await shop.node.carts.change(user, change, lineKey)
      chargeMetadata({ shop, context }, user, cart, change)
      return true
    } catch (error) {
      rethrowUnless(error, 'not-for-sale', 'not-found')
      return false
    }
  }
  return !(await mapConcurrently(lines, changeConcurrency, add)).includes(false)
}

/**
 * Lowers each line that has more units than the cart's page accepts, once per `key`. Returns the cart, and
 * whether it had such a line.
 */
export async function limitQuantities(
  { node }: AppContext,
  user: UserId,
  key: string,
): Promise<{ cart: CartView; isLimited: boolean }> {
  let cart = await node.carts.view(user)
  const excessive = cart.items.filter(({ quantity }) => quantity > quantityMax)
  for (const item of excessive) {
    const change = quantityChange(withMetadata({ variant: item.variant }, item.metadata), quantityMax)
    cart = (await node.carts.change(user, change, deriveIdempotencyKey(key, `limit ${toLineId(item)}`))).cart
  }
  return { cart, isLimited: excessive.length > 0 }
}

/**
 * Puts a canceled order's items back into the cart, and returns whether all are there. It adds only what the
 * cart lacks, because a shopper often fills the cart again before noticing the unpaid order.
 */
export async function restoreCart(request: AppRequest, user: UserId, order: OrderRecord): Promise<boolean> {
  const { shop } = request
  const { items } = await shop.node.carts.view(user)
  const inCart = new Map(items.map((item) => [toLineId(item), item.quantity]))
  const lacking = (await listLinesToReorder(shop, order)).map((line) => ({
    ...line,
    quantity: Math.max(0, Math.min(line.quantity, quantityMax) - (inCart.get(toLineId(line)) ?? 0)),
  }))
  // Derive the key from the cancellation, so that a double click adds nothing twice.
  return await addToCart(request, user, lacking, `${order.id} ${findLatest(order, 'cancelled')?.index}`)
}
