import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { AppContext } from '#http/core/context.ts'
import type { EventFormat } from '#http/core/events.ts'
import { administrator, JsonResult } from '#http/core/routes/endpoint.ts'
import { requireSameAsPath } from '#http/core/routes/input.ts'
import {
  optionalMoneyBody,
  optionalMoneyResponse,
  percentBody,
  moneyResponse,
  moneyBody,
  encode,
} from '#http/core/routes/money.ts'
import { writeProblems, lookupProblems } from '#http/core/routes/problems.ts'
import { pageQuery, withLimitsOf } from '#http/core/routes/request-schemas.ts'
import { createListSchema, timeField, responseObject } from '#http/core/routes/response-schemas.ts'
import { type HeaderList, mapPage } from '#http/core/routes/responses.ts'
import {
  ifMatchHeader,
  readIfMatch,
  replaceSpec,
  toEtagHeader,
  unmatchedRevision,
} from '#http/core/routes/versions.ts'
import {
  promotionProductsMax,
  promotionUnitsMax,
  discountCodeLengthMax,
  discountCollectionsMax,
  discountFieldsSchema,
  discountStatuses,
  freeShippingMethodsMax,
  getDiscountStatus,
  keptFields,
  normalizeCode,
  type Discount,
  type DiscountFields,
} from '#node/shop/discounts/discount.ts'
import type { Currency } from '#util/currencies.ts'
import { SoukError, rethrowUnless } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { omitUndefined, variantIdSchema } from '#util/id-schemas.ts'
import { requireDiscount, pathCode } from './actions.ts'
import { findObstacle, listShopMethods, type Obstacle, obstacleTexts } from './dependencies.ts'

const codeField = z
  .string()
  .max(4 * discountCodeLengthMax)
  .transform(normalizeCode)
  .openapi({
    type: 'string',
    description: `Up to ${discountCodeLengthMax} characters. Case and spaces do not matter`,
    example: 'WELCOME10',
  })
const instantField = z.iso
  .datetime({ offset: true, error: 'must be an RFC 3339 time, such as 2027-01-31T00:00:00+01:00' })
  .transform((time) => new Date(time).toISOString())
  .nullable()
  .default(null)

const stored = discountFieldsSchema.shape

const discountBody = z.strictObject({
  code: codeField.optional(),
  value: z.discriminatedUnion('type', [
    z.strictObject({ type: z.literal('percent'), percent: percentBody }),
    z.strictObject({ type: z.literal('amount'), amount: moneyBody.describe('It includes tax if prices do') }),
    z
      .strictObject({
        type: z.literal('free-shipping'),
        methods: z
          .array(z.string())
          .max(freeShippingMethodsMax)
          .optional()
          .describe('The names of the methods that it pays for'),
        priceMax: moneyBody.optional().describe('It pays for no method that costs more'),
      })
      .describe('Without a limit, it pays only for the cheapest delivery within the shop’s country'),
    z
      .strictObject({ type: z.literal('multi-buy'), buy: z.int(), pay: z.int() })
      .describe(
        'Only for a promotion. Each full group of `buy` units costs its `pay` most expensive units. ' +
          `Both are from 1 to ${promotionUnitsMax.toLocaleString('en')}`,
      ),
    z
      .strictObject({ type: z.literal('gift'), variant: variantIdSchema })
      .describe('Only for a promotion. One free unit of the variant, while its stock lasts'),
  ]),
  title: withLimitsOf(z.string().trim(), stored.title.unwrap())
    .nullable()
    .default(null)
    .describe('Only for a promotion. What shoppers read'),
  quantityMin: withLimitsOf(z.int(), stored.quantityMin.unwrap())
    .nullable()
    .default(null)
    .describe('Only for a promotion. The fewest units that it covers'),
  enabled: z.boolean().default(true),
  subtotalMin: optionalMoneyBody.describe('The smallest subtotal, before the discount'),
  startsAt: instantField,
  endsAt: instantField.describe('The first instant at which the code is no longer valid'),
  usesMax: z.int().min(1).nullable().default(null),
  oncePerCustomer: z.boolean().default(false).describe('By account, guest session and email address'),
  collections: z
    .array(z.string())
    .min(1)
    .max(discountCollectionsMax)
    .nullable()
    .default(null)
    .describe(
      'The handles of the collections whose products it covers. Null for all products, unless it has `products`',
    ),
  products: z
    .array(z.string())
    .min(1)
    .max(promotionProductsMax)
    .nullable()
    .optional()
    .describe(
      'Only for a promotion. The handles of the products that it covers, beside those of `collections`. If omitted, they stay. Null for none',
    ),
  exceptCollections: z
    .array(z.string())
    .min(1)
    .max(discountCollectionsMax)
    .nullable()
    .optional()
    .describe(
      'Only for a promotion. The collections whose products it never covers. If omitted, they stay. Null for none',
    ),
  group: z
    .string()
    .nullable()
    .optional()
    .describe(
      'Only for a promotion. The id of the customer group whose members get it. If omitted, it stays. Null for everybody',
    ),
  excludesReduced: z.boolean().default(false).describe('Whether it leaves out items that are on sale'),
  automatic: z
    .boolean()
    .default(false)
    .describe(
      'Whether it is a promotion, which applies without being entered. It then has no `usesMax` or ' +
        '`oncePerCustomer`, and a new percentage needs `group`, `subtotalMin` or `quantityMin`',
    ),
  uses: z.int().optional().describe('Ignored, so that a response can be sent back'),
  status: z.string().optional().describe('Ignored'),
  obstacle: z.string().optional().describe('Ignored'),
})

/** The response schema of a discount. */
const discountResponse = responseObject('Discount', {
  code: z.string(),
  value: z.discriminatedUnion('type', [
    z.object({ type: z.literal('percent'), percent: z.string() }),
    z.object({ type: z.literal('amount'), amount: moneyResponse }),
    z.object({
      type: z.literal('free-shipping'),
      methods: z.array(z.string()).optional(),
      priceMax: moneyResponse.optional(),
    }),
    z.object({ type: z.literal('multi-buy'), buy: z.int(), pay: z.int() }),
    z.object({ type: z.literal('gift'), variant: z.string() }),
  ]),
  title: z.string().optional(),
  quantityMin: z.int().optional(),
  enabled: z.boolean(),
  subtotalMin: optionalMoneyResponse,
  startsAt: timeField.nullable(),
  endsAt: timeField.nullable(),
  usesMax: z.int().nullable(),
  oncePerCustomer: z.boolean(),
  collections: z.array(z.string()).nullable(),
  products: z.array(z.string()).optional(),
  exceptCollections: z.array(z.string()).optional(),
  group: z.string().optional().describe('The id of the customer group whose members get the promotion'),
  excludesReduced: z.boolean(),
  automatic: z.boolean(),
  uses: z
    .int()
    .describe('An order that is canceled, expires or is refunded before shipping gives its use back'),
  status: z.enum(discountStatuses),
  obstacle: z
    .enum(Object.keys(obstacleTexts) as Obstacle[])
    .optional()
    .describe('Why the discount gives nothing at present, whatever its `status`. Events omit it'),
})

/** Serializes a discount for the API and the feed, with its status at the instant `at`. */
function serializeDiscount(discount: Discount, currency: Currency, at: string, obstacle?: Obstacle) {
  const { collections = null, excludesReduced = false, isAutomatic: automatic = false } = discount
  const renamed = { enabled: discount.isEnabled, oncePerCustomer: discount.isOncePerCustomer, automatic }
  const status = getDiscountStatus(discount, at)
  return encode(
    discountResponse,
    { ...discount, ...renamed, collections, excludesReduced, status, obstacle },
    currency,
  )
}

function toResult(shop: AppContext, discount: Discount, headers: HeaderList = {}): JsonResult {
  return new JsonResult(serializeNow(shop, discount), { ...headers, ...toEtagHeader(discount.revision) })
}

/**
 * Converts a request body to the fields of a discount.
 * @throws `invalid-request` for a shipping method or a collection that the shop does not have
 */
function toFields(shop: AppContext, code: string, body: z.output<typeof discountBody>): DiscountFields {
  const { enabled, oncePerCustomer, uses: _uses, status: _status, obstacle: _obstacle, ...rest } = body
  const {
    collections,
    products,
    exceptCollections,
    group,
    excludesReduced,
    automatic,
    title,
    quantityMin,
    ...fields
  } = rest
  const known = listShopMethods(shop)
  const named = (body.value.type === 'free-shipping' && body.value.methods) || []
  const unknown = named.findIndex((name) => !known.includes(name))
  if (unknown >= 0) throw invalidField(`value.methods.${unknown}`, 'must be the name of a shipping method')
  const missing = collections?.findIndex((handle) => shop.node.collections.find(handle) === null) ?? -1
  if (missing >= 0) throw invalidField(`collections.${missing}`, 'there is no such collection')
  const scope = omitUndefined({
    collections: collections ? [...new Set(collections)] : undefined,
    products: products ? [...new Set(products)] : undefined,
    exceptCollections: exceptCollections ? [...new Set(exceptCollections)] : undefined,
    group: group ?? undefined,
    excludesReduced: excludesReduced || undefined,
    isAutomatic: automatic || undefined,
    title: title ?? undefined,
    quantityMin: quantityMin ?? undefined,
  })
  return { ...fields, ...scope, code, isEnabled: enabled, isOncePerCustomer: oncePerCustomer }
}

function serializeNow(shop: AppContext, discount: Discount): object {
  const at = new Date(shop.now()).toISOString()
  return serializeDiscount(
    discount,
    shop.node.catalog.currency(),
    at,
    findObstacle(shop, discount) ?? undefined,
  )
}

/**
 * Returns the revision from the If-Match header. `"0"` is replaced by a revision that never matches, because
 * `discounts.put` would take 0 to mean "create a new code".
 */
function readRevision(context: Context): number | undefined {
  const revision = readIfMatch(context)
  return revision === 0 ? unmatchedRevision : (revision ?? undefined)
}

async function replace(
  shop: AppContext,
  context: Context,
  body: z.output<typeof discountBody>,
): Promise<Discount> {
  const fields = toFields(shop, pathCode(context), body)
  const kept = keptFields.filter((name) => body[name] === undefined)
  try {
    const mustExist = context.req.header('if-match')?.trim() === '*'
    const revision = mustExist ? (await requireDiscount(shop, context)).revision : readRevision(context)
    return await shop.node.discounts.put(fields, revision, kept)
  } catch (error) {
    rethrowUnless(error, 'not-found')
    throw new SoukError('precondition-failed', error.source.message, {}, { cause: error })
  }
}

const listPath = '/api/admin/discounts'

/** The endpoints that list, read and change discount codes. */
export const discountRoutes = [
  administrator('discounts:read').get(listPath, {
    summary: 'List the discount codes and promotions, by code',
    query: pageQuery.extend({ cursor: z.string().min(1).max(discountCodeLengthMax).optional() }),
    response: createListSchema(discountResponse),
    problems: ['no-primary'],
    handler: async ({ shop, query: { cursor = '', limit } }) =>
      mapPage(await shop.node.discounts.list(cursor, limit), (discount) => serializeNow(shop, discount)),
  }),
  administrator('discounts:write').post(listPath, {
    summary: 'Create a discount code or a promotion. Fails if the code exists',
    body: discountBody.extend({ code: codeField }),
    status: 201,
    response: discountResponse,
    handler: async ({ shop, body }) => {
      const discount = await shop.node.discounts.put(toFields(shop, body.code, body), 0)
      return toResult(shop, discount, { Location: `${listPath}/${encodeURIComponent(discount.code)}` })
    },
  }),
  administrator('discounts:read').get(`${listPath}/{code}`, {
    summary: 'Get a discount code',
    response: discountResponse,
    problems: lookupProblems,
    handler: async ({ shop, context }) => toResult(shop, await requireDiscount(shop, context)),
  }),
  administrator('discounts:write').put(`${listPath}/{code}`, {
    ...replaceSpec,
    summary: 'Create or replace a discount code. Its uses stay',
    body: discountBody,
    response: discountResponse,
    handler: async ({ shop, context, body }) => {
      requireSameAsPath('code', pathCode(context), body.code)
      return toResult(shop, await replace(shop, context, body))
    },
  }),
  administrator('discounts:write').delete(`${listPath}/{code}`, {
    summary: 'Delete a discount code. The orders that used it keep their totals',
    headers: ifMatchHeader,
    response: 'Deleted',
    problems: ['not-found', 'precondition-failed', ...writeProblems],
    handler: ({ shop, context }) => shop.node.discounts.delete(pathCode(context), readRevision(context)),
  }),
]

/** The `data` of the `discount.*` events. */
export const discountEvents: EventFormat = {
  subject: 'discount',
  fields: {
    discount: z
      .object({ code: z.string(), now: z.union([discountResponse, z.null()]) })
      .optional()
      .describe(
        '`now` is the current discount, or null if it was deleted. Its `status` is as of `timestamp`',
      ),
  },
  serialize: ({ subject, discount, at }, currency) => ({
    discount: { code: subject, now: discount ? serializeDiscount(discount, currency, at) : null },
  }),
}
