/** Converts the taxes of an order or a document in a further currency to the shop's own currency. */

import { sumBy } from 'es-toolkit/math'
import { toBookAmount, type BookRate } from '#node/shop/currency/conversion.ts'
import type { TaxLine } from '#node/shop/quotes/totals.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { Invoice } from './invoice.ts'

/** Converts the net amount and the tax at each rate. Each named tax, such as GST, is rounded by itself. */
export function toBookTaxes(taxes: readonly TaxLine[], at: BookRate | undefined): readonly TaxLine[] {
  if (at === undefined) return taxes
  return taxes.map(({ rate, net, tax, parts: named }) => {
    const parts = named?.map((part) => ({ ...part, tax: toBookAmount(part.tax, at) }))
    const bookTax = parts ? sumBy(parts, (part) => part.tax) : toBookAmount(tax, at)
    return { rate, net: toBookAmount(net, at), tax: bookTax, ...omitUndefined({ parts }) }
  })
}

/** Returns `taxes`, plus or minus what the `others` have at the same rates. */
export function addTaxes(taxes: readonly TaxLine[], sign: 1 | -1, others: readonly TaxLine[]): TaxLine[] {
  return taxes.map(({ rate, net, tax, parts: named }) => {
    const same = others.filter((line) => line.rate === rate)
    const parts = named?.map((part, index) => ({
      ...part,
      tax: part.tax + sign * sumBy(same, (line) => line.parts?.[index]?.tax ?? 0),
    }))
    return {
      rate,
      net: net + sign * sumBy(same, ({ net }) => net),
      tax: tax + sign * sumBy(same, ({ tax }) => tax),
      ...omitUndefined({ parts }),
    }
  })
}

/**
 * Returns what a document books at each of its tax rates. A credit note books the converted remainder of its
 * invoice before it, less the converted remainder after it. Converting each note alone would leave cents in
 * the books after a full refund.
 * @param earlier For a credit note, its invoice and then that invoice's earlier credit notes. Otherwise none.
 */
export function bookTaxes(taxes: readonly TaxLine[], earlier: readonly Invoice[], at: BookRate): TaxLine[] {
  const [invoiced = [], ...credited] = earlier.map(({ taxes }) => taxes)
  // Both remainders are negated here, which the rounding allows because it is symmetric.
  const after = addTaxes(addTaxes(taxes, 1, credited.flat()), -1, invoiced)
  const before = addTaxes(after, -1, taxes)
  return addTaxes(toBookTaxes(after, at), -1, toBookTaxes(before, at))
}
