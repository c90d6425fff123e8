/** The short form of an order, for a program that shows a table of orders. */

import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { serializeMoney } from '#http/core/routes/money.ts'
import { createListSchema, responseObject } from '#http/core/routes/response-schemas.ts'
import { orderResponse, staleField } from '#http/shop/orders/schemas.ts'
import { markStale } from '#http/shop/orders/serializers.ts'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderPage } from '#node/shop/orders/requests.ts'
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

function summarize(order: OrderRecord, own: Currency): object {
  const currency = getOrderCurrency(order, own)
  const ledger = getLedger(order)
  return {
    id: order.id,
    number: order.number,
    status: order.status,
    payment: order.payment,
    holds: order.holds,
    createdAt: order.createdAt,
    contact: order.contact && { name: order.contact.name, email: order.contact.email },
    total: serializeMoney(order.total, currency),
    credited: serializeMoney(ledger.credited, currency),
    balance: serializeMoney(ledger.balance, currency),
  }
}

/** Returns the response for a page of orders as summaries, with its stale marker. */
export function toSummariesResponse(shop: AppContext, page: OrderPage): Response {
  const own = shop.node.catalog.currency()
  return markStale(shop, { items: page.items.map((order) => summarize(order, own)), next: page.next }, page)
}
