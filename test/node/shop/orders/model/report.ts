/** The properties of sales reports in the ledger's model: a report never disagrees with the orders. */

import { sum, sumBy } from 'es-toolkit/math'
import { expect } from 'vitest'
import { listStoredCredits } from '#node/shop/orders/ledger/credits.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { isSale } from '#node/shop/orders/ledger/ledger.ts'
import { getOrderAtRevision } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { reportSales, summarize } from '#test/fixtures/reports.ts'
import { handle, variantId } from '#test/fixtures/stores.ts'
import { seededRandom, type SeededRandom } from '#test/sim/machines/random.ts'
import type { OrderId } from '#util/ids.ts'
import { goods, toProduct } from './price-list.ts'
import type { Story } from './story.ts'

/** Returns what an order was charged without tax, less its credits without tax. */
function sumNet(order: OrderRecord): number {
  const credited = listStoredCredits(order).flatMap(({ taxes }) => taxes)
  return sumBy(order.quote!.taxes, ({ net }) => net) - sumBy(credited, ({ net }) => net)
}

/** What a merchant would note of each variant's cost: the cost of today, and that of each order. */
export class CostBook {
  readonly #story: Story
  readonly #random: SeededRandom
  readonly #today = new Map<string, number>()
  readonly #byOrder = new Map<OrderId, Map<string, number>>()

  constructor(story: Story, seed: number) {
    this.#story = story
    this.#random = seededRandom(seed)
  }

  /** Notes the costs of new orders, and then may change or remove a cost in the catalog. */
  advance(): void {
    const {
      shop,
      books: { orders: models },
    } = this.#story
    for (const id of models.keys()) this.#byOrder.getOrInsert(id, new Map(this.#today))
    if (this.#random.chance(0.5)) return
    const name = this.#random.pick(goods)
    const amount = this.#random.chance(0.1) ? null : this.#random.below(3_000)
    const variants = [{ id: variantId(name), cost: amount === null ? null : { amount, currency: 'USD' } }]
    const product = handle(toProduct(name))
    const change = { op: 'merge', handle: product, fields: { variants }, keepsOtherVariants: true } as const
    shop.run({ kind: 'catalog.write', changes: [change], by: 'test' })
    if (amount === null) this.#today.delete(name)
    else
      for (const costs of [...this.#byOrder.values(), this.#today.set(name, amount)])
        costs.getOrInsert(name, amount)
  }

  find(order: OrderId, name: string): number | undefined {
    return this.#byOrder.get(order)!.get(name)
  }
}

/**
 * Each unit that is out of stock for an order costs what it cost when that order was placed, or else its
 * first cost since. Goodwill lowers the total margin, but by no more than the items' sales.
 */
export function expectMargins({ shop, books: { orders: models } }: Story, costs: CostBook): void {
  const { totals, items } = reportSales(shop.voter.shop)
  for (const name of goods) {
    const gone = [...models]
      .map(([id, model]) => ({
        units: model.countTaken(name),
        cost: costs.find(id, name),
      }))
      .filter(({ units }) => units > 0)
    const { margin, netSales, variantsWithoutCost } = items.find(({ id }) => id === name)!
    const lacksCost = gone.some(({ cost }) => cost === undefined)
    expect(variantsWithoutCost, `whether ${name} lacks a cost`).toBe(lacksCost ? 1 : 0)
    if (!lacksCost)
      expect(margin ?? 0, `the margin of ${name}`).toBe(
        netSales! - sumBy(gone, ({ units, cost }) => units * cost!),
      )
  }
  const refunded = -totals.marginAdjustments!
  expect(sumBy(items, ({ margin }) => margin ?? 0) - refunded, 'the sum of the margins').toBe(
    totals.margin ?? 0,
  )
  if (totals.variantsWithoutCost > 0 || models.size > 1) return
  const [id, { goodwill }] = [...models][0]!
  const toleranceCents = getRevision(shop.get(id))
  const atRate = (rate: number): number => Math.min(totals.netSales - totals.adjustments, goodwill / rate)
  expect(refunded, 'the goodwill in the margin').toBeGreaterThan(atRate(1.19) - toleranceCents)
  expect(refunded, 'the goodwill in the margin').toBeLessThan(atRate(1.07) + toleranceCents)
}

/** A report's totals equal the orders' and the dashboard's to the cent, and its rows match the model. */
export function expectReportLikeOrders({ shop, books: { orders: models } }: Story): void {
  const database = shop.voter.shop
  const all = [...models].map(([id, model]) => ({ order: shop.get(id), model }))
  const sales = all.filter(({ order }) => isSale(order.status))
  const netSales = sumBy(sales, ({ order }) => sumNet(order))
  const { hours } = summarize(database, '2000')
  const { totals, items, series } = reportSales(database)
  expect(totals, 'the report’s totals').toMatchObject({
    netSales,
    grossSales: sumBy(hours, ({ total }) => total),
    orders: Math.sign(sales.length),
  })
  expect(series).toEqual([netSales])
  for (const rows of [items, reportSales(database, { by: 'product' }).items])
    expect(sumBy(rows, (row) => row.netSales!) + totals.adjustments, 'the sum of the rows').toBe(netSales)

  // The model does not round, and the ledger rounds once for each change.
  const toleranceCents = sumBy(all, ({ order }) => getRevision(order) + all.length)
  for (const name of goods) {
    const lines = sales.flatMap(({ model }) => model.lines.get(name) ?? [])
    const row = items.find(({ id }) => id === name)!
    // An order that has ended keeps the units that have shipped, unless a credit names them.
    const kept = all.map(
      ({ order, model }) => model.lines.get(name)?.[isSale(order.status) ? 'units' : 'shipped'] ?? 0,
    )
    expect(row.units, `the units of ${name}`).toBe(sum(kept))
    const returned = sumBy(all, ({ model }) => model.countCredited(name, 'restocked', 'discarded'))
    expect(row.returned, `the returns of ${name}`).toBe(returned)
    const net = sumBy(lines, ({ value }) => value) / (name === 'book' ? 1.07 : 1.19)
    // An exchange takes over goodwill that no longer fits its original order. The model lowers the line by
    // it.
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
