import type { OrderRecord } from './order.ts'

/** The text of an order that all voters must agree on. It leaves out contact and note, which can be erased. */
export function orderText(order: OrderRecord): string {
  return JSON.stringify([
    order.id,
    order.number,
    order.user,
    order.status,
    order.currency,
    order.lines.map((line) => [line.sku, line.title, line.quantity, line.unitPrice]),
    order.total,
    order.reason ?? null,
    // Programs of 0.3 know no payments, and there are none while one of them is a member.
    ...(order.payment === undefined ? [] : [order.payment]),
  ])
}
