/**
 * The sums of a month's documents. Amounts are in minor units of the shop's currency, and those of credit notes
 * are negative.
 */

import { z } from 'zod'
import { euSaleSchema, reasonSchema } from '#node/shop/quotes/exemption.ts'
import { text } from '#util/id-schemas.ts'

/** Matches a month, such as `2026-12`. */
export const monthPattern = /^2\d{3}-(?:0[1-9]|1[0-2])$/
/** Matches a year, such as `2026`. */
export const yearPattern = /^2\d{3}$/

/** Returns the first and the last month (`YYYY-MM`) of a month or a year (`YYYY`). */
export function toMonths(monthOrYear: string): readonly [first: string, last: string] {
  return yearPattern.test(monthOrYear)
    ? [`${monthOrYear}-01`, `${monthOrYear}-12`]
    : [monthOrYear, monthOrYear]
}

/** Returns the month (`YYYY-MM`) that is `count` months after `month`. */
export function addMonths(month: string, count: number): string {
  const months = 12 * Number(month.slice(0, 4)) + Number(month.slice(5)) - 1 + count
  return `${Math.floor(months / 12)}-${String((months % 12) + 1).padStart(2, '0')}`
}

const rateShape = {
  taxCountry: text().nullable(),
  rate: text(),
  /** Why the rate is 0, if the documents say so. */
  exemption: reasonSchema.nullable(),
}

const amountsSchema = z.object({
  /**
   * Net amounts. `reissues` sums the documents that withdraw an invoice or replace it. `sales` sums all other
   * invoices, and `refunds` all other credit notes.
   */
  sales: z.int(),
  refunds: z.int(),
  reissues: z.int(),
  /** The sum of `sales`, `refunds` and `reissues`. */
  net: z.int(),
  tax: z.int(),
  gross: z.int(),
  /**
   * The shipping included in `net` and in `gross`. A document prints only one of the two, so the other is
   * computed and rounded per document.
   */
  shippingNet: z.int(),
  shippingGross: z.int(),
})
/** The sums of some documents. */
export type MonthAmounts = z.infer<typeof amountsSchema>

const currencySumsSchema = amountsSchema
  .pick({ net: true, tax: true, gross: true })
  .extend({ currency: text().nullable(), bookNet: z.int(), bookTax: z.int(), bookGross: z.int() })
/** The sums of the documents in one currency, as printed and as booked. `currency` is null for the shop's own. */
export type CurrencySums = z.infer<typeof currencySumsSchema>

export const monthSummarySchema = z.object({
  /** The month (`YYYY-MM`). For the sums of a year, it is December of that year. */
  month: text(),
  /** Set if the sums are those of this whole year. */
  year: text().optional(),
  /**
   * The numbers of documents that count as `sales`, `refunds` and `reissues`. Those about the sale of `giftCards`
   * count as none of them.
   */
  documents: z.object({ sales: z.int(), refunds: z.int(), reissues: z.int(), giftCards: z.int().optional() }),
  total: amountsSchema,
  /** By destination, tax country and combined rate. */
  rows: z.array(amountsSchema.extend({ destinationCountry: text().nullable(), ...rateShape })),
  /**
   * Grouped by tax country and tax. If several named taxes apply to the same sale, such as GST and PST, each
   * of their rows includes its whole `net`.
   */
  taxes: z.array(z.object({ ...rateShape, name: text().nullable(), net: z.int(), tax: z.int() })),
  /**
   * The tax-free sales to companies in other member states, by VAT ID and reason. `vatId` is null if the
   * buyer was erased and the invoice no longer retains the buyer's details.
   */
  euSales: z.array(z.object({ vatId: text().nullable(), reason: euSaleSchema, net: z.int() })),
  /** Set if a document is in a further currency. */
  currencies: z.array(currencySumsSchema).optional(),
  /** The twelve months through this one, oldest first. */
  months: z.array(amountsSchema.extend({ month: text() })),
})
/** The sums of the documents whose printed date is in a month or a year. */
export type MonthSummary = z.infer<typeof monthSummarySchema>
/** The net amount of one kind of tax-free sales to one company in another member state. */
export type EuSalesRow = MonthSummary['euSales'][number]
