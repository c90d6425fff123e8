/** Stores a change together with what it does to the order's exchanges: their offsets and their prices. */

import type { EntryPosition } from '#node/core/log/commands.ts'
import type { HistoryEntry } from '#node/shop/orders/ledger/entry.ts'
import { listExchanges, planOffsets, withVersions } from '#node/shop/orders/ledger/exchanges.ts'
import {
  isCardPurchase,
  replacesClosedCard,
  sumCardPayments,
  sumCards,
} from '#node/shop/orders/ledger/gift-cards.ts'
import { getExpectedLedger } from '#node/shop/orders/ledger/ledger.ts'
import { pickItems, withItems, withEntry } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import type { CardShare } from '#node/shop/orders/parts.ts'
import type { OrderId } from '#util/ids.ts'
import { bySystem } from './entries.ts'
import { toOutcome, type Changed } from './outcome.ts'
import { reissueInvoice } from './reissue.ts'
import { recordEntry, storeChange } from './store-change.ts'

/**
 * Updates the offsets between an order and its exchanges. An offset is the money that moves from the original
 * order to an exchange: returning a paid $30 shirt for a $40 shirt moves $30. Each correction adds one
 * history entry to both orders.
 * @param expected New versions of orders that the caller is about to store. They are used instead of the
 * stored versions. If one of these orders gets an offset, no document is issued for that order yet, because
 * the offset is only the first history entry of its change. The order gets its documents when the caller
 * stores the last entry, so that an invoice shows the result of the whole change.
 */
export function settleExchanges(
  tables: OrderRows,
  order: OrderRecord,
  position: EntryPosition,
  expected: readonly OrderRecord[] = [],
): void {
  if (order.exchangeFor === undefined && listExchanges(order).length === 0) return
  const { read } = tables.orders
  const append = (id: OrderId, amount: number, other: OrderId): void => {
    const before = read(id)
    const after = withEntry(before, {
      ...bySystem('offset', position.atMs),
      amount,
      exchange: { order: other, number: read(other).number! },
    })
    if (expected.find((item) => item.id === id)) recordEntry(tables, before, after, position.index)
    else storeChange(tables, before, after, position)
  }
  const readExpected = withVersions(read, expected)
  for (const { exchange, amount } of planOffsets(readExpected, readExpected(order.id))) {
    const first = tables.orders.get(exchange)?.exchangeFor!.order
    // Skip an exchange that is not stored yet. The command that creates the exchange records its offset
    // itself, in the history entry for the returned items.
    if (first === undefined) continue
    append(first, -amount, exchange)
    append(exchange, amount, first)
  }
}

/**
 * If `repriced` contains the order, returns the order with those new prices, and with the entry `repriced`
 * in its history. Otherwise returns the order unchanged.
 */
export function withRepricing(
  order: OrderRecord,
  repriced: readonly OrderRecord[],
  atMs: number,
): OrderRecord {
  const priced = repriced.find((item) => item.id === order.id)
  if (priced === undefined) return order
  const entry = { ...bySystem('repriced', atMs), previous: pickItems(order) }
  return withEntry(withItems(order, pickItems(priced)), entry)
}

/**
 * Prepares for a change to an order that the caller is about to store. It updates the money moved between the
 * order and its exchanges (the offsets), and stores the related orders whose prices change. Doing this first
 * lets the change's invoice and email show the correct amount due.
 * @param expected The new versions of the orders that the caller is about to store.
 */
export function settleAhead(
  tables: OrderRows,
  expected: readonly OrderRecord[],
  repriced: readonly OrderRecord[],
  position: EntryPosition,
): void {
  const { read } = tables.orders
  const others = repriced.flatMap(({ id }) => (expected.find((item) => item.id === id) ? [] : read(id)))
  const reprice = ({ id }: OrderRecord): OrderRecord => withRepricing(read(id), repriced, position.atMs)
  settleExchanges(tables, expected[0]!, position, [...expected, ...others.map(reprice)])
  for (const order of others)
    storeChange(tables, order, reissueInvoice(tables, reprice(order), position), position)
}

/** Appends a refund of gift cards' `shares` to an order, unless there are none. */
export function returnToCards(
  tables: OrderRows,
  id: OrderId,
  giftCards: CardShare[],
  position: EntryPosition,
): void {
  if (giftCards.length === 0) return
  const before = tables.orders.read(id)
  const entry = { ...bySystem('refunded', position.atMs), amount: sumCards({ giftCards }), giftCards }
  const after = withEntry(before, entry)
  tables.orders.giftCards!.book(after, position)
  update(tables, before, after, position)
}

/**
 * Does what follows from a stored change beyond the order itself. It updates the offsets of the order's
 * exchanges, returns the share of a canceled order's gift cards, and updates the cards that the order buys.
 */
export function settle(tables: OrderRows, stored: OrderRecord, position: EntryPosition): void {
  const { read, giftCards } = tables.orders
  settleExchanges(tables, stored, position)
  if (isCardPurchase(stored)) giftCards?.followPurchase(stored, position)
  if (stored.status !== 'cancelled' || sumCardPayments(stored) === 0) return
  const order = read(stored.id)
  const shares = giftCards!.planRefund(order, -getExpectedLedger(order).balance)
  // A closed card may be stolen, so its share stays due until staff decide.
  const open = shares.filter((share) => !replacesClosedCard(share))
  returnToCards(tables, order.id, open, position)
}

/**
 * Stores a changed order with its events, stock and documents, and calls `settle`. Returns the command's
 * result.
 */
export function update(
  tables: OrderRows,
  before: OrderRecord,
  changed: OrderRecord,
  position: EntryPosition,
): Changed {
  const stored = storeChange(tables, before, changed, position)
  settle(tables, stored, position)
  return toOutcome(tables.orders.get(stored.id)!, stored)
}

/**
 * Appends an entry to an order's history, and stores the order like `update`. The caller must have checked
 * that the entry is allowed.
 */
export function appendEntry(
  tables: OrderRows,
  order: OrderRecord,
  entry: HistoryEntry,
  position: EntryPosition,
): Changed {
  return update(tables, order, withEntry(order, entry), position)
}

/**
 * Prepares to append `entry` to an order: first updates the offsets and prices of its related orders. Returns
 * the order `before` and `after` the entry. The caller stores `after`.
 */
export function prepareEntry(
  tables: OrderRows,
  id: OrderId,
  entry: HistoryEntry,
  repriced: readonly OrderRecord[],
  position: EntryPosition,
) {
  const append = (): OrderRecord =>
    withEntry(withRepricing(tables.orders.read(id), repriced, position.atMs), entry)
  const before = tables.orders.read(id)
  settleAhead(tables, [append()], repriced, position)
  return { before, after: append() }
}
