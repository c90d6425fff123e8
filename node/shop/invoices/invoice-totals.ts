/**
 * Writes the table `invoice_totals`: running sums of the documents, without personal data. `month-report.ts`
 * reads it.
 */

import { sumBy } from 'es-toolkit/math'
import type { Connection } from '#node/core/sqlite/connection.ts'
import { getReason } from '#node/shop/quotes/exemption.ts'
import { computeTaxes, type TaxLine } from '#node/shop/quotes/totals.ts'
import { toBookTaxes } from './books.ts'
import type { Invoice } from './invoice.ts'
import { toPeriod } from './periods.ts'

type Document = Omit<Invoice, 'number' | 'buyer'>

const upsert = `INSERT INTO invoice_totals (period, time_zone, kind, destination_country, tax_country, rate,
    exemption, scope, name, documents, net, tax, shipping_net, shipping_gross)
  VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
  ON CONFLICT DO UPDATE SET documents = documents + excluded.documents, net = net + excluded.net,
    tax = tax + excluded.tax, shipping_net = shipping_net + excluded.shipping_net,
    shipping_gross = shipping_gross + excluded.shipping_gross`

const getSign = (kind: Invoice['kind']): number => (kind === 'invoice' ? 1 : -1)

function classify({ kind, isReversal, isRepeat, replaces }: Document): string {
  if ((isReversal ?? isRepeat ?? replaces) !== undefined) return 'reissues'
  return kind === 'invoice' ? 'sales' : 'refunds'
}

/**
 * Returns the net and gross shipping that a document books at one tax rate. For a credit note, that is what its
 * invoice had left before it, less what is left after it, so that all documents of a refunded order cancel out
 * to the cent. A reversal prints the invoice's full shipping, but takes only what was left.
 */
function getShipping(document: Document, earlier: readonly Document[], { rate, parts }: TaxLine) {
  const { pricesIncludeTax, books, isReversal } = document
  const names = new Map([[rate, parts]])
  const sumShares = ({ kind, shipping }: Document): number =>
    getSign(kind) * sumBy(shipping?.shares ?? [], (share) => (share.rate === rate ? share.amount : 0))
  const book = (amount: number) =>
    toBookTaxes(computeTaxes([{ rate, amount }], pricesIncludeTax, names), books)[0]!
  const left = sumBy(earlier, sumShares)
  const before = book(left)
  const after = book(isReversal ? 0 : left + sumShares(document))
  const net = after.net - before.net
  return [net, net + after.tax - before.tax]
}

/**
 * Adds a document that is about to be stored to the running sums, in the shop's currency. `earlier` is as for
 * `bookTaxes`. Each tax rate gets rows with these scopes:
 *
 * - `unnamed`, or `sum` if the rate consists of named taxes. `name` is the further currency, if there is one.
 * - `part` for each named tax, such as GST, with its `name`.
 * - `currency` for the unconverted amounts in the further currency `name`.
 */
export function addToTotals(connection: Connection, document: Document, earlier: readonly Document[]): void {
  const { issuedAt, timeZone, destinationCountry, taxCountry, exemption, books } = document
  const key = [toPeriod(issuedAt), timeZone, classify(document), destinationCountry ?? '', taxCountry ?? '']
  const sign = getSign(document.kind)
  const currency = books ? document.currency : ''
  for (const [index, printed] of document.taxes.entries()) {
    const { rate, net, tax, parts } = books?.taxes[index] ?? printed
    const reason = rate === '0' && exemption ? getReason(exemption) : ''
    const add = (scope: string, name: string, line: TaxLine, count = 0, shipping = [0, 0]) => {
      const amounts = [sign * line.net, sign * line.tax, ...shipping]
      connection.run(upsert, ...key, line.rate, reason, scope, name, count, ...amounts)
    }
    const shipping = getShipping(document, earlier, printed)
    add(parts ? 'sum' : 'unnamed', currency, { rate, net, tax }, Number(index === 0), shipping)
    for (const part of parts ?? []) add('part', part.name, { ...part, net })
    if (books) add('currency', currency, printed)
  }
}
