import type { OrderRecord } from '#node/shop/orders/order.ts'
import { omitPersonalData } from '#node/shop/orders/personal-data.ts'
import { RunningDigest } from '#util/digest.ts'
import type { Digest } from '#util/ids.ts'

/** Recomputes the orders' count and digest from the records. */
export function computeOrdersDigest(orders: Iterable<OrderRecord>): { count: number; digest: Digest } {
  const digest = new RunningDigest()
  let count = 0
  for (const order of orders) {
    digest.add(JSON.stringify(omitPersonalData(order)))
    count += 1
  }
  return { count, digest: digest.toDigest() }
}
