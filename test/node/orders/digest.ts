import { RunningDigest } from '../../../node/kit/digest.ts'
import type { Digest } from '../../../node/kit/ids.ts'
import { orderText } from '../../../node/orders/digest.ts'
import type { OrderRecord } from '../../../node/orders/order.ts'

/** Recomputes the orders' count and digest from the records. */
export function ordersDigestOf(orders: Iterable<OrderRecord>): { count: number; digest: Digest } {
  const digest = new RunningDigest()
  let count = 0
  for (const order of orders) {
    digest.add(orderText(order))
    count += 1
  }
  return { count, digest: digest.toDigest() }
}
