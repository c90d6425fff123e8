import { z } from '@hono/zod-openapi'
import { orderDetailsSchema } from '../../crdt/order-details.ts'
import { addressSchema } from '../../node/util/postal-address.ts'
import { errorCodes } from '../../node/util/errors.ts'
import { orderPaymentSchema, orderStatusSchema, refusalReasonSchema } from '../../node/shop/orders/order.ts'
import { productStatusSchema } from '../../node/shop/catalog/product.ts'

/** An RFC 3339 timestamp in a response. */
export const timeField = z.string().openapi({ format: 'date-time' })
/** The response schema of an amount of money. */
export const moneyResponse = z
  .object({
    amount: z.int().openapi({ description: 'Minor units' }),
    currency: z.string().openapi({ description: 'ISO 4217 code' }),
    digits: z.int().openapi({
      description:
        'Digits after the decimal point: the value is `amount` / 10^`digits`. Never changes for a shop',
    }),
  })
  .openapi('Money')
/** The response schema of a node's name and URL. */
export const nodeResponse = z.object({ node: z.string(), url: z.string() }).openapi('Node')

/** Returns the response schema of a cursor-paginated list, with optional extra fields. */
export function createListSchema(item: z.ZodType, more: z.ZodRawShape = {}): z.ZodObject {
  return z.object({ items: z.array(item), next: z.string().nullable(), ...more })
}

/** The response schema of a product. */
export const productResponse = z
  .object({
    handle: z.string(),
    title: z.string(),
    description: z.string(),
    vendor: z.string(),
    category: z.string(),
    tags: z.array(z.string()),
    images: z.array(z.object({ src: z.string(), alt: z.string() })),
    status: z.enum(productStatusSchema.options),
    options: z.array(z.object({ name: z.string(), values: z.array(z.string()) })),
    variants: z.array(
      z.object({
        sku: z.string(),
        title: z.string(),
        options: z.record(z.string(), z.string()),
        price: moneyResponse,
      }),
    ),
    catalogVersion: z.int(),
    updatedAt: timeField,
  })
  .openapi('Product')

const facetSchema = z.array(z.object({ name: z.string(), count: z.int() }))
const amount = z.int().openapi({ description: 'Minor units' })
/** The response schema of the facets of a product search. */
export const facetsResponse = z
  .object({
    category: facetSchema,
    vendor: facetSchema,
    tag: facetSchema,
    price: z
      .object({
        min: amount,
        max: amount,
        bands: z.array(z.object({ minPrice: amount, maxPrice: amount, count: z.int() })),
      })
      .nullable(),
  })
  .openapi('Facets', { description: 'With `facets=true` only' })

/** The response schema of the category list. */
export const categoriesResponse = z
  .object({ items: z.array(z.object({ name: z.string(), count: z.int() })) })
  .openapi('Categories')

/** The response schema of a new session. */
export const sessionResponse = z
  .object({
    token: z.string(),
    user: z.object({
      id: z.string(),
      kind: z.enum(['guest', 'account']),
      email: z.string().optional(),
      name: z.string().optional(),
    }),
    home: nodeResponse,
    epoch: z.int(),
    serverSet: z.array(nodeResponse),
  })
  .openapi('Session')
/** The response schema of an existing session. It omits the token if the request used the cookie. */
export const currentSessionResponse = sessionResponse
  .extend({
    token: z.string().optional().openapi({ description: 'Absent when the request was known by its cookie' }),
  })
  .openapi('KnownSession')

/** The response schema of a shopping cart. */
export const cartResponse = z
  .object({
    user: z.string(),
    items: z.array(
      z.object({
        sku: z.string(),
        handle: z.string(),
        title: z.string(),
        image: z.string().nullable(),
        quantity: z.int(),
        unitPrice: moneyResponse,
        lineTotal: moneyResponse,
        forSale: z.boolean(),
        previousPrice: moneyResponse.optional().openapi({
          description:
            'Unit price that was agreed to in an order that was refused because of the present one',
        }),
      }),
    ),
    total: moneyResponse,
    hash: z.string().openapi({ description: 'Names this cart at these prices; for `POST /api/orders`' }),
    complete: z.boolean(),
    ordering: z.array(
      z.object({
        order: z.string(),
        items: z.array(z.object({ sku: z.string(), quantity: z.int() })),
      }),
    ),
    merged: z.array(z.object({ sku: z.string(), quantity: z.int() })),
    home: nodeResponse,
    catalogVersion: z.int(),
  })
  .openapi('Cart')

/** The response schema of a saved postal address. */
export const addressResponse = z.object({ id: z.string(), ...addressSchema.shape }).openapi('SavedAddress')
/** The response schema of an account's saved addresses. */
export const addressListResponse = z.object({ items: z.array(addressResponse) })

/** The response schema of an order. */
export const orderResponse = z
  .object({
    id: z.string(),
    number: z.string().nullable(),
    user: z.string(),
    status: z.enum(orderStatusSchema.options),
    reason: z.enum(refusalReasonSchema.options).optional(),
    ...orderDetailsSchema.shape,
    erasure: z.literal('pending').optional().openapi({
      description:
        'The person was erased: contact, note and shipment go when the order is closed. Not for shoppers',
    }),
    shipment: z
      .object({
        carrier: z.string().optional(),
        tracking: z.string().optional(),
        url: z.string().optional().openapi({ description: 'The page of a known carrier about the parcel' }),
      })
      .optional(),
    lines: z.array(
      z.object({
        sku: z.string(),
        title: z.string(),
        quantity: z.int(),
        unitPrice: moneyResponse,
        lineTotal: moneyResponse,
      }),
    ),
    total: moneyResponse,
    catalogVersion: z.int(),
    createdAt: timeField,
    placedAt: timeField.optional(),
    payment: z.enum(orderPaymentSchema.options).optional().openapi({
      description: 'Absent while nothing was paid. `refund-due`: give the money back, then say `refunded`',
    }),
    paymentUrl: z.string().optional().openapi({
      description:
        'Where the shopper pays, for 30 days. Only of a single order that is to be paid at the shop’s payment page',
    }),
    history: z.array(
      z.object({
        status: z.string(),
        at: timeField,
        by: z.enum(['system', 'user', 'admin']),
        name: z.string().optional().openapi({ description: 'The staff member or the key; not for shoppers' }),
        reference: z.string().optional().openapi({ description: 'Of a payment or refund; not for shoppers' }),
      }),
    ),
  })
  .openapi('Order')

const staleField = z.literal(true).optional().openapi({
  description:
    'No majority of the voters could be reached: the newest that is known, and something newer may be',
})
/** The response schema of an order read, which may be marked as stale. */
export const orderReadResponse = orderResponse.extend({ stale: staleField }).openapi('OrderFound')
/** The response schema of a page of orders. */
export const orderListResponse = createListSchema(orderResponse, { stale: staleField })
/** The response header that marks a read that no quorum confirmed. */
export const staleHeader = z.object({
  'Souk-Stale': z
    .literal('true')
    .optional()
    .openapi({ description: 'Only there when the body is marked as `stale`' }),
})

const fieldChangeSchema = z
  .object({
    field: z.string().openapi({ description: 'Like `title` or `variants.SKU.price`' }),
    before: z.string().nullable(),
    after: z.string().nullable(),
  })
  .openapi('FieldChange')

/** The response schema of one change in the catalog's history. */
export const catalogHistoryResponse = z
  .object({
    version: z.int().openapi({ description: 'The catalog version that the change made' }),
    at: timeField,
    by: z.string().openapi({ description: 'The name given in `Souk-Admin`, or entered in the back office' }),
    node: z.string().nullable().openapi({ description: 'The node that was asked' }),
    handle: z.string(),
    change: z.enum(['created', 'updated', 'deleted']),
    fields: z.array(fieldChangeSchema).openapi({ description: 'Texts are shortened to 200 characters' }),
  })
  .openapi('CatalogHistoryEntry')

/** The response schema of a finished import. */
export const importResponse = z
  .object({
    created: z.int(),
    updated: z.int(),
    unchanged: z.int(),
    rejected: z.array(z.object({ line: z.int(), reason: z.string() })),
    ignoredColumns: z.array(z.string()).optional().openapi({
      description: 'Columns of a CSV file that Souk does not read, the first 100. Absent if there are none',
    }),
    catalogVersion: z.int(),
    diff: z
      .array(
        z.object({
          handle: z.string(),
          line: z.int(),
          change: z.enum(['created', 'updated']),
          fields: z.array(fieldChangeSchema),
        }),
      )
      .optional()
      .openapi({ description: 'Of a dry run: what would change, the first 1,000 products' }),
  })
  .openapi('ImportAnswer')

/** The result of a finished import. */
export type ImportResponse = z.output<typeof importResponse>

/** The response schema of a bulk edit. */
export const bulkResponse = importResponse
  .omit({ rejected: true, ignoredColumns: true })
  .extend({
    matched: z.int().openapi({ description: 'Products that the filter or the list names' }),
    rejected: z.array(z.object({ handle: z.string(), reason: z.string() })),
  })
  .openapi('BulkAnswer')
/** The result of a bulk edit. */
export type BulkResponse = z.output<typeof bulkResponse>

/** The response schema of an import job. */
export const importJobResponse = z
  .object({
    id: z.string(),
    state: z.enum(['reading', 'changing', 'done', 'failed']),
    read: z.int().openapi({ description: 'Products read so far' }),
    products: z.int().openapi({ description: 'Products of the file; 0 until it has been read whole' }),
    done: z.int(),
    created: z.int(),
    updated: z.int(),
    unchanged: z.int(),
    rejectedLines: z.int(),
    dryRun: z.boolean(),
    by: z.string(),
    type: z.enum(['text/csv', 'application/jsonl']),
    startedAt: timeField,
    endedAt: timeField.nullable(),
    answer: importResponse.nullable(),
    problem: z.looseObject({}).nullable(),
    importedAs: z
      .string()
      .optional()
      .openapi({ description: 'The import that followed this preview in the back office' }),
  })
  .openapi('Import')
/** The progress and result of an import job. */
export type ImportJob = z.output<typeof importJobResponse>

/** The response schema of an error: RFC 9457 problem details, with Souk's extension members. */
export const problemResponse = z
  .looseObject({
    type: z.enum(errorCodes.map((code) => `/problems/${code}` as const)),
    title: z.string(),
    status: z.int(),
    detail: z.string(),
    errors: z
      .array(z.object({ path: z.string(), message: z.string() }))
      .optional()
      .openapi({ description: 'invalid-request: what is wrong, field by field' }),
    changes: z
      .array(z.object({ sku: z.string(), old: moneyResponse.nullable(), new: moneyResponse.nullable() }))
      .optional()
      .openapi({ description: 'price-changed, not-for-sale' }),
    cart: cartResponse.optional().openapi({ description: 'cart-changed: the cart as it is' }),
    order: z
      .union([z.string(), orderResponse])
      .optional()
      .openapi({ description: 'already-sold: id of the order that took the entries; conflict: the order' }),
  })
  .openapi('Problem')

/** The headers of every response. */
export const responseHeaders = z.object({
  'Souk-Node': z.string().openapi({ description: 'Name of the node that answered' }),
  'Souk-Catalog-Version': z.int().openapi({ description: 'Catalog version of the node' }),
})
/** The headers of every response to a shopper. */
export const shopperResponseHeaders = responseHeaders.extend({
  'Souk-Home': z.string().optional().openapi({
    description: 'Name and URL of the node that is home of the user',
    example: 'n2 http://10.0.0.2:8080',
  }),
})
/** The headers that any request may have. */
export const requestHeaders = z.object({
  'Souk-Catalog-Version': z
    .string()
    .regex(/^\d+$/)
    .optional()
    .openapi({ description: 'The answer is from this catalog version or a later one, or 503 `behind`' }),
})
