import { z } from 'zod'
import { tableChanges } from '#node/core/cluster/changes.ts'
import type { Database } from '#node/core/module.ts'
import { CachedMax } from '#node/core/sqlite/cached-max.ts'
import { Table } from '#node/core/state/table.ts'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import { Emitter } from '#util/emitter.ts'
import { text, variantIdSchema } from '#util/id-schemas.ts'
import type { LogIndex, VariantId } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'
import { canSell, getBackorderThreshold, isLow, type StockLevel } from './stock.ts'
import type { StoreId } from './stores.ts'

const rowSchema = z.object({
  variant: variantIdSchema,
  isSoldOut: z.literal([0, 1]),
  /** The log index at which the variant last sold out or became available again, or 0. */
  soldOutIndex: z.int().min(0),
  backorderThreshold: z.int().min(0).nullable(),
  isLow: z.literal([0, 1]),
  /** The ids of the stores that have units, joined by spaces. An older node sends none. */
  stores: text().optional(),
  revision: z.int().min(0),
})
type Row = z.infer<typeof rowSchema>

/**
 * Replicates to non-voters which variants are sold out or on backorder. A page is large enough for all
 * variants that one log entry can change.
 */
export const availabilityChanges = tableChanges({
  kind: 'availability',
  label: 'sold-out variants',
  field: 'availabilityIndex',
  rpc: 'availability-changes',
  row: rowSchema,
  pageSize: variantsMax,
})

/** Capacity of the row cache (a few megabytes). */
const cachedMax = 20_000

const select = `SELECT variant, is_sold_out AS isSoldOut, sold_out_index AS soldOutIndex,
  backorder_threshold AS backorderThreshold, is_low AS isLow, stores, revision FROM availability`

/**
 * The `availability` table, which every node has. It has a row for each variant that was ever sold out, low
 * in stock, allowed to be oversold, or in a store. `revision` is the log index of the row's last change.
 */
export class AvailabilityTable extends Table {
  readonly #newest = new CachedMax(this.connection, 'SELECT max(revision) FROM availability')
  /** Caches lookups, which a list of products makes for every variant. */
  readonly #cache = new LruMap<VariantId, Row | null>(cachedMax)
  /** Increases whenever rows may have changed. */
  version = 0
  /** Emitted before a variant sells out or becomes available again. The transaction may still roll back. */
  readonly flipped = new Emitter<[variant: VariantId]>()
  /** How often a variant has sold out or become available again. */
  flipCount = 0

  constructor(database: Database) {
    super(database)
    this.connection.onReset('availability', (keys) => {
      if (keys === null) this.#cache.clear()
      else for (const [variant] of keys) this.#cache.delete(variant as VariantId)
      this.version += 1
    })
    this.connection.onStoring('availability', (row) =>
      this.#reportFlip(row['variant'] as VariantId, Number(row['is_sold_out'] ?? 0)),
    )
  }

  isSoldOut(variant: VariantId): boolean {
    return this.newestIndex() > 0 && this.#get(variant)?.isSoldOut === 1
  }

  isLow(variant: VariantId): boolean {
    return this.newestIndex() > 0 && this.#get(variant)?.isLow === 1
  }

  /** Returns whether the variant sold out or became available again after a log index. */
  hasChangedSince(variant: VariantId, index: LogIndex): boolean {
    return this.newestIndex() > index && (this.#get(variant)?.soldOutIndex ?? 0) > index
  }

  /**
   * Returns the units in stock of a variant that may be oversold. Any further units are on backorder. Returns
   * null for other variants.
   */
  getBackorderThreshold(variant: VariantId): number | null {
    return this.newestIndex() > 0 ? (this.#get(variant)?.backorderThreshold ?? null) : null
  }

  /** Returns the stores that have units of a variant. */
  listStores(variant: VariantId): StoreId[] {
    const stores = this.newestIndex() > 0 ? this.#get(variant)?.stores : undefined
    return stores ? stores.split(' ') : []
  }

  /** Takes a JSON array of variant ids, and returns the entries of their `OutOfStock` as JSON. */
  findOutOfStock(variantsJson: string): string {
    const sql = `SELECT json_group_array(json_array(variant, iif(is_sold_out, 'sold-out', 'backordered')))
      AS json FROM json_each(?) CROSS JOIN availability ON variant = value
      WHERE is_sold_out OR backorder_threshold = 0`
    return this.connection.oneValue(sql, variantsJson)!
  }

  /** Stores a variant's availability, given its stock `level` after the log entry at `index`. */
  set(variant: VariantId, level: StockLevel | null, index: LogIndex): void {
    const before = this.#get(variant)
    const isSoldOut = canSell(level) ? 0 : 1
    const soldOutIndex = isSoldOut === (before?.isSoldOut ?? 0) ? (before?.soldOutIndex ?? 0) : index
    this.put({
      variant,
      isSoldOut,
      soldOutIndex,
      backorderThreshold: getBackorderThreshold(level),
      isLow: isLow(level) ? 1 : 0,
      stores: before?.stores,
      revision: index,
    })
  }

  /** Stores which stores have units of a variant after the log entry at `index`. */
  setStores(variant: VariantId, stores: readonly StoreId[], index: LogIndex): void {
    const initial = { variant, isSoldOut: 0, soldOutIndex: 0, backorderThreshold: null, isLow: 0 } as const
    this.put({ ...(this.#get(variant) ?? initial), stores: stores.join(' '), revision: index })
  }

  #get(variant: VariantId): Row | null {
    const cached = this.#cache.get(variant)
    if (cached !== undefined) return cached
    const row = this.connection.one<Row>(`${select} WHERE variant = ?`, variant) ?? null
    this.#cache.set(variant, row)
    return row
  }

  put(row: Row): void {
    const { variant, isSoldOut, soldOutIndex, backorderThreshold, stores = '', revision } = row
    this.#reportFlip(variant, isSoldOut)
    const sql = `INSERT OR REPLACE INTO availability (variant, is_sold_out, sold_out_index,
      backorder_threshold, is_low, stores, revision)
      VALUES (?, ?, ?, ?, ?, ?, ?)`
    this.connection.run(
      sql,
      variant,
      isSoldOut,
      soldOutIndex,
      backorderThreshold,
      row.isLow,
      stores,
      revision,
    )
    this.#cache.delete(variant)
    this.#newest.invalidate()
    this.version += 1
  }

  #reportFlip(variant: VariantId, isSoldOut: number): void {
    if (isSoldOut === (this.#get(variant)?.isSoldOut ?? 0)) return
    this.flipCount += 1
    this.flipped.emit(variant)
  }

  newestIndex(): LogIndex {
    return this.#newest.get()
  }

  since(afterIndex: LogIndex, limit: number): Row[] {
    return this.connection.all(`${select} WHERE revision > ? ORDER BY revision LIMIT ?`, afterIndex, limit)
  }
}
