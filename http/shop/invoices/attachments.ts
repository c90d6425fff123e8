/**
 * The files that stand for an invoice or credit note in an email, an archive or a download. That is the PDF,
 * unless its font lacks a letter of the document, as in a Japanese name. It is then the printable page, which a
 * browser shows with its own fonts.
 */

import { readFile } from 'node:fs/promises'
import { html, raw } from 'hono/html'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { streamZip } from '#http/core/zip.ts'
import type { Invoice } from '#node/shop/invoices/invoice.ts'
import type { Attachment } from '#node/shop/mail/mail.ts'
import { conflict } from '#util/errors.ts'
import { invoiceHtml, invoiceStylesUrl } from './document.ts'
import { formatEInvoice } from './pdf/factur-x.ts'
import { formatPdfName, pdfFailed, toTexts, tryRenderPdf } from './pdf/file.ts'
import type { PdfCaller } from './pdf/thread.ts'
import { formatInvoiceTitle } from './sheet.ts'

const pdfType = 'application/pdf'
/** The styles that a document otherwise gets from the storefront. */
const baseStyles = `:root { --souk-ink: #111; --souk-muted: #555; --souk-line: #ccc; }
body { margin: 0; color: var(--souk-ink); font: 1rem/1.5 system-ui, sans-serif; }
table { width: 100%; border-collapse: collapse; }
address { font-style: normal; }`

/** Renders a document as an HTML file that loads nothing and has no script. */
async function renderPage(shop: AppContext, invoice: Invoice): Promise<Attachment> {
  const i18n = shop.branding.getI18n(invoice)
  const styles = raw(`<style>${baseStyles}\n${await readFile(invoiceStylesUrl, 'utf8')}</style>`)
  const page = await html`<!doctype html>
    <html lang="${i18n.languages.document}">
      <head>
        <meta charset="utf-8" />
        <meta name="viewport" content="width=device-width, initial-scale=1" />
        <title>${formatInvoiceTitle(i18n, invoice)}</title>
        ${styles}
      </head>
      <body>
        <main>${invoiceHtml(shop, invoice)}</main>
      </body>
    </html>`
  const content = Buffer.from(String(page))
  return { filename: `${invoice.number}.html`, contentType: 'text/html; charset=utf-8', content }
}

/**
 * Returns a document's files, or undefined if its PDF fails. If the printable page stands for an e-invoice,
 * the XML follows as a file of its own.
 * @throws like `tryRenderPdf`
 */
export async function tryRenderFiles(
  shop: AppContext,
  invoice: Invoice,
  caller: PdfCaller,
  owners?: readonly string[],
): Promise<Attachment[] | undefined> {
  const pdf = await tryRenderPdf(shop, invoice, caller, owners)
  if (pdf?.length !== 0)
    return pdf && [{ filename: formatPdfName(invoice), contentType: pdfType, content: pdf }]
  const page = await renderPage(shop, invoice)
  const { eInvoice } = toTexts(shop, invoice, invoice.locale)
  if (eInvoice === null) return [page]
  const content = Buffer.from(formatEInvoice(eInvoice))
  return [page, { filename: `${invoice.number}.xml`, contentType: 'application/xml', content }]
}

/**
 * Responds with a document's PDF. A shopper's download is rate-limited both by IP address and by order, and
 * each of the two has only one download at a time in the shoppers' queue.
 * @param fallback What to do if the font lacks a letter: fail (false), download the document's other files
 * (true), or show the page that a function returns. The two files of an e-invoice are always downloaded, as a
 * ZIP archive.
 * @throws like `tryRenderPdf`, `too-many-requests`, `conflict`, or `internal` if this document fails
 */
export async function downloadPdf<Page = never>(
  { shop, context }: AppRequest,
  invoice: Invoice,
  caller: 'shopper' | 'staff',
  fallback: boolean | (() => Page),
): Promise<Response | NoInfer<Page>> {
  const owners: string[] = []
  if (caller === 'shopper') {
    const client = { address: shop.clientIps.of(context), user: invoice.order }
    shop.limiter.require('documents', client)
    shop.limiter.charge('documents', client, 1)
    // Wait for the order's turn first. An order's many requests then delay the other customers behind the
    // same IP address by only one PDF.
    owners.push(client.user, client.address)
  }
  const files = await tryRenderFiles(shop, invoice, caller, owners)
  if (files === undefined) throw pdfFailed(invoice)
  const { filename, contentType, content } = files[0]!
  const send = (name: string, type: string, chunks: AsyncIterable<Uint8Array>): Response =>
    shop.responses.download(context, name, chunks, { 'Content-Type': type })
  if (contentType !== pdfType) {
    if (fallback === false)
      throw conflict(
        'the font of PDFs lacks letters of this document; add `fallback=true` to get its printable page',
      )
    const entries = files.map((file) => ({ name: file.filename, input: file.content }))
    if (files.length > 1)
      return send(`${invoice.number}.zip`, 'application/zip', streamZip(ReadableStream.from(entries)))
    if (fallback !== true) return fallback()
  }
  return send(filename, contentType, ReadableStream.from([content]))
}
