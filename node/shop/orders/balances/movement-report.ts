import type { Reader, Report } from '#node/core/state/reports/report.ts'
import { toBookAmount } from '#node/shop/currency/conversion.ts'
import { listEventsOf } from '#node/shop/orders/ledger/events.ts'
import { sumCards } from '#node/shop/orders/ledger/gift-cards.ts'
import { findMoneyTender } from '#node/shop/orders/ledger/tenders.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { parseOrder } from '#node/shop/orders/stored-order.ts'
import type { LogIndex } from '#util/ids.ts'
import { findRevisionBefore, stepEndSql } from './balance-scan.ts'
import {
  movementKindSchema,
  type Movement,
  type MovementKind,
  type MovementPage,
  type MovementPageQuery,
} from './movements.ts'

/** How many orders one step parses (about 20 ms). */
const ordersPerStep = 250
/** A page ends after the order that brings it to at least this many movements. */
const pageLengthMin = 2_000

const candidatesSql = `SELECT log_index FROM order_balances WHERE log_index > ? AND log_index <= ?
  AND placed_at < ? AND changed_at >= ? ORDER BY log_index LIMIT ${ordersPerStep}`
const invoicesSql = `SELECT number, issued_at AS issuedAt FROM invoices INDEXED BY invoices_by_order
  WHERE "order" = ? AND kind = 'invoice' AND issued_at < ? ORDER BY id`

const signs: Record<MovementKind, 1 | -1> = {
  paid: 1,
  'payment-voided': -1,
  refunded: -1,
  'refund-voided': 1,
  'refund-reversed': 1,
  'charged-back': -1,
  'chargeback-voided': 1,
  'chargeback-reversed': 1,
}

/**
 * Returns an order's movements in a period. It reads nothing that has happened after the period, so the result
 * for a past period stays the same.
 */
function listMovements(reader: Reader, order: OrderRecord, { from, to }: MovementPageQuery): Movement[] {
  const { conversion } = order
  const [start, end] = [findRevisionBefore(order, from), findRevisionBefore(order, to)]
  const events = listEventsOf(order, ...movementKindSchema.options).filter(
    ({ index }) => index >= start && index < end,
  )
  if (events.length === 0) return []
  const invoices = reader.all<{ number: string; issuedAt: string }>(invoicesSql, order.id, to)
  return events.flatMap((event) => {
    const { kind, at, reference } = event
    const original = ('reverses' in event && event.reverses) || event
    const cards = 'giftCards' in event ? sumCards(event) : 0
    const parts = [
      { ...findMoneyTender(order, original), amount: event.amount - cards },
      { method: 'gift-card', amount: cards } as const,
    ]
    // Money that comes before the first invoice belongs to that invoice.
    const invoice = invoices.findLast(({ issuedAt }) => issuedAt <= at) ?? invoices[0]
    return parts
      .filter(({ amount }) => amount !== 0)
      .map(({ amount, ...tender }) => ({
        kind,
        at,
        ...('receivedOn' in original && { receivedOn: original.receivedOn }),
        amount: signs[kind] * amount,
        ...(conversion && {
          currency: conversion.code,
          bookAmount: signs[kind] * toBookAmount(amount, conversion),
        }),
        ...tender,
        reference,
        order: order.number!,
        invoice: invoice?.number,
      }))
  })
}

/** Lists the payments, refunds and chargebacks that were recorded in a period, and their voids and reversals. */
export const movementReport: Report<MovementPageQuery, MovementPage> = {
  url: import.meta.url,
  *read(reader, request) {
    const items: Movement[] = []
    for (let { after } = request, last = 0; ;) {
      if (after >= last) last = reader.oneValue<LogIndex>(stepEndSql, after) ?? 0
      if (after >= last) return { items, next: null }
      const indexes = reader.numbers(candidatesSql, after, last, request.to, request.from)
      for (const index of indexes) {
        const order = parseOrder(reader.oneValue('SELECT json FROM orders WHERE log_index = ?', index)!)
        items.push(...listMovements(reader, order, request))
        if (items.length >= pageLengthMin) return { items, next: index }
      }
      after = indexes[ordersPerStep - 1] ?? last
      if (yield) return { items, next: after }
    }
  },
}
