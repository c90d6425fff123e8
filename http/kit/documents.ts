/** The documents that clients get. */
import { z } from '@hono/zod-openapi'
import { faultCodes } from '../../node/kit/faults.ts'
import { orderPaymentSchema, orderStatusSchema, refusalReasonSchema } from '../../node/orders/order.ts'
import { productStatusSchema } from '../../node/catalog/product.ts'

export const time = z.string().openapi({ format: 'date-time' })
export const moneyDocument = z
  .object({
    amount: z.int().openapi({ description: 'Minor units' }),
    currency: z.string().openapi({ description: 'ISO 4217 code' }),
    digits: z.int().openapi({
      description:
        'Digits after the decimal point: the value is `amount` / 10^`digits`. Never changes for a shop',
    }),
  })
  .openapi('Money')
export const node = z.object({ node: z.string(), url: z.string() }).openapi('Node')

export function listOf(item: z.ZodType, more: z.ZodRawShape = {}): z.ZodObject {
  return z.object({ items: z.array(item), next: z.string().nullable(), ...more })
}

export const productDocument = z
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
        price: moneyDocument,
      }),
    ),
    catalogVersion: z.int(),
    updatedAt: time,
  })
  .openapi('Product')

const facetDocument = z.array(z.object({ name: z.string(), count: z.int() }))
const amount = z.int().openapi({ description: 'Minor units' })
export const facetsDocument = z
  .object({
    category: facetDocument,
    vendor: facetDocument,
    tag: facetDocument,
    price: z
      .object({
        min: amount,
        max: amount,
        bands: z.array(z.object({ minPrice: amount, maxPrice: amount, count: z.int() })),
      })
      .nullable(),
  })
  .openapi('Facets', { description: 'With `facets=true` only' })

export const categoriesDocument = z
  .object({ items: z.array(z.object({ name: z.string(), count: z.int() })) })
  .openapi('Categories')

export const sessionDocument = z
  .object({
    token: z.string(),
    user: z.object({
      id: z.string(),
      kind: z.enum(['guest', 'account']),
      email: z.string().optional(),
      name: z.string().optional(),
    }),
    home: node,
    epoch: z.int(),
    serverSet: z.array(node),
  })
  .openapi('Session')
export const knownSessionDocument = sessionDocument
  .extend({
    token: z.string().optional().openapi({ description: 'Absent when the request was known by its cookie' }),
  })
  .openapi('KnownSession')

export const cartDocument = z
  .object({
    user: z.string(),
    items: z.array(
      z.object({
        sku: z.string(),
        handle: z.string(),
        title: z.string(),
        image: z.string().nullable(),
        quantity: z.int(),
        unitPrice: moneyDocument,
        lineTotal: moneyDocument,
        forSale: z.boolean(),
        previousPrice: moneyDocument.optional().openapi({
          description:
            'Unit price that was agreed to in an order that was refused because of the present one',
        }),
      }),
    ),
    total: moneyDocument,
    hash: z.string().openapi({ description: 'Names this cart at these prices; for `POST /api/orders`' }),
    complete: z.boolean(),
    ordering: z.array(
      z.object({
        order: z.string(),
        items: z.array(z.object({ sku: z.string(), quantity: z.int() })),
      }),
    ),
    merged: z.array(z.object({ sku: z.string(), quantity: z.int() })),
    home: node,
    catalogVersion: z.int(),
  })
  .openapi('Cart')

const addressShape = {
  name: z.string().optional(),
  address: z.string().optional(),
  postalCode: z.string().optional(),
  city: z.string().optional(),
  region: z.string().optional(),
  country: z.string().optional(),
  phone: z.string().optional(),
}
export const addressDocument = z.object({ id: z.string(), ...addressShape }).openapi('SavedAddress')
export const addressListDocument = z.object({ items: z.array(addressDocument) })

export const orderDocument = z
  .object({
    id: z.string(),
    number: z.string().nullable(),
    user: z.string(),
    status: z.enum(orderStatusSchema.options),
    reason: z.enum(refusalReasonSchema.options).optional(),
    contact: z.object({ ...addressShape, email: z.string().optional() }).optional(),
    note: z.string().optional(),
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
        unitPrice: moneyDocument,
        lineTotal: moneyDocument,
      }),
    ),
    total: moneyDocument,
    catalogVersion: z.int(),
    createdAt: time,
    placedAt: time.optional(),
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
        at: time,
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
export const orderFoundDocument = orderDocument.extend({ stale: staleField }).openapi('OrderFound')
export const orderList = listOf(orderDocument, { stale: staleField })
export const staleHeader = z.object({
  'Souk-Stale': z
    .literal('true')
    .optional()
    .openapi({ description: 'Only there when the body is marked as `stale`' }),
})

const fieldChangeDocument = z
  .object({
    field: z.string().openapi({ description: 'Like `title` or `variants.SKU.price`' }),
    before: z.string().nullable(),
    after: z.string().nullable(),
  })
  .openapi('FieldChange')

export const catalogHistoryDocument = z
  .object({
    version: z.int().openapi({ description: 'The catalog version that the change made' }),
    at: time,
    by: z.string().openapi({ description: 'The name given in `Souk-Admin`, or entered in the back office' }),
    node: z.string().nullable().openapi({ description: 'The node that was asked' }),
    handle: z.string(),
    change: z.enum(['created', 'updated', 'deleted']),
    fields: z.array(fieldChangeDocument).openapi({ description: 'Texts are shortened to 200 characters' }),
  })
  .openapi('CatalogHistoryEntry')

export const importDocument = z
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
          fields: z.array(fieldChangeDocument),
        }),
      )
      .optional()
      .openapi({ description: 'Of a dry run: what would change, the first 1,000 products' }),
  })
  .openapi('ImportAnswer')

export type ImportAnswer = z.output<typeof importDocument>

export const bulkDocument = importDocument
  .omit({ rejected: true, ignoredColumns: true })
  .extend({
    matched: z.int().openapi({ description: 'Products that the filter or the list names' }),
    rejected: z.array(z.object({ handle: z.string(), reason: z.string() })),
  })
  .openapi('BulkAnswer')
export type BulkAnswer = z.output<typeof bulkDocument>

export const importJobDocument = z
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
    startedAt: time,
    endedAt: time.nullable(),
    answer: importDocument.nullable(),
    problem: z.looseObject({}).nullable(),
    importedAs: z
      .string()
      .optional()
      .openapi({ description: 'The import that followed this preview in the back office' }),
  })
  .openapi('Import')
export type ImportJob = z.output<typeof importJobDocument>

/** RFC 9457, with the members of some problems. */
export const problemDocument = z
  .looseObject({
    type: z.enum(faultCodes.map((code) => `/problems/${code}` as const)),
    title: z.string(),
    status: z.int(),
    detail: z.string(),
    errors: z
      .array(z.object({ path: z.string(), message: z.string() }))
      .optional()
      .openapi({ description: 'invalid-request: what is wrong, field by field' }),
    changes: z
      .array(z.object({ sku: z.string(), old: moneyDocument.nullable(), new: moneyDocument.nullable() }))
      .optional()
      .openapi({ description: 'price-changed, not-for-sale' }),
    cart: cartDocument.optional().openapi({ description: 'cart-changed: the cart as it is' }),
    order: z
      .union([z.string(), orderDocument])
      .optional()
      .openapi({ description: 'already-sold: id of the order that took the entries; conflict: the order' }),
  })
  .openapi('Problem')

export const answerHeaders = z.object({
  'Souk-Node': z.string().openapi({ description: 'Name of the node that answered' }),
  'Souk-Catalog-Version': z.int().openapi({ description: 'Catalog version of the node' }),
})
export const shopperAnswerHeaders = answerHeaders.extend({
  'Souk-Home': z.string().optional().openapi({
    description: 'Name and URL of the node that is home of the user',
    example: 'n2 http://10.0.0.2:8080',
  }),
})
export const requestHeaders = z.object({
  'Souk-Catalog-Version': z
    .string()
    .regex(/^\d+$/)
    .optional()
    .openapi({ description: 'The answer is from this catalog version or a later one, or 503 `behind`' }),
})
