/** Orders of all users, and their carts, for administrators. */
import { z } from '@hono/zod-openapi'
import { withoutAbsent } from '../../../node/kit/id-schemas.ts'
import { Fault } from '../../../node/kit/faults.ts'
import type { OrderId } from '../../../node/kit/ids.ts'
import { parseUserId } from '../../../node/kit/ids.ts'
import type { Replica } from '../../../node/api.ts'
import type { OrderChange, OrderStep } from '../../../node/orders/order.ts'
import { orderStepSchema } from '../../../node/orders/order.ts'
import type { Endpoint } from '../../endpoint.ts'
import { administrator } from '../../endpoint.ts'
import {
  cartDocument,
  orderDocument,
  orderFoundDocument,
  orderList,
  staleHeader,
} from '../../kit/documents.ts'
import { invalidRequest, pathId, pathOrder } from '../../kit/input.ts'
import {
  adminOrdersQuery,
  localQuery,
  orderChangeHeaders,
  orderExportQuery,
  orderStatusBody,
} from '../../kit/schemas.ts'
import { numberToMatch, parseRevision } from '../../kit/versions.ts'
import {
  cartDocumentOf,
  orderDocumentOf,
  orderFoundAnswer,
  orderHeaders,
  orderPageAnswer,
} from '../../kit/views.ts'
import { exportOrders } from './export.ts'
import { orderQueryOf } from './query.ts'

type Body = z.output<typeof orderStatusBody>

/** Fault `invalid-request` for money without a reference: nobody could tell a repeated payment from a second one. */
function changeOf(to: OrderStep, { reference, shipment }: Body): OrderChange {
  if (reference === undefined && (to === 'paid' || to === 'refunded'))
    throw invalidRequest(`${to} needs the reference of the payment or refund`, [
      { path: 'reference', message: 'missing' },
    ])
  return { to, ...withoutAbsent({ reference, shipment: shipment && withoutAbsent(shipment) }) }
}

/** A client that corrects a tracking number without If-Match means the newest one. */
async function shownRevision(
  orders: Replica['orders'],
  id: OrderId,
  { status, shipment }: Body,
): Promise<number | undefined> {
  if (status !== 'shipped' || shipment === undefined) return undefined
  const { order } = await orders.get(id)
  return order.status === 'shipped' ? order.history.length : undefined
}

export const adminOrderRoutes: readonly Endpoint[] = [
  administrator.get('/api/admin/orders', {
    summary: 'Orders of all users; local=true: the rows of this node',
    query: adminOrdersQuery,
    answers: { 200: orderList },
    answerHeaders: staleHeader,
    problems: ['no-primary'],
    handler: async ({ shop, query: { local, ...query } }) => {
      const { orders } = shop.replica
      const wanted = orderQueryOf(query)
      // A caller who asks for the rows of one node expects that others have newer ones.
      const page = local === true ? { ...orders.listLocal(wanted), stale: false } : await orders.list(wanted)
      return orderPageAnswer(shop, page, orderDocumentOf)
    },
  }),
  // Before the route of one order: the first that fits answers.
  administrator.get('/api/admin/orders/export', {
    summary: 'Orders as CSV (a row for each line) or JSON Lines, streamed, newest first',
    query: orderExportQuery,
    answers: { 200: { 'text/csv': z.string(), 'application/jsonl': z.string() } },
    answerHeaders: staleHeader,
    problems: ['no-primary'],
    handler: ({ shop, context, query }) => exportOrders(shop, context, query),
  }),
  administrator.get('/api/admin/orders/{id}', {
    summary: 'One order, with an ETag that counts its changes',
    answers: { 200: orderFoundDocument },
    answerHeaders: staleHeader,
    problems: ['not-found', 'no-primary'],
    handler: async ({ shop, context }) =>
      orderFoundAnswer(shop, await shop.replica.orders.get(pathOrder(context)), orderDocumentOf),
  }),
  administrator.patch('/api/admin/orders/{id}', {
    summary:
      'An order becomes paid, shipped, cancelled or refunded; a shipped one gets another tracking number',
    headers: orderChangeHeaders,
    body: orderStatusBody,
    answers: { 200: orderDocument },
    problems: ['not-found', 'conflict', 'precondition-failed', 'no-primary', 'outcome-unknown'],
    handler: async ({ shop, context, staff, body }) => {
      const { orders } = shop.replica
      const id = pathOrder(context)
      const step = orderStepSchema.safeParse(body.status)
      if (!step.success) {
        const { status } = (await orders.get(id)).order
        throw new Fault('conflict', `an order that is ${status} can't become ${body.status}`, { status })
      }
      const matched = parseRevision(shop, numberToMatch(context))
      const change = {
        ...changeOf(step.data, body),
        by: staff.name,
        ...withoutAbsent({ revision: matched ?? (await shownRevision(orders, id, body)) }),
      }
      const order = await orders.change(id, change)
      return shop.answers.json(
        orderDocumentOf(order, shop.replica.catalog.currency()),
        200,
        orderHeaders(shop, order),
      )
    },
  }),
  administrator.get('/api/admin/carts/{user}', {
    summary: 'A cart as its home has it; local=true: as this node has it',
    query: localQuery,
    answers: { 200: cartDocument },
    problems: ['not-found', 'no-home'],
    handler: async ({ shop, context, query }) => {
      const user = pathId(context, 'user', parseUserId, 'user')
      const { carts } = shop.replica
      const cart = query.local === true ? carts.localView(user) : await carts.view(user, 'look')
      if (cart === null) throw new Fault('not-found', 'this node holds no cart of the user')
      return shop.answers.json(cartDocumentOf(cart, shop.replica.catalog.currency()))
    },
  }),
]
