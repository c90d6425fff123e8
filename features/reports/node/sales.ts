/** Adds up the units, the sales and the costs of orders. Amounts are in minor units. */

import type { CostFinder } from './cost-finder.ts'
import type { LineSales, MarginBasis, OrderSales } from './order-sales.ts'

/** The sales of a variant. `title` and `sku` are those of its last order. */
export type VariantSales = Pick<LineSales, 'title' | 'sku' | 'units' | 'returned'> & {
  netSales: number
  /** The sales to which the variant's current cost applies. */
  readonly current: MarginBasis
  /** The sales to which earlier costs apply, with the sum of those costs. */
  earlier?: MarginBasis & { cost: number }
}

/** The sums of a period's orders. */
export class Sales {
  orders = 0
  netSales = 0
  grossSales = 0
  /** The net sales between each two bounds of the period. */
  readonly series: number[] = []
  readonly variants = new Map<string, VariantSales>()
  readonly #costs: CostFinder | undefined

  /** Without `costs`, all sales count as having their current cost. */
  constructor(costs?: CostFinder) {
    this.#costs = costs
  }

  add({ catalogVersion, lines, netSales, grossSales }: OrderSales): void {
    this.netSales += netSales
    this.grossSales += grossSales
    for (const line of lines) this.#addLine(line, catalogVersion)
  }

  #addLine(line: LineSales, version: number): void {
    const { variant, title, sku } = line
    const sales = this.variants.getOrInsertComputed(variant, () => {
      const current = { gone: 0, netSales: 0, refunded: 0 }
      return { title, sku, units: 0, returned: 0, netSales: 0, current }
    })
    sales.title = title
    sales.sku = sku
    sales.units += line.units
    sales.returned += line.returned
    sales.netSales += line.netSales
    const cost = this.#costs?.find(variant, version)
    let sums = sales.current
    if (cost !== undefined) {
      sums = sales.earlier ??= { gone: 0, netSales: 0, refunded: 0, cost: 0 }
      sales.earlier.cost += line.gone * cost
    }
    sums.gone += line.gone
    sums.netSales += line.netSales
    sums.refunded += line.refunded
  }
}
