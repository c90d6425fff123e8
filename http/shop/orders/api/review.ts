/** The admin endpoints for the review after a restore or recovery. */

import { z } from '@hono/zod-openapi'
import { administrator } from '../../../core/routes/endpoint.ts'
import { requestObject } from '../../../core/routes/request-schemas.ts'
import { responseObject } from '../../../core/routes/response-schemas.ts'
import { pathOrder, orderResponse } from '../schemas.ts'
import { respondWithOrder } from './admin.ts'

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

/** The endpoints that report on the review, and release orders from it. */
export const reviewRoutes = [
  administrator('orders:read').get('/api/admin/review', {
    summary: 'Get the state of the review after a restore or recovery',
    responses: { 200: reviewResponse },
    problems: ['no-primary'],
    handler: ({ shop }) => shop.node.review.get(),
  }),
  administrator('orders:write').post('/api/admin/review/finish', {
    ...releaseSpec,
    summary: 'Release up to 2,000 orders, and end the review if none is left. Repeat it while `isOpen`',
    responses: { 200: reviewResponse },
    handler: ({ shop, body }) => shop.node.review.finish(toRelease(body)),
  }),
  administrator('orders:write').post('/api/admin/orders/{id}/release', {
    ...releaseSpec,
    summary: 'Release an order from the review. Releasing it again can only issue its withheld documents',
    responses: { 200: orderResponse },
    handler: async ({ shop, context, body }) => {
      const id = pathOrder(context)
      await shop.node.review.release([id], toRelease(body))
      return respondWithOrder(shop, (await shop.node.orders.get(id)).order)
    },
  }),
]
