import { z } from '@hono/zod-openapi'
import { orderDetailsSchema } from '../../../crdt/order-details.ts'
import { productStatusSchema } from '../../../node/shop/catalog/product.ts'
import { unitNames } from '../../../node/shop/catalog/unit-price.ts'
import {
  holdSchema,
  orderPaymentSchema,
  orderStatusSchema,
  refusalReasonSchema,
} from '../../../node/shop/orders/order.ts'
import { paymentMethodSchema } from '../../../node/shop/orders/payment-methods.ts'
import { addressSchema } from '../../../node/util/postal-address.ts'
import { measurementField } from '../../shop/catalog/unit-price.ts'

/** An RFC 3339 timestamp in a response. */
export const timeField = z.string().openapi({ format: 'date-time' })
/** The response schema of an amount of money. */
export const moneyResponse = z
  .object({
    amount: z.int().describe('Minor units'),
    currency: z.string().describe('ISO 4217 code'),
    digits: z.int().describe('Decimal places: the value is `amount` / 10^`digits`. Constant for a shop'),
  })
  .openapi('Money')
/** The response field with the unit price of a variant. */
export const pricePerUnitField = z
  .object({ price: moneyResponse, referenceValue: z.int(), referenceUnit: z.enum(unitNames) })
  .openapi('PricePerUnit')
  .optional()
  .describe('The price of a reference amount, such as 1 kg. Absent without a `unitPriceMeasurement`')
/** The response schema of a node's name and URL. */
export const nodeResponse = z.object({ node: z.string(), url: z.string() }).openapi('Node')

/** Returns the response schema of a cursor-paginated list, with optional extra fields. */
export function createListSchema(item: z.ZodType, more: z.ZodRawShape = {}): z.ZodObject {
  return z.object({ items: z.array(item), next: z.string().nullable(), ...more })
}

const skuField = z
  .string()
  .nullable()
  .describe('The merchant’s own code. Several variants may have the same one')
/** The response fields that name the variant of a cart item, an order line or a price change. */
export const variantFields = { variant: z.string().describe('The `id` of the variant'), sku: skuField }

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
        id: z.string().describe('Never changes. Carts and orders refer to it'),
        sku: skuField,
        title: z.string(),
        available: z.boolean().describe('False if it is sold out. It follows the stock within a second'),
        options: z.record(z.string(), z.string()),
        price: moneyResponse,
        compareAtPrice: z.union([moneyResponse, z.null()]).describe('The former price'),
        image: z.string().nullable().describe('The URL of its own image'),
        barcode: z.string().nullable(),
        weightGrams: z.int().nullable(),
        taxable: z.boolean(),
        requiresShipping: z.boolean(),
        taxClass: z.string().nullable().describe('Null for the standard rate'),
        unitPriceMeasurement: measurementField,
        pricePerUnit: pricePerUnitField,
      }),
    ),
    seoTitle: z.string(),
    seoDescription: z.string(),
    catalogVersion: z.int(),
    updatedAt: timeField,
  })
  .openapi('Product')

const taxesResponse = z
  .array(z.object({ rate: z.string().describe('A percentage'), net: moneyResponse, tax: moneyResponse }))
  .describe('The net amount and the tax at each rate')
/** The response schema of a shipping method with its price. */
export const shippingOptionResponse = z
  .object({
    name: z.string(),
    price: moneyResponse,
    deliveryDays: z.object({ min: z.int(), max: z.int() }).nullable(),
  })
  .openapi('ShippingOption')
/** The response fields of the totals of a cart or an order. */
export const totalsFields = {
  pricesIncludeTax: z.boolean().describe('Whether `subtotal`, `discount` and shipping include tax'),
  subtotal: moneyResponse.describe('The sum of the lines'),
  discount: moneyResponse,
  discountCode: z.string().nullable(),
  shipping: z.union([shippingOptionResponse, z.null()]),
  taxes: taxesResponse,
  tax: moneyResponse,
  total: moneyResponse.describe('With discount, shipping and tax'),
}

/** The response field that says how far a cart is from free shipping. */
export const missingForFreeShippingField = z
  .union([moneyResponse, z.null()])
  .describe(
    'By how much the subtotal must grow for free shipping. Null if it is free already, or will not be',
  )

const quantities = z.array(z.object({ ...variantFields, title: z.string(), quantity: z.int() }))
/** The response schema of a shopping cart. */
export const cartResponse = z
  .object({
    user: z.string(),
    items: z.array(
      z.object({
        ...variantFields,
        handle: z.string(),
        title: z.string(),
        image: z.string().nullable(),
        quantity: z.int(),
        unitPrice: moneyResponse,
        pricePerUnit: pricePerUnitField,
        lineTotal: moneyResponse,
        forSale: z.boolean(),
        available: z.boolean().describe('For sale, and not sold out'),
        previousPrice: moneyResponse
          .optional()
          .describe('The previous unit price, after an order was refused for a price change'),
      }),
    ),
    ...totalsFields,
    total: moneyResponse.describe(
      'An estimate: with the cheapest shipping and the tax at the shop’s location',
    ),
    missingForFreeShipping: missingForFreeShippingField,
    hash: z.string().describe('Identifies these items, prices and this total, for `POST /api/orders`'),
    complete: z.boolean(),
    ordering: z.array(z.object({ order: z.string(), items: quantities })),
    merged: quantities,
    home: nodeResponse,
    catalogVersion: z.int(),
  })
  .openapi('Cart')

/** The response schema of a saved postal address. */
export const addressResponse = z.object({ id: z.string(), ...addressSchema.shape }).openapi('SavedAddress')

/** The response schema of a credit. */
export const creditResponse = z
  .object({
    lines: z.array(
      z.object({ line: z.int().describe('An index into `lines`'), quantity: z.int(), amount: moneyResponse }),
    ),
    shipping: z.union([moneyResponse, z.null()]),
    fee: moneyResponse.optional().describe('The restocking fee that was deducted'),
    taxes: taxesResponse,
    total: moneyResponse,
  })
  .openapi('Credit')

/** The response schema of an order. */
export const orderResponse = z
  .object({
    id: z.string(),
    number: z.string().nullable(),
    user: z.string(),
    status: z.enum(orderStatusSchema.options),
    reason: z.enum(refusalReasonSchema.options).optional(),
    ...orderDetailsSchema.shape,
    erasure: z
      .literal('pending')
      .optional()
      .describe('Personal data is erased when the order closes. Staff only'),
    shipment: z
      .object({
        carrier: z.string().optional(),
        tracking: z.string().optional(),
        url: z.string().optional().describe('The tracking URL, for a known carrier'),
      })
      .optional(),
    lines: z.array(
      z.object({
        ...variantFields,
        title: z.string(),
        quantity: z.int(),
        unitPrice: moneyResponse,
        lineTotal: moneyResponse.describe('Before the discount'),
        discount: moneyResponse.describe('Its share of the order’s discount'),
        taxRate: z.string().describe('A percentage'),
        tax: moneyResponse.describe('Its share of the tax at that rate'),
        returned: z.int().describe('Units that were returned or canceled'),
      }),
    ),
    ...totalsFields,
    paid: moneyResponse,
    refunded: moneyResponse,
    refunding: moneyResponse
      .optional()
      .describe('Refunds that are pending at Stripe. They are still in `balance`; do not send them again'),
    credited: moneyResponse.describe('What cancellation, returns and goodwill have taken off the total'),
    balance: moneyResponse.describe('total − credited − paid + refunded. Below 0, a refund is due'),
    paymentMethod: z
      .enum(paymentMethodSchema.options)
      .optional()
      .describe('Absent if the order is free, or the shop offered none'),
    payBy: timeField.optional().describe('The order is canceled if no payment has arrived by then'),
    isPaymentProcessing: z
      .literal(true)
      .optional()
      .describe(
        'A delayed payment, such as a direct debit, is under way. The order does not expire meanwhile',
      ),
    holds: z
      .array(z.enum(holdSchema.options))
      .optional()
      .describe('Why the order must not ship. Absent if there is no reason. Staff only'),
    catalogVersion: z.int(),
    createdAt: timeField,
    placedAt: timeField.optional(),
    payment: z
      .enum(orderPaymentSchema.options)
      .optional()
      .describe(
        'Absent while nothing is paid. On `refund-due`, refund the negative `balance`, and report that',
      ),
    paymentUrl: z
      .string()
      .optional()
      .describe('The payment link, valid for 30 days. Only on a single order that awaits an online payment'),
    paymentInstructions: z
      .object({ amount: moneyResponse, reference: z.string(), text: z.string() })
      .optional()
      .describe(
        'Show these to the shopper. Only on a single order that is to be paid by transfer or on delivery',
      ),
    history: z.array(
      z.object({
        status: z.string(),
        at: timeField,
        by: z.enum(['system', 'user', 'admin']),
        name: z.string().optional().describe('Who made the change. Staff only'),
        reference: z.string().optional().describe('The payment or refund id. Staff only'),
        amount: moneyResponse
          .optional()
          .describe('For `paid`, `refunded`, `refund-requested` and `refund-failed`'),
        credit: creditResponse.optional(),
        restock: z.boolean().optional().describe('If the change named it. Staff only'),
      }),
    ),
  })
  .openapi('Order')

const staleField = z.literal(true).optional().describe('No quorum confirmed this read, so it may be outdated')
/** The response schema of an order read, which may be marked as stale. */
export const orderReadResponse = orderResponse.extend({ stale: staleField }).openapi('OrderFound')
/** The response schema of a page of orders. */
export const orderListResponse = createListSchema(orderResponse, { stale: staleField })
/** The response header that marks a read that no quorum confirmed. */
export const staleHeader = z.object({
  'Souk-Stale': z.literal('true').optional().describe('Present if the body has `stale`'),
})

const fieldChangeSchema = z
  .object({
    field: z.string().describe('Such as `title` or `variants.SKU.price`'),
    before: z.string().nullable(),
    after: z.string().nullable(),
  })
  .openapi('FieldChange')

/** The response schema of one change in the catalog's history. */
export const catalogHistoryResponse = z
  .object({
    version: z.int().describe('The catalog version that the change created'),
    at: timeField,
    by: z.string().describe('The name of the staff member or API key'),
    node: z.string().nullable().describe('The node that received the request'),
    handle: z.string(),
    change: z.enum(['created', 'updated', 'deleted']),
    fields: z.array(fieldChangeSchema).describe('Values are truncated to 200 characters'),
  })
  .openapi('CatalogHistoryEntry')

const importWarningSchema = z
  .object({
    code: z.enum(['assumption', 'shortened', 'unreadable-value', 'unsupported', 'linked-options', 'markup']),
    message: z.string(),
    count: z.int().describe('The products concerned; 0 if the warning is about the whole file'),
    products: z.array(z.object({ handle: z.string(), line: z.int() })).describe('The first of them'),
  })
  .openapi('ImportWarning')
/** Something in an import that arrived with less than the file has, or was read on an assumption. */
export type ImportWarning = z.output<typeof importWarningSchema>

/** The response schema of a finished import. */
export const importResponse = z
  .object({
    created: z.int(),
    updated: z.int(),
    unchanged: z.int(),
    rejected: z.array(z.object({ line: z.int(), reason: z.string() })),
    variantsKept: z
      .int()
      .optional()
      .describe('Variants that the file does not name, and that stay. Absent if 0'),
    variantsDeleted: z.int().optional().describe('Variants that `deleteVariants` deletes. Absent if 0'),
    stockUpdated: z.int().optional().describe('Variants whose stock the file changes. Absent if 0'),
    ignoredColumns: z
      .array(z.string())
      .optional()
      .describe('The first 500 CSV columns with values that were not kept, if any'),
    ignoredValues: z
      .record(z.string(), z.int())
      .optional()
      .describe('For each of `ignoredColumns`, the number of those values'),
    warnings: z.array(importWarningSchema).optional(),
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
      .describe('For a dry run: the changes to the first 1,000 products'),
  })
  .openapi('ImportAnswer')

/** The result of a finished import. */
export type ImportResponse = z.output<typeof importResponse>

/** The response schema of a bulk edit. */
export const bulkResponse = importResponse
  .omit({
    rejected: true,
    variantsKept: true,
    variantsDeleted: true,
    stockUpdated: true,
    ignoredColumns: true,
    ignoredValues: true,
    warnings: true,
  })
  .extend({
    matched: z.int().describe('Products that match the filter or the handles'),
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
    read: z.int().describe('Products read so far'),
    products: z.int().describe('Products in the file; 0 until it is fully read'),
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
    importedAs: z.string().optional().describe('The import that applied this preview'),
  })
  .openapi('Import')
/** The progress and result of an import job. */
export type ImportJob = z.output<typeof importJobResponse>
