/** What an edit that keeps its order's shipping method does to the surcharges of shipping classes. */

import { sum } from 'es-toolkit/math'
import { getRemainder } from '#node/shop/orders/ledger/credits.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { sumSurcharges, type Surcharge } from '#node/shop/quotes/shipping-classes.ts'

/**
 * Returns an order's surcharges after an edit, and its new shipping price if that changes. The edit adds the
 * surcharge of a class that it brings, and takes off that of a class whose last unit it removes, up to what is
 * left of the shipping.
 * @param wanted The classes of the paid lines after the edit.
 * @param today What those classes would add to a new order.
 */
export function editSurcharges(
  order: OrderRecord,
  wanted: ReadonlySet<string | undefined>,
  today: readonly Surcharge[],
): { surcharges: Surcharge[]; price: number | undefined } {
  const { quantities, shipping } = getRemainder(order)
  const held = new Set(
    order.lines.flatMap(({ shippingClass, isGift }, line) =>
      isGift || !quantities[line] ? [] : shippingClass,
    ),
  )
  const stored = order.quote?.surcharges ?? []
  const removed = stored.filter(({ shippingClass }) => held.has(shippingClass) && !wanted.has(shippingClass))
  // A returned item leaves its surcharge in the order, and a class adds that only once.
  const isCharged = (id: string): boolean =>
    sum(shipping) > 0 && stored.some((one) => one.shippingClass === id)
  const added = today.filter(({ shippingClass }) => !held.has(shippingClass) && !isCharged(shippingClass))
  const staying = stored.filter(
    (one) =>
      !removed.includes(one) && added.every(({ shippingClass }) => shippingClass !== one.shippingClass),
  )
  const price = Math.max(0, sum(shipping) - sumSurcharges(removed)) + sumSurcharges(added)
  return { surcharges: [...staying, ...added], price: price === sum(shipping) ? undefined : price }
}
