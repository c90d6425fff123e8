/** The details of a bank transfer, as pages and emails show them. */

import { crc32, deflateSync } from 'node:zlib'
import { friendlyFormatIBAN } from 'ibantools'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { WayToPay } from '#node/shop/orders/payment-methods.ts'
import { createEpcMatrix } from './epc-qr.ts'

/** A PNG file, and its width and height in CSS pixels. */
export type QrImage = { readonly png: Buffer; readonly size: number }

const marginModules = 4
const cssPixelsPerModule = 4

/**
 * Returns the labels and values that the shopper needs for a bank transfer, such as the IBAN and the
 * reference, but not the amount. Returns an empty list for other payment methods.
 */
export function listTransferFacts(i18n: I18n, { method, account, reference }: WayToPay): [string, string][] {
  if (method !== 'bank-transfer') return []
  const facts: [string, string][] = [
    [i18n.t('pay.holder'), account?.holder ?? ''],
    [i18n.t('pay.iban'), friendlyFormatIBAN(account?.iban) ?? ''],
    [i18n.t('pay.bic'), account?.bic ?? ''],
    [i18n.t('pay.bank'), account?.bank ?? ''],
    [i18n.t('pay.reference'), reference],
  ]
  return facts.filter(([, value]) => value !== '')
}

function toChunk(type: string, data: Buffer): Buffer {
  const chunk = Buffer.concat([Buffer.alloc(4), Buffer.from(type), data, Buffer.alloc(4)])
  chunk.writeUInt32BE(data.length)
  chunk.writeUInt32BE(crc32(chunk.subarray(4, -4)), chunk.length - 4)
  return chunk
}

/**
 * Encodes a QR code as a 1-bit PNG, with 8 × 8 pixels for each module (square). It is written by hand,
 * because loading the image library `sharp` only for this would use much memory on every node.
 */
function toPng(rows: readonly boolean[][], modules: number): Buffer {
  const lineBytes = 1 + modules
  const lines = Buffer.alloc(8 * modules * lineBytes, 0xff)
  for (let y = 0; y < 8 * modules; y += 1) {
    lines[y * lineBytes] = 0
    for (const [x, isDark] of (rows[(y >> 3) - marginModules] ?? []).entries())
      if (isDark) lines[y * lineBytes + 1 + marginModules + x] = 0
  }
  const header = Buffer.from([0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0])
  for (const offset of [0, 4]) header.writeUInt32BE(8 * modules, offset)
  const chunks = [
    toChunk('IHDR', header),
    toChunk('IDAT', deflateSync(lines)),
    toChunk('IEND', Buffer.alloc(0)),
  ]
  return Buffer.concat([Buffer.from('89504e470d0a1a0a', 'hex'), ...chunks])
}

/**
 * Returns the QR code with which a banking app fills in the transfer. Returns null unless the transfer is in
 * euros and goes to a SEPA account.
 */
export function createTransferQr({ account, amount, reference }: WayToPay, currency: string): QrImage | null {
  const rows =
    account === undefined || currency !== 'EUR' ? null : createEpcMatrix(account, amount, reference)
  if (rows === null) return null
  const modules = rows.length + 2 * marginModules
  return { png: toPng(rows, modules), size: modules * cssPixelsPerModule }
}
