import { clamp } from 'es-toolkit/math'
import type { Invoice } from '#node/shop/invoices/invoice.ts'
import { parsePercent, wholePercent } from '#node/shop/quotes/rounding.ts'
import type { TaxLine } from '#node/shop/quotes/totals.ts'

/**
 * Returns the net amount that an e-invoice and its PDF state for a tax rate. The tax must be less than one
 * whole unit away from that amount times the rate (rules BR-S-09 and BR-CO-17 of EN 16931).
 *
 * A credit's tax is the difference of two rounded taxes, so it can miss that in a currency without decimals.
 * The tax is what the books have, so the net amount gives way, and the difference becomes the document's
 * rounding amount (BT-114).
 */
export function fitNet(
  { formatVersion = 2, digits }: Pick<Invoice, 'formatVersion'> & { digits: number },
  { rate, net, tax }: TaxLine,
): number {
  if (formatVersion < 3 || rate === '0') return net
  const tolerance = 0.99 * 10 ** digits
  const toNet = (amount: number): number => (amount * wholePercent) / parsePercent(rate)
  return clamp(net, Math.ceil(toNet(tax - tolerance)), Math.floor(toNet(tax + tolerance)))
}
