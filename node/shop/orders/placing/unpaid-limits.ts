/**
 * Limits the stock and the discount codes that one client can tie up in unpaid, unshipped orders. A client is
 * an IPv4 address or an IPv6 network. This protects against denial of inventory (OWASP OAT-021).
 */

import { sumBy } from 'es-toolkit/math'
import { sumByVariant } from '#crdt/lines.ts'
import type { OrderIntent } from '#crdt/types.ts'
import type { Discount } from '#node/shop/discounts/discount.ts'
import type { UnpaidLimit } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { canSell } from '#node/shop/stock/stock.ts'
import type { StoreId } from '#node/shop/stock/stores.ts'
import { parseStockKey, toStockKey } from '#node/shop/stock/units.ts'
import type { VariantId } from '#util/ids.ts'
import { findIntentStore } from './intent-stock.ts'
import type { UnpaidItem } from './unpaid-table.ts'

/** Names a variant in a stock. In the main stock, that is its id, which never begins with a space. */
function toItem(variant: VariantId, store: StoreId | undefined): string {
  return store === undefined ? variant : ` ${toStockKey(variant, store)}`
}

function parseItem(item: string): { variant: VariantId; store?: StoreId | undefined } {
  return item.startsWith(' ') ? parseStockKey(item.slice(1)) : { variant: item as VariantId }
}

/**
 * Returns the limited resources that an order takes: the units of variants that can sell out, and one use of
 * a discount code with limited uses.
 */
export function listUnpaidItems(tables: OrderRows, intent: OrderIntent, discount?: Discount): UnpaidItem[] {
  const units = sumByVariant(intent.lines).flatMap(({ variant, quantity }): UnpaidItem[] => {
    const store = findIntentStore(tables, intent, variant)
    if (canSell(tables.stock.get(variant, store), Infinity)) return []
    return [{ kind: 'variant', item: toItem(variant, store), count: quantity }]
  })
  if (discount === undefined || discount.usesMax === null) return units
  return [...units, { kind: 'discount', item: String(discount.id), count: 1 }]
}

/**
 * Returns the limit on a client's unpaid units if this order would exceed it, or null. The result does not
 * depend on the quantities in stock, so it reveals nothing about them.
 */
export function checkUnpaidUnits(tables: OrderRows, intent: OrderIntent): UnpaidLimit | null {
  const { client } = intent.terms
  if (client === undefined) return null
  const wanted = sumBy(listUnpaidItems(tables, intent), ({ count }) => count)
  if (wanted === 0) return null
  const { unpaidUnitsMax: max } = tables.pricing.checkoutSettings
  const taken = tables.unpaid.countUnits(client)
  return taken + wanted > max ? { limit: 'units', max } : null
}

/**
 * Returns the limit on scarce variants or on uses of a code if this order would exceed it, or null. The
 * caller has checked that the order is in stock.
 */
export function checkUnpaidShares(
  tables: OrderRows,
  intent: OrderIntent,
  discount: Discount | undefined,
): UnpaidLimit | null {
  const { client } = intent.terms
  if (client === undefined) return null
  const { unpaidScarceVariantsMax, unpaidCodeUsesMax } = tables.pricing.checkoutSettings
  const items = listUnpaidItems(tables, intent, discount)
  const code = items.find((item) => item.kind === 'discount')
  if (code !== undefined && tables.unpaid.getTotal(client, 'discount', code.item) >= unpaidCodeUsesMax)
    return { limit: 'code-uses', max: unpaidCodeUsesMax }
  const wanted = new Map(items.filter((one) => one !== code).map(({ item, count }) => [item, count]))
  // A variant is scarce if, after this order, the client would hold more of it than remains in stock. For
  // example, ordering 3 of 5 units leaves 2, so that variant is scarce.
  const isScarce = (item: string): boolean => {
    const { variant, store } = parseItem(item)
    const held = tables.unpaid.getTotal(client, 'variant', item)
    return !canSell(tables.stock.get(variant, store), held + 2 * (wanted.get(item) ?? 0))
  }
  // Apply the limit only if this order itself has a scarce variant. Other shoppers' purchases can make the
  // client's earlier variants scarce, and that must not block an order of plentiful ones.
  if (![...wanted.keys()].some(isScarce)) return null
  const taken = tables.unpaid.getTotals(client, 'variant')
  const scarce = [...new Set([...taken.keys(), ...wanted.keys()])].filter(isScarce)
  return scarce.length > unpaidScarceVariantsMax
    ? { limit: 'scarce-variants', max: unpaidScarceVariantsMax }
    : null
}
