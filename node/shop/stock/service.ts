import { chunk } from 'es-toolkit/array'
import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { commandResultSchema, type CommandResult } from '#node/core/log/outcome.ts'
import type { QueryOptions } from '#node/core/log/reads.ts'
import { query, succeeded } from '#node/core/module.ts'
import { changeTimeoutMs, type CatalogService } from '#node/shop/catalog/catalog.ts'
import type { CatalogChangeResult } from '#node/shop/catalog/product.ts'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import type { SettingValue } from '#node/shop/settings/setting.ts'
import { dayMs } from '#util/durations.ts'
import { SoukError } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import { omitUndefined, text, variantIdSchema } from '#util/id-schemas.ts'
import type { CommandId, VariantId } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import { trackReads, trackValue } from '#util/read-set.ts'
import { availabilityChanges, type AvailabilityTable } from './availability-table.ts'
import { importProducts } from './commands.ts'
import { countedRowSchema, countSchema, type Count, type CountedRow } from './count-schemas.ts'
import { countStock, decideCount } from './counts.ts'
import { decideDelivery, receiveDelivery } from './deliveries.ts'
import {
  deliveryResultSchema,
  deliverySchema,
  type Delivery,
  type DeliveryResult,
} from './delivery-schemas.ts'
import {
  stockHistoryEntrySchema,
  stockHistoryQuerySchema,
  type StockHistoryEntry,
  type StockHistoryQuery,
} from './history.ts'
import { setStores } from './set-stores.ts'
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
  type TrackedFilter,
  type UpdatedLevel,
  type VariantStock,
} from './stock.ts'
import { stocksLevel, storeIdSchema, type Store, type StoreId } from './stores.ts'
import { updateStock } from './updates.ts'

const levelsQuery = query('stock-levels', {
  level: 1,
  request: z.object({ variants: z.array(variantIdSchema).max(variantsMax), store: storeIdSchema.optional() }),
  response: z.array(variantStockSchema),
})

const editsQuery = query('stock-edits', {
  level: 4,
  request: z.object({ variants: z.array(variantIdSchema).max(variantsMax) }),
  response: z.array(z.array(stockEditSchema)),
})

const pageQuery = query('stock-page', {
  level: 1,
  request: z.object({
    filter: trackedFilterSchema,
    after: text().max(2_000),
    limit: z.int().min(1).max(stockChangesMax),
    store: storeIdSchema.optional(),
  }),
  response: z.array(stockItemSchema),
})

const historyQuery = query('stock-history', {
  level: stocksLevel,
  request: stockHistoryQuerySchema.extend({ variant: variantIdSchema }),
  response: z.array(stockHistoryEntrySchema),
})

const countPreviewQuery = query('stock-count-preview', {
  level: stocksLevel,
  request: countSchema,
  response: commandResultSchema,
})

const deliveryPreviewQuery = query('stock-delivery-preview', {
  level: stocksLevel,
  request: deliverySchema,
  response: commandResultSchema,
})

/** How many rows of a count one log entry has. */
const countedPerEntry = 1_000

/** The options of a read of one stock. Without a `store`, it reads the main stock. */
type ReadOptions = QueryOptions & { readonly store?: StoreId | undefined }

/**
 * Returns the value of a preview, or throws the error with which the command would fail. A query can't throw
 * that itself, because its sender would try another voter.
 */
function unwrap<Value>(result: CommandResult, schema: z.ZodType<Value>): Value {
  if (!result.ok) throw new SoukError(result.code, result.message, result.data)
  return schema.parse(result.value)
}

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

  /**
   * Returns the stores, from the local replica. A cached page that reads them is rendered again if they
   * change.
   */
  readonly listStores = (): readonly Store[] => this.#stores().value
  readonly #stores = trackReads({
    version: () => this.readStores().revision,
    read: () => this.readStores(),
    fingerprint: ({ revision }) => revision,
  })
  readonly #stockingIds = this.#trackAvailability((variant: VariantId) =>
    this.#availability.listStores(variant).join(),
  )

  constructor(context: Core<StockRows>, catalog: CatalogService) {
    this.#catalog = catalog
    this.#context = context
    this.#availability = context.shop.availability
    const { changes, log, shop } = context
    changes.replicate(availabilityChanges, shop.availability)
    log.handleQuery(levelsQuery, ({ variants, store }) => shop.stock.list(variants, this.#checkStore(store)))
    log.handleQuery(editsQuery, ({ variants }) => variants.map((variant) => shop.stock.edits.list(variant)))
    log.handleQuery(pageQuery, ({ filter, after, limit, store }) =>
      shop.stock.page(filter, after, limit, this.#checkStore(store)),
    )
    log.handleQuery(historyQuery, ({ variant, ...page }) => shop.stock.causes.page(variant, page))
    log.handleQuery(countPreviewQuery, (count) => {
      const rows = decideCount(shop, count)
      return (Array.isArray(rows) ? succeeded(rows) : rows).result
    })
    log.handleQuery(deliveryPreviewQuery, (delivery) => {
      const result = decideDelivery(shop, delivery)
      return ('rows' in result ? succeeded(result) : result).result
    })
  }

  /** @throws `invalid-request` */
  #checkStore(id: StoreId | undefined): StoreId | undefined {
    if (id === undefined || this.#context.shop.stock.stores.find(id)) return id
    throw invalidField('store', withValues('no store has the id {id}', { id }))
  }

  /**
   * Wraps a read of the availability table, so that a cached page is rendered again if the result of the
   * read changes.
   */
  #trackAvailability<Key, Value>(read: (key: Key) => Value): (key: Key) => Value {
    return trackReads({ version: () => this.#availability.version, read })
  }

  /** Returns the stores that have units of a variant, in the merchant's order. It reads the local replica. */
  readonly listStocking = (variant: VariantId): readonly Store[] => {
    const ids = this.#stockingIds(variant)
    return ids === '' ? [] : this.listStores().filter(({ id }) => ids.split(',').includes(id))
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
  async getLevels(
    variants: readonly VariantId[],
    { store, ...options }: ReadOptions = {},
  ): Promise<VariantStock[]> {
    const levels: VariantStock[] = []
    for (const some of chunk(variants, variantsMax))
      levels.push(
        ...(await this.#context.log.query(
          levelsQuery,
          { variants: some, ...omitUndefined({ store }) },
          options,
        )),
      )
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
    { store, ...options }: ReadOptions = {},
  ): Promise<StockItem[]> {
    return await this.#context.log.query(
      pageQuery,
      { filter, after, limit, ...omitUndefined({ store }) },
      options,
    )
  }

  /**
   * Applies up to 500 changes atomically, and returns the new stock in the same order. Idempotent per
   * `command` for 24 hours. A change with `onHand` needs the shop's day as `today`.
   * @throws `precondition-failed` with `conflicts`, `not-found` with `variants`, `conflict`, `no-primary`,
   * `outcome-unknown`
   */
  async update(
    changes: readonly StockChange[],
    command?: CommandId,
    today?: string,
  ): Promise<(UpdatedLevel | null)[]> {
    const { log } = this.#context
    return await log.propose(
      updateStock,
      command,
      { changes: [...changes], ...omitUndefined({ today }) },
      { waitLocal: true },
    )
  }

  /**
   * Applies a count of any number of variants, each named once, and returns a result for each row. Each 1,000
   * rows are one log entry, so an error may leave the earlier rows applied. The same count can then be sent
   * again.
   * @param toCommandId Makes the count idempotent for 24 hours. It returns the id for each batch, from 0.
   * @throws `not-found` for the store, `conflict`, `no-primary`, `outcome-unknown`
   */
  async count(count: Count, toCommandId?: (batch: number) => CommandId): Promise<CountedRow[]> {
    const results: CountedRow[] = []
    for (const [batch, rows] of chunk(count.rows, countedPerEntry).entries()) {
      const options = { timeoutMs: changeTimeoutMs, waitLocal: true }
      results.push(
        ...(await this.#context.log.propose(countStock, toCommandId?.(batch), { ...count, rows }, options)),
      )
    }
    return results
  }

  /** Returns what `count` would return now, and changes nothing. */
  async previewCount(count: Count): Promise<CountedRow[]> {
    const results: CountedRow[] = []
    for (const rows of chunk(count.rows, countedPerEntry))
      results.push(
        ...unwrap(
          await this.#context.log.query(countPreviewQuery, { ...count, rows }),
          countedRowSchema.array(),
        ),
      )
    return results
  }

  /**
   * Receives a delivery, or with a `source` moves units, in one log entry. Its reference makes it idempotent.
   * @throws `conflict` if the reference was used for other goods, or with `conflicts` if the source has too few
   * units; `not-found` for a store, `no-primary`, `outcome-unknown`
   */
  async receive(delivery: Delivery): Promise<DeliveryResult> {
    const options = { timeoutMs: changeTimeoutMs, waitLocal: true }
    return await this.#context.log.propose(receiveDelivery, undefined, delivery, options)
  }

  /** Returns or throws what `receive` would now, and changes nothing. */
  async previewDelivery(delivery: Delivery): Promise<DeliveryResult> {
    return unwrap(await this.#context.log.query(deliveryPreviewQuery, delivery), deliveryResultSchema)
  }

  /**
   * Returns a page of the changes of a variant's quantities, newest first. There are none below feature level
   * 5.
   * @throws `no-primary`
   */
  async listHistory(variant: VariantId, page: StockHistoryQuery): Promise<StockHistoryEntry[]> {
    const { log } = this.#context
    return log.supports(historyQuery) ? await log.query(historyQuery, { variant, ...page }) : []
  }

  /** Returns the stores with the revision of their list, from the local replica. */
  readStores(): SettingValue<readonly Store[]> {
    return this.#context.shop.stock.stores.read()
  }

  /**
   * Replaces the list of stores, and returns its new revision.
   * @throws `precondition-failed` if `revision` is stale, `conflict` if a store that is left out is in use,
   * `invalid-request`, `no-primary`, `outcome-unknown`
   */
  async setStores(stores: readonly Store[], revision: number): Promise<number> {
    const body = { stores: [...stores], revision }
    return (await this.#context.log.propose(setStores, undefined, body, { waitLocal: true })).revision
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
