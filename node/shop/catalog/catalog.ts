import { hash } from 'node:crypto'
import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { query } from '#node/core/module.ts'
import { dryRun } from '#node/core/state/apply.ts'
import { limitChanges } from '#util/audit.ts'
import type { Currency } from '#util/currencies.ts'
import { SoukError, rethrowUnless } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { createPageSchema, handleSchema, omitUndefined, text } from '#util/id-schemas.ts'
import type { CommandId, Handle, Sku, VariantId } from '#util/ids.ts'
import { trackReads, trackValue } from '#util/read-set.ts'
import { BarcodeIndex } from './barcodes.ts'
import { decodeProduct, parseProduct, parseStoredProduct } from './canonical.ts'
import { writeCatalog } from './commands.ts'
import { applyImageCopies } from './image-urls.ts'
import { lastImportSchema, type LastImport } from './import-stamps.ts'
import { mergeFields } from './merge.ts'
import {
  catalogChangeItemsMax,
  catalogHistoryEntrySchema,
  type CatalogHistoryEntry,
  type CatalogChangeResult,
  type Product,
  type ProductChange,
  type ProductFields,
  type CatalogVersionRecord,
} from './product.ts'
import type { Lines, ProductTable } from './products-table.ts'
import type { CatalogHistoryPage, CatalogHistoryQuery, VariantInfo, VariantLabel } from './queries.ts'
import type { CatalogReplicator } from './replicator.ts'
import type { CatalogRows } from './rows.ts'

/** How long a read waits for a catalog version that this node does not have yet. */
const behindWaitMs = 1_500
/** Maximum requests that may wait for a catalog version at once, because each holds a connection. */
const behindWaitersMax = 1_000
/**
 * A request may ask for a catalog version that this node does not have yet. If that version is more than this
 * far beyond the highest known one, it can't be from this cluster, and the request is rejected.
 */
const versionsAheadMax = 10_000
/**
 * Timeout for committing a catalog change. Long, because an import batch writes hundreds of rows on every
 * voter.
 */
export const changeTimeoutMs = 15_000
/** How long to wait for a committed change to reach the local replica. */
const localWaitMs = 2_000
/** Timeout for reading the catalog history from a voter. Short, because an administrator is waiting. */
const historyTimeoutMs = 1_500

/** The result of a dry run, with a diff per product. */
export type CatalogPreview = CatalogChangeResult & { readonly history: readonly CatalogHistoryEntry[] }

const historyQuery = query('catalog-history', {
  level: 1,
  request: z.object({
    handle: handleSchema.optional(),
    limit: z.int().min(1).max(200),
    cursor: text().max(500).optional(),
  }),
  response: createPageSchema(catalogHistoryEntrySchema),
})

/** A response ends once its rows have this size, so that it fits into one RPC frame. */
const lastImportsSizeBytesMax = 1_000_000

const lastImportsQuery = query('last-imports', {
  level: 5,
  request: z.object({ handles: z.array(handleSchema).max(catalogChangeItemsMax) }),
  response: z.array(lastImportSchema.nullable()),
})

type CatalogOptions = Core<CatalogRows> & {
  replicator: CatalogReplicator
  currency: () => Currency
}

/** The catalog service: serves reads from the local replica and proposes changes to the log. */
export class CatalogService {
  readonly #options: CatalogOptions
  readonly #products: ProductTable
  /** The reads for the lines of a cart or an order. The response cache does not track them. */
  readonly lines: Pick<ProductTable, 'getForLine' | 'preload' | 'listSiblings'>
  readonly barcodes: BarcodeIndex
  /** See `ProductTable.preloadInSlices`. */
  readonly preloadInSlices = (lines: Lines) => this.#products.preloadInSlices(lines, this.#options.clock)
  readonly version = trackValue(() => this.#options.replicator.state().version)
  /**
   * Returns a local counter that increases whenever the products may have changed. Use it to invalidate
   * cached data that is derived from products.
   */
  readonly changeCount = trackValue(() => this.#products.changeCount)
  /** Returns the shop's currency and its number of decimal digits. */
  readonly currency = trackValue(() => this.#options.currency())
  /** Returns a product's status, or null if there is no such product. Its cost is the same for any product. */
  readonly productStatus = trackReads({
    version: () => this.#products.changeCount,
    read: (handle: Handle) => this.#products.status(handle),
  })
  readonly #readProduct = trackReads({
    version: () => this.#products.changeCount,
    read: (handle: Handle) => this.#products.read(handle),
    fingerprint: (found) => found && hash('sha256', found.text, 'base64'),
  })
  readonly #rangeFingerprint = trackReads({
    version: () => this.#products.changeCount,
    read: (range: [after: string, count: number]) => this.#products.fingerprint(...range),
  })

  constructor(options: CatalogOptions) {
    this.#options = options
    this.lines = this.#products = options.shop.products
    this.barcodes = new BarcodeIndex(this.#products, options.clock)
    options.log.handleQuery(historyQuery, (request) => options.shop.history.page(omitUndefined(request)))
    options.log.handleQuery(lastImportsQuery, ({ handles }) =>
      options.shop.lastImports.list(handles, lastImportsSizeBytesMax),
    )
  }

  hasProduct(handle: Handle): boolean {
    return this.#products.status(handle) !== null
  }

  /** Returns the size of a product as it is stored, or 0 if there is no such product. */
  productSizeBytes(handle: Handle): number {
    return this.#products.sizeBytes(handle)
  }

  /** Returns a product. Don't modify it, because other callers may share it. */
  product(handle: Handle): Product | null {
    return this.#readProduct(handle)?.product ?? null
  }

  /**
   * Returns the product as written by `version`. Returns null if that version deleted the product, did not
   * change it, or is not retained on this node.
   */
  productAt(handle: Handle, version: number): Product | null {
    const record = this.#options.shop.versions.after<CatalogVersionRecord>(version - 1, 1)?.[0]
    const product = record?.changes.find((change) => change.handle === handle)?.product
    return product ? decodeProduct(product) : null
  }

  variant(id: VariantId): VariantInfo | null {
    return this.#options.shop.variants.get(id)
  }

  /** Returns up to `limit` variants with this SKU. */
  variantsBySku(sku: Sku, limit: number): VariantInfo[] {
    return this.#options.shop.variants.findBySku(sku, limit)
  }

  /** Like `variantsBySku`, but if no variant has exactly this SKU, its letter case doesn't matter. */
  variantsBySkuInAnyCase(sku: Sku, limit: number): VariantInfo[] {
    const { variants } = this.#options.shop
    const exact = variants.findBySku(sku, limit)
    if (exact.length > 0) return exact
    return variants
      .listSpellings(sku)
      .slice(0, limit)
      .flatMap((one) => variants.findBySku(one, limit))
      .slice(0, limit)
  }

  /** Returns a variant's SKU and full title, even if it was deleted. */
  variantLabel(id: VariantId): VariantLabel {
    return this.#options.shop.variants.getLabel(id)
  }

  /** Iterates over all products in handle order, or over those whose handles follow `after`. */
  *allProducts(after = ''): Iterable<Product> {
    for (const text of this.#products.texts(after)) yield parseProduct(text)
  }

  /** Iterates over the stored JSON of all products, in handle order. `parseProduct` decodes it. */
  allProductJson(after = ''): Iterable<string> {
    return this.#products.texts(after)
  }

  /** Iterates over the handles of all products in order, each with a hash that changes with the product. */
  allRowHashes(): Iterable<{ handle: Handle; hash: number }> {
    return this.#products.rowHashes()
  }

  /**
   * Makes the response that is being rendered depend on the first `count` products of `allProducts(after)`,
   * so that its cache entry is invalidated when they change.
   */
  trackProducts(after: string, count: number): void {
    this.#rangeFingerprint([after, count])
  }

  /**
   * Waits until this node has `version`. Returns false on timeout.
   * @throws SoukError `invalid-request` if the version is implausibly far ahead.
   */
  async waitForVersion(version: number): Promise<boolean> {
    if (version <= this.version()) return true
    if (version > this.#options.replicator.highestKnownVersion() + versionsAheadMax) {
      const problem = `catalog version ${version} is too far ahead to be from this cluster`
      const advice = 'it may be from before a restore or recovery, so discard it'
      throw invalidRequest(`${problem}; ${advice}`)
    }
    return this.#waitUntilApplied(version, behindWaitMs)
  }

  /**
   * Waits until this node has the newest committed version.
   * @throws SoukError `no-primary`, `behind`
   */
  async catchUp(): Promise<void> {
    const { items } = await this.#options.log.query(
      historyQuery,
      { limit: 1 },
      { timeoutMs: historyTimeoutMs },
    )
    if (await this.#waitUntilApplied(items[0]?.version ?? 0, behindWaitMs)) return
    throw new SoukError(
      'behind',
      'this node does not have the newest catalog yet',
      {},
      { retryAfterSeconds: 1 },
    )
  }

  async #waitUntilApplied(version: number, waitMs: number): Promise<boolean> {
    const own = this.#options.replicator.version
    return (
      version <= this.version() ||
      (own.waiterCount < behindWaitersMax && (await own.reached(version, waitMs)))
    )
  }

  /**
   * Commits the changes as one catalog version, then waits briefly for the local replica to apply it (or
   * `ownVersion`, if given). A retry with the same `id` returns the original result. `copiesImages` requests
   * copies of the products' remote images.
   */
  async change(
    changes: readonly ProductChange[],
    by: string,
    id?: CommandId,
    options: { readonly ownVersion?: number; readonly copiesImages?: boolean } = {},
  ): Promise<CatalogChangeResult> {
    const { log, nodeConfig } = this.#options
    const body = {
      changes: [...changes],
      ...(options.copiesImages && { copiesImages: true as const }),
      by,
      node: nodeConfig.node,
    }
    const value = await log.propose(writeCatalog, id, body, {
      timeoutMs: changeTimeoutMs,
    })
    await this.#waitUntilApplied(options.ownVersion ?? value.version, localWaitMs)
    return value
  }

  /** Returns whether the cluster stores the `stamps` of a change. */
  recordsImports(): boolean {
    return this.#options.log.supports(lastImportsQuery)
  }

  /**
   * Returns what files last gave each product, from a voter. It is null for a product that none has named.
   * @throws SoukError `no-primary`
   */
  async listLastImports(handles: readonly Handle[]): Promise<(LastImport | null)[]> {
    const lasts: (LastImport | null)[] = []
    while (lasts.length < handles.length)
      lasts.push(
        ...(await this.#options.log.query(lastImportsQuery, { handles: handles.slice(lasts.length) })),
      )
    return lasts
  }

  /**
   * Returns the fields that a change would give an existing product, before the rules of sales. New variants
   * have a made-up id. Returns null if there is no such product, or the change does not fit it.
   */
  merge(change: Extract<ProductChange, { op: 'merge' }>): ProductFields | null {
    const found =
      this.#products.read(change.previousHandle ?? change.handle) ?? this.#products.read(change.handle)
    if (!found) return null
    let count = 0
    const merged = mergeFields(change, found.product, () => `new${(count += 1)}` as VariantId)
    if ('reason' in merged) return null
    return applyImageCopies(merged.fields, parseStoredProduct(found.text).imageCopies).fields
  }

  /** Performs a dry run of the changes on the local replica. */
  preview(changes: readonly ProductChange[]): CatalogPreview {
    const { commands, shop, clock, log } = this.#options
    const body = { kind: writeCatalog.kind, changes, by: 'preview' }
    const envelope = { id: log.freshCommandId(), atMs: clock.wallMs(), clusterTimeMs: shop.clusterTimeMs() }
    const listHistory = shop.history.watch()
    const { result } = dryRun(commands, shop, { ...envelope, body })
    if (!result.ok) throw new SoukError(result.code, result.message, result.data)
    const history = listHistory().map((entry) => ({ ...entry, fields: limitChanges(entry.fields) }))
    return { ...(result.value as CatalogChangeResult), history }
  }

  /**
   * Returns a page of the change history from a voter, newest first.
   * @throws SoukError `no-primary`, `invalid-request`
   */
  async history(request: CatalogHistoryQuery): Promise<CatalogHistoryPage> {
    const { log } = this.#options
    try {
      return await log.query(historyQuery, request, { timeoutMs: historyTimeoutMs })
    } catch (error) {
      rethrowUnless(error, 'no-primary')
      // Without a quorum, fall back to a stale read from any voter: the history is only informational.
      return await log.query(historyQuery, request, { isLinearizable: false, timeoutMs: historyTimeoutMs })
    }
  }
}
