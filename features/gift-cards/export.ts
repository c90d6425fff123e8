/** Exports gift cards as CSV. The shop does not have their codes, so the file can't pay for anything. */

import type { z } from '@hono/zod-openapi'
import type { AppRequest } from '#http/core/context.ts'
import type { Columns } from '#http/core/csv/report.ts'
import { administrator, textResponse } from '#http/core/routes/endpoint.ts'
import { formatCsvPages } from '#http/core/routes/responses.ts'
import { toLocalTimestamp } from '#http/core/ui/i18n/days.ts'
import { formatPrice } from '#http/core/ui/i18n/price.ts'
import { reportQuery } from '#http/shop/orders/schemas.ts'
import { cardFilterQuery, listMatchingCards } from './filter.ts'
import { batchMax, type GiftCard } from './node/gift-card.ts'

/** The query of the export. */
export const cardExportQuery = cardFilterQuery.extend({ decimalMark: reportQuery.shape.decimalMark })

/**
 * Responds with a file of the cards that match a filter, newest first. Its titles are those that the import knows.
 * @throws `no-primary`
 */
export async function exportCards(
  { shop, context }: AppRequest,
  { decimalMark, ...filter }: z.output<typeof cardExportQuery>,
): Promise<Response> {
  const money = (amount: number, currency: string) => ({
    value: formatPrice(amount, shop.node.currency.resolve(currency).digits),
  })
  const time = (instant: string | undefined) =>
    instant && { code: toLocalTimestamp(instant, shop.i18n.timeZone) }
  const columns: Columns<GiftCard> = {
    Id: ({ id }) => id,
    'Last Characters': ({ last4 }) => last4,
    Status: ({ status }) => status,
    'Current Balance': ({ balance, currency }) => money(balance, currency),
    'Initial Balance': ({ amount, currency }) => money(amount, currency),
    Currency: ({ currency }) => currency,
    'Recipient Email': ({ recipient }) => recipient?.email,
    Origin: ({ origin }) => origin,
    'Order Id': ({ order }) => order,
    'Issued At': ({ issuedAt }) => time(issuedAt),
    'Send At': ({ sendAt }) => time(sendAt),
  }
  const read = (cursor?: string) => listMatchingCards(shop, filter, { cursor, limit: batchMax })
  const parts = formatCsvPages(await read(), read, ({ id }) => id, columns, decimalMark)
  return shop.responses.file(context, 'gift-cards', 'csv', parts)
}

/** The endpoint of the export. */
export const exportRoute = administrator('finances:read').get('/api/admin/gift-cards/export', {
  summary: 'Export gift cards as CSV, without their codes',
  query: cardExportQuery,
  response: textResponse('text/csv'),
  problems: ['no-primary'],
  handler: (request) => exportCards(request, request.query),
})
