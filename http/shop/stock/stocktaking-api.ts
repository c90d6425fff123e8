/** The admin API for counts, deliveries, moves, and the history of stock. */

import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { largeJsonSizeBytesMax } from '#http/core/limits.ts'
import { administrator } from '#http/core/routes/endpoint.ts'
import { idempotencyKey } from '#http/core/routes/input.ts'
import { dryRunQuery, keyHeader, pageQuery, requestObject } from '#http/core/routes/request-schemas.ts'
import { createItemsSchema, createListSchema, responseObject } from '#http/core/routes/response-schemas.ts'
import { variantFields } from '#http/shop/catalog/response-schemas.ts'
import { countOutcomeSchema } from '#node/shop/stock/count-schemas.ts'
import { deliveryOutcomeSchema, deliveryRowsMax, type Delivery } from '#node/shop/stock/delivery-schemas.ts'
import { stockReasonSchema, type StockHistoryEntry } from '#node/shop/stock/history.ts'
import { stockReferenceLengthMax, stockUnitsSchema } from '#node/shop/stock/stock.ts'
import { storeIdSchema } from '#node/shop/stock/stores.ts'
import { text } from '#util/id-schemas.ts'
import { parseCursor } from './actions.ts'
import { checkOneName, findInPath, findInRows, nameFields, storeField } from './naming.ts'
import { countStock, receiveStock, type CountReportRow } from './stocktaking.ts'

/** The most rows in one request for a count. */
const countRowsMax = 20_000

const referenceField = text().trim().min(1).max(stockReferenceLengthMax)
const problems = ['not-found', 'conflict', 'no-primary', 'outcome-unknown'] as const

const countBody = requestObject('StockCount', {
  store: storeField,
  reference: referenceField
    .optional()
    .describe('Names the count in the history. A row that was applied under it is not applied again'),
  rows: z
    .array(
      z
        .strictObject({
          ...nameFields,
          onHand: stockUnitsSchema.describe('The units on the shelf. Several rows of one variant add up'),
          expectedOnHand: z
            .union([z.int(), z.literal('*')])
            .describe('The `onHand` that you read before you counted. `*` overwrites any'),
        })
        .superRefine(checkOneName),
    )
    .min(1)
    .max(countRowsMax),
})

const countedResponse = responseObject('CountedStock', {
  ...variantFields,
  outcome: countOutcomeSchema.describe('Only `changed` has changed anything. After `conflict`, count again'),
  counted: z.int(),
  delta: z.int().describe('What the count has added to the quantity'),
  quantity: z.int().nullable(),
  committed: z.int(),
  onHand: z.int().nullable(),
  orders: z
    .array(z.object({ id: z.string(), number: z.string(), units: z.int() }))
    .optional()
    .describe('If the quantity is negative: the newest open orders with the variant'),
})

function serializeCounted({ node }: AppContext, row: CountReportRow): z.input<typeof countedResponse> {
  const { variant, outcome, onHand: counted, delta, quantity, committed, orders } = row
  const { sku } = node.catalog.variantLabel(variant)
  const onHand = quantity === null ? null : quantity + committed
  return { variant, sku, outcome, counted, delta, quantity, committed, onHand, orders }
}

const deliveryFields = {
  reference: referenceField.describe('Such as the number of the delivery note. Each applies once'),
  rows: z
    .array(z.strictObject({ ...nameFields, quantity: stockUnitsSchema }).superRefine(checkOneName))
    .min(1)
    .max(deliveryRowsMax),
}
const deliveryBody = requestObject('StockDelivery', { ...deliveryFields, store: storeField })
const stockField = storeIdSchema.nullable().describe('The `id` of a store, or null for the main stock')
const moveBody = requestObject('StockMove', { ...deliveryFields, from: stockField, to: stockField })

const receivedResponse = responseObject('ReceivedStock', {
  receivedOn: z.string().optional().describe('If the same delivery was received before: that day'),
  items: z.array(
    z.object({
      ...variantFields,
      outcome: deliveryOutcomeSchema.describe('Only `received` has changed anything'),
      units: z.int(),
      quantity: z.int().nullable().describe('The quantity of the receiving stock'),
    }),
  ),
})

type DeliveryRequest = Omit<Delivery, 'rows' | 'today'> & Pick<z.output<typeof deliveryBody>, 'rows'>

async function receive(shop: AppContext, request: DeliveryRequest, dryRun: boolean | undefined) {
  const variants = await findInRows(shop, request.rows, 'rows')
  const named = request.rows.map(({ quantity }, at) => ({ variant: variants[at]!.id, quantity }))
  const { receivedOn, rows } = await receiveStock(shop, { ...request, rows: named }, { dryRun })
  return {
    receivedOn,
    items: rows.map((row) => ({ ...row, sku: shop.node.catalog.variantLabel(row.variant).sku })),
  }
}

const historyResponse = responseObject('StockHistoryEntry', {
  at: z.string(),
  store: stockField,
  reason: stockReasonSchema,
  delta: z.int(),
  quantity: z.int().nullable().describe('The quantity afterward, or null if tracking has stopped'),
  order: z.object({ id: z.string(), number: z.string().nullable() }).optional(),
  reference: z.string().optional().describe('The reference of a count, a delivery or a move'),
  counted: z.int().optional().describe('The units on hand that a count has found'),
  by: z.string().optional().describe('The name of the staff member or API key'),
})

function serializeEntry(entry: StockHistoryEntry): z.input<typeof historyResponse> {
  const {
    atMs,
    store = null,
    reason,
    delta,
    quantity,
    order: id,
    orderNumber = null,
    reference,
    counted,
    by,
  } = entry
  const order = id && { id, number: orderNumber }
  return { at: new Date(atMs).toISOString(), store, reason, delta, quantity, order, reference, counted, by }
}

/** The endpoints that count, receive and move units, and that say why stock has changed. */
export const stocktakingRoutes = [
  administrator('stock:write').post('/api/admin/stock-counts', {
    summary: 'Say how many units are on the shelf. A row that can’t be applied is skipped and named',
    headers: keyHeader,
    query: dryRunQuery,
    body: countBody,
    bodySizeBytesMax: largeJsonSizeBytesMax,
    response: createItemsSchema(countedResponse),
    problems,
    handler: async ({ shop, context, query: { dryRun }, body }) => {
      const variants = await findInRows(shop, body.rows, 'rows')
      const rows = body.rows.map(({ onHand, expectedOnHand }, at) => ({
        variant: variants[at]!.id,
        onHand,
        expectedOnHand,
      }))
      const counted = await countStock(shop, { ...body, rows }, { dryRun, key: idempotencyKey(context) })
      return { items: counted.map((row) => serializeCounted(shop, row)) }
    },
  }),
  administrator('stock:write').post('/api/admin/stock-deliveries', {
    summary: 'Add delivered units, once for each reference',
    query: dryRunQuery,
    body: deliveryBody,
    bodySizeBytesMax: largeJsonSizeBytesMax,
    response: receivedResponse,
    problems,
    handler: ({ shop, query, body }) => receive(shop, body, query.dryRun),
  }),
  administrator('stock:write').post('/api/admin/stock-moves', {
    summary: 'Move units between two stocks, once for each reference',
    query: dryRunQuery,
    body: moveBody,
    bodySizeBytesMax: largeJsonSizeBytesMax,
    response: receivedResponse,
    problems,
    handler: ({ shop, query, body: { from, to, ...move } }) =>
      receive(shop, { ...move, store: to ?? undefined, source: { store: from ?? undefined } }, query.dryRun),
  }),
  administrator('stock:read').get('/api/admin/stock/{variant}/history', {
    summary: 'List why the stock of a variant has changed, newest first',
    query: pageQuery,
    response: createListSchema(historyResponse),
    problems: ['not-found', 'conflict', 'no-primary'],
    handler: async ({ shop, context, query: { limit, cursor } }) => {
      const [before] = parseCursor(cursor, /^h\.(\d{1,15})$/).map(Number)
      const { id } = await findInPath(shop, context)
      const entries = await shop.node.stock.listHistory(id, { before, limit: limit + 1 })
      const next = entries.length > limit ? `h.${entries[limit - 1]!.number}` : null
      return { items: entries.slice(0, limit).map(serializeEntry), next }
    },
  }),
]
