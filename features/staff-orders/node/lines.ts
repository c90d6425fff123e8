/** Names the parts of a draft as the lines of an order. */

import { fullTitle } from '#node/shop/catalog/product.ts'
import { getRemainder } from '#node/shop/orders/ledger/credits.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { countUnshipped, planFulfillment } from '#node/shop/orders/shipments/fulfillment.ts'
import { getStore } from '#node/shop/quotes/shipping.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { Subject } from './draft.ts'
import type { Part } from './parts.ts'

/** Returns the order that a draft edits, or null. */
export const getEdited = ({ draft, base }: Subject): OrderRecord | null =>
  draft.edit === undefined ? null : base

/** Returns the edited order's line that a part continues with the same variant. */
export function findContinued(subject: Subject, { origin, variant }: Part) {
  const old = getEdited(subject)?.lines[origin]
  return old?.variant === variant ? old : undefined
}

/**
 * Converts a draft's parts to order lines, with their titles, SKUs, `requiresShipping` and backordered units.
 */
export function describeLines(
  tables: OrderRows,
  subject: Subject,
  parts: readonly Part[],
  { prices, store }: { readonly prices: readonly number[]; readonly store: string | undefined },
) {
  const edited = getEdited(subject)
  const { base } = subject
  const isMoved = base !== null && store !== getStore(base)
  const kept = edited ? getRemainder(edited).quantities : base ? countUnshipped(base) : []
  // A gift that moves to an exchange keeps its name and its unit in stock, like a line that an edit
  // continues.
  const findOld = (part: Part) => {
    const gift = part.isGift && kept[part.origin] ? base!.lines[part.origin] : undefined
    return gift?.variant === part.variant ? gift : findContinued(subject, part)
  }
  const added = parts.map((part, index) => {
    const { variant, quantity, origin, taken } = part
    const old = findOld(part)
    const info = tables.variants.get(variant)
    const label = old ?? (info ? { sku: info.sku, title: fullTitle(info) } : subject.labelDeleted?.(variant))
    // Unshipped units that move to another stock are taken anew.
    const reserved =
      old === undefined ? 0 : Math.min(taken, kept[origin]! - (isMoved ? countUnshipped(base)[origin]! : 0))
    return {
      variant,
      sku: label?.sku ?? null,
      title: label?.title || variant,
      quantity: quantity - reserved,
      unitPrice: prices[index]!,
      isGift: part.isGift,
    }
  })
  return planFulfillment(tables, added, subject.draft.today, store).lines.map(
    (
      { backordered: late = 0, requiresShipping, releaseDate, catalogPrice, isGift, shippingClass, ...line },
      index,
    ) => {
      const { quantity, origin, taken } = parts[index]!
      const old = findOld(parts[index]!)
      const waiting = isMoved
        ? 0
        : Math.max(0, (old?.backordered ?? 0) - Math.max(0, (kept[origin] ?? 0) - taken))
      const backordered = Math.min(quantity, late + waiting) || undefined
      return {
        ...line,
        quantity,
        ...omitUndefined({
          requiresShipping: old ? old.requiresShipping : requiresShipping,
          backordered,
          isGift,
          releaseDate: old ? old.releaseDate : releaseDate,
          catalogPrice: old ? old.catalogPrice : catalogPrice,
          shippingClass: old ? old.shippingClass : shippingClass,
        }),
      }
    },
  )
}
