/** The orders that are ready to ship, and what to pick for them. */

import type { AppContext } from '#http/core/context.ts'
import { listLimitMax } from '#http/core/limits.ts'
import { check } from '#http/core/routes/input.ts'
import { toOrderQuery } from '#http/shop/orders/filters.ts'
import { isOpenStatus } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderPage } from '#node/shop/orders/requests.ts'
import {
  listUndeliverable,
  listUndeliveredLines,
  listUnshippedLines,
  isPickup,
} from '#node/shop/orders/shipments/fulfillment.ts'
import { ascending } from '#util/comparators.ts'
import { mapConcurrently } from '#util/concurrency.ts'
import { SoukError } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { orderIdSchema } from '#util/id-schemas.ts'
import { withValues } from '#util/message.ts'

/**
 * The approximate limit of a pick list for all orders. Orders are read in pages, and the list ends after the
 * page that reaches this number.
 */
const pickedOrdersMax = 2_000
const concurrentReadsMax = 20

/** Returns whether the order is open, has no hold, and is paid if it must be paid first. */
export function isReadyToShip({ node }: AppContext, order: OrderRecord): boolean {
  return isOpenStatus(order.status) && order.holds === undefined && !node.payments.isAwaited(order)
}

/**
 * Returns whether an order has units to deliver that today's catalog has yet to release. A pick list or a
 * carrier's file has such an order only if staff select it.
 */
export function awaitsRelease({ node }: AppContext, order: OrderRecord): boolean {
  const lines = listUndeliveredLines(order)
  node.catalog.lines.preload(lines)
  return lines.some(({ variant }) => node.orders.findRelease(variant))
}

/** Returns an open order's pre-ordered downloads that today's catalog no longer has. */
export function listDeletedDownloads({ node }: AppContext, order: OrderRecord): OrderRecord['lines'] {
  return listUndeliverable(order, (variant) => node.catalog.variant(variant) !== null)
}

/**
 * Returns the SKU that the variant of an order line has in the catalog today, which is the SKU on the shelf.
 * The line itself keeps the SKU that it was ordered with. That one is returned only if the catalog no longer
 * knows the variant.
 */
export function getCurrentSku(
  { node }: AppContext,
  line: Pick<PickItem, 'variant' | 'sku'>,
): PickItem['sku'] {
  const label = node.catalog.variantLabel(line.variant)
  return label.title === '' ? line.sku : label.sku
}

/**
 * Loads orders by id, sorted oldest first.
 * @throws `invalid-request` for a malformed id or too many ids, `not-found`, `no-primary`
 */
export async function loadOrders(shop: AppContext, ids: readonly string[]): Promise<OrderRecord[]> {
  if (ids.length > listLimitMax)
    throw invalidRequest(withValues('select at most {count} orders at a time', { count: listLimitMax }))
  const wanted = [...new Set(ids)].map((id) => check(orderIdSchema, id, 'form: pick'))
  const found = await mapConcurrently(wanted, concurrentReadsMax, (id) => shop.node.orders.get(id))
  return found.map((result) => result.order).toSorted(ascending(({ createdAt }) => Date.parse(createdAt)))
}

/**
 * Reads a page of the orders to ship, oldest first.
 * @throws `no-primary`, because a stale page may list shipped orders
 */
export async function readOrdersToShip(shop: AppContext, cursor?: string): Promise<OrderPage> {
  const query = toOrderQuery(shop, { open: 'to-ship', sort: 'oldest', limit: listLimitMax, cursor })
  const page = await shop.node.orders.list(query)
  if (page.stale) throw new SoukError('no-primary', 'no quorum confirms which orders are left to ship')
  await shop.node.catalog.preloadInSlices(page.items.flatMap(listUndeliveredLines))
  return page
}

type PickItem = Pick<OrderRecord['lines'][number], 'variant' | 'sku' | 'title' | 'quantity'> & {
  /** The units that were not in stock when they were ordered. */
  backordered: number
  /** For the units of pickups: the name of their shipping method. */
  pickup: string | undefined
  /** Set if the variant has yet to be released. */
  releaseDate: string | undefined
  /** The units for each order, by its number. */
  orders: Record<string, number>
}

/**
 * A pick list: the items to fetch from the warehouse for a set of orders. `orders` is the number of orders
 * that it covers. `leftOut` has the selected orders that are not ready to ship.
 */
export type PickList = {
  readonly items: PickItem[]
  readonly orders: number
  readonly leftOut: OrderRecord[]
  /** False if there were too many orders to ship, so that the list covers only the oldest. */
  readonly isComplete: boolean
}

/**
 * Creates a pick list, which sums the unshipped units of each variant, sorted by SKU. The parcels come
 * first, and then the pickups of each store. It covers the
 * `selected` orders or, by default, all orders to ship. Those orders are marked as being packed.
 */
export async function createPickList(shop: AppContext, selected?: OrderRecord[]): Promise<PickList> {
  const items = new Map<string, PickItem>()
  const leftOut: OrderRecord[] = []
  let orders = 0
  let page = selected === undefined ? await readOrdersToShip(shop) : { items: selected, next: null }
  for (;;) {
    const ready = page.items.filter(
      (order) =>
        isReadyToShip(shop, order) &&
        listUnshippedLines(order).length > 0 &&
        (selected !== undefined || !awaitsRelease(shop, order)),
    )
    const packed = new Set(await shop.node.orders.pack(ready))
    for (const order of page.items) {
      const lines = packed.has(order) ? listUnshippedLines(order) : []
      if (lines.length === 0) leftOut.push(order)
      else orders += 1
      const pickup = isPickup(order) ? order.quote!.shippingMethod!.name : undefined
      for (const { variant, sku, title, quantity, backordered = 0 } of lines) {
        const item = items.getOrInsertComputed(`${variant} ${pickup ?? ''}`, () => ({
          pickup,
          releaseDate: shop.node.orders.findRelease(variant),
          variant,
          sku: getCurrentSku(shop, { variant, sku }),
          title,
          quantity: 0,
          backordered: 0,
          orders: {},
        }))
        item.quantity += quantity
        item.backordered += Math.min(backordered, quantity)
        item.orders[order.number!] = (item.orders[order.number!] ?? 0) + quantity
      }
    }
    if (page.next === null || orders + leftOut.length >= pickedOrdersMax) break
    page = await readOrdersToShip(shop, page.next)
  }
  const { compare } = new Intl.Collator(shop.i18n.locale, { numeric: true })
  const sorted = [...items.values()].sort(
    (one, other) =>
      compare(one.pickup ?? '', other.pickup ?? '') ||
      compare(one.sku ?? one.title, other.sku ?? other.title),
  )
  return { items: sorted, orders, leftOut, isComplete: page.next === null }
}
