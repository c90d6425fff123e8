/** Joins the sales of a period with today's catalog and stock, and groups and sorts them. */

import type { Report } from '#node/core/state/reports/report.ts'
import { titleKey } from '#node/shop/catalog/normalize.ts'
import { ascending } from '#util/comparators.ts'
import { createCostFinder } from './cost-finder.ts'
import type { DiscountRow } from './discounts.ts'
import type { MarginBasis } from './order-sales.ts'
import type { Grouping, PeriodTotals, Row, SalesRequest, SalesResult } from './report.ts'
import type { Sales, VariantSales } from './sales.ts'
import { scanCatalog, type Listed } from './scan-catalog.ts'
import { scanOrders } from './scan.ts'

/** A page ends at this length of JSON. A character has up to 3 bytes, so the page fits one RPC response. */
const pageLengthMax = 2_500_000

const nothing: MarginBasis = { gone: 0, netSales: 0, refunded: 0 }

/** Adds up the figures of some variants. */
class Tally {
  /** What was refunded as plain amounts for the sales that have a cost. No row's margin includes it. */
  refunded = 0
  readonly #sums = { units: 0, returned: 0, netSales: 0, margin: 0, variantsWithoutCost: 0 }
  #hasCost = false
  #hasSoldWithCost = false
  #stock = 0
  #trackedUnits = 0

  add({ cost, stock }: Listed, sales: VariantSales | undefined): void {
    const { units = 0, returned = 0, netSales = 0, current = nothing, earlier } = sales ?? {}
    const sums = this.#sums
    sums.units += units
    sums.returned += returned
    sums.netSales += netSales
    if (stock !== undefined) {
      this.#stock += stock
      this.#trackedUnits += units
    }
    if (earlier !== undefined) this.#addMargin(earlier, earlier.cost)
    if (cost === undefined) sums.variantsWithoutCost += Math.sign(current.gone)
    else this.#addMargin(current, current.gone * cost)
  }

  #addMargin({ gone, netSales, refunded }: MarginBasis, cost: number): void {
    this.#sums.margin += netSales - cost
    this.refunded += refunded
    this.#hasCost = true
    this.#hasSoldWithCost ||= gone > 0
  }

  /** Returns the sums. The margin is null if no variant has a cost, or if none of the sold variants has. */
  getSums() {
    const isKnown = this.#sums.variantsWithoutCost > 0 ? this.#hasSoldWithCost : this.#hasCost
    return { ...this.#sums, margin: isKnown ? this.#sums.margin : null }
  }

  /** Returns how long the tracked stock lasts, if it goes on selling as it did in a period of `days`. */
  getDaysOfStock(days: number): number | null {
    return this.#trackedUnits === 0
      ? null
      : Math.floor((Math.max(0, this.#stock) * days) / this.#trackedUnits)
  }
}

/** Returns the fields that name the row of a variant. A deleted variant has no product, so it is its own. */
function nameRow(by: Grouping, { id, title, sku, product }: Listed): Row {
  if (by === 'vendor' || by === 'category')
    return { id: product?.[by] ?? null, title: product?.[by] ?? 'Deleted products' }
  if (product === undefined) return { id, title, sku }
  const { handle } = product
  return by === 'variant' ? { id, title, sku, handle } : { id: handle, title: product.title, handle }
}

function hasFigures({ units, returned, netSales, margin, variantsWithoutCost }: Row): boolean {
  return [units, returned, netSales, margin, variantsWithoutCost].some(Boolean)
}

function toTotals({ orders, netSales, grossSales }: Sales, tally: Tally): PeriodTotals {
  const sums = tally.getSums()
  const marginAdjustments = 0 - tally.refunded
  const margin = sums.margin === null ? null : sums.margin + marginAdjustments
  return {
    ...sums,
    orders,
    netSales,
    grossSales,
    adjustments: netSales - sums.netSales,
    margin,
    marginAdjustments,
  }
}

/** Sorts the rows, and returns the requested page. Rows without a value come last in either direction. */
function selectPage(rows: Row[], { sort, isAscending, offset, limit }: SalesRequest): Row[] {
  const sign = isAscending ? 1 : -1
  // Compute a title's key only when it is needed, because that is slow and most sales figures differ.
  const keys = new Map<Row, string>()
  const byTitle = ascending((row: Row) =>
    keys.getOrInsertComputed(row, () => `${titleKey(row.title)}\0${row.id}`),
  )
  const byValue = ascending((row: Row) => (sort === 'title' ? 0 : sign * (row[sort] ?? sign * Infinity)))
  // Only the rows up to the page's end, and those that tie with its last one, need their titles compared.
  const last = rows.sort(byValue)[offset + limit - 1]
  let length = 0
  return rows
    .filter((row) => last === undefined || byValue(row, last) <= 0)
    .toSorted((one, other) => byValue(one, other) || (sort === 'title' ? sign : 1) * byTitle(one, other))
    .slice(offset, offset + limit)
    .filter((row) => (length += JSON.stringify(row).length) < pageLengthMax)
}

/** Computes a page of a sales report. */
export const salesReport: Report<SalesRequest, SalesResult> = {
  url: import.meta.url,
  *read(reader, request) {
    const { bounds, previousFrom, by, days } = request
    const discounts = by === 'discount' ? new Map<string, DiscountRow>() : undefined
    const costs = createCostFinder(reader)
    const sales = yield* scanOrders(reader, bounds, costs, discounts)
    const earlier = yield* scanOrders(reader, previousFrom ? [previousFrom, bounds[0]!] : [], costs)
    const tally = new Tally()
    const earlierTally = new Tally()
    const groups = new Map<string | null, readonly [Row, Tally]>()
    // Each variant's sales are removed once they are counted. Those of deleted variants then remain.
    const count = (variant: Listed): void => {
      const { id, product } = variant
      const own = sales.variants.get(id)
      earlierTally.add(variant, earlier.variants.get(id))
      earlier.variants.delete(id)
      sales.variants.delete(id)
      if (own === undefined && product?.status !== 'active') return
      tally.add(variant, own)
      const row = nameRow(by, variant)
      // Keep a product's row apart from that of a deleted variant whose id equals the product's handle.
      const key = row.handle ? `${row.id} ${row.handle}` : row.id
      groups.getOrInsertComputed(key, () => [row, new Tally()])[1].add(variant, own)
    }
    yield* scanCatalog(reader, count)
    for (const { variants } of [sales, earlier])
      for (const [id, { title, sku }] of variants) count({ id, title, sku })
    const rows = discounts
      ? Array.from(discounts.values(), (row) => ({
          ...row,
          isDeleted: !reader.one('SELECT 1 FROM discounts WHERE code = ?', row.id),
        }))
      : Array.from(groups.values(), ([row, own]) =>
          Object.assign(row, own.getSums(), { daysOfStock: own.getDaysOfStock(days) }),
        ).filter((row) => !request.omitsUnsold || hasFigures(row))
    yield
    return {
      totals: toTotals(sales, tally),
      ...(previousFrom && { previous: toTotals(earlier, earlierTally) }),
      series: sales.series,
      items: selectPage(rows, request),
      total: rows.length,
    }
  },
}
