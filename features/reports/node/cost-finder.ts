import type { Reader } from '#node/core/state/reports/report.ts'

/** The earlier cost of a variant's orders from one catalog version until another, if they have one. */
type Period = { readonly from: number; readonly until: number; readonly cost: number | undefined }

const sql = `SELECT until_version AS until, cost FROM earlier_costs WHERE variant = ? AND until_version > ?
  ORDER BY until_version LIMIT 1`

/** Finds the earlier cost of a sale. If sales are read oldest first, each cost is looked up about once. */
export function createCostFinder(reader: Reader) {
  const periods = new Map<string, Period>()
  const isEmpty = reader.one('SELECT id FROM earlier_costs ORDER BY id LIMIT 1') === undefined

  return {
    /**
     * Returns the earlier cost of a variant in an order with this catalog version. Returns undefined if the
     * variant's current cost applies, because no cost was replaced since.
     */
    find(variant: string, version: number): number | undefined {
      if (isEmpty) return undefined
      const known = periods.get(variant)
      if (known !== undefined && known.from <= version && version < known.until) return known.cost
      const { until = Infinity, cost } = reader.one<Omit<Period, 'from'>>(sql, variant, version) ?? {}
      periods.set(variant, { from: version, until, cost })
      return cost
    },
  }
}

/** The service that `createCostFinder` returns. */
export type CostFinder = ReturnType<typeof createCostFinder>
