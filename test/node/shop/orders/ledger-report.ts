/** The property of sales reports in the ledger's model: a report never disagrees with the orders. */

import { expect } from 'vitest'
import { listStoredCredits } from '#node/shop/orders/ledger/credits.ts'
import { isSale } from '#node/shop/orders/ledger/ledger.ts'
import { getOrderAtRevision } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { countShipped } from '#node/shop/orders/shipments/shipments.ts'
import { reportSales, summarize } from '#test/fixtures/reports.ts'
import { sumBy } from '#util/lists.ts'
import type { Story } from './ledger-story.ts'

/** Returns what an order was charged without tax, less its credits without tax. */
function sumNet(order: OrderRecord): number {
  const credited = listStoredCredits(order).flatMap(({ taxes }) => taxes)
  return sumBy(order.quote!.taxes, ({ net }) => net) - sumBy(credited, ({ net }) => net)
}

/** A report's totals equal the orders' and the dashboard's to the cent, and its rows match the model. */
export function expectReportLikeOrders({ shop, models, names }: Story): void {
  const database = shop.voter.shop
  const all = [...models].map(([id, model]) => ({ order: shop.get(id), model }))
  const sales = all.filter(({ order }) => isSale(order.status))
  const netSales = sumBy(sales, ({ order }) => sumNet(order))
  const { hours } = summarize(database, '2000')
  const { totals, items, series } = reportSales(database)
  expect(totals, 'the report’s totals').toMatchObject({
    netSales,
    grossSales: sumBy(hours, ({ total }) => total),
    orders: sumBy(hours, ({ placed }) => placed),
  })
  expect(series).toEqual([netSales])
  for (const rows of [items, reportSales(database, { by: 'product' }).items])
    expect(sumBy(rows, (row) => row.netSales!) + totals.adjustments, 'the sum of the rows').toBe(netSales)

  // The model does not round, and the ledger rounds once for each change.
  const toleranceCents = sumBy(all, ({ order }) => order.history.length + all.length)
  for (const name of names) {
    const lines = sales.flatMap(({ model }) => model.lines.get(name) ?? [])
    const row = items.find(({ id }) => id === name)!
    expect(row.units, `the units of ${name}`).toBe(sumBy(lines, ({ units }) => units))
    const shipped = sumBy(all, ({ order }) =>
      sumBy(
        countShipped(order).filter((_, line) => order.lines[line]!.variant === name),
        (units) => units,
      ),
    )
    expect(row.returned, `the returns of ${name}`).toBe(shipped - sumBy(lines, (line) => line.shipped))
    const net = sumBy(lines, ({ value }) => value) / (name === 'book' ? 1.07 : 1.19)
    // An exchange takes over goodwill that no longer fits its original order. The model lowers the line by it.
    if (all.length === 1)
      expect(Math.abs(row.netSales! - net), `the net sales of ${name}`).toBeLessThan(toleranceCents)
  }

  // All orders of a story come from its first order, so each of that order's discounts has all the sales.
  // Each discount keeps the amount that it took off at the checkout.
  const { quote } = getOrderAtRevision(all[0]!.order, 2)
  const { promotions = [], discountCode, discount } = quote!
  const amount = discount - sumBy(promotions, (one) => one.amount)
  const discounts = [...promotions, ...(discountCode ? [{ code: discountCode.code, amount }] : [])]
  const expected = discounts.map((one) => ({ id: one.code, orders: 1, discount: one.amount, netSales }))
  expect(reportSales(database, { by: 'discount' }).items, 'the rows by discount').toMatchObject(
    sales.length === 0 ? [] : expected,
  )
}
