/** Checks in the state machine whether an intent's cart can be bought as the shopper saw it. */

import { sumBy } from 'es-toolkit/math'
import { sumByVariant } from '#crdt/lines.ts'
import type { IntentLine, OrderIntent } from '#crdt/types.ts'
import { boughtCardsMax } from '#node/shop/carts/cart.ts'
import { sumValue } from '#node/shop/carts/pricing.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { canSell, lowQuantityMax, type Shortage } from '#node/shop/stock/stock.ts'
import type { StoreId } from '#node/shop/stock/stores.ts'
import type { LogIndex, OrderId, VariantId } from '#util/ids.ts'
import { orderTotalMax } from '#util/money.ts'
import { findIntentStore } from './intent-stock.ts'
import { checkUnpaidUnits } from './unpaid-limits.ts'

type VariantReference = Pick<IntentLine, 'variant' | 'sku'>
type PriceChange = NonNullable<OrderRecord['changes']>[number]
/** The fields of a refused order that say why it was refused. */
export type Refusal = Required<Pick<OrderRecord, 'reason'>> &
  Pick<
    OrderRecord,
    | 'changes'
    | 'soldTo'
    | 'soldTags'
    | 'shortages'
    | 'discountRefusal'
    | 'newTotal'
    | 'unpaidLimit'
    | 'unshippable'
  >

/** Refuses an order request (intent) if another order has already bought any of its cart entries. */
export function checkAlreadySold(tables: OrderRows, intent: OrderIntent): Refusal | null {
  const sold = new Map<string, OrderId>()
  for (const tag of intent.tags) {
    const order = tables.orders.soldTo(tag)
    if (order !== null) sold.set(tag, order)
  }
  const soldTo = sold.values().next().value
  if (soldTo === undefined) return null
  return { reason: 'already-sold', soldTo, soldTags: Object.fromEntries(sold) }
}

/**
 * Returns the id of a line's variant and its SKU at this point of the log. A deleted variant keeps the line's
 * SKU.
 */
export function toReference(tables: OrderRows, { variant, sku }: VariantReference): VariantReference {
  const info = tables.variants.get(variant)
  return { variant, sku: info === null ? sku : info.sku }
}

/**
 * Refuses an intent with lines that are no longer for sale or whose converted price has changed, or in a
 * currency that the shop does not offer.
 */
export function checkPrices(tables: OrderRows, intent: OrderIntent): Refusal | null {
  const currency = tables.currency.findOffered(intent.currency)
  if (currency === null) return { reason: 'cart-changed' }
  tables.products.preload(intent.lines)
  const changes: PriceChange[] = []
  for (const line of intent.lines) {
    if (changes.some(({ variant }) => variant === line.variant)) continue
    const info = tables.variants.get(line.variant)
    const price = info?.status === 'active' ? tables.pricing.priceVariant(line.variant, { currency }) : null
    if (price !== line.unitPrice)
      changes.push({ ...toReference(tables, line), old: line.unitPrice, new: price })
  }
  if (changes.length === 0) return null
  const gone = changes.some((change) => change.new === null)
  return { reason: gone ? 'not-for-sale' : 'price-changed', changes }
}

/**
 * Returns the variants that have less stock than all their lines together need.
 *
 * A variant also counts if it has sold out at any time since the log index `availabilityIndex`, even if it is
 * back in stock. While it was sold out, a retry of this order may have been refused without a log entry. A
 * shopper who was told "sold out" must not get the order after all. That never happens to a store's line.
 * @param findStore Returns the store from which the order takes a variant. By default, all are in the main
 * stock.
 */
export function findShortages(
  tables: OrderRows,
  lines: readonly Pick<IntentLine, 'variant' | 'sku' | 'quantity'>[],
  availabilityIndex: LogIndex,
  findStore: (variant: VariantId) => StoreId | undefined = () => undefined,
): Shortage[] {
  return sumByVariant(lines).flatMap((line) => {
    const { variant: id, quantity: requested } = line
    const store = findStore(id)
    const level = tables.stock.get(id, store)
    const isFenced = store === undefined && tables.availability.hasChangedSince(id, availabilityIndex)
    if (canSell(level, requested) && !isFenced) return []
    const left = Math.max(0, level?.quantity ?? 0)
    const few = left <= lowQuantityMax ? left : null
    return [
      { ...toReference(tables, line), requested, available: canSell(level, requested) ? requested : few },
    ]
  })
}

/** Refuses an intent that buys too many gift cards, a card without value, or cards together with goods. */
function checkCardLines({ pricing }: OrderRows, { lines }: OrderIntent): Refusal | null {
  const cards = lines.filter(({ variant }) => pricing.isGiftCard(variant))
  if (cards.length === 0) return null
  if (cards.length < lines.length || cards.some(({ unitPrice }) => unitPrice === 0))
    return { reason: 'cart-changed' }
  return sumBy(cards, (card) => card.quantity) > boughtCardsMax ? { reason: 'too-large' } : null
}

/** Refuses an intent whose cart can't be bought as the shopper saw it. */
export function checkCart(tables: OrderRows, intent: OrderIntent): Refusal | null {
  if (intent.verdict !== 'agreed') return { reason: intent.verdict }
  if (intent.lines.length === 0 || intent.tags.length === 0) return { reason: 'empty-cart' }
  const refusal =
    checkAlreadySold(tables, intent) ?? checkPrices(tables, intent) ?? checkCardLines(tables, intent)
  if (refusal !== null) return refusal
  if (sumValue(intent.lines) > orderTotalMax) return { reason: 'too-large' }
  // Check the limit on unpaid units before the stock. Otherwise anybody could measure a large stock by
  // ordering huge quantities, and seeing which of them are refused as out of stock.
  const unpaidLimit = checkUnpaidUnits(tables, intent)
  if (unpaidLimit !== null) return { reason: 'unpaid-limit', unpaidLimit }
  const shortages = findShortages(tables, intent.lines, intent.terms.availabilityIndex, (variant) =>
    findIntentStore(tables, intent, variant),
  )
  return shortages.length === 0 ? null : { reason: 'out-of-stock', shortages }
}
