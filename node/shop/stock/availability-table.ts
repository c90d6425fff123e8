import { z } from 'zod'
import { tableChanges } from '../../core/cluster/changes.ts'
import { CachedMax } from '../../core/sqlite/cached-max.ts'
import type { Connection } from '../../core/sqlite/connection.ts'
import { variantIdSchema } from '../../util/id-schemas.ts'
import type { LogIndex, VariantId } from '../../util/ids.ts'
import { LruMap } from '../../util/lru.ts'
import { variantsMax } from '../catalog/variant.ts'

const rowSchema = z.object({
  variant: variantIdSchema,
  isSoldOut: z.literal([0, 1]),
  revision: z.int().min(0),
})
type Row = z.infer<typeof rowSchema>

/** Replicates to non-voters which variants are sold out. A page holds every variant of the largest order, update or import. */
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

const select = 'SELECT variant, is_sold_out AS isSoldOut, revision FROM availability'

/**
 * The `availability` table, which every node has. It has a row for each variant that was ever sold out. `revision` is the
 * log index at which the variant last sold out or became available again.
 */
export class AvailabilityTable {
  readonly #connection: Connection
  readonly #newest: CachedMax
  /** Caches lookups, which a list of products makes for every variant. */
  readonly #cache = new LruMap<VariantId, Row | null>(cachedMax)
  /** Increases whenever rows may have changed. */
  generation = 0

  constructor(connection: Connection) {
    this.#connection = connection
    this.#newest = new CachedMax(connection, 'SELECT max(revision) AS max FROM availability')
    connection.onReset(() => {
      this.#cache.clear()
      this.generation += 1
    })
  }

  isSoldOut(variant: VariantId): boolean {
    return this.newestIndex() > 0 && this.#get(variant)?.isSoldOut === 1
  }

  /** Returns whether the variant sold out or became available again after a log index. */
  hasChangedSince(variant: VariantId, index: LogIndex): boolean {
    return this.newestIndex() > index && (this.#get(variant)?.revision ?? 0) > index
  }

  #get(variant: VariantId): Row | null {
    const cached = this.#cache.get(variant)
    if (cached !== undefined) return cached
    const row = this.#connection.one<Row>(`${select} WHERE variant = ?`, variant) ?? null
    this.#cache.set(variant, row)
    return row
  }

  put({ variant, isSoldOut, revision }: Row): void {
    const sql = 'INSERT OR REPLACE INTO availability (variant, is_sold_out, revision) VALUES (?, ?, ?)'
    this.#connection.run(sql, variant, isSoldOut, revision)
    this.#cache.delete(variant)
    this.#newest.invalidate()
    this.generation += 1
  }

  newestIndex(): LogIndex {
    return this.#newest.get()
  }

  since(afterIndex: LogIndex, limit: number): Row[] {
    return this.#connection.all<Row>(
      `${select} WHERE revision > ? ORDER BY revision LIMIT ?`,
      afterIndex,
      limit,
    )
  }
}
