/** The worker thread that renders PDFs. The PDF libraries are loaded only here, not in the main thread. */

import { zlibSync } from 'fflate'
import PDFDocument from 'pdfkit'
import { lowerThreadPriority, serve } from '#util/thread.ts'
import { attachEInvoice } from './factur-x.ts'
import { fonts } from './fonts.ts'
import { drawSheet } from './layout.ts'
import type { PdfRequest, PdfTexts } from './thread.ts'
import { countUnprintable, lacksLetters } from './typesetter.ts'

lowerThreadPriority()

function render(request: PdfRequest): Uint8Array {
  const { sheet, eInvoice, locale, paper } = request
  if (lacksLetters(JSON.stringify(sheet))) return new Uint8Array()
  // Use the document's date of issue as the PDF's creation date. PDFKit derives the file's ID from a hash of
  // `info`, so nothing in the file then depends on the clock.
  const issuedAt = new Date(request.issuedAt)
  const pdf = new PDFDocument({
    pdfVersion: '1.7',
    subset: 'PDF/A-3b',
    size: paper,
    margin: 0,
    lang: locale,
    font: fonts.regular as never,
    // Don't compress, because zlib's output depends on the build of Node.js, and every node must render the
    // same bytes.
    compress: false,
    bufferPages: true,
    // Turn off PDFKit's cache of measured words, which has no bound. Breaking a long word adds an entry for each
    // letter, so a few long words could fill the heap. `fonts.ts` has a bounded cache instead.
    fontLayoutCache: false,
    displayTitle: true,
    info: { Title: sheet.title, Author: sheet.seller.label, Creator: 'Souk', CreationDate: issuedAt },
  })
  drawSheet(pdf, request)
  if (eInvoice !== null) attachEInvoice(pdf, eInvoice, issuedAt)
  pdf.end()
  // PDFKit has written the whole file by now. Copy the bytes, because a buffer may be part of a shared pool,
  // all of which would be sent to the main thread.
  return new Uint8Array(pdf.read(pdf.readableLength) as Buffer)
}

function chooseTexts({ english, ...own }: PdfRequest): PdfRequest {
  const count = ({ sheet }: PdfTexts): number => countUnprintable(JSON.stringify(sheet))
  return english !== undefined && count(english) < count(own) ? { ...own, ...english } : own
}

await serve((request: PdfRequest | Uint8Array) =>
  request instanceof Uint8Array ? zlibSync(request) : render(chooseTexts(request)),
)
