/** The admin API for stock. A variant is named by its id, its SKU or its barcode. */

import { z } from '@hono/zod-openapi'
import type { EventFormat } from '#http/core/events.ts'
import { largeJsonSizeBytesMax } from '#http/core/limits.ts'
import { administrator, type AdminRequest } from '#http/core/routes/endpoint.ts'
import { computeCommandId, idempotencyKey } from '#http/core/routes/input.ts'
import { keyHeader, requestObject } from '#http/core/routes/request-schemas.ts'
import { createItemsSchema, createListSchema, responseObject } from '#http/core/routes/response-schemas.ts'
import { mapPage } from '#http/core/routes/responses.ts'
import { variantFields } from '#http/shop/catalog/response-schemas.ts'
import { catalogWriteProblems } from '#http/shop/catalog/schemas.ts'
import type { VariantInfo } from '#node/shop/catalog/queries.ts'
import {
  canSell,
  countOnHand,
  stockChangesMax,
  stockQuantitySchema,
  stockUnitsSchema,
  toStockItem,
  type StockChange,
  type StockConflict,
  type StockItem,
} from '#node/shop/stock/stock.ts'
import { parseStockKey } from '#node/shop/stock/units.ts'
import { SoukError, rethrowUnless } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { nested, withValues } from '#util/message.ts'
import { listStock, readLevels, stockQuery } from './actions.ts'
import { checkOneName, findInPath, findInRows, nameFields, storeField } from './naming.ts'

/** The response schema of a variant's stock. */
const stockResponse = responseObject('Stock', {
  ...variantFields,
  handle: z.string(),
  title: z.string().describe('The titles of the product and the variant'),
  tracked: z.boolean().describe('A variant that is not tracked always sells'),
  quantity: z
    .int()
    .nullable()
    .describe('The units that can still be ordered. Negative if oversold, null if not tracked'),
  committed: z
    .int()
    .nullable()
    .describe('The units that open orders have yet to ship. Null if not tracked, or during an upgrade'),
  onHand: z.int().nullable().describe('The units on the shelf: `quantity` plus `committed`'),
  store: z.string().optional().describe('The store whose stock this is. Absent for the main stock'),
  allowsOversell: z.boolean().describe('Whether it still sells when nothing is left'),
  available: z.boolean().describe('False if it is sold out'),
})

/** Serializes a variant's stock. */
function serializeStock({ level, ...item }: StockItem, store?: string): z.output<typeof stockResponse> {
  const { quantity = null, allowsOversell = false } = level ?? {}
  const tracked = level !== null
  const committed = tracked ? (item.committed ?? null) : null
  const units = { quantity, committed, onHand: countOnHand({ ...item, level }), ...omitUndefined({ store }) }
  return stockResponse.encode({ ...item, tracked, ...units, allowsOversell, available: canSell(level) })
}

const changeFields = z.strictObject({
  quantity: stockQuantitySchema
    .optional()
    .describe('Sets the quantity, and starts tracking. Requires `expectedQuantity`'),
  expectedQuantity: z
    .union([z.int(), z.literal('*'), z.null()])
    .optional()
    .describe(
      'Compare-and-set: the `quantity` that you read, which is null if it was not tracked. ' +
        '`*` overwrites any',
    ),
  delta: stockQuantitySchema
    .optional()
    .describe('Is added to the quantity of a tracked variant. Requires an Idempotency-Key'),
  onHand: stockUnitsSchema
    .optional()
    .describe('A count: sets the quantity to these units less the committed ones. Requires `expectedOnHand`'),
  expectedOnHand: z
    .union([z.int(), z.literal('*'), z.null()])
    .optional()
    .describe(
      'Compare-and-set: the `onHand` that you read. A new order does not change it. `*` overwrites any',
    ),
  store: storeField,
  tracked: z
    .boolean()
    .optional()
    .describe('`true` starts tracking with a quantity of 0. `false` discards the quantity'),
  allowsOversell: z.boolean().optional(),
})
type ChangeFields = z.output<typeof changeFields>

function checkChange(change: ChangeFields, context: z.RefinementCtx): void {
  const { quantity, expectedQuantity, delta, onHand, expectedOnHand, store, tracked, allowsOversell } = change
  const fail = (field: keyof ChangeFields, message: string): void =>
    context.addIssue({ code: 'custom', path: [field], message })
  const hasLevel = (quantity ?? delta ?? onHand ?? allowsOversell) !== undefined
  if (quantity !== undefined && delta !== undefined) fail('delta', 'not together with quantity')
  else if (onHand !== undefined && (quantity ?? delta) !== undefined)
    fail('onHand', 'not together with quantity or delta')
  else if (onHand !== undefined && expectedOnHand === undefined)
    fail('expectedOnHand', 'required with onHand: send the onHand that you read, or "*" to overwrite any')
  else if (store !== undefined && (tracked ?? allowsOversell) !== undefined)
    fail('store', 'tracking and overselling are set without a store')
  else if (tracked === false && hasLevel)
    fail('tracked', 'a variant that is not tracked has no quantity and no overselling')
  else if (tracked === undefined && !hasLevel)
    fail('quantity', 'give quantity, delta, tracked or allowsOversell')
  else if (quantity !== undefined && expectedQuantity === undefined)
    fail(
      'expectedQuantity',
      'required with quantity: ' +
        'send the quantity that you read (null if not tracked), or "*" to overwrite any',
    )
}

const changeBody = changeFields.superRefine(checkChange).openapi('StockChange')
const batchBody = requestObject('StockChanges', {
  changes: z
    .array(changeFields.extend(nameFields).superRefine(checkOneName).superRefine(checkChange))
    .min(1)
    .max(stockChangesMax),
})

/** One change of a request. `path` is the prefix of its fields in errors. */
type Requested = { readonly info: VariantInfo; readonly fields: ChangeFields; readonly path: string }

function toChange({ info, fields }: Requested): StockChange {
  const { quantity, expectedQuantity, delta, onHand, expectedOnHand, store, tracked, allowsOversell } = fields
  return omitUndefined({
    variant: info.id,
    isTracked: tracked,
    quantity,
    delta,
    allowsOversell,
    expectedQuantity: expectedQuantity === '*' ? undefined : expectedQuantity,
    store,
    onHand,
    expectedOnHand: expectedOnHand === '*' ? undefined : expectedOnHand,
    // Require the variant to be tracked already, unless the request sets `tracked` or a quantity. Without
    // this, a delta of -1 on an untracked variant would start tracking it, and make it sold out.
    mustBeTracked: (tracked === undefined && quantity === undefined) || undefined,
  })
}

function toConflictError(requested: readonly Requested[], error: unknown): SoukError {
  rethrowUnless(error, 'precondition-failed')
  const found = error.data['conflicts'] as StockConflict[]
  const conflicts = []
  const errors = []
  for (const { info, fields, path } of requested) {
    const conflict = found.find(({ variant, store }) => variant === info.id && store === fields.store)
    if (conflict === undefined) continue
    conflicts.push({ ...conflict, sku: info.sku })
    const { quantity, onHand = null } = conflict
    if (quantity === null) errors.push({ path: `${path}tracked`, message: 'the variant is not tracked' })
    else if (onHand !== null && ![undefined, '*', onHand].includes(fields.expectedOnHand as number))
      errors.push({
        path: `${path}expectedOnHand`,
        message: withValues('{count} units are now on hand', { count: onHand }),
      })
    else
      errors.push({
        path: `${path}expectedQuantity`,
        message: withValues('the quantity is now {quantity}', { quantity }),
      })
  }
  const message = withValues('{reason}; nothing was changed', {
    reason: nested(errors[0]?.message ?? 'the stock has changed'),
  })
  return new SoukError('precondition-failed', message, { conflicts, errors })
}

async function update({ shop, context }: AdminRequest, requested: readonly Requested[]): Promise<object[]> {
  const key = idempotencyKey(context)
  if (key === undefined && requested.some(({ fields }) => fields.delta !== undefined))
    throw invalidField('Idempotency-Key', 'required with delta, so that a retry does not add it twice')
  const seen = new Set<string>()
  for (const { info, fields, path } of requested) {
    const place = JSON.stringify([info.id, fields.store])
    if (seen.has(place)) throw invalidField(`${path}variant`, 'an earlier change names the same variant')
    seen.add(place)
  }
  const changes = requested.map(toChange)
  const id = key === undefined ? undefined : computeCommandId('stock', [key, changes])
  const today = changes.some(({ onHand }) => onHand !== undefined) ? shop.node.orders.today() : undefined
  const levels = await shop.node.stock.update(changes, id, today).catch((error: unknown) => {
    throw toConflictError(requested, error)
  })
  return requested.map(({ info, fields }, at) =>
    serializeStock(
      { ...toStockItem(info, levels[at] ?? null), committed: levels[at]?.committed },
      fields.store,
    ),
  )
}

/** The endpoints that read and change stock. */
export const stockRoutes = [
  administrator('stock:read').get('/api/admin/stock', {
    summary: 'List variants with their stock',
    query: stockQuery,
    response: createListSchema(stockResponse),
    problems: ['no-primary'],
    handler: async ({ shop, query }) =>
      mapPage(await listStock(shop, query), (item) => serializeStock(item, query.store)),
  }),
  administrator('stock:write').post('/api/admin/stock', {
    summary: `Change the stock of up to ${stockChangesMax} variants: all of them, or none`,
    headers: keyHeader,
    body: batchBody,
    bodySizeBytesMax: largeJsonSizeBytesMax,
    response: createItemsSchema(stockResponse),
    problems: catalogWriteProblems,
    handler: async (request) => {
      const { changes } = request.body
      const variants = await findInRows(request.shop, changes, 'changes')
      const requested = changes.map((fields, at) => ({ info: variants[at]!, fields, path: `changes.${at}.` }))
      return { items: await update(request, requested) }
    },
  }),
  administrator('stock:read').get('/api/admin/stock/{variant}', {
    summary: 'Get the stock of a variant, by its id, its SKU or its barcode',
    query: z.object({ store: storeField }),
    response: stockResponse,
    problems: ['not-found', 'conflict', 'no-primary'],
    handler: async ({ shop, context, query: { store } }) => {
      const [item] = await readLevels(shop, [toStockItem(await findInPath(shop, context), null)], store)
      return serializeStock(item!, store)
    },
  }),
  administrator('stock:write').patch('/api/admin/stock/{variant}', {
    summary: 'Set or adjust the stock of a variant, by its id, its SKU or its barcode',
    headers: keyHeader,
    body: changeBody,
    response: stockResponse,
    problems: catalogWriteProblems,
    handler: async (request) => {
      const info = await findInPath(request.shop, request.context)
      const [item] = await update(request, [{ info, fields: request.body, path: '' }])
      return item!
    },
  }),
]

/** The `data` of the `stock.*` events. */
export const stockEvents: EventFormat = {
  subject: 'stock',
  fields: {
    stock: z
      .object({ variant: z.string(), now: stockResponse.nullable() })
      .optional()
      .describe('`now` is the variant’s current stock, or null if the variant was deleted'),
  },
  serialize: ({ subject, stock }) => ({
    stock: { variant: subject, now: stock ? serializeStock(stock) : null },
  }),
}

/** The `data` of the event `store-stock.updated`. */
export const storeStockEvents: EventFormat = {
  subject: 'store-stock',
  fields: {
    storeStock: z
      .object({ store: z.string(), variant: z.string(), now: stockResponse.nullable() })
      .optional()
      .describe('`now` is the variant’s current stock in the store, or null if the variant was deleted'),
  },
  serialize: ({ subject, stock }) => {
    const place = parseStockKey(subject)
    return { storeStock: { ...place, now: stock ? serializeStock(stock, place.store) : null } }
  },
}

/** The extra fields that error responses about stock may have. */
export const stockProblemFields = {
  conflicts: z
    .array(
      z.object({
        ...variantFields,
        store: z.string().optional(),
        quantity: z.int().nullable(),
        onHand: z.int().nullable().optional(),
      }),
    )
    .optional()
    .describe(
      'precondition-failed: the current stock of the variants whose expectation failed. conflict: that of the variants of which a move’s source has too few',
    ),
}
