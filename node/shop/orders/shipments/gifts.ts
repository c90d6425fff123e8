/**
 * Finds the gifts that an order has lost before they shipped, so that its pages and emails can say so, and
 * the gifts that an order and its exchanges would ship twice, or not at all.
 */

import { listEventsOf } from '#node/shop/orders/ledger/events.ts'
import { listExchanges } from '#node/shop/orders/ledger/exchanges.ts'
import { countOutcomes } from '#node/shop/orders/ledger/places.ts'
import { getOrderAtRevision, getOrdered } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord, OrderLine } from '#node/shop/orders/order.ts'
import type { VariantId } from '#util/ids.ts'
import { countUnshipped, listUnshippedLines } from './fulfillment.ts'
import { toLineUnits, type LineUnits } from './shipments.ts'

/**
 * Returns the unshipped gifts that the credit or refund at `index` has taken out of the order. An exchange
 * ships those gifts instead, and any other change drops them.
 */
export function listUnsentGifts(order: OrderRecord, index: number): LineUnits[] {
  if (!order.quote?.promotions?.some(({ type }) => type === 'gift')) return []
  const before = getOrderAtRevision(order, index)
  const left = countUnshipped(getOrderAtRevision(order, index + 1))
  return toLineUnits(
    countUnshipped(before).map((units, line) => (before.lines[line]!.isGift ? units - left[line]! : 0)),
  )
}

/**
 * Returns the unshipped gifts that related orders have beyond those that were ordered. That happens if a gift
 * has moved to an exchange, and the return for that exchange is voided. The gift stays with the earlier
 * order, unless the exchange has shipped it.
 * @param related An original order, followed by all its exchanges.
 */
export function listSurplusGifts(
  related: readonly OrderRecord[],
): { order: OrderRecord; lines: LineUnits[] }[] {
  const hasMoved = related.some((order) =>
    listExchanges(order).some(({ entry, isVoided }) => isVoided && listUnsentGifts(order, entry).length > 0),
  )
  if (!hasMoved) return []
  const surplus = new Map<VariantId, number>()
  const add = ({ variant, isGift }: OrderLine, units: number): void => {
    if (isGift) surplus.set(variant, (surplus.get(variant) ?? 0) + units)
  }
  for (const line of getOrdered(related[0]!).lines) add(line, -line.quantity)
  for (const order of related)
    for (const [line, { sold }] of countOutcomes(order).entries()) add(order.lines[line]!, sold)
  return related.toReversed().flatMap((order) => {
    const quantities = countUnshipped(order).map((unshipped, index) => {
      const line = order.lines[index]!
      const units = line.isGift ? Math.max(0, Math.min(unshipped, surplus.get(line.variant)!)) : 0
      add(line, -units)
      return units
    })
    const lines = toLineUnits(quantities)
    return lines.length === 0 ? [] : { order, lines }
  })
}

/**
 * Returns the credits that took a gift off a related order because the order `before` was to ship that gift.
 * @param related The orders that share a balance with that order, after a change has left it without items.
 */
export function listGiftCredits(before: OrderRecord, related: readonly OrderRecord[]) {
  const gifts = listUnshippedLines(before).flatMap(({ isGift, variant }) => (isGift ? variant : []))
  return related
    .filter(({ id }) => id !== before.id)
    .flatMap((order) => {
      const isGift = ({ line }: LineUnits) =>
        order.lines[line]!.isGift && gifts.includes(order.lines[line]!.variant)
      return listEventsOf(order, 'credited')
        .filter(({ isVoided, credit: { lines } }) => !isVoided && lines.length > 0 && lines.every(isGift))
        .map(({ index }) => ({ order: order.id, entry: index }))
    })
}

/** Returns the units of a credit without the `gifts`, which the customer has never had. */
export function omitGifts<Units extends LineUnits>(
  credited: readonly Units[],
  gifts: readonly LineUnits[],
): Units[] {
  return credited.filter(({ line }) => gifts.every((gift) => gift.line !== line))
}

/** Returns the title of the promotion that has given a line, or undefined if the line is no gift. */
export function findGiftPromotionTitle({ quote }: OrderRecord, line: OrderLine): string | undefined {
  if (!line.isGift) return undefined
  return quote?.promotions?.find(({ variant }) => variant === line.variant)?.title
}
