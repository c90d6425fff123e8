/**
 * Renders the PDF of an invoice or credit note. The PDF depends only on the stored document, so every node
 * renders the same bytes.
 */

import { defineService, type AppContext } from '#http/core/context.ts'
import { rasterizeLogo } from '#http/shop/images/resize.ts'
import { toEInvoice } from '#http/shop/invoices/e-invoice.ts'
import { toSheet } from '#http/shop/invoices/sheet.ts'
import type { Invoice } from '#node/shop/invoices/invoice.ts'
import { isSoukError, SoukError } from '#util/errors.ts'
import { LruMap } from '#util/lru.ts'
import { withValues } from '#util/message.ts'
import { PdfThread, type PdfCaller, type PdfLogo, type PdfTexts } from './thread.ts'

/** Returns the node's PDF thread. */
export const getPdfThread = defineService(() => new PdfThread())
/**
 * The logos by their hash. The cache holds promises, so that concurrent PDFs share the work on a new logo.
 */
const getLogos = defineService(() => new LruMap<string, Promise<PdfLogo | null>>(2))

/**
 * Loads an invoice's logo and converts it to compressed pixels.
 *
 * Returns null if the logo can never be converted: it is damaged, or is an SVG file that an earlier release
 * stored. Every node then renders the same PDF without a logo. A temporary failure is thrown instead, because
 * it must not change the PDF.
 */
async function readLogo(shop: AppContext, hash: string): Promise<PdfLogo | null> {
  const logo = await shop.node.invoices.getLogo(hash)
  const pixels = await rasterizeLogo(Buffer.from(logo.base64, 'base64')).catch((error: unknown) => {
    if (!isSoukError(error) || error.code === 'overloaded') throw error
    shop.logger.warn({ reason: error.message }, 'failed to read the logo; rendering invoices without it')
    return null
  })
  return pixels && { ...pixels, bytes: await getPdfThread(shop).compress(pixels.bytes) }
}

/** Returns an invoice's logo from the cache, or reads it. A failure is not cached. */
async function loadLogo(shop: AppContext, { logoHash }: Invoice): Promise<PdfLogo | null> {
  if (logoHash === undefined) return null
  const logos = getLogos(shop)
  return await logos.getOrInsertComputed(logoHash, () =>
    readLogo(shop, logoHash).catch((error: unknown) => {
      logos.delete(logoHash)
      throw error
    }),
  )
}

/** Returns the texts of a document in a locale. */
export function toTexts({ branding, node }: AppContext, invoice: Invoice, locale: string): PdfTexts {
  const i18n = branding.getI18n({ ...invoice, locale })
  const sheet = toSheet(i18n, invoice)
  return {
    sheet,
    eInvoice: toEInvoice(i18n, invoice, sheet, node.catalog.currency().digits),
    locale: i18n.languages.document,
    unprintableNotice: i18n.t('sheet.unprintable'),
  }
}

/** Returns the file name of a document's PDF, such as `INV-000001.pdf`. */
export function formatPdfName({ number }: Invoice): string {
  return `${number}.pdf`
}

/**
 * Renders an invoice or credit note as PDF/A-3, with an embedded Factur-X e-invoice if the buyer has a VAT
 * ID. Returns undefined if this document fails, and reports that to the merchant. To render many documents,
 * await each call before the next, because the queue of each kind of `caller` is limited. See
 * `PdfThread.render` for `owners`, and for a result without bytes.
 * @throws `overloaded` if the caller's queue is full, or `no-primary`
 */
export function tryRenderPdf(
  shop: AppContext,
  invoice: Invoice,
  caller: PdfCaller,
  owners?: readonly string[],
): Promise<Uint8Array | undefined> {
  return shop.node.failedItems.attemptAsync(formatPdfName(invoice), async () => {
    const logo = await loadLogo(shop, invoice)
    const request = {
      ...toTexts(shop, invoice, invoice.locale),
      ...(invoice.locale !== 'en' && { english: toTexts(shop, invoice, 'en') }),
      logo,
      issuedAt: invoice.issuedAt,
      paper: ['US', 'CA', 'MX'].includes(invoice.sellerCountry ?? '') ? 'LETTER' : 'A4',
    }
    return await getPdfThread(shop).render(request, caller, owners)
  })
}

/** Returns the error for a document for which `tryRenderPdf` has returned undefined. */
export function pdfFailed({ number }: Invoice): SoukError {
  const message = withValues(
    'the PDF of {number} could not be created; open the document’s page, and print it',
    { number },
  )
  // Set `isLogged`, because `tryRenderPdf` has logged the cause.
  return new SoukError('internal', message, { isLogged: true })
}
