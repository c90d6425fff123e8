import { randomUUID } from 'node:crypto'
import { z } from '@hono/zod-openapi'
import { anybody, shopper } from '#http/core/routes/endpoint.ts'
import { idempotencyKey } from '#http/core/routes/input.ts'
import { writeProblems, lookupProblems } from '#http/core/routes/problems.ts'
import { keyHeader } from '#http/core/routes/request-schemas.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { requireOrder } from '#http/shop/orders/actions.ts'
import { pathOrder } from '#http/shop/orders/schemas.ts'
import { submitWithdrawal } from './actions.ts'
import { getReturnAddress, listOffered, listOfOrder, submitReturn } from './returns.ts'
import {
  pathWithdrawal,
  receiptResponse,
  returnBody,
  returnResponse,
  serializeReturn,
  statementBody,
} from './schemas.ts'
import { withdrawalsOf } from './service.ts'

/** The store endpoints of the withdrawal function and of returns. */
export const withdrawalRoutes = [
  anybody.post('/api/withdrawals', {
    summary:
      'Withdraw from a contract, once per Idempotency-Key. ' +
      'The response does not tell whether the order exists',
    cost: costs.remote,
    headers: keyHeader,
    isTranslated: true,
    body: statementBody,
    status: 201,
    response: receiptResponse,
    problems: ['too-many-requests', ...writeProblems],
    handler: ({ shop, context, body }) => submitWithdrawal({ shop, context }, body, idempotencyKey(context)),
  }),
  shopper.get('/api/orders/{id}/returns', {
    summary: 'List an order’s returns, what a new one can name, and where to send the parcel',
    cost: costs.remote,
    isTranslated: true,
    response: z.object({
      items: z.array(returnResponse),
      offered: z.array(z.object({ line: z.int(), quantity: z.int(), exchangeFor: z.array(z.string()) })),
      address: z.string(),
    }),
    problems: lookupProblems,
    handler: async ({ shop, context, user }) => {
      const { order } = await requireOrder(shop, user, pathOrder(context))
      const all = await listOfOrder(shop, order)
      const items = all.flatMap((one) => serializeReturn(one) ?? [])
      return { items, offered: await listOffered(shop, order, all), address: getReturnAddress(shop) }
    },
  }),
  shopper.post('/api/orders/{id}/returns', {
    summary: 'Ask for a return, once per Idempotency-Key',
    cost: costs.accountChange,
    headers: keyHeader,
    body: returnBody,
    status: 201,
    response: returnResponse,
    problems: ['not-found', 'conflict', 'too-many-requests', ...writeProblems],
    handler: async ({ shop, context, user, body }) => {
      const { order } = await requireOrder(shop, user, pathOrder(context))
      const id = await submitReturn({ shop, context }, order, body, idempotencyKey(context) ?? randomUUID())
      return serializeReturn(await withdrawalsOf(shop).get(id))!
    },
  }),
  shopper.post('/api/orders/{id}/returns/{returnId}/cancel', {
    summary: 'Take back an open return request. Idempotent',
    cost: costs.accountChange,
    response: returnResponse,
    problems: ['not-found', 'conflict', ...writeProblems],
    handler: async ({ shop, context, user }) => {
      const { order } = await requireOrder(shop, user, pathOrder(context))
      const id = pathWithdrawal(context, 'returnId')
      await withdrawalsOf(shop).cancelReturn(id, order.id)
      return serializeReturn(await withdrawalsOf(shop).get(id))!
    },
  }),
]
