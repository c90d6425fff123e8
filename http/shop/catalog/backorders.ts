import type { SharedContext } from '#http/core/context.ts'
import type { Variant } from '#node/shop/catalog/variant.ts'
import { backorderSetting } from '#node/shop/stock/backorders.ts'
import { dayMs } from '#util/durations.ts'

/** Returns the instant by which a variant on backorder is expected to ship, or null for any other variant. */
export function findBackorderDate(shop: SharedContext, { id, requiresShipping }: Variant): string | null {
  return requiresShipping && shop.node.stock.isBackordered(id) ? getBackorderDate(shop) : null
}

/** Returns the instant by which an item that is backordered today is expected to ship. */
export function getBackorderDate({ node }: SharedContext): string {
  const { shipsWithinDays } = node.settings.read(backorderSetting).value
  return new Date(node.stock.todayMs() + shipsWithinDays * dayMs + dayMs / 2)
    .toISOString()
    .replace('.000', '')
}
