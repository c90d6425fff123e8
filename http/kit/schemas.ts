/** The queries and bodies that clients send. The OpenAPI document is made from these schemas, too. */
import { z } from '@hono/zod-openapi'
import { currencySchema, priceAmountMax } from '../../node/kit/money.ts'
import { idSchema } from '../../node/kit/id-schemas.ts'
import { logLevels } from '../../node/kit/log-level.ts'
import { addressLengthMax } from '../../node/accounts/account.ts'
import {
  noteLengthMax,
  openOrdersSchema,
  orderPaymentSchema,
  orderStatusSchema,
  referenceLengthMax,
} from '../../node/orders/order.ts'
import { productFieldsSchema, productStatusSchema } from '../../node/catalog/product.ts'
import { quantityMax, shownCartLengthMax } from '../../node/carts/cart.ts'
import type { Handle, Sku } from '../../node/kit/ids.ts'
import { parseHandle, parseNodeName, parseSku, parseUserId } from '../../node/kit/ids.ts'
import { cursorLengthMax, listLimitDefault, listLimitMax, queryTextLengthMax } from './limits.ts'

const text = { type: 'string' } as const
/** Of categories, vendors, tags and options. */
const nameLengthMax = 255
/** Not those of node/: only schemas that are made after the OpenAPI extension was loaded have `openapi`. */
const skuField = idSchema<Sku>(parseSku).openapi({ ...text, description: 'Stock keeping unit' })
/** The handle of a product in a request body. */
export const handleField = idSchema<Handle>(parseHandle).openapi({
  ...text,
  description: 'Name of a product in addresses',
})

/** An idempotency key in a form. */
export const keyField = z.string().regex(/^[\x21-\x7e]{1,200}$/)
export const keyHeader = z.object({ 'Idempotency-Key': z.string().min(1).max(200).optional() })
/** For changes of the catalog. */
export const changeHeaders = z
  .object({
    'Souk-Admin': z.string().min(1).max(60).optional().openapi({
      description:
        'With the administrator token: your name for the history (percent-encoded UTF-8); default `admin`. Any other key has its own name',
    }),
  })
  .extend(keyHeader.shape)

// ---------------------------------------------------------------- query

const flagSchema = z
  .enum(['true', 'false', '1', '0', ''])
  .transform((value) => value === 'true' || value === '1' || value === '')
  .openapi({ type: 'boolean' })

const limitSchema = z
  .string()
  .regex(/^\d{1,4}$/, `a whole number from 1 to ${listLimitMax}`)
  .transform(Number)
  .pipe(z.int().min(1).max(listLimitMax))
  .default(listLimitDefault)
  .openapi({ type: 'integer', minimum: 1, maximum: listLimitMax, default: listLimitDefault })

export const pageQuery = z.object({
  limit: limitSchema,
  cursor: z.string().min(1).max(cursorLengthMax).optional(),
})

/** A price in a query, in minor units. */
function priceQuery(description: string) {
  return z
    .string()
    .regex(/^\d{1,10}$/, `minor units, a whole number up to ${priceAmountMax}`)
    .transform(Number)
    .pipe(z.int().min(0).max(priceAmountMax))
    .optional()
    .openapi({ type: 'integer', minimum: 0, maximum: priceAmountMax, description })
}

/** The words of a search. */
export const filterText = z.string().max(queryTextLengthMax).optional()
/** The category, tag or vendor to filter by. */
export const filterName = z.string().max(nameLengthMax).optional()
export const productsQuery = pageQuery.extend({
  q: filterText.openapi({
    description:
      'Words to search for: all must occur. Accents, case and endings don’t matter, and words of three letters may be beginnings. ' +
      'A handle, a SKU or its beginning finds its product, too',
  }),
  nearest: flagSchema.optional().openapi({
    description:
      'When no product has all words of `q`: finds what comes nearest, such as another spelling, and adds `nearest`',
  }),
  category: filterName,
  tag: filterName,
  vendor: filterName,
  minPrice: priceQuery('Minor units; the price of the cheapest variant is this or more'),
  maxPrice: priceQuery('Minor units; the price of the cheapest variant is this or less'),
  facets: flagSchema.optional().openapi({
    description:
      'Adds `facets`: categories, vendors, tags and price bands to choose from, each with the `total` that this query ' +
      'would have with that choice',
  }),
  sort: z
    .enum(['relevance', 'title', 'price', '-price', 'newest'])
    .optional()
    .openapi({ description: 'Default: relevance with `q`, else title. Prices: the lowest variant' }),
})
export const suggestionsQuery = z.object({
  q: z.string().max(queryTextLengthMax).openapi({ description: 'The text typed so far' }),
})
export const adminProductsQuery = productsQuery.extend({ status: productStatusSchema.optional() })
export const ordersQuery = pageQuery.extend({ status: orderStatusSchema.optional() })
/** A day begins at midnight UTC. The log writes moments in the same form. */
const momentSchema = z
  .union([z.iso.date(), z.iso.datetime({ offset: true })])
  .transform((text) => new Date(text).toISOString())
  .openapi({ type: 'string', description: 'RFC 3339: a day (UTC) or a moment with its offset' })
/** The moment that a header names; undefined when it names none. */
export function momentOf(text: string | undefined): string | undefined {
  return momentSchema.safeParse(text).data
}
export const clusterEventsQuery = z.object({
  after: momentSchema.optional().openapi({ description: 'The `at` of an event: only what came after it' }),
  limit: limitSchema,
})
/** Filters of orders; all that are given must hold. */
export const orderFilterQuery = z.object({
  status: orderStatusSchema.optional(),
  payment: orderPaymentSchema.optional(),
  open: openOrdersSchema.optional().openapi({
    description:
      'Neither shipped nor cancelled: `any`, `unpaid`, or `paid`, to which those belong that cost nothing',
  }),
  user: idSchema(parseUserId).optional().openapi(text),
  number: z.string().min(1).max(40).optional().openapi({ description: 'The readable number, exactly' }),
  q: z.string().min(1).max(queryTextLengthMax).optional().openapi({
    description:
      'Part of number, title, SKU, contact or note. A page looks at 5,000 orders, so it may hold fewer than `limit` and still have a `next`',
  }),
  from: momentSchema.optional(),
  to: momentSchema.optional(),
  sort: z.enum(['newest', 'oldest']).optional().openapi({ description: 'Default: newest' }),
})
export const adminOrdersQuery = pageQuery
  .extend(orderFilterQuery.shape)
  .extend({ local: flagSchema.optional() })
export const localQuery = z.object({ local: flagSchema.optional() })
export const historyQuery = pageQuery.extend({
  handle: idSchema(parseHandle)
    .optional()
    .openapi({
      ...text,
      maxLength: 255,
      description: 'Only changes of this product',
    }),
})
export const importQuery = z.object({ dryRun: flagSchema.optional() })
export const exportQuery = z.object({ format: z.enum(['csv', 'jsonl']).default('csv') })
export const orderExportQuery = orderFilterQuery.extend(exportQuery.shape)

// ---------------------------------------------------------------- bodies

/** A field of a response that a client may send back with PUT or PATCH, and that only the shop sets. */
export const readOnlyField = z
  .unknown()
  .optional()
  .openapi({ description: 'Read-only. Accepted so that a response can be sent back; it changes nothing' })
/** A field of a response that repeats the last segment of the path. Handlers check it with `requireSameAsPath`. */
export const pathField = z
  .string()
  .optional()
  .openapi({ description: 'If present, it must be the one in the path' })

export const emailField = z
  .string()
  .trim()
  .max(254)
  .pipe(z.email('not an e-mail address'))
  .openapi({ type: 'string', format: 'email' })

export const accountBody = z
  .strictObject({
    email: emailField,
    password: z.string().min(8, 'at least 8 characters').max(200, 'at most 200 characters'),
    name: z.string().trim().min(1).max(200).optional(),
  })
  .openapi('NewAccount')

export const logOnBody = z
  .strictObject({ email: z.string().min(1).max(254), password: z.string().min(1).max(200) })
  .openapi('LogOn')

const knownPassword = logOnBody.shape.password
export const passwordBody = z
  .strictObject({ current: knownPassword, password: accountBody.shape.password })
  .openapi('NewPassword')
export const forgottenBody = z.strictObject({ email: emailField }).openapi('ForgottenPassword')
export const resetBody = z
  .strictObject({ token: z.string().min(1).max(2_000), password: accountBody.shape.password })
  .openapi('ResetPassword')
export const deleteAccountBody = z.strictObject({ password: knownPassword }).openapi('DeleteAccount')
export const logOffQuery = z.strictObject({
  everywhere: flagSchema.optional().openapi({ description: 'All sessions of this user, on every device' }),
})

export const addItemBody = z
  .strictObject({ sku: skuField, quantity: z.int().min(1).max(quantityMax) })
  .openapi('AddItem')
export const setItemBody = z.strictObject({ quantity: z.int().min(0).max(quantityMax) }).openapi('SetItem')

const addressShape = {
  name: z.string().max(200).optional(),
  address: z.string().max(addressLengthMax).optional().openapi({
    description: 'Street and number, or the whole address when the fields below are absent',
  }),
  postalCode: z.string().max(20).optional(),
  city: z.string().max(200).optional(),
  region: z.string().max(200).optional().openapi({ description: 'State or province' }),
  country: z
    .string()
    .regex(/^[A-Z]{2}$/, 'two capital letters')
    .optional()
    .openapi({ description: 'ISO 3166-1, two letters' }),
  phone: z.string().max(40).optional(),
}
export const addressBody = z.strictObject({ ...addressShape, id: pathField }).openapi('Address')
const contact = z.strictObject({ ...addressShape, email: z.string().max(254).optional() }).openapi('Contact')

export const orderBody = z
  .strictObject({
    hash: z
      .string()
      .min(1)
      .max(shownCartLengthMax)
      .openapi({ description: 'The `hash` of the cart answer agreed to, as it is, or `*`' }),
    contact: contact.optional().openapi({
      description: 'The order’s recipient. The shop’s own checkout requires name, e-mail and address',
    }),
    note: z.string().max(noteLengthMax).optional(),
  })
  .openapi('NewOrder')

const parcelText = z.string().trim().min(1).max(100)
export const shipmentFields = z
  .strictObject({ carrier: parcelText.optional(), tracking: parcelText.optional() })
  .openapi('Shipment')
/** For changes of an order. */
export const orderChangeHeaders = changeHeaders.omit({ 'Idempotency-Key': true }).extend({
  'If-Match': z.string().optional().openapi({ description: 'The `ETag` of the order that you read' }),
})
/** An order never goes back to the others; they are a conflict. */
export const orderStatusBody = z
  .strictObject({
    status: orderStatusSchema,
    reference: z.string().trim().min(1).max(referenceLengthMax).optional().openapi({
      description:
        'Your own id of this change. `paid` and `refunded` need that of the payment or refund. Repeated, it is one change. `refunded` stands for a whole payment; there are no partial refunds',
    }),
    shipment: shipmentFields
      .optional()
      .openapi({ description: 'With `shipped`; also for an order that is shipped' }),
  })
  .refine(({ status, shipment }) => shipment === undefined || status === 'shipped', {
    path: ['shipment'],
    message: 'only with the status shipped',
  })
  .openapi('OrderStatus')
export const handOverBody = z
  .strictObject({
    node: idSchema(parseNodeName)
      .optional()
      .openapi({ ...text, minLength: 1, maxLength: 63 }),
  })
  .openapi('HandOver')
export const logLevelBody = z.strictObject({ level: z.enum(logLevels) }).openapi('LogLevel')
export const memberBody = z
  .strictObject({
    eligible: z.boolean().optional(),
    draining: z.boolean().optional(),
    capacity: z.number().min(0).max(1_000).optional(),
    replaceable: z.boolean().optional().openapi({
      description:
        'Its disk is lost: the next node that joins under its name takes its place. Only while it is down',
    }),
  })
  .refine((patch) => Object.keys(patch).length > 0, 'eligible, draining, capacity or replaceable')
  .openapi('MemberPatch')

// ---------------------------------------------------------------- products

/** Trimmed like CSV fields: an export must read back the same. */
const trimmed = z.string().trim().max(nameLengthMax)
const name = trimmed.min(1)
const fields = productFieldsSchema.shape
const variantBody = z.strictObject({
  sku: skuField,
  title: z.string().max(500).optional(),
  options: z.record(name, name).default({}),
  price: z.strictObject({
    amount: z.int().min(0).max(priceAmountMax),
    currency: currencySchema,
    digits: z
      .int()
      .optional()
      .openapi({ description: 'If present, it must equal the `digits` of the shop’s amounts' }),
  }),
})
/** CSV separates tags by commas. */
const tagsField = z
  .array(
    z
      .string()
      .trim()
      .min(1)
      .max(nameLengthMax)
      .regex(/^[^,]*$/, 'a tag has no comma'),
  )
  .max(250)
const imagesField = z
  .array(z.strictObject({ src: z.string().trim().min(1).max(2_000), alt: z.string().max(500).default('') }))
  .max(250)

const bodyFields = {
  handle: handleField.optional(),
  title: fields.title,
  description: fields.description,
  vendor: trimmed,
  category: trimmed,
  tags: tagsField,
  images: imagesField,
  status: fields.status,
  options: z.array(z.strictObject({ name, values: z.array(name).max(500) })).max(10),
  variants: z.array(variantBody).min(1).max(500),
  catalogVersion: readOnlyField,
  updatedAt: readOnlyField,
}
/** For PUT: an absent field gets its default. */
export const productBody = z
  .strictObject({
    ...bodyFields,
    description: bodyFields.description.default(''),
    vendor: bodyFields.vendor.default(''),
    category: bodyFields.category.default(''),
    tags: tagsField.default([]),
    images: imagesField.default([]),
    status: bodyFields.status.default('active'),
    options: bodyFields.options.optional(),
  })
  .openapi('ProductBody')
export type ProductBody = z.output<typeof productBody>

/** For PATCH (RFC 7396): `null` stands for the default, which title and variants don't have. */
export const productPatchBody = z
  .strictObject({
    handle: bodyFields.handle,
    title: bodyFields.title.optional(),
    description: bodyFields.description.nullable().optional(),
    vendor: bodyFields.vendor.nullable().optional(),
    category: bodyFields.category.nullable().optional(),
    tags: tagsField.nullable().optional(),
    images: imagesField.nullable().optional(),
    status: bodyFields.status.nullable().optional(),
    options: bodyFields.options.nullable().optional(),
    variants: bodyFields.variants.optional(),
    catalogVersion: readOnlyField,
    updatedAt: readOnlyField,
  })
  .openapi('ProductPatch')
export type ProductPatchBody = z.output<typeof productPatchBody>

/** One line of a JSON Lines import. */
export const productLine = productPatchBody.extend({ handle: handleField })
