import { hash } from 'node:crypto'
import type { LineKey } from '#crdt/lines.ts'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { getCurrency } from '#http/core/currencies.ts'
import type { AuthenticatedUser } from '#node/shop/accounts/account.ts'
import type { CartChange, CartView } from '#node/shop/carts/cart.ts'
import { convertCart } from '#node/shop/carts/pricing.ts'
import { SoukError } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import type { Sku, UserId, VariantId } from '#util/ids.ts'

/** Names a variant by its id or its SKU. */
export type VariantSelector = { readonly variant: VariantId } | { readonly sku: Sku }

type SelectorFields = { variant?: VariantId | undefined; sku?: Sku | undefined }

/**
 * Returns the selector for a request's fields. `variant` takes precedence.
 * @throws `invalid-request` if it has neither
 */
export function toSelector({ variant, sku }: SelectorFields): VariantSelector {
  if (variant !== undefined) return { variant }
  if (sku !== undefined) return { sku }
  throw invalidField('variant', 'missing; send `variant` or `sku`')
}

/** Returns the change that sets an item's quantity. Zero removes the item. */
export function quantityChange(selector: LineKey | { item: string }, quantity: number): CartChange {
  return quantity === 0 ? { kind: 'remove', ...selector } : { kind: 'set', ...selector, quantity }
}

/** Converts a cart to the currency of the context, unless it is in that currency already. */
export function toShownCart(shop: AppContext, cart: CartView): CartView {
  shop.node.catalog.lines.preload(cart.items)
  return convertCart(cart, getCurrency(shop), shop.node.quotes.isGiftCard)
}

/** Returns a user's cart, in the currency of the context. */
export async function readCart(shop: AppContext, user: UserId): Promise<CartView> {
  return toShownCart(shop, await shop.node.carts.view(user))
}

/** Like `readCart`, with only the items that the next order takes. Gift cards come before other items. */
export async function readNextOrder(shop: AppContext, user: UserId): Promise<CartView> {
  return shop.node.quotes.selectNextOrder(await readCart(shop, user))
}

/**
 * Checks that a cart does not merely look empty, as it can while its home server is catching up.
 * @throws `no-home`
 */
export function requireKnown({ items, complete }: CartView): void {
  if (items.length === 0 && !complete)
    throw new SoukError('no-home', 'the cart is not known at this node yet')
}

/** Changes a user's cart, once per `key`, and returns it in the currency of the context. */
export async function changeCart(shop: AppContext, user: UserId, change: CartChange, key?: string) {
  return toShownCart(shop, (await shop.node.carts.change(user, change, key)).cart)
}

/** Derives a stable idempotency key for one of several changes that share a form's key. */
export function deriveIdempotencyKey(key: string, part: string): string {
  return hash('sha256', `${key} ${part}`)
}

/**
 * Creates a guest.
 * @throws `no-home`, `too-many-requests`
 */
export async function createGuest({ shop, context }: AppRequest): Promise<AuthenticatedUser> {
  shop.attempts.count('guestsPerHour', shop.clientIps.of(context))
  return await shop.node.users.createGuest()
}
