import type { Handle, OrderId, Sku, UserId } from '../../util/ids.ts'
import type { NodeAddress } from '../../core/cluster/member.ts'
import { userEvent } from '../../core/cluster/user-events.ts'

/** Largest quantity of one cart change. */
export const quantityMax = 999
/** Most lines in one order. */
export const orderLinesMax = 500
/** Longest hash of a displayed cart: 64 hex digits, a dot, and up to five bytes per price in base64. */
export const shownCartLengthMax = 64 + 1 + Math.ceil((orderLinesMax * 5 * 4) / 3)

/** A cart line with its product data and current price. */
export type CartItemView = {
  sku: Sku
  handle: Handle
  title: string
  image: string | null
  quantity: number
  /** Current price in this node's catalog, in minor units. Zero if the SKU no longer exists. */
  unitPrice: number
  lineTotal: number
  forSale: boolean
  /** The unit price that the shopper agreed to in a refused order, if it has changed since. */
  previousPrice?: number
}

/** A priced shopping cart, as the API returns it. */
export type CartView = {
  user: UserId
  items: CartItemView[]
  total: number
  currency: string
  hash: string
  /** False if acknowledged changes may be missing, because a takeover has not reached its read quorum. */
  complete: boolean
  ordering: { order: OrderId; items: { sku: Sku; quantity: number }[] }[]
  /** Items that a merge from another replica added and that the shopper has not seen yet. */
  merged: { sku: Sku; quantity: number }[]
  /** The home server that served the cart; `epoch` is that of its assignment. */
  home: NodeAddress
  epoch: number
  catalogVersion: number
}

/** The result of a cart change. `acks` counts durable replicas, including this one; `wanted` is `--cart-acks`. */
export type CartChangeResult = { cart: CartView; acks: number; wanted: number }

/** A shopper's change to a cart. `set` with quantity 0 removes the line. */
export type CartChange =
  | { kind: 'add'; sku: Sku; quantity: number }
  | { kind: 'set'; sku: Sku; quantity: number }
  | { kind: 'remove'; sku: Sku }
  | { kind: 'clear' }

/** Emitted when a subscribed cart changes. */
export const cartEvent = userEvent<CartView>('cart')
