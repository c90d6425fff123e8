import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { administrator, textResponse } from '#http/core/routes/endpoint.ts'
import { pathId } from '#http/core/routes/input.ts'
import { lookupProblems } from '#http/core/routes/problems.ts'
import { requestObject } from '#http/core/routes/request-schemas.ts'
import { staleHeader, responseObject } from '#http/core/routes/response-schemas.ts'
import { readIfMatch } from '#http/core/routes/versions.ts'
import { checkFields, listDeclaredKeys, requireFields } from '#http/shop/carts/fields.ts'
import { cartResponse } from '#http/shop/carts/schemas.ts'
import { serializeCart } from '#http/shop/carts/serializers.ts'
import { loadOrder } from '#http/shop/orders/actions.ts'
import { exportOrders } from '#http/shop/orders/export.ts'
import { toOrderQuery, adminOrdersQuery } from '#http/shop/orders/filters.ts'
import { requireChange, requirePermission } from '#http/shop/orders/permissions.ts'
import {
  pathOrder,
  shipmentFields,
  orderResponse,
  orderReadResponse,
  orderListResponse,
  orderExportQuery,
  orderChangeSpec,
  referenceBody,
  hasLeftField,
} from '#http/shop/orders/schemas.ts'
import {
  parseRevision,
  respondWithCurrent,
  respondWithOrder,
  toOrderPageResponse,
  toOrderResponse,
} from '#http/shop/orders/serializers.ts'
import { describeImpossibleChange, type OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { orderStepSchema, type OrderStep } from '#node/shop/orders/order.ts'
import { orderStatusSchema } from '#node/shop/orders/parts.ts'
import type { OrderPage } from '#node/shop/orders/requests.ts'
import { isFullyShipped } from '#node/shop/orders/shipments/fulfillment.ts'
import { conflict, requireFound } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { parseUserId, type OrderId } from '#util/ids.ts'
import { metadataPatchSchema } from '#util/metadata.ts'
import { summaryListResponse, toSummariesResponse } from './summaries.ts'

/**
 * The body that changes an order's status. The order state machine rejects invalid transitions with
 * `conflict`.
 */
const orderStatusBody = z
  .strictObject({
    status: orderStatusSchema.optional().describe('Required, except with `metadata`'),
    metadata: metadataPatchSchema
      .optional()
      .describe(
        'Merged into the order’s: an empty string or null removes a key. Send it without other fields',
      ),
    reference: referenceBody
      .optional()
      .describe(
        'Your id for this change, which makes it idempotent. ' +
          '`paid` and `refunded` require the id of the payment or refund. ' +
          'For other amounts than the whole, use `payments` and `refunds`',
      ),
    shipment: shipmentFields.optional().describe('With `shipped`, also to correct a shipped order'),
    ignoreHolds: z
      .boolean()
      .optional()
      .describe('With `shipped`: record it although the order has `holds`, except `unverified-buyer`'),
    hasLeft: hasLeftField,
  })
  .refine(({ status, shipment }) => shipment === undefined || status === 'shipped', {
    path: ['shipment'],
    message: 'only with the status shipped',
  })
  .refine(({ status, metadata }) => status !== undefined || metadata !== undefined, {
    path: ['status'],
    message: 'missing',
  })
  .refine(({ metadata, ...others }) => metadata === undefined || Object.keys(others).length === 0, {
    path: ['metadata'],
    message: 'send it in a request of its own',
  })
  .openapi('OrderStatus')
type Body = z.output<typeof orderStatusBody>

/**
 * Converts a request body to an order change.
 * @throws `invalid-request` for a payment or refund without a reference, which is needed to detect a retry
 */
function toOrderChange(to: OrderStep, { reference, shipment, ignoreHolds, hasLeft }: Body): OrderChange {
  if (reference === undefined && (to === 'paid' || to === 'refunded'))
    throw invalidField('reference', 'missing', `${to} needs the reference of the payment or refund`)
  return {
    to,
    ...omitUndefined({ reference, ignoreHolds, hasLeft, shipment: shipment && omitUndefined(shipment) }),
  }
}

/**
 * Correcting the shipment of an already shipped order requires the order's revision. If the request is such a
 * correction, returns the current revision, so that the client can omit If-Match. Otherwise returns
 * undefined.
 */
async function implicitRevision({ node }: AppContext, id: OrderId, { status, shipment }: Body) {
  if (status !== 'shipped' || shipment === undefined) return undefined
  const { order } = await node.orders.get(id)
  return isFullyShipped(order) ? getRevision(order) : undefined
}

const releaseBody = requestObject('Release', {
  issueDocuments: z.boolean().optional().describe('Issue the invoice and credit notes that were held back'),
  notify: z
    .boolean()
    .optional()
    .describe('Publish the events that were held back, with their emails and webhooks'),
})

const reviewResponse = responseObject('Review', {
  isOpen: z.boolean(),
  orders: z.int().describe('The orders in `GET /api/admin/orders?review=true`, up to 10,000'),
})

const releaseSpec = { body: releaseBody, isBodyOptional: true } as const

function toRelease({ issueDocuments = false, notify = false }: z.output<typeof releaseBody> = {}) {
  return { issueDocuments, notify }
}

async function listOrders(
  { shop, staff }: AdminVisit,
  { local, ...query }: z.output<typeof adminOrdersQuery>,
): Promise<OrderPage> {
  const { orders } = shop.node
  const wanted = toOrderQuery(shop, query, staff)
  // With `local=true`, read this node's own replica. The client knows that it may be outdated, so the response
  // is not marked as stale.
  return local ? { ...(await orders.listLocal(wanted)), stale: false } : await orders.list(wanted)
}

/** The admin endpoints for the orders and shopping carts of all users, and for the review after a restore. */
export const adminOrderRoutes = [
  administrator('orders:read').get('/api/admin/orders', {
    summary: 'List the orders of all users. With `local=true`, read this node’s replica',
    query: adminOrdersQuery,
    response: orderListResponse,
    responseHeaders: staleHeader,
    problems: ['no-primary'],
    handler: async (request) => toOrderPageResponse(request, await listOrders(request, request.query)),
  }),
  // The next two routes must precede `/api/admin/orders/{id}`, which would otherwise take their names for ids.
  administrator('orders:read').get('/api/admin/orders/summaries', {
    summary: 'List the same orders with only the fields of a table row. It is several times as fast',
    query: adminOrdersQuery,
    response: summaryListResponse,
    responseHeaders: staleHeader,
    problems: ['no-primary'],
    handler: async ({ shop, staff, query: { local, ...query } }) => {
      const { orders } = shop.node
      const wanted = toOrderQuery(shop, query, staff)
      const page = await (local ? orders.listLocalBriefs(wanted) : orders.listBriefs(wanted))
      return toSummariesResponse(shop, { stale: false, ...page })
    },
  }),
  administrator('finances:read').get('/api/admin/orders/export', {
    summary: 'Export orders as CSV (one row per order line) or JSON Lines, newest first',
    query: orderExportQuery,
    response: textResponse('text/csv', 'application/jsonl'),
    responseHeaders: staleHeader,
    problems: ['no-primary'],
    handler: (request) => exportOrders(request, request.query),
  }),
  administrator('orders:read').get('/api/admin/orders/{id}', {
    summary: 'Get an order. Its ETag is its revision',
    response: orderReadResponse,
    responseHeaders: staleHeader,
    problems: lookupProblems,
    handler: async ({ shop, context, staff }) =>
      toOrderResponse({ shop, staff }, await shop.node.orders.get(pathOrder(context))),
  }),
  administrator('orders:read').patch('/api/admin/orders/{id}', {
    ...orderChangeSpec,
    summary:
      'Mark an order as paid, shipped, canceled or refunded, correct its last tracking number, ' +
      'or update its metadata. Your role must also be allowed to do that',
    body: orderStatusBody,
    handler: async (request) => {
      const { shop, context, staff, body } = request
      const { orders } = shop.node
      const id = pathOrder(context)
      if (body.metadata !== undefined) {
        requirePermission(staff, 'orders:write')
        const revision = parseRevision(shop, readIfMatch(context))
        requireFields(checkFields(shop, 'checkout', body.metadata))
        const personalKeys = listDeclaredKeys(shop, body.metadata)
        await orders.updateMetadata({ order: id, metadata: body.metadata, personalKeys, revision })
        return await respondWithCurrent(request)
      }
      const step = orderStepSchema.safeParse(body.status)
      requireChange(staff, step.data ?? 'cancelled')
      if (!step.success) {
        const { status } = await loadOrder(shop, id)
        throw conflict(describeImpossibleChange(status, String(body.status)), { status })
      }
      const matched = parseRevision(shop, readIfMatch(context))
      const wanted = toOrderChange(step.data, body)
      const revision = matched ?? (await implicitRevision(shop, id, body))
      const change = { ...wanted, by: staff.name, ...omitUndefined({ revision }) }
      const order = await (change.to === 'refunded'
        ? shop.node.refunds.create(id, change, false)
        : orders.change(id, change))
      return respondWithOrder(request, order)
    },
  }),
  administrator('orders:write').delete('/api/admin/orders/{id}', {
    summary:
      'Delete an order as spam: cancel it without an email, erase its contact, and take it off all lists',
    response: 'Deleted',
    handler: ({ shop, context, staff }) => shop.node.orders.delete(pathOrder(context), staff.name),
  }),
  administrator('customers:read').get('/api/admin/carts/{user}', {
    summary: 'Get a cart from its home server. With `local=true`, read this node’s replica',
    query: adminOrdersQuery.pick({ local: true }),
    response: cartResponse,
    problems: ['not-found', 'no-home'],
    handler: async ({ shop, context, query }) => {
      const user = pathId(context, 'user', parseUserId, 'user')
      const { carts } = shop.node
      const cart = query.local ? carts.localView(user) : await carts.view(user, 'inspect')
      return await serializeCart(shop, requireFound(cart, 'this node has no replica of the cart'))
    },
  }),
  administrator('orders:read').get('/api/admin/review', {
    summary: 'Get the state of the review after a restore or recovery',
    response: reviewResponse,
    problems: ['no-primary'],
    handler: ({ shop }) => shop.node.review.get(),
  }),
  administrator('orders:write').post('/api/admin/review/finish', {
    ...releaseSpec,
    summary: 'Release up to 2,000 orders, and end the review if none is left. Repeat it while `isOpen`',
    response: reviewResponse,
    handler: ({ shop, body }) => shop.node.review.finish(toRelease(body)),
  }),
  administrator('orders:write').post('/api/admin/orders/{id}/release', {
    ...releaseSpec,
    summary: 'Release an order from the review. Releasing it again can only issue its withheld documents',
    response: orderResponse,
    handler: async (request) => {
      await request.shop.node.review.release([pathOrder(request.context)], toRelease(request.body))
      return await respondWithCurrent(request)
    },
  }),
]
