import type { SharedContext } from '#http/core/context.ts'
import { toStartOfDay } from '#http/core/ui/i18n/days.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import { findRelease } from '#node/shop/catalog/release-date.ts'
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

/**
 * Returns the instant at which a variant is released, if it can be pre-ordered today. That date replaces the
 * estimate for a backorder.
 */
export function findPreorderDate(
  { node: { orders, stock }, i18n }: SharedContext,
  variant: Variant,
): string | null {
  const day = findRelease(variant.releaseDate, orders.today)
  return day && !stock.isSoldOut(variant.id) ? toStartOfDay(day, i18n.timeZone) : null
}

/** Formats a release date, which is a day such as `2027-03-01`. */
export function formatRelease(i18n: I18n, releaseDate: string): string {
  return i18n.day(toStartOfDay(releaseDate, i18n.timeZone))
}

/** Returns the remark on an item that is pre-ordered. */
export function describePreorder(i18n: I18n, releaseDate: string): string {
  return i18n.t('backorder.preorder', { day: formatRelease(i18n, releaseDate) })
}
