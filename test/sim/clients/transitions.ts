import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'

/** The total of an order in minor units, and the quantities of its lines. */
type OrderSize = { readonly total: number; readonly lines: readonly { readonly quantity: number }[] }

/**
 * Returns a payment, shipment, credit, refund or cancellation. It ignores the order's state, so many must be
 * refused.
 */
export function drawTransition(random: SeededRandom, { total, lines: ordered }: OrderSize): OrderChange {
  const amount = 1 + random.below(total)
  const line = random.below(ordered.length)
  const lines = [{ line, quantity: 1 + random.below(ordered[line]!.quantity) }]
  const part = 1 + random.below(500)
  const restock = random.pick([{}, { restock: true }, { restock: false }])
  return random.pick<OrderChange>([
    { to: 'paid' },
    { to: 'paid' },
    { to: 'paid' },
    { to: 'paid', amount },
    { to: 'shipped' },
    { to: 'shipped', lines },
    { to: 'shipped', lines: [{ line, quantity: 1 }] },
    { to: 'shipment-cancelled', shipmentNumber: random.pick([1, 1, 2]) },
    { to: 'credited', lines: [{ line, quantity: 1 }], isReturn: true, ...restock },
    { to: 'credited', lines, ...restock },
    { to: 'credited', amount: random.chance(0.3) ? Math.max(1, total) : amount },
    { to: 'refunded', lines, ...restock },
    { to: 'refunded', lines, shipping: true, ...restock },
    { to: 'refunded', amount },
    { to: 'refunded', lines: [{ line, quantity: 0, amount: part }] },
    { to: random.pick(['credited', 'refunded']), shippingAmount: part },
    { to: 'credited', lines, alreadyCredited: true, ...restock },
    { to: 'refunded' },
    { to: 'refunded', ...restock },
    { to: random.chance(0.5) ? 'cancelled' : 'refunded', ...restock },
  ])
}
