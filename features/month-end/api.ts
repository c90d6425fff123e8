import { z } from '@hono/zod-openapi'
import { mapValues } from 'es-toolkit/object'
import type { AppContext } from '#http/core/context.ts'
import { administrator, textResponse } from '#http/core/routes/endpoint.ts'
import { encode, serializeMoney } from '#http/core/routes/money.ts'
import { downloadArchive } from './archive.ts'
import { exportSums } from './export.ts'
import { sumPayments } from './payments.ts'
import {
  archiveQuery,
  monthEndQuery,
  monthEndResponse,
  owedResponse,
  paymentsResponse,
  paymentSumsResponse,
  periodQuery,
  sumsExportQuery,
  sumsResponse,
} from './schemas.ts'
import { getCurrency, loadMonthEnd, resolveQuery, type MonthEnd } from './summary.ts'

/**
 * Converts a summary to its API response, in which `awaitingTrustedDate` is called `held`, and
 * `withheldAfterRestore` is called `withheld`.
 */
function toResponse(shop: AppContext, monthEnd: MonthEnd) {
  const own = getCurrency(shop)
  const { awaitingTrustedDate, withheldAfterRestore, ...balances } = monthEnd.balances
  const renamed = {
    ...balances,
    held: awaitingTrustedDate,
    withheld: withheldAfterRestore,
    currencies: undefined,
  }
  const body = encode(
    monthEndResponse,
    { ...monthEnd, currencies: undefined, giftCards: undefined, balances: renamed },
    own,
  )
  body.currencies = monthEnd.currencies?.map((row) => ({
    currency: row.currency ?? own.code,
    ...encode(sumsResponse, row, getCurrency(shop, row.currency)),
    books: encode(sumsResponse, { net: row.bookNet, tax: row.bookTax, gross: row.bookGross }, own),
  }))
  body.balances.currencies = balances.currencies?.map((row) => ({
    currency: row.currency ?? own.code,
    ...encode(owedResponse, row, getCurrency(shop, row.currency)),
  }))
  if (monthEnd.giftCards.length > 0)
    body.giftCards = monthEnd.giftCards.map(({ currency, amounts }) => ({
      currency,
      ...mapValues(amounts, (amount) => serializeMoney(amount, getCurrency(shop, currency))),
    }))
  return body
}

/** The endpoints of a month's sums, their export, and the archive of its documents. */
export const monthEndRoutes = [
  administrator('finances:read').get('/api/admin/month-end', {
    summary: 'Get the sums of a month’s or a year’s documents by country and rate, and the open balances',
    query: monthEndQuery,
    response: monthEndResponse,
    problems: ['no-primary', 'overloaded'],
    handler: async ({ shop, query }) => toResponse(shop, await loadMonthEnd(shop, query)),
  }),
  administrator('finances:read').get('/api/admin/month-end/payments', {
    summary: 'Get the sums of a month’s or a year’s payments, refunds and chargebacks',
    query: periodQuery,
    response: paymentsResponse,
    problems: ['conflict', 'no-primary', 'overloaded'],
    handler: async ({ shop, query }) => ({
      rows: (await sumPayments(shop, resolveQuery(shop, query))).map(({ method, provider, ...row }) => ({
        method,
        provider,
        ...encode(paymentSumsResponse, row, getCurrency(shop, row.currency)),
      })),
    }),
  }),
  administrator('finances:read').get('/api/admin/month-end/export', {
    summary: 'Export the sums or the payments of a month or a year, or the open balances of a day, as CSV',
    query: sumsExportQuery,
    response: textResponse('text/csv'),
    problems: ['conflict', 'no-primary', 'overloaded'],
    handler: (request) => exportSums(request, request.query),
  }),
  administrator('finances:read').get('/api/admin/month-end/documents', {
    summary: 'Download a month’s invoices and credit notes as a ZIP archive of PDFs, with their CSV exports',
    query: archiveQuery,
    response: { 'application/zip': z.string().openapi({ format: 'binary' }) },
    problems: ['no-primary', 'overloaded'],
    handler: (request) => downloadArchive(request, request.query),
  }),
]
