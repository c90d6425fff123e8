/** The admin API for stock. A variant is named by its id or by its SKU. */

import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { AppContext } from '#http/core/context.ts'
import type { EventFormat } from '#http/core/events.ts'
import { largeJsonSizeBytesMax } from '#http/core/limits.ts'
import { administrator, type AdminRequest } from '#http/core/routes/endpoint.ts'
import { computeCommandId, idempotencyKey, pathId } from '#http/core/routes/input.ts'
import { keyHeader, requestObject } from '#http/core/routes/request-schemas.ts'
import { createItemsSchema, createListSchema, responseObject } from '#http/core/routes/response-schemas.ts'
import { mapPage } from '#http/core/routes/responses.ts'
import { variantFields } from '#http/shop/catalog/response-schemas.ts'
import { catalogWriteProblems, skuField, variantField } from '#http/shop/catalog/schemas.ts'
import type { VariantInfo } from '#node/shop/catalog/queries.ts'
import {
  canSell,
  stockChangesMax,
  stockQuantitySchema,
  toStockItem,
  type StockChange,
  type StockItem,
} from '#node/shop/stock/stock.ts'
import { SoukError, rethrowUnless } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { parseSku, type Sku, type VariantId } from '#util/ids.ts'
import { nested, withValues, type Message } from '#util/message.ts'
import { listStock, readLevels, stockQuery, readConflicts } from './actions.ts'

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
  allowsOversell: z.boolean().describe('Whether it still sells when nothing is left'),
  available: z.boolean().describe('False if it is sold out'),
})

/** Serializes a variant's stock. */
function serializeStock({ level, ...item }: StockItem): z.output<typeof stockResponse> {
  const { quantity = null, allowsOversell = false } = level ?? {}
  const tracked = level !== null
  return stockResponse.encode({ ...item, tracked, quantity, allowsOversell, available: canSell(level) })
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
  tracked: z
    .boolean()
    .optional()
    .describe('`true` starts tracking with a quantity of 0. `false` discards the quantity'),
  allowsOversell: z.boolean().optional(),
})
type ChangeFields = z.output<typeof changeFields>

function checkChange(change: ChangeFields, context: z.RefinementCtx): void {
  const { quantity, expectedQuantity, delta, tracked, allowsOversell } = change
  const fail = (field: keyof ChangeFields, message: string): void =>
    context.addIssue({ code: 'custom', path: [field], message })
  const hasLevel = (quantity ?? delta ?? allowsOversell) !== undefined
  if (quantity !== undefined && delta !== undefined) fail('delta', 'not together with quantity')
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
    .array(
      changeFields
        .extend({ variant: variantField.optional(), sku: skuField.optional() })
        .refine(({ variant, sku }) => (variant === undefined) !== (sku === undefined), {
          path: ['variant'],
          message: 'give either variant or sku',
        })
        .superRefine(checkChange),
    )
    .min(1)
    .max(stockChangesMax),
})

/** The most variants that the error for an ambiguous SKU names. */
const candidatesMax = 20

function fieldError(code: 'not-found' | 'conflict', path: string, message: Message, data = {}): SoukError {
  return new SoukError(code, message, { ...data, errors: [{ path, message }] })
}

/**
 * Returns the only variant with a SKU. Variants of archived products are considered only if no other variant
 * has the SKU.
 * @throws `not-found`, `conflict`
 */
export function findBySku({ node }: AppContext, sku: Sku, path: string): VariantInfo {
  const all = node.catalog.variantsBySku(sku, candidatesMax)
  const inUse = all.filter(({ status }) => status !== 'archived')
  const [only, ...others] = inUse.length > 0 ? inUse : all
  if (only === undefined)
    throw fieldError('not-found', path, withValues('no variant has the SKU {sku}', { sku }))
  if (others.length === 0) return only
  const variants = [only, ...others].map((variant) => variant.id)
  throw fieldError('conflict', path, `several variants have the SKU ${sku}; name one by its id`, { variants })
}

/**
 * Runs `find`. If it throws `not-found`, waits until this node has caught up with the newest catalog, and
 * tries once more. The variant may have just been created on another node, and a client would not retry after
 * a 404.
 */
async function findCurrent<Found>({ node }: AppContext, find: () => Found): Promise<Found> {
  try {
    return find()
  } catch (error) {
    rethrowUnless(error, 'not-found')
    await node.catalog.catchUp()
    return find()
  }
}

function findInPath(shop: AppContext, context: Context): Promise<VariantInfo> {
  const name = pathId(context, 'variant', parseSku, 'variant')
  const id = name as string as VariantId
  return findCurrent(shop, () => shop.node.catalog.variant(id) ?? findBySku(shop, name, 'variant'))
}

function findInBatch(shop: AppContext, { changes }: z.output<typeof batchBody>): Requested[] {
  return changes.map(({ variant, sku, ...fields }, at) => {
    const path = `changes.${at}.`
    const info = sku === undefined ? shop.node.catalog.variant(variant!) : findBySku(shop, sku, `${path}sku`)
    if (info === null)
      throw fieldError(
        'not-found',
        `${path}variant`,
        withValues('no variant has the id {id}', { id: String(variant) }),
      )
    return { info, fields, path }
  })
}

/** One change of a request. `path` is the prefix of its fields in errors. */
type Requested = { readonly info: VariantInfo; readonly fields: ChangeFields; readonly path: string }

function toChange({ info, fields }: Requested): StockChange {
  const { quantity, expectedQuantity, delta, tracked, allowsOversell } = fields
  return omitUndefined({
    variant: info.id,
    isTracked: tracked,
    quantity,
    delta,
    allowsOversell,
    expectedQuantity: expectedQuantity === '*' ? undefined : expectedQuantity,
    // Require the variant to be tracked already, unless the request sets `tracked` or a quantity. Without
    // this, a delta of -1 on an untracked variant would start tracking it, and make it sold out.
    mustBeTracked: (tracked === undefined && quantity === undefined) || undefined,
  })
}

function toConflictError(requested: readonly Requested[], error: unknown): SoukError {
  const quantities = readConflicts(error)
  const conflicts = []
  const errors = []
  for (const { info, path } of requested) {
    const quantity = quantities.get(info.id)
    if (quantity === undefined) continue
    conflicts.push({ variant: info.id, sku: info.sku, quantity })
    if (quantity === null) errors.push({ path: `${path}tracked`, message: 'the variant is not tracked' })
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
  const seen = new Set<VariantId>()
  for (const { info, path } of requested) {
    if (seen.has(info.id)) throw invalidField(`${path}variant`, 'an earlier change names the same variant')
    seen.add(info.id)
  }
  const changes = requested.map(toChange)
  const id = key === undefined ? undefined : computeCommandId('stock', [key, changes])
  const levels = await shop.node.stock.update(changes, id).catch((error: unknown) => {
    throw toConflictError(requested, error)
  })
  return requested.map(({ info }, at) => serializeStock(toStockItem(info, levels[at] ?? null)))
}

/** The endpoints that read and change stock. */
export const stockRoutes = [
  administrator('stock:read').get('/api/admin/stock', {
    summary: 'List variants with their stock',
    query: stockQuery,
    response: createListSchema(stockResponse),
    problems: ['no-primary'],
    handler: async ({ shop, query }) => mapPage(await listStock(shop, query), serializeStock),
  }),
  administrator('stock:write').post('/api/admin/stock', {
    summary: `Change the stock of up to ${stockChangesMax} variants: all of them, or none`,
    headers: keyHeader,
    body: batchBody,
    bodySizeBytesMax: largeJsonSizeBytesMax,
    response: createItemsSchema(stockResponse),
    problems: catalogWriteProblems,
    handler: async (request) => {
      const requested = await findCurrent(request.shop, () => findInBatch(request.shop, request.body))
      return { items: await update(request, requested) }
    },
  }),
  administrator('stock:read').get('/api/admin/stock/{variant}', {
    summary: 'Get the stock of a variant, by its id or its SKU',
    response: stockResponse,
    problems: ['not-found', 'conflict', 'no-primary'],
    handler: async ({ shop, context }) => {
      const [item] = await readLevels(shop, [toStockItem(await findInPath(shop, context), null)])
      return serializeStock(item!)
    },
  }),
  administrator('stock:write').patch('/api/admin/stock/{variant}', {
    summary: 'Set or adjust the stock of a variant, by its id or its SKU',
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

/** The extra fields that error responses about stock may have. */
export const stockProblemFields = {
  conflicts: z
    .array(z.object({ ...variantFields, quantity: z.int().nullable() }))
    .optional()
    .describe('precondition-failed: the current stock of the variants whose expectation failed'),
}
