/** Stores the earlier costs of variants, and corrects them. */

import { z } from 'zod'
import { formatInstant } from '#node/core/log/outcome.ts'
import { command, failed, succeeded, type Database } from '#node/core/module.ts'
import { Table } from '#node/core/state/table.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import type { CatalogRows } from '#node/shop/catalog/rows.ts'
import { listReplacedCosts, type Variant } from '#node/shop/catalog/variant.ts'
import { watch } from '#util/audit.ts'
import { descending } from '#util/comparators.ts'
import type { Handle } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import { priceAmountSchema } from '#util/money.ts'
import { earlierCostsPerPageMax, type EarlierCost, type EarlierCostQuery } from './earlier-cost.ts'

const getSql = `SELECT id, variant, until_version AS untilVersion, until, cost,
  (SELECT cost FROM earlier_costs WHERE variant = own.variant AND until_version > own.until_version
    ORDER BY until_version LIMIT 1) AS nextCost
  FROM earlier_costs own WHERE id = ?`

/** The table `earlier_costs`. It follows the catalog, whichever command changes a product. */
export class EarlierCostTable extends Table {
  readonly #rows: CatalogRows

  constructor(database: Database, rows: CatalogRows) {
    super(database)
    this.#rows = rows
    rows.variants.changedByCommand.on((before, after) => this.#keepReplaced(before, after))
  }

  #keepReplaced(before: Product | null, after: Product | null): void {
    const replaced = listReplacedCosts(before, after)
    if (replaced.length === 0) return
    const rows = this.#rows
    // A variant that left its product is not deleted if the product was renamed, or another product took it.
    const owners = new Set(replaced.map(({ id }) => rows.variants.findOwner(id)))
    const readVariants = (handle: Handle | null): readonly Variant[] =>
      handle === null ? [] : rows.products.get(handle)!.variants
    const variants = [...owners].flatMap(readVariants)
    // The command's version is stored only after the catalog has notified its listeners.
    const version = rows.versions.current().version + 1
    const until = formatInstant(rows.calendarMs())
    const sql = 'INSERT INTO earlier_costs (variant, until_version, until, cost) VALUES (?, ?, ?, ?)'
    for (const { id, cost } of listReplacedCosts({ variants: replaced }, { variants }).toReversed())
      this.connection.run(sql, id, version, until, cost!.amount)
  }

  get(id: number): EarlierCost | null {
    return this.connection.one<EarlierCost>(getSql, id) ?? null
  }

  /** Returns a page of earlier costs, newest first. `hasMore` says whether older ones follow. */
  page({ variants, beforeId = Number.MAX_SAFE_INTEGER, limit }: EarlierCostQuery) {
    const allSql = 'SELECT id FROM earlier_costs WHERE id < ? ORDER BY id DESC LIMIT ?'
    const ownSql =
      'SELECT id FROM earlier_costs WHERE variant = ? AND +id < ? ORDER BY until_version DESC LIMIT ?'
    const ids = variants
      ? variants.flatMap((variant) => this.connection.numbers(ownSql, variant, beforeId, limit + 1))
      : this.connection.numbers(allSql, beforeId, limit + 1)
    const newest = ids.toSorted(descending((id) => id)).slice(0, limit)
    return { items: newest.map((id) => this.get(id)!), hasMore: ids.length > limit }
  }

  setCost(id: number, cost: number): void {
    this.connection.run('UPDATE earlier_costs SET cost = ? WHERE id = ?', cost, id)
  }
}

type CostRows = CatalogRows & { readonly earlierCosts: EarlierCostTable }

/** Corrects earlier costs, either all of them or none. Repeating it has no further effect. */
export const correctEarlierCosts = command('earlier-costs.correct', {
  level: 4,
  body: z.object({
    items: z.array(z.object({ id: z.int(), cost: priceAmountSchema })).max(earlierCostsPerPageMax),
  }),
  result: z.null(),
  apply({ earlierCosts }: CostRows, { items }) {
    const unknown = items.find(({ id }) => earlierCosts.get(id) === null)
    if (unknown)
      return failed('not-found', withValues('no earlier cost has the id {id}', { id: String(unknown.id) }))
    for (const { id, cost } of items) earlierCosts.setCost(id, cost)
    return succeeded(null)
  },
  audit({ earlierCosts, variants, currency }, { items }) {
    const watched = [...new Set(items.map(({ id }) => id))].flatMap((id) => {
      const { variant, until } = earlierCosts.get(id) ?? {}
      const read = () => ({ [`until ${until}`]: `${earlierCosts.get(id)!.cost} ${currency.code()}` })
      return variant === undefined ? [] : watch('earlier-cost', variants.get(variant)?.sku ?? variant, read)
    })
    return () => watched.flatMap((describe) => describe())
  },
})
