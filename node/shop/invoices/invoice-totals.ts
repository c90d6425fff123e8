/**
 * Writes the table `invoice_totals`: running sums of the documents, without personal data. `month-report.ts`
 * reads it.
 */

import type { Connection } from '#node/core/sqlite/connection.ts'
import { getReason } from '#node/shop/quotes/exemption.ts'
import { computeTaxes } from '#node/shop/quotes/totals.ts'
import { sum, sumBy } from '#util/lists.ts'
import type { Invoice } from './invoice.ts'
import { toPeriod } from './periods.ts'

type Document = Omit<Invoice, 'number' | 'buyer'>

const upsert = `INSERT INTO invoice_totals (period, time_zone, kind, destination_country, tax_country, rate,
    exemption, scope, name, documents, net, tax, shipping_net, shipping_gross)
  VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
  ON CONFLICT DO UPDATE SET documents = documents + excluded.documents, net = net + excluded.net,
    tax = tax + excluded.tax, shipping_net = shipping_net + excluded.shipping_net,
    shipping_gross = shipping_gross + excluded.shipping_gross`

function classify({ kind, isReversal, isRepeat, replaces }: Document): string {
  if ((isReversal ?? isRepeat ?? replaces) !== undefined) return 'reissues'
  return kind === 'invoice' ? 'sales' : 'refunds'
}

/**
 * Returns the net and gross shipping that a document has at one tax rate, minus the shipping of the
 * `deducted` credit notes. It subtracts before it rounds, so that a reversal and its replacement invoice
 * cancel out to the cent.
 */
function getShipping(document: Document, deducted: readonly Document[], rate: string) {
  const { pricesIncludeTax, taxes } = document
  const sumShares = ({ shipping }: Document): number =>
    sum(shipping?.shares.map((share) => (share.rate === rate ? share.amount : 0)) ?? [])
  const shares = [{ rate, amount: sumShares(document) - sumBy(deducted, sumShares) }]
  const [line] = computeTaxes(shares, pricesIncludeTax, new Map(taxes.map((one) => [one.rate, one.parts])))
  return { net: line!.net, gross: line!.net + line!.tax }
}

/**
 * For a reversal (the credit note that withdraws a whole invoice), returns the invoice's earlier credit
 * notes. The reversal prints the invoice's full shipping, so the shipping in those credit notes must be
 * deducted from it.
 */
function listDeducted(connection: Connection, { isReversal, order, corrects }: Document): Document[] {
  if (isReversal === undefined) return []
  const sql = `SELECT json FROM invoices INDEXED BY invoices_by_order
    WHERE "order" = ? AND json ->> 'corrects' = ?`
  return connection.allJson(sql, order, corrects)
}

/**
 * Adds a document that is about to be stored to the running sums. A rate that consists of named taxes, such
 * as GST and PST, gets one row with the scope `sum`, and one row with the scope `part` for each tax.
 */
export function addToTotals(connection: Connection, document: Document): void {
  const { issuedAt, timeZone, destinationCountry, taxCountry, exemption, taxes } = document
  const key = [toPeriod(issuedAt), timeZone, classify(document), destinationCountry ?? '', taxCountry ?? '']
  const sign = document.kind === 'invoice' ? 1 : -1
  const deducted = listDeducted(connection, document)
  for (const [index, { rate, net, tax, parts }] of taxes.entries()) {
    const reason = rate === '0' && exemption ? getReason(exemption) : ''
    const shipping = getShipping(document, deducted, rate)
    const add = (labels: readonly string[], count: number, amounts: readonly number[]) =>
      connection.run(upsert, ...key, ...labels, count, ...amounts.map((amount) => sign * amount))
    add([rate, reason, parts === undefined ? 'unnamed' : 'sum', ''], Number(index === 0), [
      net,
      tax,
      shipping.net,
      shipping.gross,
    ])
    for (const part of parts ?? []) add([part.rate, reason, 'part', part.name], 0, [net, part.tax, 0, 0])
  }
}
