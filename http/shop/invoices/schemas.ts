/** The API's schemas of invoices and credit notes, and their serialization. */

import { z } from '@hono/zod-openapi'
import { sumBy } from 'es-toolkit/math'
import type { AppContext } from '#http/core/context.ts'
import type { EventFormat } from '#http/core/events.ts'
import { moneyResponse, encode } from '#http/core/routes/money.ts'
import { pageQuery } from '#http/core/routes/request-schemas.ts'
import { createListSchema, timeField, responseObject } from '#http/core/routes/response-schemas.ts'
import { resolvePeriod, toDay, toStartOfDay } from '#http/core/ui/i18n/days.ts'
import { sellerResponse } from '#http/shop/addresses/seller.ts'
import { orderFilterQuery } from '#http/shop/orders/filters.ts'
import { reportQuery } from '#http/shop/orders/schemas.ts'
import { totalsFields } from '#http/shop/quotes/schemas.ts'
import { exemptionResponse } from '#http/shop/quotes/schemas.ts'
import { serializeExemption } from '#http/shop/quotes/serializers.ts'
import { bankAccountSchema } from '#node/shop/currency/bank-account.ts'
import {
  invoiceKindSchema,
  invoiceNumberLengthMax,
  invoiceSchema,
  type Invoice,
  type InvoiceQuery,
} from '#node/shop/invoices/invoice.ts'
import { getRetainedUntil } from '#node/shop/invoices/retention.ts'
import { sumTax } from '#node/shop/quotes/totals.ts'
import type { Currency } from '#util/currencies.ts'
import { idSchema, omitUndefined } from '#util/id-schemas.ts'
import { parseOrderId } from '#util/ids.ts'

const numberPattern = new RegExp(`^[A-Z0-9-]{1,${invoiceNumberLengthMax}}$`)
const numberField = z.string().regex(numberPattern, 'the number of an invoice or credit note')
const filterQuery = z.object({
  kind: invoiceKindSchema.optional(),
  number: numberField.optional().describe('The exact number'),
  order: idSchema(parseOrderId).optional().openapi({ type: 'string', description: 'The `id` of an order' }),
  buyer: z
    .string()
    .trim()
    .min(1)
    .max(200)
    .optional()
    .describe('Words of the buyer’s name or company. A short or empty page may still have a `next`'),
  ...orderFilterQuery.pick({ from: true, to: true, sort: true }).shape,
})
/** The paging parameters of a list of invoices and credit notes. */
export const invoicePageQuery = pageQuery.extend({ cursor: numberField.optional() })
/** The query of the admin's list of documents. */
export const invoicesQuery = invoicePageQuery.extend(filterQuery.shape)
/** The query of the export of documents. */
export const invoiceExportQuery = filterQuery.extend({
  ...reportQuery.shape,
  sort: z.enum(['newest', 'oldest']).default('oldest'),
})

/** Converts the parameters of a list request to a query. */
export function toInvoiceQuery(
  { sort, ...query }: z.output<typeof invoicesQuery>,
  timeZone: string,
): InvoiceQuery {
  return { ...omitUndefined(query), ...resolvePeriod(query, timeZone), oldest: sort === 'oldest' }
}

/** Returns whether a text has the form of an invoice or credit note number. */
export function isInvoiceNumber(text: string): boolean {
  return numberPattern.test(text)
}

const booksResponse = z.object({
  bookRate: z.string().describe('Units of the document’s currency for one unit of the shop’s'),
  taxes: totalsFields.taxes,
  tax: moneyResponse,
  total: moneyResponse,
})
/** The response schema of an invoice or credit note. */
export const invoiceResponse = responseObject('Invoice', {
  number: z.string().describe('A series, a hyphen, and a number without gaps, such as `INV-000123`'),
  kind: invoiceKindSchema.describe('Amounts are positive in a credit note too'),
  corrects: z.string().nullable().describe('For a credit note: the number of its invoice'),
  isReversal: z.boolean().optional().describe('Set on the credit note that withdraws its invoice'),
  isRepeat: z.boolean().optional().describe('Set on a credit note that repeats one of a withdrawn invoice'),
  replaces: z.string().optional().describe('For an invoice that was issued anew: the withdrawn one'),
  order: z.string().describe('The `id` of the order'),
  orderNumber: z.string(),
  orderedAt: timeField,
  shippedAt: timeField.nullable().describe('Null if the order had not shipped at `issuedAt`'),
  paidAt: timeField.nullable().describe('Null if the order was not fully paid at `issuedAt`'),
  dueDate: z
    .string()
    .optional()
    .describe('For an invoice that was not fully paid: its printed due date, as `YYYY-MM-DD`'),
  payment: z
    .object({
      method: z.string(),
      instructions: z.string(),
      account: z.object(bankAccountSchema.shape).optional(),
    })
    .optional()
    .describe(
      'The order’s payment method, with the instructions and the bank account if money was due at `issuedAt`',
    ),
  issuedAt: timeField,
  timeZone: z.string().describe('The time zone of the printed dates'),
  locale: z.string(),
  seller: sellerResponse,
  sellerCountry: z.string().nullable(),
  destinationCountry: z.string().nullable().describe('The country to which the goods went'),
  taxCountry: z.string().nullable().describe('The country whose tax was charged'),
  exemption: exemptionResponse,
  buyer: z
    .object(invoiceSchema.shape.buyer.unwrap().shape)
    .nullable()
    .describe(
      'Null if the order has no contact, or the customer was erased. ' +
        '`recipient` is set if the goods went elsewhere',
    ),
  buyerRetainedUntil: z
    .string()
    .optional()
    .describe('The customer was erased, and `buyer` is deleted after this day. Staff only'),
  lines: z.array(
    z.object({
      title: z.string(),
      sku: z.string().nullable(),
      quantity: z.int().describe('0 for a price reduction in a credit note'),
      unitPrice: moneyResponse,
      amount: moneyResponse.describe('After the line’s share of the discount'),
      rate: z.string().describe('The tax rate, a percentage'),
    }),
  ),
  pricesIncludeTax: totalsFields.pricesIncludeTax,
  subtotal: moneyResponse.describe('The sum of the lines before the discount'),
  discount: moneyResponse,
  discountCode: z.string().nullable(),
  shipping: z
    .object({
      name: z.string(),
      amount: moneyResponse,
      shares: z.array(z.object({ rate: z.string(), amount: moneyResponse })).describe('`amount` by tax rate'),
    })
    .nullable(),
  fee: moneyResponse.optional().describe('The restocking fee that a credit note deducts'),
  adjustment: moneyResponse.describe(
    'What the total has beyond the lines and shipping, such as a credit that names nothing. May be negative',
  ),
  taxes: totalsFields.taxes,
  tax: moneyResponse,
  total: moneyResponse,
  books: booksResponse
    .optional()
    .describe('For a document in a further currency: its sums in the shop’s own'),
})
/** The query of a document's PDF. */
export const pdfQuery = z.object({
  fallback: z
    .stringbool()
    .default(false)
    .describe(
      'If the font of PDFs lacks letters of the document, respond with its printable page instead of a 409. ' +
        'For an e-invoice, respond with a ZIP archive of the page and the XML',
    ),
})
const binary = z.string().openapi({ format: 'binary' })
/** The response content of a document as a PDF, or as the files that stand for the PDF. */
export const pdfResponse = { 'application/pdf': binary, 'text/html': binary, 'application/zip': binary }
/** The response schema of a page of documents. */
export const invoiceListResponse = createListSchema(invoiceResponse)

/**
 * Returns an invoice line's amount before the discount. A line with quantity 0 is a price reduction, which
 * has no discount, so its amount is returned as it is.
 */
export function getListAmount({ quantity, unitPrice, amount }: Invoice['lines'][number]): number {
  return quantity === 0 ? amount : unitPrice * quantity
}

/** Returns the sum of a document's lines before the discount, and the discount. */
export function sumLines({ lines }: Invoice): { subtotal: number; discount: number } {
  const subtotal = sumBy(lines, getListAmount)
  return { subtotal, discount: subtotal - sumBy(lines, (line) => line.amount) }
}

/** Returns the start of the day on which an invoice is due, or undefined if it has no due date. */
export function findDueAt({ due, timeZone }: Invoice): string | undefined {
  return due && toStartOfDay(toDay(due.from, timeZone), timeZone, due.days)
}

/**
 * Serializes an invoice or credit note, including its buyer. For shoppers, the caller must first remove an
 * erased buyer with `omitRetainedBuyer`. `own` is the shop's currency.
 */
export function serializeInvoice(invoice: Invoice, own: Currency) {
  const { books } = invoice

  const dueAt = findDueAt(invoice)

  const exemption = invoice.exemption && serializeExemption(invoice.exemption)
  const fields = {
    ...invoice,
    ...sumLines(invoice),
    dueDate: dueAt && toDay(dueAt, invoice.timeZone),
    tax: sumTax(invoice.taxes),
    exemption,
    books: undefined,
  }
  return {
    ...encode(invoiceResponse, fields, books ? { code: invoice.currency, digits: books.digits } : own),
    books: books && encode(booksResponse, { ...books, tax: sumTax(books.taxes) }, own),
  }
}

/**
 * If the buyer's personal data was erased, returns the last day of the retention period during which the
 * invoice still keeps the name and address. Otherwise returns null.
 */
export function findBuyerRetainedUntil({ node }: AppContext, { erasure, issuedAt }: Invoice): string | null {
  return erasure === undefined ? null : getRetainedUntil(issuedAt, node.quotes.checkoutSettings)
}

/**
 * Serializes an invoice or credit note for staff. Unlike shoppers, staff still see an erased buyer until the
 * retention period ends.
 */
export function serializeInvoiceForStaff(shop: AppContext, invoice: Invoice): object {
  const body = serializeInvoice(invoice, shop.node.catalog.currency())
  const buyerRetainedUntil = findBuyerRetainedUntil(shop, invoice)
  return buyerRetainedUntil === null ? body : { ...body, buyerRetainedUntil }
}

/** The `data` of the `invoice.*` events. */
export const invoiceEvents: EventFormat = {
  subject: 'invoice',
  fields: {
    invoice: invoiceResponse
      .optional()
      .describe('For `invoice.issued`. It has no `buyer` if the customer was erased'),
  },
  serialize: ({ invoice }, currency) => ({ invoice: invoice && serializeInvoice(invoice, currency) }),
}
