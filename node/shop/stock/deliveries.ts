/**
 * A delivery adds units to a stock, once for each reference. With a source, it moves them between two stocks.
 */

import { hash } from 'node:crypto'
import { command, failed, succeeded } from '#node/core/module.ts'
import { fullTitle } from '#node/shop/catalog/product.ts'
import { fieldChange } from '#util/audit.ts'
import type { LogIndex } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import { checkStores, failAsTooMany, includesExpected } from './checks.ts'
import { deliverySchema, type Delivery, type DeliveryResult, type DeliveryRow } from './delivery-schemas.ts'
import type { StockRows } from './stock-table.ts'
import { stockQuantityMax } from './stock.ts'
import { stocksLevel } from './stores.ts'

type ResultRow = DeliveryResult['rows'][number]

/** Returns a hash of what a delivery moves where, whatever the sequence of its rows. */
function hashDelivery({ store, source, rows }: Delivery): string {
  const sorted = rows.map(({ variant, quantity }) => `${variant} ${quantity}`).toSorted()
  return hash('sha256', JSON.stringify([store, source, sorted]), 'base64url')
}

function decideRow(rows: StockRows, delivery: Delivery, row: DeliveryRow, isRepeated: boolean): ResultRow {
  const { store, source, today } = delivery
  if (rows.variants.findOwner(row.variant) === null) return { outcome: 'unknown', quantity: null }
  const quantity = rows.stock.get(row.variant, store)?.quantity
  if (quantity === undefined) return { outcome: 'untracked', quantity: null }
  // A delivery would add the expected units a second time, and a move would put them on a store's shelf.
  if (includesExpected(rows, row.variant, source ? source.store : store, today))
    return { outcome: 'preorder', quantity }
  return isRepeated
    ? { outcome: 'repeated', quantity }
    : { outcome: 'received', quantity: quantity + row.quantity }
}

/**
 * Returns a failure if the source of a move has too few units of one of the `moved` rows, and otherwise null.
 */
function checkSource({ stock, variants }: StockRows, { source }: Delivery, moved: readonly DeliveryRow[]) {
  if (source === undefined) return null
  const conflicts = moved.flatMap(({ variant, quantity: units }) => {
    const { quantity } = stock.get(variant, source.store)!
    return units > 0 && quantity < units ? [{ variant, sku: variants.get(variant)!.sku, quantity }] : []
  })
  const [first] = conflicts
  if (first === undefined) return null
  const values = { title: fullTitle(variants.get(first.variant)!), count: Math.max(0, first.quantity) }
  const message = withValues('only {count} × {title} can be moved; nothing was changed', values)
  return failed('conflict', message, { conflicts })
}

/** Returns what a delivery would do, or why it fails. It writes nothing. */
export function decideDelivery(rows: StockRows, delivery: Delivery) {
  const { reference, store, source } = delivery
  if (new Set(delivery.rows.map(({ variant }) => variant)).size < delivery.rows.length)
    return failed('invalid-request', 'a stock update names each variant once')
  if (source !== undefined && source.store === store)
    return failed('invalid-request', 'a move needs two different stocks')
  const unknown = checkStores(rows, [store, source?.store])
  if (unknown !== null) return unknown
  const earlier = rows.stock.deliveries.get(reference)
  if (earlier !== undefined && earlier.hash !== hashDelivery(delivery)) {
    return failed(
      'conflict',
      withValues('the reference {reference} was used on {day} for other goods; choose another reference', {
        reference,
        day: earlier.day,
      }),
    )
  }
  const results = delivery.rows.map((row) => decideRow(rows, delivery, row, earlier !== undefined))
  if (results.some(({ outcome, quantity }) => outcome === 'received' && quantity! > stockQuantityMax))
    return failAsTooMany()
  const result: DeliveryResult = { ...(earlier && { receivedOn: earlier.day }), rows: results }
  return checkSource(rows, delivery, listReceived(delivery, result)) ?? result
}

function listReceived({ rows }: Pick<Delivery, 'rows'>, result: DeliveryResult): DeliveryRow[] {
  return rows.filter((_row, at) => result.rows[at]!.outcome === 'received')
}

function applyDelivery(rows: StockRows, delivery: Delivery, index: LogIndex) {
  const result = decideDelivery(rows, delivery)
  if (!('rows' in result)) return result
  const { reference, store, source, today } = delivery
  const received = listReceived(delivery, result)
  const cause = { reason: source ? 'move' : 'delivery', reference } as const
  for (const { variant, quantity } of received) {
    if (source) rows.stock.add({ variant, store: source.store, units: -quantity }, cause, index)
    rows.stock.add({ variant, store, units: quantity }, cause, index)
  }
  // A delivery that has added nothing keeps its reference free, so it can be sent again once its variants are
  // tracked.
  if (received.length > 0)
    rows.stock.deliveries.insert(reference, { day: today, hash: hashDelivery(delivery) })
  return succeeded(result)
}

/** Receives a delivery, or moves units between two stocks. */
export const receiveDelivery = command('stock.receive', {
  level: stocksLevel,
  body: deliverySchema,
  apply: (rows: StockRows, delivery, { index }) => applyDelivery(rows, delivery, index),
  audit: (_rows, delivery) => (result) => {
    const { length } = listReceived(delivery, result as DeliveryResult)
    const action = delivery.source ? 'stock.moved' : 'stock.received'
    const changes = [fieldChange('variants', null, String(length))]
    return length === 0 ? [] : [{ action, subject: delivery.reference, changes }]
  },
})
