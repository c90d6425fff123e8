/** Describes the orders that an erasure has found, and sums them up for its report. */

import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { getRetainedUntil } from '#node/shop/invoices/retention.ts'
import { isUnpaid } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { listUnfinishedBusiness } from '#node/shop/orders/unfinished-business.ts'
import type { LogIndex, OrderId } from '#util/ids.ts'
import { foundOrderSchema, openOrdersListedMax, type ErasureReport } from './erasure.ts'

/** A page of a person's orders. A page may be empty and still have a `next`. */
export const foundPageSchema = z.object({ orders: z.array(foundOrderSchema), next: z.int().nullable() })
type Page = z.infer<typeof foundPageSchema>

/** Gets each page of ids that was found, for example to erase them. */
export type Visitor = (ids: OrderId[]) => Promise<unknown>

/** Returns the orders with these ids, with what the report of an erasure says about each. */
export function describeOrders(
  { shop }: Pick<Core<OrderRows>, 'shop'>,
  { ids, next }: { readonly ids: readonly OrderId[]; readonly next: LogIndex | null },
): Page {
  const orders = ids
    .flatMap((id) => shop.orders.get(id) ?? [])
    .map((order) => {
      const heads = shop.invoices.listHeads(order.id)
      const last = heads.at(-1)
      const waitsFor = listUnfinishedBusiness(shop, order)
      return {
        id: order.id,
        number: order.number,
        isClosed: waitsFor.length === 0,
        waitsFor,
        ...(isUnpaid(order) && { isUnpaid: true as const }),
        ...(last && { invoices: { count: heads.length, issuedAt: last.issuedAt } }),
      }
    })
  return { orders, next }
}

/** Reads all pages of a person's orders, passes each to `visit`, and returns their part of the report. */
export async function visitOrders(
  { pricing }: OrderRows,
  read: (afterIndex: LogIndex) => Promise<Page>,
  visit?: Visitor,
) {
  const report = { closedOrders: 0, openOrders: 0, invoices: 0 }
  const pending: ErasureReport['pending'] = []
  const unpaid: ErasureReport['unpaid'] = []
  let lastIssuedAt = ''
  for (let afterIndex: LogIndex | null = 0; afterIndex !== null;) {
    const { orders, next }: Page = await read(afterIndex)
    if (orders.length > 0) await visit?.(orders.map((order) => order.id))
    for (const { id, number, isClosed, waitsFor, invoices, ...order } of orders) {
      report[isClosed ? 'closedOrders' : 'openOrders'] += 1
      const list = isClosed ? order.isUnpaid && unpaid : pending
      if (list && list.length < openOrdersListedMax) list.push({ id, number, ...(!isClosed && { waitsFor }) })
      report.invoices += invoices?.count ?? 0
      if (invoices && invoices.issuedAt > lastIssuedAt) lastIssuedAt = invoices.issuedAt
    }
    afterIndex = next
  }
  const settings = pricing.checkoutSettings
  const invoicesRetainedUntil = report.invoices === 0 ? null : getRetainedUntil(lastIssuedAt, settings)
  return { ...report, pending, unpaid, invoicesRetainedUntil }
}
