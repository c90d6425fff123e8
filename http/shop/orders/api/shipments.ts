/** The admin endpoints for shipments, the pick list, and the files that go to and come from a carrier. */

import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { tableChoiceSchema, workbookType } from '#http/core/csv/choices.ts'
import { createColumnsSchema } from '#http/core/csv/columns.ts'
import { formatReading, readingFields } from '#http/core/csv/small-table.ts'
import { administrator, type AdminRequest, textResponse } from '#http/core/routes/endpoint.ts'
import { pathId, readUpload, requireType } from '#http/core/routes/input.ts'
import { lookupProblems } from '#http/core/routes/problems.ts'
import { dryRunQuery, flagSchema, requestObject } from '#http/core/routes/request-schemas.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import { unitFields } from '#http/shop/catalog/response-schemas.ts'
import { returnStoreField } from '#http/shop/orders/return-store.ts'
import {
  hasLeftField,
  orderChangeSpec,
  referenceBody,
  reportQuery,
  shipmentFields,
  pathOrder,
} from '#http/shop/orders/schemas.ts'
import { respondWithOrder } from '#http/shop/orders/serializers.ts'
import { exportAddresses, needsLabel } from '#http/shop/orders/shipping/address-file.ts'
import { createPickList, loadOrders } from '#http/shop/orders/shipping/ready.ts'
import {
  importTracking,
  openTrackingFile,
  readTrackingRows,
  trackingFileLimits,
  trackingOutcomes,
  trackingRowSchema,
} from '#http/shop/orders/shipping/tracking-file.ts'
import { orderLinesMax } from '#node/shop/carts/cart.ts'
import { conflict } from '#util/errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { withValues } from '#util/message.ts'
import { commit, commitBody, readAuthorship } from './changes.ts'

const unitsField = z
  .array(
    z.strictObject({
      line: z.int().min(0).describe('An index into the order’s `lines`, from 0'),
      quantity: z.int().min(1),
    }),
  )
  .min(1)
  .max(orderLinesMax)
  .optional()

const returnFields = {
  reference: referenceBody.describe('Your id for this change. It makes retries idempotent'),
  entry: z.int().min(0).optional().describe('The `entry` of one of `awaitedReturns`. Default: the oldest'),
  lines: unitsField.describe('Default: all that is awaited of that return'),
}

const shipmentBody = requestObject('NewShipment', {
  reference: referenceBody.describe('Your id for this shipment. It makes retries idempotent'),
  lines: unitsField.describe('Default: all that is left to ship'),
  ...shipmentFields.shape,
  ignoreHolds: z
    .boolean()
    .optional()
    .describe('Record it although the order has `holds`, except `unverified-buyer`'),
  hasLeft: hasLeftField,
})

const selectionQuery = z.object({
  orders: z
    .string()
    .min(1)
    .optional()
    .describe('Up to 200 order ids, separated by commas. Default: all orders to ship'),
})

const pickListResponse = responseObject('PickList', {
  items: z.array(
    z.object({
      ...unitFields,
      backordered: z.int().describe('Units that were not in stock when ordered'),
      pickup: z.string().optional().describe('The shipping method of pickups. Their units are listed apart'),
      releaseDate: z.iso.date().optional().describe('Its release date, if that is still to come'),
      orders: z.record(z.string(), z.int()).describe('The units for each order, by its number'),
    }),
  ),
  orders: z.int(),
  leftOut: z.array(z.string()).describe('The ids of the selected orders that are not ready to ship'),
  isComplete: z.boolean().describe('False if it has only the oldest 2,000 orders'),
})

const trackingResponse = responseObject('TrackingImport', {
  rows: z.array(
    z.object({
      ...trackingRowSchema.shape,
      order: z.string().nullable().describe('The order’s id'),
      outcome: z
        .enum(Object.keys(trackingOutcomes))
        .describe('Only `shipped`, `recorded` and `added` change the order'),
    }),
  ),
  ...readingFields,
})

const shipmentNumberSchema = z.string().regex(/^[1-9]\d{0,2}$/)

function pathShipment({ context }: AdminRequest): number {
  return Number(pathId(context, 'number', (raw) => shipmentNumberSchema.parse(raw), 'shipment'))
}

async function loadSelection(shop: AppContext, ids: string | undefined) {
  return ids === undefined ? undefined : await loadOrders(shop, ids.split(','))
}

const packer = administrator('shipments:write')

/** The endpoints that ship orders. */
export const shipmentRoutes = [
  packer.post('/api/admin/orders/{id}/shipments', {
    ...orderChangeSpec,
    summary: 'Ship some or all of an order’s units. The order is `shipped` when none is left',
    body: shipmentBody,
    handler: (request) => {
      const { reference, lines, ignoreHolds, hasLeft, ...tracking } = request.body
      // Pass `shipmentNumber: null` to ask explicitly for a new shipment. Without that field, a request for a
      // shipped order that has If-Match but no `lines` would be taken as a correction of the last shipment's
      // tracking.
      return commit(request, {
        to: 'shipped',
        reference,
        shipment: tracking,
        shipmentNumber: null,
        ...omitUndefined({ lines, ignoreHolds, hasLeft }),
      })
    },
  }),
  packer.put('/api/admin/orders/{id}/shipments/{number}/tracking', {
    ...orderChangeSpec,
    summary: 'Replace the carrier and tracking numbers of a shipment',
    body: shipmentFields,
    handler: (request) =>
      commit(request, {
        to: 'shipped',
        shipmentNumber: pathShipment(request),
        shipment: request.body,
      }),
  }),
  packer.post('/api/admin/orders/{id}/shipments/{number}/cancel', {
    ...orderChangeSpec,
    summary: 'Cancel a shipment, so that its units are to ship again. Canceling it again changes nothing',
    handler: (request) =>
      commit(request, { to: 'shipment-cancelled', shipmentNumber: pathShipment(request) }),
  }),
  packer.post('/api/admin/orders/{id}/shipments/{number}/restock-overshipped', {
    ...orderChangeSpec,
    summary: 'Put a shipment’s overshipped units back into stock. Its other units stay shipped',
    handler: (request) => {
      const shipmentNumber = pathShipment(request)
      return commit(request, { to: 'shipment-cancelled', shipmentNumber, onlyOvershipped: true })
    },
  }),
  packer.post('/api/admin/orders/{id}/collect', {
    ...orderChangeSpec,
    summary: 'Record that the customer has collected all that is ready for pickup. It is idempotent',
    handler: async (request) =>
      respondWithOrder(
        request,
        await request.shop.node.orders.collect(pathOrder(request.context), readAuthorship(request)),
      ),
  }),
  packer.post('/api/admin/orders/{id}/returns/receive', {
    ...orderChangeSpec,
    summary: 'Record that units of an awaited return have arrived',
    body: requestObject('ReturnReceipt', {
      ...returnFields,
      restock: z.boolean().describe('Whether they are fit for sale'),
      store: returnStoreField,
    }),
    handler: commitBody('return-received'),
  }),
  packer.post('/api/admin/orders/{id}/returns/waive', {
    ...orderChangeSpec,
    summary: 'Stop waiting for units of a return. They stay credited, and out of stock',
    body: requestObject('ReturnWaiver', returnFields),
    handler: commitBody('return-waived'),
  }),
  packer.get('/api/admin/shipments/pick-list', {
    summary: 'Sum the units that are left to ship, by variant, and mark their orders as being packed',
    query: selectionQuery,
    response: pickListResponse,
    problems: lookupProblems,
    handler: async ({ shop, query }) => {
      const list = await createPickList(shop, await loadSelection(shop, query.orders))
      return { ...list, leftOut: list.leftOut.map(({ id }) => id) }
    },
  }),
  packer.get('/api/admin/shipments/addresses', {
    summary:
      'Export the addresses of the orders to ship as CSV, for a carrier, and mark them as being packed',
    query: selectionQuery.extend({
      decimalMark: reportQuery.shape.decimalMark,
      customs: flagSchema
        .optional()
        .describe('Give a parcel that crosses a customs border a row for each item'),
    }),
    response: textResponse('text/csv'),
    problems: ['not-found', 'conflict', 'no-primary'],
    handler: async (request) => {
      const { shop, query } = request
      const selected = await loadSelection(shop, query.orders)
      const other = selected?.find((order) => !needsLabel(shop, order))
      if (other !== undefined)
        throw conflict(withValues('the order {id} has no parcel that is ready to ship', { id: other.id }))
      return await exportAddresses(request, query, selected)
    },
  }),
  packer.post('/api/admin/shipments/tracking', {
    summary: 'Ship orders from a carrier’s file of tracking numbers. Sending it again changes nothing',
    uploadSizeBytesMax: trackingFileLimits.sizeBytes,
    query: dryRunQuery.extend({
      carrier: shipmentFields.shape.carrier.describe('For the rows that name none'),
      columns: createColumnsSchema('`order`, `tracking`, `carrier` and `url`'),
      ...tableChoiceSchema.pick({ sheet: true, encoding: true }).shape,
      hasLeft: flagSchema
        .optional()
        .describe('The parcels have left, so also record those of orders that are not ready to ship'),
    }),
    body: z.string(),
    bodyTypes: ['text/csv', workbookType],
    response: trackingResponse,
    handler: async ({ shop, context, staff, query }) => {
      requireType(context, ['text/csv', workbookType])
      const file = await openTrackingFile(await readUpload(context), query)
      const { rows, ignored } = await readTrackingRows(file, query.carrier ?? '')
      const results = await importTracking(shop, rows, {
        by: staff.name,
        isDryRun: query.dryRun === true,
        hasLeft: query.hasLeft === true,
      })
      return {
        rows: results.map((result) => ({ ...result, order: result.order?.id ?? null })),
        ...formatReading(file, ignored),
      }
    },
  }),
]
