import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { query } from '#node/core/module.ts'
import { requireFound } from '#util/errors.ts'
import { createPageSchema, orderIdSchema, text } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { setNumbering } from './commands.ts'
import {
  invoiceHeadSchema,
  invoiceNumberLengthMax,
  invoiceQuerySchema,
  invoiceSchema,
  logoSchema,
  type Invoice,
  type InvoiceHead,
  type InvoicePage,
  type InvoiceQuery,
  type Logo,
} from './invoice.ts'
import type { InvoiceRows } from './invoices-table.ts'
import { monthReport } from './month-report.ts'
import { monthPattern, monthSummarySchema, yearPattern, type MonthSummary } from './month.ts'
import { numberingStateSchema, type Numbering, type NumberingState } from './numbering.ts'
import { buyerReport } from './scan.ts'

const getQuery = query('invoice', {
  level: 1,
  request: z.object({ number: text().max(invoiceNumberLengthMax) }),
  response: invoiceSchema.nullable(),
})
const pageQuery = query('invoices', {
  level: 1,
  request: z.object({ query: invoiceQuerySchema }),
  response: createPageSchema(invoiceSchema),
})
const searchQuery = query('invoices-of-buyer', {
  level: 4,
  request: pageQuery.request,
  response: createPageSchema(invoiceSchema),
})
const headsQuery = query('invoices-of-order', {
  level: 1,
  request: z.object({ order: orderIdSchema }),
  response: z.array(invoiceHeadSchema),
})
const logoQuery = query('invoice-logo', {
  level: 1,
  request: z.object({ hash: text().max(64) }),
  response: logoSchema.nullable(),
})
const numberingQuery = query('invoice-numbering', {
  level: 1,
  request: z.object({}),
  response: numberingStateSchema,
})
const monthQuery = query('invoice-month', {
  level: 1,
  request: z.object({ month: text().regex(monthPattern).or(text().regex(yearPattern)) }),
  response: monthSummarySchema,
})

/** Reads invoices and credit notes from the voters. The commands of the orders module issue them. */
export function createInvoiceService({ log, reports, shop }: Core<InvoiceRows>) {
  log.handleQuery(getQuery, ({ number }) => shop.invoices.get(number))
  log.handleQuery(logoQuery, ({ hash }) => shop.invoices.getLogo(hash))
  log.handleQuery(pageQuery, (request) => shop.invoices.page(request.query))
  log.handleQuery(searchQuery, async ({ query: request }) => {
    const { ids, next } = await reports.run(buyerReport, request)
    const page = shop.invoices.page(request, ids)
    return { ...page, next: page.next ?? next }
  })
  log.handleQuery(headsQuery, ({ order }) => shop.invoices.listHeads(order))
  log.handleQuery(numberingQuery, () => shop.invoices.numberingState())
  log.handleQuery(monthQuery, (request) => reports.run(monthReport, request))

  return {
    /**
     * Returns the document with this number, or null.
     * @throws `no-primary`
     */
    get: (number: string): Promise<Invoice | null> => log.query(getQuery, { number }),

    /**
     * Returns how documents are numbered, and the next numbers.
     * @throws `no-primary`
     */
    getNumbering: (): Promise<NumberingState> => log.query(numberingQuery, {}),

    /**
     * Replaces the numbering of future documents. `revision` is a precondition.
     * @throws `conflict` with `errors` by field, `precondition-failed`, `no-primary`, `outcome-unknown`
     */
    setNumbering: (numbering: Numbering, revision?: number): Promise<NumberingState> =>
      log.submit(setNumbering, { numbering, revision }),

    /**
     * Returns the logo that a document names.
     * @throws `not-found`, `no-primary`
     */
    async getLogo(hash: string): Promise<Logo> {
      return requireFound(await log.query(logoQuery, { hash }), 'no document has this logo')
    },

    /**
     * Returns a page of documents.
     * @throws `no-primary`, or `invalid-request` for an unknown cursor
     */
    async list(wanted: InvoiceQuery): Promise<InvoicePage> {
      if (wanted.buyer !== undefined)
        return await log.query(searchQuery, { query: wanted }, { isReport: true })
      return await log.query(pageQuery, { query: wanted })
    },

    /**
     * Returns the sums of the documents whose printed date is in a month (`YYYY-MM`) or a year (`YYYY`).
     * @throws `no-primary`, `overloaded`
     */
    summarizeMonth: (month: string): Promise<MonthSummary> =>
      log.query(monthQuery, { month }, { isReport: true }),

    /**
     * Returns an order's invoice and credit notes, in the order of issue. With `stale`, the read needs no
     * quorum, and may miss the newest documents.
     * @throws `no-primary`
     */
    listOfOrder: (order: OrderId, { stale = false } = {}): Promise<InvoiceHead[]> =>
      log.query(headsQuery, { order }, { isLinearizable: !stale }),
  }
}
