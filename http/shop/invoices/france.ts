/**
 * The French requirements for invoices between companies. Sources: Code de commerce, L441-9 and L441-10; XP
 * Z12-012.
 */

import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Invoice } from '#node/shop/invoices/invoice.ts'

/**
 * Returns whether a document must have the French payment terms and fields, because a French seller issued it
 * to a company. Documents without a `formatVersion` predate these terms.
 */
export function isFrench({ formatVersion, sellerCountry, buyer }: Invoice): boolean {
  return formatVersion !== undefined && sellerCountry === 'FR' && Boolean(buyer?.vatId || buyer?.company)
}

/** Returns the terms that a French document must state, by their subject in UNTDID 4451 (BR-FR-05). */
export function listFrenchTerms(i18n: I18n, invoice: Invoice): { subject: string; text: string }[] {
  if (!isFrench(invoice)) return []
  return [
    { subject: 'PMD', text: i18n.t('sheet.latePenalty') },
    { subject: 'PMT', text: i18n.t('sheet.recoveryCosts') },
    { subject: 'AAB', text: i18n.t('sheet.earlyDiscount') },
  ]
}

/**
 * Returns the French billing mode (rule BR-FR-08), such as `B1`: `B` for goods or `S` for services, followed
 * by 2 for a paid invoice or else 1.
 */
export function toBillingMode({ kind, requiresShipping, paidAt, amountDue }: Invoice): string {
  const isPaid = kind === 'invoice' && paidAt !== null && amountDue === 0
  return `${requiresShipping === false ? 'S' : 'B'}${isPaid ? 2 : 1}`
}

/**
 * Returns a French company's nine-digit SIREN number, or undefined. It is the end of a French VAT ID, or the
 * start of a SIRET number in `taxId`.
 */
export function findSiren(vatId: string, taxId = ''): string | undefined {
  const match =
    /^FR\w{2}(\d{9})$/.exec(vatId) ??
    /^(?:SIRE[NT]:?)?(\d{9})(?:\d{5})?$/i.exec(taxId.replaceAll(/[\s.]/g, ''))
  return match?.[1]
}
