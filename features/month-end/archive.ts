/** The download of a month's documents: their PDFs, their CSV export, and the month's sums. */

import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import type { z } from '@hono/zod-openapi'
import { giftCardsOf } from '#features/gift-cards/service.ts'
import { defineService, type AppContext, type AppRequest } from '#http/core/context.ts'
import type { DecimalMark } from '#http/core/csv/report.ts'
import { listLimitMax } from '#http/core/limits.ts'
import { toDay, toStartOfDay } from '#http/core/ui/i18n/days.ts'
import { streamZip, type ZipEntry } from '#http/core/zip.ts'
import { tryRenderFiles } from '#http/shop/invoices/attachments.ts'
import { formatInvoicesCsv } from '#http/shop/invoices/export.ts'
import { formatPdfName } from '#http/shop/invoices/pdf/file.ts'
import type { Invoice, InvoiceQuery } from '#node/shop/invoices/invoice.ts'
import { addMonths, type MonthSummary } from '#node/shop/invoices/month.ts'
import { hasErrorCode, SoukError, conflict } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { withValues } from '#util/message.ts'
import { formatSums } from './export.ts'
import { createPageReader, formatPayments } from './payments.ts'
import type { archiveQuery } from './schemas.ts'
import { countDocuments, getCurrentMonth, resolveQuery } from './summary.ts'

/**
 * The maximum number of documents in one ZIP archive. The archive's file index stays in memory until the
 * download ends, and takes about 0.5 kB per document.
 */
export const archivedDocumentsMax = 200_000
/**
 * The maximum number of concurrent archive downloads. Downloads share a PDF rendering queue with staff who
 * open a single PDF. Each download queues one PDF at a time, so those staff wait behind at most this many
 * archive PDFs.
 */
const downloadsMax = 2
const retryDelayMs = 1_000
const retriesMax = 30

const getDownloads = defineService(() => ({ running: 0 }))

function requireFreeSlot(shop: AppContext): void {
  if (getDownloads(shop).running < downloadsMax) return
  const message = withValues('{count} archives are being downloaded; try again when one is done', {
    count: downloadsMax,
  })
  throw new SoukError('overloaded', message, {}, { retryAfterSeconds: 60 })
}

/**
 * Runs `attempt`, and retries it while the cluster has no primary or is overloaded. A download may take an
 * hour and can't be resumed, so a short failover must not abort it.
 */
async function retry<Result>(attempt: () => Promise<Result>): Promise<Result> {
  for (let retries = 0; ; retries += 1) {
    try {
      return await attempt()
    } catch (error) {
      if (!hasErrorCode(error, 'no-primary', 'overloaded') || retries === retriesMax) throw error
      await sleep(retryDelayMs, undefined, { ref: false })
    }
  }
}

/**
 * Returns a time range that covers a month (`YYYY-MM`) or a day (`YYYY-MM-DD`) in every time zone: from its
 * start at UTC+14 to its end at UTC−12.
 */
function toRange(date: string): { from: string; to: string } {
  const earliest = '+14:00'
  const latest = '-12:00'
  return date.length === 7
    ? { from: toStartOfDay(`${date}-01`, earliest), to: toStartOfDay(`${addMonths(date, 1)}-01`, latest) }
    : { from: toStartOfDay(date, earliest), to: toStartOfDay(date, latest, 1) }
}

/** Yields the first `limit` documents whose printed date is in a month or on a day. */
async function* listDated({ node }: AppContext, date: string, limit: number): AsyncGenerator<Invoice> {
  const query = { ...toRange(date), oldest: true, limit: listLimitMax }
  let cursor: string | undefined
  let left = limit
  while (left > 0) {
    const page: InvoiceQuery = { ...query, cursor }
    const { items, next } = await retry(() => node.invoices.list(page))
    const own = items.filter(({ issuedAt, timeZone }) => toDay(issuedAt, timeZone).startsWith(date))
    yield* own.slice(0, left)
    if (next === null) return
    left -= own.length
    cursor = next
    await nextTurn()
  }
}

/**
 * Yields the files of the archive for a month or one of its days: first the CSV files, then the PDFs.
 * Documents that are issued during the download are left out, so that the CSV files and the PDFs match. A PDF
 * that fails is replaced by a text file that names it, such as `MISSING-INV-000001.txt`.
 */
async function* listEntries(
  shop: AppContext,
  summary: MonthSummary,
  date: string,
  decimalMark: DecimalMark,
): AsyncGenerator<ZipEntry> {
  const isMonth = date === summary.month
  let expected = isMonth ? { count: countDocuments(summary), gross: summary.total.gross } : undefined
  async function* listChecked(): AsyncGenerator<Invoice> {
    const found = { count: 0, gross: 0 }
    for await (const invoice of listDated(shop, date, expected?.count ?? archivedDocumentsMax + 1)) {
      found.count += 1
      // The month's sums leave out the sales of gift cards.
      if (!invoice.exemption?.isVoucher)
        found.gross += (invoice.kind === 'invoice' ? 1 : -1) * (invoice.books ?? invoice).total
      yield invoice
    }
    expected ??= found
    if (found.count > archivedDocumentsMax) throw conflict('too many documents for one archive')
    if (found.count !== expected.count || found.gross !== expected.gross)
      throw conflict('the documents in the archive don’t match the month’s sums; download it again')
  }
  if (isMonth)
    for (const [table, input] of Object.entries(await formatSums(shop, summary, decimalMark)))
      if (
        (table !== 'eu-sales' || summary.euSales.length > 0) &&
        (table !== 'gift-cards' || giftCardsOf(shop).hasAny()) &&
        (table !== 'currencies' || summary.currencies)
      )
        yield { name: `${table}-${date}.csv`, input }
  if (isMonth && shop.node.balances.canListMovements()) {
    const name = `payments-${date}.csv`
    const read = createPageReader(shop, resolveQuery(shop, { month: date }))
    const parts = await formatPayments(shop, (after) => retry(() => read(after)), decimalMark)
    yield { name, input: shop.responses.formatParts(name, parts) }
  }
  const list = `documents-${date}.csv`
  yield {
    name: list,
    input: shop.responses.formatParts(list, formatInvoicesCsv(shop, listChecked(), decimalMark)),
  }
  for await (const invoice of listChecked()) {
    const name = formatPdfName(invoice)
    const files = await retry(() => tryRenderFiles(shop, invoice, 'staff'))
    const notice = `Souk could not create ${name}. The document still counts in the list and in the sums.\n`
    if (files === undefined) yield { name: `MISSING-${invoice.number}.txt`, input: notice }
    else for (const { filename, content } of files) yield { name: filename, input: content }
  }
}

/**
 * Streams a ZIP archive, and occupies one of the download slots meanwhile. The slot is taken only when the
 * client starts to read the body, because a response that is never read would never free its slot.
 */
async function* streamArchive(
  shop: AppContext,
  entries: AsyncIterable<ZipEntry>,
): AsyncGenerator<Uint8Array> {
  requireFreeSlot(shop)
  getDownloads(shop).running += 1
  try {
    yield* streamZip(entries)
  } catch (error) {
    shop.logger.warn({ reason: String(error) }, 'aborted the download of an archive of documents')
    throw error
  } finally {
    getDownloads(shop).running -= 1
  }
}

/**
 * Responds with a ZIP archive of the invoices and credit notes of a month or a day. A failure after the
 * response has started aborts the connection, so the client never gets an incomplete archive that looks
 * valid.
 * @throws `no-primary`, `overloaded`, or `invalid-request` if the month has no such day or too many documents
 */
export async function downloadArchive(
  { shop, context }: AppRequest,
  { month = getCurrentMonth(shop), day, decimalMark }: z.output<typeof archiveQuery>,
): Promise<Response> {
  const date = day === undefined ? month : `${month}-${String(day).padStart(2, '0')}`
  if (!new Date(date).toISOString().startsWith(date)) throw invalidRequest(`day: ${month} has no day ${day}`)
  const summary = await shop.node.invoices.summarizeMonth(month)
  if (day === undefined && countDocuments(summary) > archivedDocumentsMax)
    throw invalidRequest('the month has too many documents for one archive; choose a day')
  requireFreeSlot(shop)
  const chunks = streamArchive(shop, listEntries(shop, summary, date, decimalMark))
  return shop.responses.download(context, `documents-${date}.zip`, chunks, {
    'Content-Type': 'application/zip',
  })
}
