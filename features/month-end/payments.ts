/** The payments, refunds and chargebacks of a month or a year: their list as CSV, and their sums. */

import type { AppContext } from '#http/core/context.ts'
import type { Columns, DecimalMark } from '#http/core/csv/report.ts'
import { formatCsvPages } from '#http/core/routes/responses.ts'
import { toDay } from '#http/core/ui/i18n/days.ts'
import { toMoneyCell } from '#http/shop/invoices/export.ts'
import type {
  Movement,
  MovementKind,
  MovementPage,
  MovementSumPage,
} from '#node/shop/orders/balances/movements.ts'
import { ascending } from '#util/comparators.ts'
import { getCurrency } from './summary.ts'

type Period = { readonly from: string; readonly to: string }
type SumName = 'payments' | 'refunds' | 'chargebacks'

/** What has moved in one currency by one means, in minor units. Money that has left the shop is negative. */
export type PaymentSums = Pick<Movement, 'method' | 'provider'> &
  Record<SumName | 'net', number> & { readonly currency: string }

/** The name of each kind in the file, and the sum to which it counts. */
const kinds: Record<MovementKind, readonly [name: string, sum: SumName]> = {
  paid: ['payment', 'payments'],
  'payment-voided': ['payment-voided', 'payments'],
  refunded: ['refund', 'refunds'],
  'refund-voided': ['refund-voided', 'refunds'],
  'refund-reversed': ['refund-reversed', 'refunds'],
  'charged-back': ['chargeback', 'chargebacks'],
  'chargeback-voided': ['chargeback-voided', 'chargebacks'],
  'chargeback-reversed': ['chargeback-reversed', 'chargebacks'],
}

/** Returns the function that reads the page of a period's movements after a cursor. The first cursor is 0. */
export function createPageReader({ node }: AppContext, { from, to }: Period) {
  return (after: number): Promise<MovementPage> => node.balances.listMovements({ from, to, after })
}

/**
 * Streams movements as CSV. The first page is read before the response starts, so that a failure of that read
 * still becomes an error response.
 */
export async function formatPayments(
  shop: AppContext,
  read: (after: number) => Promise<MovementPage>,
  decimalMark: DecimalMark,
) {
  const own = getCurrency(shop)
  // Every shop gets all columns, so that the file of a closed month keeps its shape when a currency is added.
  const columns: Columns<Movement> = {
    'Recorded on': ({ at }) => ({ value: toDay(at, shop.i18n.timeZone) }),
    'Received on': ({ receivedOn = '' }) => ({ value: receivedOn }),
    Kind: ({ kind }) => kinds[kind][0],
    Amount: ({ amount, currency }) => toMoneyCell(amount, getCurrency(shop, currency).digits),
    Currency: ({ currency = own.code }) => currency,
    Method: ({ method }) => method,
    Provider: ({ provider }) => provider,
    Reference: ({ reference }) => reference,
    Order: ({ order }) => order,
    Invoice: ({ invoice }) => invoice,
    'Book amount': ({ amount, bookAmount = amount }) => toMoneyCell(bookAmount, own.digits),
    'Book currency': () => own.code,
  }
  return formatCsvPages(await read(0), read, ({ order }) => order, columns, decimalMark)
}

/**
 * Sums a period's movements by currency, method and provider.
 * @throws `no-primary`, `overloaded`, and `conflict` until an upgrade is finalized
 */
export async function sumPayments(shop: AppContext, { from, to }: Period): Promise<PaymentSums[]> {
  const own = getCurrency(shop).code
  const none = { payments: 0, refunds: 0, chargebacks: 0, net: 0 }
  const rows = new Map<string, PaymentSums>()
  for (let after: number | null = 0; after !== null;) {
    const { items, next }: MovementSumPage = await shop.node.balances.sumMovements({ from, to, after })
    for (const { kind, amount, currency = own, method, provider } of items) {
      const row = rows.getOrInsert([currency, method, provider].join(' '), {
        currency,
        method,
        provider,
        ...none,
      })
      row[kinds[kind][1]] += amount
      row.net += amount
    }
    after = next
  }
  return [...rows].sort(ascending(([key]) => key)).map(([, row]) => row)
}
