/** The short form of an order, for a program that shows a table of orders. */

import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { serializeMoney } from '#http/core/routes/money.ts'
import { createListSchema, responseObject } from '#http/core/routes/response-schemas.ts'
import { orderResponse, staleField } from '#http/shop/orders/schemas.ts'
import { markStale } from '#http/shop/orders/serializers.ts'
import type { OrderBrief, OrderPage } from '#node/shop/orders/requests.ts'
import { getOrderCurrency, type Currency } from '#util/currencies.ts'

const { id, number, status, payment, holds, createdAt, total, credited, balance } = orderResponse.shape

/** The response schema of a page of summaries. Each field means the same as in a whole order. */
export const summaryListResponse = createListSchema(
  responseObject('OrderSummary', {
    id,
    number,
    status,
    payment,
    holds,
    createdAt,
    contact: z.object({ name: z.string().optional(), email: z.string().optional() }).optional(),
    total,
    credited,
    balance,
  }),
  { stale: staleField },
)

function summarize(order: OrderBrief, own: Currency): object {
  const currency = getOrderCurrency(order, own)
  return {
    id: order.id,
    number: order.number,
    status: order.status,
    payment: order.payment,
    holds: order.holds,
    createdAt: order.createdAt,
    contact: order.contact,
    total: serializeMoney(order.total, currency),
    credited: serializeMoney(order.credited, currency),
    balance: serializeMoney(order.balance, currency),
  }
}

/** Returns the response for a page of orders as summaries, with its stale marker. */
export function toSummariesResponse(shop: AppContext, page: OrderPage<OrderBrief>): Response {
  const own = shop.node.catalog.currency()
  return markStale(shop, { items: page.items.map((order) => summarize(order, own)), next: page.next }, page)
}
