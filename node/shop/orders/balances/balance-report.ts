import type { Reader, Report, Steps } from '#node/core/state/reports/report.ts'
import { toBookAmount } from '#node/shop/currency/conversion.ts'
import { bookOrderAmount } from '#node/shop/orders/ledger/books.ts'
import { sumCredits } from '#node/shop/orders/ledger/credits.ts'
import { indexedThrough } from '#node/shop/orders/search/order-texts.ts'
import { createdAt, lacksInvoice, parseOrder } from '#node/shop/orders/stored-order.ts'
import { ascending } from '#util/comparators.ts'
import { scanBalances } from './balance-scan.ts'
import type { BalancePeriod, Balances } from './balances.ts'

const ordersPerStep = 4_000
const namedOrdersMax = 10

const stepEndSql = `SELECT ${createdAt} FROM orders INDEXED BY orders_by_created
  WHERE ${createdAt} > ? AND ${createdAt} < ? ORDER BY ${createdAt} LIMIT 1 OFFSET ${ordersPerStep}`
/**
 * Selects the paid or shipped orders of a period that have no valid invoice. To save time, it examines only
 * the orders listed in `uninvoiced_orders`, and the newest orders, which that table doesn't cover yet.
 */
const uninvoicedSql = `SELECT json FROM orders INDEXED BY orders_by_created
  WHERE ${createdAt} >= ? AND ${createdAt} < ? AND CASE
    WHEN log_index <= ${indexedThrough} AND log_index NOT IN uninvoiced_orders THEN 0
    WHEN (SELECT kind = 'invoice' AND total > 0 FROM invoices WHERE "order" = orders.id
      ORDER BY id DESC LIMIT 1) THEN 0
    ELSE ${lacksInvoice}
  END
  ORDER BY ${createdAt}`

function* findUninvoiced(reader: Reader, { from, to }: BalancePeriod): Steps<Balances['uninvoiced']> {
  const found: Balances['uninvoiced'] = { orders: 0, amount: 0, first: [] }
  for (let start = from; start < to;) {
    const end = reader.oneValue<string>(stepEndSql, start, to) ?? to
    for (const order of reader.column<string>(uninvoicedSql, start, end).map(parseOrder)) {
      found.orders += 1
      found.amount += bookOrderAmount(order, order.total - sumCredits(order))
      if (found.first.length < namedOrdersMax) found.first.push({ id: order.id, number: order.number! })
    }
    start = end
    yield
  }
  return found
}

/** Sums what was owed at an instant, and finds the orders of a period that lack an invoice. */
export const balanceReport: Report<BalancePeriod, Balances> = {
  url: import.meta.url,
  *read(reader, period) {
    const uninvoiced = yield* findUninvoiced(reader, period)
    const none = () => ({ orders: 0, amount: 0 })
    const createSums = () => ({
      unpaid: none(),
      shippedUnpaid: none(),
      cancelledUnpaid: none(),
      refundsDue: none(),
    })
    const sums = createSums()
    const byCurrency = new Map<string | null, typeof sums>()
    for (const { batch } of scanBalances(reader, period.before)) {
      for (const { kind, balance, conversion } of batch) {
        const unconverted = byCurrency.getOrInsertComputed(conversion?.code ?? null, createSums)[kind]
        unconverted.orders += 1
        unconverted.amount += Math.abs(balance)
        sums[kind].orders += 1
        sums[kind].amount += toBookAmount(Math.abs(balance), conversion)
      }
      yield
    }
    const currencies = Array.from(byCurrency, ([currency, own]) => ({ currency, ...own }))
    currencies.sort(ascending(({ currency }) => currency ?? ''))
    return {
      ...sums,
      ...(currencies.some(({ currency }) => currency !== null) && { currencies }),
      uninvoiced,
      awaitingTrustedDate: reader.number('SELECT count(*) FROM held_invoices'),
      withheldAfterRestore: reader.number('SELECT sum(withheld) FROM order_hours'),
    }
  },
}
