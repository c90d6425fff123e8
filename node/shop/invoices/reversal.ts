/**
 * Computes the amounts of a reversal: the credit note that withdraws an invoice, so that a new one can
 * replace it. The amounts come from the stored documents alone, because the order may already have changed.
 */

import { sumBy } from 'es-toolkit/math'
import { sumGross } from '#node/shop/quotes/totals.ts'
import { addTaxes } from './books.ts'
import type { Invoice } from './invoice.ts'

/**
 * Returns the amounts that remain of an invoice after its credit notes. The reversal prints the invoice's
 * full lines and shipping, so `adjustment` subtracts the earlier credits. For example, a $50 invoice with a
 * $10 credit note gives an adjustment of −$10 and a total of $40.
 */
export function computeReversal(
  invoice: Invoice,
  creditNotes: readonly Invoice[],
): Pick<Invoice, 'taxes' | 'adjustment' | 'total'> {
  const credited = creditNotes.flatMap(({ taxes }) => taxes)
  const taxes = addTaxes(invoice.taxes, -1, credited)
  const deducted = invoice.pricesIncludeTax ? sumGross(credited) : sumBy(credited, ({ net }) => net)
  return { taxes, adjustment: invoice.adjustment - deducted, total: sumGross(taxes) }
}
