/** Derives the movements of money from the histories of orders. */

import { toBookAmount } from '#node/shop/currency/conversion.ts'
import { listEventsOf } from '#node/shop/orders/ledger/events.ts'
import { sumCards } from '#node/shop/orders/ledger/gift-cards.ts'
import { findMoneyTender } from '#node/shop/orders/ledger/tenders.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { findRevisionBefore } from './balance-scan.ts'
import { movementKindSchema, type Movement, type MovementKind, type MovementPageQuery } from './movements.ts'

/**
 * Selects the orders that may have a movement in a period. Its parameters are a range of log indexes, the
 * period's end, and its start.
 */
export const candidatesSql = `SELECT log_index FROM order_balances WHERE log_index > ? AND log_index <= ?
  AND placed_at < ? AND changed_at >= ? ORDER BY log_index`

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
 * Returns an order's movements in a period, without their invoices. It reads nothing that has happened after
 * the period, so the result for a past period stays the same.
 */
export function listMovements(order: OrderRecord, { from, to }: MovementPageQuery): Movement[] {
  const { conversion } = order
  const [start, end] = [findRevisionBefore(order, from), findRevisionBefore(order, to)]
  const events = listEventsOf(order, ...movementKindSchema.options).filter(
    ({ index }) => index >= start && index < end,
  )
  return events.flatMap((event) => {
    const { kind, at, reference } = event
    const original = ('reverses' in event && event.reverses) || event
    const cards = 'giftCards' in event ? sumCards(event) : 0
    const parts = [
      { ...findMoneyTender(order, original), amount: event.amount - cards },
      { method: 'gift-card', amount: cards } as const,
    ]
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
      }))
  })
}
