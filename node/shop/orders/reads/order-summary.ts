import { chunk } from 'es-toolkit/array'
import type { Reader, Report, Steps } from '#node/core/state/reports/report.ts'
import { countUnresolved, listDownloadOrders } from '#node/shop/orders/facts/fact-lists.ts'
import { isSale } from '#node/shop/orders/ledger/ledger.ts'
import { listOverdue, listShippable } from '#node/shop/orders/on-invoice/debt-lists.ts'
import type { OrderStatus } from '#node/shop/orders/parts.ts'
import { createdAt, parseOrder, periodSql, typeOf } from '#node/shop/orders/stored-order.ts'
import { countOrders } from './order-filters.ts'
import { hourLength, toHourSums } from './order-hours.ts'
import type { SalesSummary, SummaryQuery } from './summary-schemas.ts'

/** Most hours in a summary: about two months. */
const hoursMax = 1_500
const ordersPerStep = 1_000

type Hour = SalesSummary['hours'][number]

const ordersSql = 'SELECT json FROM orders WHERE log_index IN (SELECT value FROM json_each(?))'

/** Takes the orders from `minute` on out of the sums of their hour, and returns the sums of those orders. */
function* splitHour(reader: Reader, whole: Hour, minute: string): Steps<Hour> {
  const rest = { hour: minute, placed: 0, refused: 0, total: 0 }
  const indexes = reader.numbers(periodSql, minute, `${whole.hour}:60`)
  for (const step of chunk(indexes, ordersPerStep)) {
    for (const json of reader.column<string>(ordersSql, JSON.stringify(step))) {
      const sums = toHourSums(parseOrder(json))
      for (const name of ['placed', 'refused', 'total'] as const) {
        rest[name] += sums[name]
        whole[name] -= sums[name]
      }
    }
    yield
  }
  return rest
}

type Link = { readonly status: OrderStatus; readonly original: string | null }
const linkColumns = "status, json ->> '$.exchangeFor.order' AS original"
const exchangesSql = `SELECT ${createdAt} AS at, ${linkColumns} FROM orders INDEXED BY exchanges_by_created
  WHERE ${typeOf('exchangeFor')} IS NOT NULL AND ${createdAt} >= ?`

/** Returns whether an order that an exchange continues is a sale. */
function continuesSale(reader: Reader, { original }: Link): boolean {
  const link = original && reader.one<Link>(`SELECT ${linkColumns} FROM orders WHERE id = ?`, original)
  return !!link && (isSale(link.status) || continuesSale(reader, link))
}

/** Takes the exchanges out of the counts of `hours`, except those whose earlier orders no longer count. */
function* subtractExchanges(reader: Reader, hours: readonly Hour[], from: string): Steps<void> {
  for (const exchange of reader.all<Link & { at: string }>(exchangesSql, from)) {
    const own = hours.findLast(({ hour }) => hour <= exchange.at)
    if (own && isSale(exchange.status) && continuesSale(reader, exchange)) own.placed -= 1
    yield
  }
}

/** Summarizes the sales since an hour such as `2026-12-24T08`, and counts the orders that need attention. */
export const summaryReport: Report<SummaryQuery & { readonly nowMs: number }, SalesSummary> = {
  url: import.meta.url,
  *read(reader, { from, splits = [], nowMs }) {
    const sql = 'SELECT hour, placed, refused, total FROM order_hours WHERE hour >= ? ORDER BY hour LIMIT ?'
    const hours = reader.all<Hour>(sql, from, hoursMax)
    for (const minute of splits) {
      const at = hours.findIndex(({ hour }) => hour === minute.slice(0, hourLength))
      if (at >= 0) hours.splice(at + 1, 0, yield* splitHour(reader, hours[at]!, minute))
    }
    yield* subtractExchanges(reader, hours, from)
    yield
    const unresolved = yield* countUnresolved(reader)
    const { undeliverable, withNothingToShip: downloads } = yield* listDownloadOrders(reader)
    const overdue = yield* listOverdue(reader, nowMs)
    const onInvoice = listShippable(reader)
    const shippable = onInvoice.filter(({ index }) => !downloads.includes(index))
    const toPrepare =
      countOrders(reader, { open: 'to-ship', pickup: 'to-collect' }, downloads) +
      shippable.filter(({ isPickup }) => isPickup).length
    return {
      toShip: countOrders(reader, { open: 'to-ship' }, downloads) + shippable.length - toPrepare,
      toPrepare,
      onHold: countOrders(reader, { open: 'on-hold' }),
      unresolved,
      awaitingPayment: countOrders(reader, { open: 'awaiting-payment' }) - onInvoice.length,
      awaitingReturn: countOrders(reader, { open: 'awaiting-return' }),
      refundDue: countOrders(reader, { payment: 'refund-due' }),
      undeliverable: undeliverable.length,
      ...(overdue.length > 0 && { overdue: overdue.length }),
      hours,
    }
  },
}
