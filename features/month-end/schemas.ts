import { z } from '@hono/zod-openapi'
import { mapValues } from 'es-toolkit/object'
import { moneyResponse } from '#http/core/routes/money.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import { reportQuery } from '#http/shop/orders/schemas.ts'
import { monthPattern, monthSummarySchema, yearPattern } from '#node/shop/invoices/month.ts'
import { paymentMethodSchema } from '#node/shop/orders/payment-methods.ts'
import { euSaleSchema, reasonSchema } from '#node/shop/quotes/exemption.ts'
import { debtLabels } from './gift-cards.ts'

const monthQuery = z.object({
  month: z
    .string()
    .regex(monthPattern, 'a month, such as 2026-12')
    .optional()
    .openapi({ description: 'By default, the current month', example: '2026-12' }),
})
/** The query that chooses a month or a year, and the day of the balances. */
export const monthEndQuery = monthQuery.extend({
  year: z
    .string()
    .regex(yearPattern, 'a year, such as 2026')
    .optional()
    .openapi({ description: 'Sums a calendar year instead of a month', example: '2026' }),
  asOf: z.iso
    .date()
    .refine((day) => day.startsWith('2'), 'must be a date, such as 2027-01-31')
    .optional()
    .openapi({
      description: 'The day of the balances. By default, the last one of the month or year',
      example: '2026-12-31',
    }),
})
/** The choice of a month or a year, and of the day of the balances. */
export type MonthEndQuery = z.output<typeof monthEndQuery>
/** The query that chooses a month or a year. */
export const periodQuery = monthEndQuery.omit({ asOf: true })
const { decimalMark } = reportQuery.shape
/** The query of the export of a month's or a year's tables. */
export const sumsExportQuery = monthEndQuery.extend({
  decimalMark,
  table: z
    .enum(['sales', 'taxes', 'eu-sales', 'currencies', 'gift-cards', 'balances', 'payments'])
    .default('sales')
    .describe(
      '`sales` has the `rows` of the month-end, `balances` each order with an open balance, ' +
        'and `payments` each payment, refund and chargeback',
    ),
})
/** The query of the archive of a month's documents. */
export const archiveQuery = monthQuery.extend({
  decimalMark,
  day: z.coerce
    .number()
    .int()
    .min(1)
    .max(31)
    .optional()
    .describe('Only the documents of this day of the month'),
})

const amountFields = {
  sales: moneyResponse.describe('The net amount of invoices'),
  refunds: moneyResponse.describe('The net amount of credit notes. It is negative'),
  reissues: moneyResponse.describe(
    'The net amount of the documents that withdraw an invoice and issue it anew',
  ),
  net: moneyResponse.describe('`sales` + `refunds` + `reissues`'),
  tax: moneyResponse,
  gross: moneyResponse,
  shippingNet: moneyResponse.describe('The part of `net` that is shipping'),
  shippingGross: moneyResponse.describe('The part of `gross` that is shipping'),
}
const rateFields = {
  taxCountry: z.string().nullable().describe('The country whose tax was charged'),
  rate: z.string().describe('A percentage'),
  exemption: z.enum(reasonSchema.options).nullable().describe('Why the rate is 0'),
}
const balance = z.object({ orders: z.int(), amount: moneyResponse })
/** The schema of the open balances. */
export const owedResponse = z.object({
  unpaid: balance.describe('Owed for orders that have not shipped'),
  shippedUnpaid: balance.describe('Owed for orders that have shipped'),
  cancelledUnpaid: balance.describe('Owed for orders that are canceled or refunded, as after a chargeback'),
  refundsDue: balance,
})
/** The schema of the sums of one currency's documents. */
export const sumsResponse = z.object({ net: moneyResponse, tax: moneyResponse, gross: moneyResponse })

/** The schema of the amounts that have moved by one means. */
export const paymentSumsResponse = z.object({
  payments: moneyResponse.describe('Less those that were voided in the period'),
  refunds: moneyResponse.describe('Negative, less those that were voided or came back in the period'),
  chargebacks: moneyResponse.describe('Negative, less those that were voided or reversed in the period'),
  net: moneyResponse.describe('`payments` + `refunds` + `chargebacks`'),
})
/** The response schema of the money that has moved in a month or a year. */
export const paymentsResponse = responseObject('MonthEndPayments', {
  rows: z
    .array(
      paymentSumsResponse.extend({
        method: z
          .enum([...paymentMethodSchema.options, 'gift-card'])
          .optional()
          .describe('Absent for orders without one'),
        provider: z.string().optional().describe('The gateway that has reported the money'),
      }),
    )
    .describe('By currency, method and provider. Money counts on the day on which it was recorded'),
})

/** The response schema of a month's sums and the open balances. */
export const monthEndResponse = responseObject('MonthEnd', {
  month: z
    .string()
    .describe('A document belongs to the month of its printed date. For a year, its last month'),
  year: z.string().optional().describe('Set if the sums are those of this whole year'),
  documents: monthSummarySchema.shape.documents.describe('The number of documents behind each amount'),
  total: z.object(amountFields),
  rows: z
    .array(z.object({ destinationCountry: z.string().nullable(), ...rateFields, ...amountFields }))
    .describe('By destination, tax country and combined rate'),
  taxes: z
    .array(z.object({ ...rateFields, name: z.string().nullable(), net: moneyResponse, tax: moneyResponse }))
    .describe('By tax country and tax. Named taxes that are charged together each have the whole `net`'),
  euSales: z
    .array(
      z.object({
        vatId: z.string().nullable().describe('Null if the buyer was erased, and is not retained'),
        reason: z.enum(euSaleSchema.options),
        net: moneyResponse.describe('Invoices minus credit notes'),
      }),
    )
    .describe('Tax-free sales to companies in other EU countries, for the recapitulative statement'),
  currencies: z
    .array(sumsResponse.extend({ currency: z.string(), books: sumsResponse }))
    .optional()
    .describe('Each currency’s own sums, and what they book. Set if a document is in a further currency'),
  giftCards: z
    .array(z.object({ currency: z.string(), ...mapValues(debtLabels, () => moneyResponse) }))
    .optional()
    .describe('The debt to the holders of gift cards. `closing` is the sum of the other amounts'),
  months: z
    .array(z.object({ month: z.string(), ...amountFields }))
    .describe('The twelve months through this one, oldest first'),
  balances: z
    .object({
      asOf: z
        .string()
        .describe(
          'The amounts owed are as of the end of this day in the shop’s time zone. It is at most today',
        ),
      ...owedResponse.shape,
      currencies: z
        .array(owedResponse.extend({ currency: z.string() }))
        .optional()
        .describe('The unconverted balances, if one is open in a further currency'),
      uninvoiced: balance
        .extend({ first: z.array(z.object({ id: z.string(), number: z.string() })) })
        .describe(
          'The paid or shipped orders of this month or year that have no invoice, and the first ten of them',
        ),
      held: z.int().describe('Orders whose documents wait, because the servers’ clocks have jumped'),
      withheld: z.int().describe('Orders whose documents were withheld after a restore'),
    })
    .describe('`uninvoiced`, `held` and `withheld` are as of now'),
})
