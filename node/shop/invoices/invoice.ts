import { z } from 'zod'
import { bankAccountSchema } from '#node/shop/currency/bank-account.ts'
import { bookRateSchema } from '#node/shop/currency/conversion.ts'
import { orderExemptionSchema } from '#node/shop/quotes/exemption.ts'
import { omittedText } from '#node/shop/quotes/offer.ts'
import { sellerSchema } from '#node/shop/quotes/seller.ts'
import { taxLineSchema } from '#node/shop/quotes/totals.ts'
import { orderIdSchema, text } from '#util/id-schemas.ts'
import { currencySchema } from '#util/money.ts'
import { addressSchema, billingAddressSchema } from '#util/postal-address.ts'

/** Longest number of a document. */
export const invoiceNumberLengthMax = 40
export const invoiceKindSchema = z.enum(['invoice', 'credit-note'])

/** An invoice or credit note. Amounts outside `taxes` and `total` include tax only if `pricesIncludeTax`. */
export const invoiceSchema = z.object({
  /**
   * Such as `INV-000123` or `CN-000004`. After a restore or recovery it also names the series:
   * `INV-3FA85F64-000001`.
   */
  number: text(),
  /**
   * Absent in the oldest documents. Those must keep rendering unchanged, so content that was added later is
   * rendered only if this is set. From version 3 on, a gift card's payment is named only once.
   */
  formatVersion: z.literal([2, 3]).optional(),
  /** Set from feature level 4 on. The e-invoice may then state a price for a base quantity. */
  hasExactPrices: z.literal(true).optional(),
  kind: invoiceKindSchema,
  /** For a credit note: the number of the invoice that it corrects. */
  corrects: text().nullable(),
  /**
   * Set on a reversal: the credit note that cancels what is left of an invoice, so that a new invoice can
   * replace it.
   */
  isReversal: z.literal(true).optional(),
  /**
   * Set on a credit note that was issued again because its invoice was replaced. It has the same content as a
   * credit note of the withdrawn invoice, but corrects the new invoice.
   */
  isRepeat: z.literal(true).optional(),
  /** For a replacement invoice: the number of the withdrawn invoice. */
  replaces: text().optional(),
  /** When the order's invoice was issued. */
  invoicedAt: text(),
  order: orderIdSchema,
  orderNumber: text(),
  orderedAt: text(),
  shippedAt: text().nullable(),
  /** Set if the order has nothing to ship. */
  requiresShipping: z.literal(false).optional(),
  /** When the order was fully paid. Like `shippedAt` and `amountDue`, it is as of `issuedAt`. */
  paidAt: text().nullable(),
  amountDue: z.int(),
  /** For an invoice: the amount paid so far. Set only if it is neither 0 nor exactly the total. */
  amountPaid: z.int().optional(),
  /** For an invoice: the part of the payments that gift cards have made. */
  paidByGiftCard: z.int().optional(),
  /** For an invoice with an amount due: payment is due `days` calendar days after the instant `from`. */
  due: z.object({ from: text(), days: z.int() }).optional(),
  /**
   * For an invoice of an order with a payment method: that method, and the merchant's instructions if money
   * is due.
   */
  payment: z
    .object({ method: text(), instructions: text(), account: bankAccountSchema.optional() })
    .optional(),
  issuedAt: text(),
  /** The shop's time zone at `issuedAt`. The document's dates are in it. */
  timeZone: text(),
  /** The document's language, and the merchant's overrides of the document's texts in that language. */
  locale: text(),
  texts: z.record(text(), text()),
  /** The order's `locale`. The document's email is in that language, even if the document is not. */
  orderLocale: text().optional(),
  /**
   * For a translated document: pairs of a tax's name and its translation. `taxes` keeps the original names,
   * because reports add up the taxes of all documents by name.
   */
  taxNames: z.array(z.tuple([text(), text()])).optional(),
  /** The key, in the table `invoice_logos`, of the logo that the shop had at `issuedAt`. */
  logoHash: text().optional(),
  seller: sellerSchema,
  /** The shop's country. The address of a buyer in it is printed without a country. */
  sellerCountry: text().nullable(),
  /**
   * The country to which the goods went. For a pickup, or an order without an address, it is the shop's
   * country.
   */
  destinationCountry: text().nullable(),
  /** The country whose tax was charged. It is the shop's own if the shop charges its home rate in the EU. */
  taxCountry: text().nullable(),
  /** Why the order has no tax. */
  exemption: orderExemptionSchema.optional(),
  /**
   * Null if the order has no contact, or if it was erased. `recipient` is set if the goods went to another
   * address.
   */
  buyer: billingAddressSchema
    .extend({ recipient: addressSchema.omit({ phone: true }).optional() })
    .nullable(),
  /**
   * The fields whose text came from an extension's quote hook. That text may contain personal data, so it is
   * stored and erased together with `buyer`.
   */
  offered: z.array(z.enum(['shipping', 'exemption'])).optional(),
  /** Set if the customer was erased, and `buyer` is only kept for the retention period. */
  erasure: z.literal('retained').optional(),
  currency: currencySchema,
  pricesIncludeTax: z.boolean(),
  /**
   * `amount` is net of the line's share of the discount. In a credit note, a line with the quantity 0 is a
   * price reduction.
   */
  lines: z.array(
    z.object({
      title: text(),
      sku: text().nullable(),
      quantity: z.int(),
      unitPrice: z.int(),
      amount: z.int(),
      rate: text(),
    }),
  ),
  discountCode: text().nullable(),
  /** `shares` divides `amount` among the tax rates. */
  shipping: z
    .object({ name: text(), amount: z.int(), shares: z.array(z.object({ rate: text(), amount: z.int() })) })
    .nullable(),
  /** The restocking fee that a credit note deducts. */
  fee: z.int().optional(),
  /**
   * The amount that belongs to no line and is not shipping.
   *
   * In a credit note, it is the amount credited beyond the lines and shipping. For example, an order has only
   * a $30 shirt, and got a $5 goodwill credit. The credit note for returning the shirt then has a $30 line
   * and an adjustment of −$5.
   *
   * In an invoice, it is the restocking fees minus the credits that were not for specific items.
   */
  adjustment: z.int(),
  taxes: z.array(taxLineSchema),
  total: z.int(),
  /**
   * Set if `currency` is not the shop's own: the book rate of the day of the order's first invoice, and what
   * the document books in the shop's currency. `taxes` has the same rates as the document's.
   */
  books: bookRateSchema
    .extend({ currency: currencySchema, taxes: z.array(taxLineSchema), total: z.int() })
    .optional(),
})
/** An invoice or credit note. Amounts are in minor units, and are positive in a credit note too. */
export type Invoice = z.infer<typeof invoiceSchema>
/**
 * An invoice before it has its number. The buyer's `email` is never printed. It is stored only so that an
 * erasure by email address finds the document.
 */
export type InvoiceDraft = Omit<Invoice, 'number'> & { email: string | null }

/** A logo: its media type and its file. */
export const logoSchema = z.object({ type: text(), base64: text() })
/** A logo that documents show. */
export type Logo = z.infer<typeof logoSchema>

export const invoiceHeadSchema = invoiceSchema.pick({ number: true, kind: true, issuedAt: true, total: true })
/** The fields of a document that are needed to list it and link to it. */
export type InvoiceHead = z.infer<typeof invoiceHeadSchema>

/** A query for documents, newest first. Filters are combined with AND. */
export const invoiceQuerySchema = z.object({
  kind: invoiceKindSchema.optional(),
  number: text().max(invoiceNumberLengthMax).optional(),
  order: orderIdSchema.optional(),
  /** Words that the buyer's name or company must contain. A short or empty page may then have a `next`. */
  buyer: text().max(200).optional(),
  /** Bounds on `issuedAt` (RFC 3339, UTC, milliseconds): `from` is inclusive, `to` exclusive. */
  from: text().max(40).optional(),
  to: text().max(40).optional(),
  oldest: z.boolean().optional(),
  limit: z.int().min(1).max(200),
  /** The number of the last document of the previous page. */
  cursor: text().max(invoiceNumberLengthMax).optional(),
})
/** A query for a page of documents. */
export type InvoiceQuery = z.infer<typeof invoiceQuerySchema>
/**
 * A page of documents. If the documents are large, a page may have fewer than `limit` and still have a
 * `next`.
 */
export type InvoicePage = { items: Invoice[]; next: string | null }

/**
 * Returns a document without the texts that came from an extension (see `offered`), because they may contain
 * personal data.
 */
export function omitOffered<Document extends Pick<Invoice, 'offered' | 'shipping' | 'exemption'>>(
  document: Document,
): Document {
  const { offered = [], shipping, exemption } = document
  return {
    ...document,
    ...(shipping && offered.includes('shipping') && { shipping: { ...shipping, name: omittedText } }),
    ...(exemption && offered.includes('exemption') && { exemption: { ...exemption, note: '' } }),
  }
}

/** Returns a document without the buyer if the customer was erased. Only staff may see a retained buyer. */
export function omitRetainedBuyer({ erasure, ...invoice }: Invoice): Invoice {
  return erasure === undefined ? invoice : { ...omitOffered(invoice), buyer: null }
}
