import { chunk } from 'es-toolkit/array'
import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import type { QueryOptions } from '#node/core/log/reads.ts'
import { query } from '#node/core/module.ts'
import { changeTimeoutMs, type CatalogService } from '#node/shop/catalog/catalog.ts'
import type { CatalogChangeResult } from '#node/shop/catalog/product.ts'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import { dayMs } from '#util/durations.ts'
import { text, variantIdSchema } from '#util/id-schemas.ts'
import type { CommandId, VariantId } from '#util/ids.ts'
import { trackReads, trackValue } from '#util/read-set.ts'
import { availabilityChanges, type AvailabilityTable } from './availability-table.ts'
import { importProducts, updateStock } from './commands.ts'
import type { StockRows } from './stock-table.ts'
import {
  countBackordered,
  stockChangesMax,
  stockEditSchema,
  stockItemSchema,
  trackedFilterSchema,
  variantStockSchema,
  type ImportedProduct,
  type OutOfStock,
  type StockChange,
  type StockEdit,
  type StockItem,
  type StockLevel,
  type TrackedFilter,
  type VariantStock,
} from './stock.ts'

const levelsQuery = query('stock-levels', {
  level: 1,
  request: z.object({ variants: z.array(variantIdSchema).max(variantsMax) }),
  response: z.array(variantStockSchema),
})

const editsQuery = query('stock-edits', {
  level: 4,
  request: levelsQuery.request,
  response: z.array(z.array(stockEditSchema)),
})

const pageQuery = query('stock-page', {
  level: 1,
  request: z.object({
    filter: trackedFilterSchema,
    after: text().max(2_000),
    limit: z.int().min(1).max(stockChangesMax),
  }),
  response: z.array(stockItemSchema),
})

type ImportOptions = {
  readonly by: string
  /** The same for all batches and retries of one import, and 0 for the product form. */
  readonly importId: number
  readonly copiesImages: boolean
  /** The catalog version that this node must have before the call returns. By default, the new one. */
  readonly ownVersion?: number
}

/**
 * Reads and changes stock. Quantities are on the voters, and every node knows which variants are sold out.
 */
export class StockService {
  readonly #context: Core<StockRows>
  readonly #availability: AvailabilityTable
  readonly #catalog: CatalogService
  /**
   * Returns whether a variant is sold out. It reads the local replica, which normally lags by under a second.
   */
  readonly isSoldOut = this.#trackAvailability((variant: VariantId) => this.#availability.isSoldOut(variant))
  /** Returns whether a variant sells although none are in stock. It reads the local replica. */
  readonly isBackordered = this.#trackAvailability(
    (variant: VariantId) => this.#availability.getBackorderThreshold(variant) === 0,
  )
  /**
   * Returns whether a variant has one to five units left, and can't be oversold. It reads the local replica.
   */
  readonly isLow = this.#trackAvailability((variant: VariantId) => this.#availability.isLow(variant))
  readonly #outOfStockJson = this.#trackAvailability((variantsJson: string) =>
    this.#availability.findOutOfStock(variantsJson),
  )
  /**
   * Returns whether any variant was ever sold out, low in stock, or allowed to be oversold. If not, no
   * variant is sold out or on backorder.
   */
  readonly wasAnySoldOut = trackValue(() => this.#availability.newestIndex() > 0)

  constructor(context: Core<StockRows>, catalog: CatalogService) {
    this.#catalog = catalog
    this.#context = context
    this.#availability = context.shop.availability
    const { changes, log, shop } = context
    changes.replicate(availabilityChanges, shop.availability)
    log.handleQuery(levelsQuery, ({ variants }) =>
      variants.map((variant) => ({ variant, level: shop.stock.get(variant) })),
    )
    log.handleQuery(editsQuery, ({ variants }) => variants.map((variant) => shop.stock.edits.list(variant)))
    log.handleQuery(pageQuery, ({ filter, after, limit }) => shop.stock.page(filter, after, limit))
  }

  /**
   * Wraps a read of the availability table, so that a cached page is rendered again if the result of the
   * read changes.
   */
  #trackAvailability<Key, Value>(read: (key: Key) => Value): (key: Key) => Value {
    return trackReads({ version: () => this.#availability.version, read })
  }

  /** Like `isSoldOut` and `isBackordered`, for many variants in one read that fills no cache. */
  findOutOfStock(variants: readonly VariantId[]): OutOfStock {
    return new Map(JSON.parse(this.#outOfStockJson(JSON.stringify(variants))) as OutOfStock)
  }

  /**
   * Returns how many of `quantity` units would be on backorder. It reads the local replica, and is not for
   * cached pages.
   */
  countBackordered(variant: VariantId, quantity: number): number {
    return countBackordered(this.#availability.getBackorderThreshold(variant), quantity)
  }

  /**
   * Returns the start of today in UTC, in Unix milliseconds. A cached page that reads this value is rendered
   * again on the next day.
   */
  readonly todayMs = trackValue(() => Math.floor(this.#context.clusterTime.calendarMs() / dayMs) * dayMs)

  /**
   * Returns the stock of the variants, in the same order. It makes one linearizable read per 2,048 variants.
   * @throws `no-primary`
   */
  async getLevels(variants: readonly VariantId[], options?: QueryOptions): Promise<VariantStock[]> {
    const levels: VariantStock[] = []
    for (const some of chunk(variants, variantsMax))
      levels.push(...(await this.#context.log.query(levelsQuery, { variants: some }, options)))
    return levels
  }

  /**
   * Returns the edits of exports that were applied to each variant, oldest round first, like `getLevels`.
   * @throws `no-primary`
   */
  async listEdits(variants: readonly VariantId[]): Promise<Map<VariantId, StockEdit[]>> {
    const { log } = this.#context
    const edits = new Map<VariantId, StockEdit[]>()
    for (const some of chunk(variants, variantsMax)) {
      const lists = await log.query(editsQuery, { variants: some })
      for (const [index, list] of lists.entries()) edits.set(some[index]!, list)
    }
    return edits
  }

  /**
   * Returns up to 500 tracked variants whose ids follow `after`, in order, by a linearizable read.
   * @throws `no-primary`
   */
  async listTracked(
    filter: TrackedFilter,
    after: string,
    limit: number,
    options?: QueryOptions,
  ): Promise<StockItem[]> {
    return await this.#context.log.query(pageQuery, { filter, after, limit }, options)
  }

  /**
   * Applies up to 500 changes atomically, and returns the new stock in the same order. Idempotent per
   * `command` for 24 hours.
   * @throws `precondition-failed` with `conflicts`, `not-found` with `variants`, `conflict`, `no-primary`,
   * `outcome-unknown`
   */
  async update(changes: readonly StockChange[], command?: CommandId): Promise<(StockLevel | null)[]> {
    const { log } = this.#context
    return await log.propose(updateStock, command, { changes: [...changes] }, { waitLocal: true })
  }

  /**
   * Commits product changes with the stock of up to 2,048 variants. Otherwise it is like
   * `CatalogService.change`.
   */
  async import(
    products: readonly ImportedProduct[],
    command: CommandId | undefined,
    { by, importId, copiesImages, ownVersion }: ImportOptions,
  ): Promise<CatalogChangeResult> {
    const { log, nodeConfig } = this.#context
    const body = {
      products: [...products],
      importId,
      by,
      node: nodeConfig.node,
      ...(copiesImages && { copiesImages }),
    }
    const result = await log.propose(importProducts, command, body, {
      timeoutMs: changeTimeoutMs,
    })
    await this.#catalog.waitForVersion(ownVersion ?? result.version)
    return result
  }
}
