/** Counts and deliveries, for the API and the admin pages. */

import { chunk } from 'es-toolkit/array'
import { sumBy } from 'es-toolkit/math'
import type { AppContext } from '#http/core/context.ts'
import { computeCommandId } from '#http/core/routes/input.ts'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import type { ShortOrder } from '#node/shop/orders/stock/short-orders.ts'
import type { Count, CountedRow, CountRow } from '#node/shop/stock/count-schemas.ts'
import {
  deliveryRowsMax,
  type Delivery,
  type DeliveryResult,
  type DeliveryRow,
} from '#node/shop/stock/delivery-schemas.ts'
import { stockQuantityMax } from '#node/shop/stock/stock.ts'
import { ignoreExpected } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import type { VariantId } from '#util/ids.ts'
import { withValues } from '#util/message.ts'

/** A row of a count with its result. If its quantity is negative, `orders` has the newest open orders. */
export type CountReportRow = CountRow & CountedRow & { readonly orders?: ShortOrder[] }

/**
 * What a delivery has done. `units` were delivered, and `quantity` is that of the receiving stock afterward.
 */
export type DeliveryReport = Pick<DeliveryResult, 'receivedOn'> & {
  readonly rows: (DeliveryResult['rows'][number] & { readonly variant: VariantId; readonly units: number })[]
}

/** @throws `invalid-request` if the sum is too large */
function addUp<Row>(rows: readonly Row[], getUnits: (row: Row) => number): number {
  const sum = sumBy(rows, getUnits)
  if (sum <= stockQuantityMax) return sum
  throw invalidField('rows', withValues('a quantity would exceed {count} units', { count: stockQuantityMax }))
}

/** Returns one row for each variant, in the order of their first rows. */
function mergeCountRows(rows: readonly CountRow[]): CountRow[] {
  return [...Map.groupBy(rows, ({ variant }) => variant)].map(([variant, own]) => {
    const [expectedOnHand = '*', other] = new Set(
      own.flatMap((row) => (row.expectedOnHand === '*' ? [] : row.expectedOnHand)),
    )
    if (other !== undefined)
      throw invalidField(
        'rows',
        withValues('the rows of the variant {id} expect different units on hand', { id: variant }),
      )
    return { variant, onHand: addUp(own, ({ onHand }) => onHand), expectedOnHand }
  })
}

/** Adds their open orders to the rows whose quantity is negative. */
async function withShortOrders({ node }: AppContext, store: Count['store'], rows: CountReportRow[]) {
  const short = rows.filter(({ quantity, committed }) => (quantity ?? 0) < 0 && committed > 0)
  const found = new Map<VariantId, ShortOrder[]>()
  for (const some of chunk(short, variantsMax)) {
    const variants = some.map(({ variant, committed }) => ({ variant, committed }))
    // The count has been applied by now, so a busy voter must not make it look as if it had failed.
    const lists = (await node.commitments.listOrders({ store, variants }).catch(ignoreExpected)) ?? []
    for (const [at, orders] of lists.entries()) found.set(some[at]!.variant, orders)
  }
  return rows.map((row) => (found.has(row.variant) ? { ...row, orders: found.get(row.variant)! } : row))
}

/**
 * Applies a count, or with `dryRun` only says what it would do. Several rows of one variant add up, and the
 * result has one row for each variant. With a `key`, the same count gets the same result for 24 hours.
 * @throws like `StockService.count`, and `invalid-request`
 */
export async function countStock(
  shop: AppContext,
  given: Omit<Count, 'today'>,
  { dryRun = false, key }: { readonly dryRun?: boolean | undefined; readonly key?: string | undefined } = {},
): Promise<CountReportRow[]> {
  const { stock, orders } = shop.node
  const count = { ...given, rows: mergeCountRows(given.rows), today: orders.today() }
  const id = key === undefined ? undefined : computeCommandId('stock-count', [key, given])
  const toCommandId = id && ((batch: number) => computeCommandId('stock-count', [id, batch]))
  const results = await (dryRun ? stock.previewCount(count) : stock.count(count, toCommandId))
  const rows = count.rows.map((row, at) => ({ ...row, ...results[at]! }))
  return await withShortOrders(shop, count.store, rows)
}

/**
 * Receives a delivery or moves units, or with `dryRun` only says what that would do. Several rows of one
 * variant add up, and the result has one row for each variant.
 * @throws like `StockService.receive`, and `invalid-request`
 */
export async function receiveStock(
  { node: { stock, orders } }: AppContext,
  given: Omit<Delivery, 'today'>,
  { dryRun = false }: { readonly dryRun?: boolean | undefined } = {},
): Promise<DeliveryReport> {
  const rows = [...Map.groupBy(given.rows, ({ variant }) => variant)].map(([variant, own]): DeliveryRow => ({
    variant,
    quantity: addUp(own, ({ quantity }) => quantity),
  }))
  if (rows.length > deliveryRowsMax) {
    throw invalidField(
      'rows',
      withValues('a delivery has at most {count} variants; split it, and give each part its own reference', {
        count: deliveryRowsMax,
      }),
    )
  }
  const delivery = { ...given, rows, today: orders.today() }
  const result = await (dryRun ? stock.previewDelivery(delivery) : stock.receive(delivery))
  return {
    ...result,
    rows: rows.map(({ variant, quantity }, at) => ({ variant, units: quantity, ...result.rows[at]! })),
  }
}
