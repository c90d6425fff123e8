/**
 * Limits what one client's orders can take before they are paid or shipped, against denial of inventory
 * (OWASP OAT-021).
 */

import { sumByVariant } from '#crdt/lines.ts'
import type { OrderIntent } from '#crdt/types.ts'
import type { Discount } from '#node/shop/discounts/discount.ts'
import type { UnpaidLimit } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { canSell } from '#node/shop/stock/stock.ts'
import type { VariantId } from '#util/ids.ts'
import { sumBy } from '#util/lists.ts'
import type { UnpaidItem } from './unpaid-table.ts'

/**
 * Returns what an order takes that can run out: tracked units that are not oversold, and a use of a limited
 * code.
 */
export function listUnpaidItems(
  tables: OrderRows,
  { lines }: OrderIntent,
  discount?: Discount,
): UnpaidItem[] {
  const units = sumByVariant(lines)
    .filter(({ variant }) => !canSell(tables.stock.get(variant), Infinity))
    .map(({ variant, quantity }) => ({ kind: 'variant', item: variant, count: quantity }) as const)
  if (discount === undefined || discount.usesMax === null) return units
  return [...units, { kind: 'discount', item: String(discount.id), count: 1 }]
}

/**
 * Returns the limit on units if the order would exceed it. The result does not depend on what is in stock.
 */
export function checkUnpaidUnits(tables: OrderRows, intent: OrderIntent): UnpaidLimit | null {
  const { client } = intent.terms
  if (client === undefined) return null
  const wanted = sumBy(listUnpaidItems(tables, intent), ({ count }) => count)
  if (wanted === 0) return null
  const { unpaidUnitsMax: max } = tables.pricing.settings().value
  const taken = tables.unpaid.countUnits(client)
  return taken + wanted > max ? { limit: 'units', max } : null
}

/**
 * Returns the limit on scarce variants or on uses of the code, if an order that is in stock would exceed it.
 */
export function checkUnpaidShares(
  tables: OrderRows,
  intent: OrderIntent,
  discount: Discount | undefined,
): UnpaidLimit | null {
  const { client } = intent.terms
  if (client === undefined) return null
  const { unpaidScarceVariantsMax, unpaidCodeUsesMax } = tables.pricing.settings().value
  const items = listUnpaidItems(tables, intent, discount)
  const code = items.find(({ kind }) => kind === 'discount')
  if (code !== undefined && tables.unpaid.getTotal(client, 'discount', code.item) >= unpaidCodeUsesMax)
    return { limit: 'code-uses', max: unpaidCodeUsesMax }
  const wanted = new Map(items.filter((one) => one !== code).map(({ item, count }) => [item, count]))
  // A variant is scarce if the client would have more of it than is left for everybody else.
  const isScarce = (variant: string): boolean =>
    !canSell(
      tables.stock.get(variant as VariantId),
      tables.unpaid.getTotal(client, 'variant', variant) + 2 * (wanted.get(variant) ?? 0),
    )
  // The purchases of others can make more variants scarce, which must not stop an order for plentiful ones.
  if (![...wanted.keys()].some(isScarce)) return null
  const taken = tables.unpaid.getTotals(client, 'variant')
  const scarce = [...new Set([...taken.keys(), ...wanted.keys()])].filter(isScarce)
  return scarce.length > unpaidScarceVariantsMax
    ? { limit: 'scarce-variants', max: unpaidScarceVariantsMax }
    : null
}
