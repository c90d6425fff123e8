import type { LogClient } from '../log/client.ts'
import type { ProductFacetCounts } from './search/facets.ts'
import type { ProductLists } from './search/lists.ts'
import type { ProductRanking } from './search/ranking.ts'
import type { CatalogRows } from './rows.ts'
import { synonyms } from './synonyms.ts'
import type { PreferenceService } from '../preferences/preferences.ts'
import type { CatalogHistoryEntry, CatalogChangeResult, ProductChange } from './product.ts'
import { handleSchema, withoutAbsent, text } from '../kit/id-schemas.ts'
import { z } from 'zod'
import type { ApplyOutcome } from '../log/outcome.ts'
import { catalogHistoryEntrySchema } from './product.ts'
import { commandVersion } from '../log/commands.ts'
import type { Command, CommandBody } from '../log/commands.ts'
import type {
  CatalogHistoryPage,
  CatalogHistoryQuery,
  ProductFacets,
  ProductPage,
  ProductQuery,
} from './queries.ts'
import { Fault, isFault } from '../kit/faults.ts'
import type { CommandId, Handle, NodeName } from '../kit/ids.ts'
import type { CatalogFeed } from './feed.ts'
import type { Clock } from '../kit/clock.ts'
import type { Currency } from '../kit/currencies.ts'
import { every } from '../kit/waits.ts'

/** A node that is behind waits this long for the broadcast before it says so. */
const behindWaitMs = 1_500
/** Requests that wait for a version at once; each holds a connection. */
const behindWaitersMax = 1_000
/** No node of this cluster can have shown a version that is further ahead of all known ones. */
const versionsAheadMax = 10_000
/** An import's batch writes hundreds of rows at every voter. */
const changeTimeoutMs = 15_000
/** After the answer of the primary, the own copy is waited for. */
const localWaitMs = 2_000
/** An administrator waits for this page. A voter answers in milliseconds. */
const historyTimeoutMs = 1_500
/** How often changed products are read into memory when no list asks for them. */
const prepareListsIntervalMs = 400

/** The result that changes would have, and the differences product by product. */
export type CatalogPreview = CatalogChangeResult & { readonly history: readonly CatalogHistoryEntry[] }

const historyQuerySchema = z.object({
  handle: handleSchema.optional(),
  limit: z.int().min(1).max(200),
  cursor: text().max(500).optional(),
})

declare module '../log/reads.ts' {
  interface VoterQueries {
    'catalog-history': z.infer<typeof historyQuerySchema>
  }
}

const historyPageSchema = z.object({ items: z.array(catalogHistoryEntrySchema), next: text().nullable() })

type CatalogOptions = {
  clock: Clock
  shop: CatalogRows & {
    readonly lists: ProductLists
    readonly facets: ProductFacetCounts
    readonly ranking: ProductRanking
  }
  preferences: PreferenceService
  feed: CatalogFeed
  log: Pick<LogClient, 'answer' | 'freshCommandId' | 'query' | 'run'>
  currency: () => Currency
  settings: { readonly node: NodeName }
  /** Decides a command on the present rows, and undoes it. */
  tryOut: (command: Command) => ApplyOutcome
}

/** Reads this node's copy of the catalog, and changes the catalog through the log. */
export class Catalog {
  readonly #options: CatalogOptions
  #preparing: Promise<void> | null = null

  constructor(options: CatalogOptions) {
    this.#options = options
    options.log.answer('catalog-history', historyQuerySchema, (query) =>
      options.shop.history.page(withoutAbsent(query)),
    )
    this.#prepareLists()
    options.shop.replaced.on(() => this.#prepareLists())
    // Otherwise the first list after an import would read all changed products in its own turn.
    every(options.clock, prepareListsIntervalMs, () => this.#prepareLists())
    this.#takeSynonyms()
    options.preferences.onChange(() => this.#takeSynonyms())
  }

  #takeSynonyms(): void {
    const { shop, preferences } = this.#options
    shop.ranking.takeSynonyms(preferences.read(synonyms).value)
    // Answers that were kept may be others now.
    shop.products.generation += 1
  }

  /** In steps: reading 100,000 products at once would hold up everything else for half a second. */
  #prepareLists(): void {
    const { clock, shop } = this.#options
    if (this.#preparing !== null || !shop.lists.prepare()) return
    this.#preparing = new Promise((resolve) => {
      const step = (): void => {
        if (shop.lists.prepare()) return clock.defer(step)
        this.#preparing = null
        resolve()
      }
      clock.defer(step)
    })
  }

  /**
   * Returns a promise while many products are being read into memory, and null otherwise. A caller of `products`, `facets`,
   * `categories` or `activeHandles` awaits it first, because these would read the rest in one turn of the event loop.
   */
  preparingLists(): Promise<void> | null {
    return this.#preparing
  }

  version(): number {
    return this.#options.feed.state().version
  }

  digest(): string {
    return this.#options.feed.state().digest
  }

  /** Counts up whenever an answer to what follows may have become another. */
  generation(): number {
    return this.#options.shop.products.generation
  }

  /** Returns the shop's currency, with the digits of all its amounts. */
  currency(): Currency {
    return this.#options.currency()
  }

  productJson(handle: Handle): string | null {
    return this.#options.shop.products.text(handle)
  }

  /**
   * The product as this version left it; null if the version did not change it, deleted it, or is not here (any more).
   */
  productAt(handle: Handle, version: number): string | null {
    const record = this.#options.shop.versions.after(version - 1, 1)?.[0]
    const product = record?.changes.find((change) => change.handle === handle)?.product ?? null
    return product === null ? null : JSON.stringify(product)
  }

  products(query: ProductQuery): ProductPage {
    return this.#options.shop.lists.page(query)
  }

  facets(query: ProductQuery): ProductFacets {
    return this.#options.shop.facets.of(query)
  }

  categories(): { name: string; count: number }[] {
    return this.#options.shop.facets.categories()
  }

  /** Of active products, for search engines: `count` of them from the place `first` on. */
  activeHandles(first: number, count: number): string[] {
    return this.#options.shop.lists.handles(first, count)
  }

  /** Every product as JSON in handle order, for export. */
  allProducts(): Iterable<string> {
    return this.#options.shop.products.texts()
  }

  /**
   * Resolves true when this node reached the version, false after the bounded wait; Fault `invalid-request` for an
   * absurd one.
   */
  async waitForVersion(version: number): Promise<boolean> {
    if (version <= this.version()) return true
    if (version > this.#options.feed.highestHeard() + versionsAheadMax) {
      const advice = 'it may be from before a restore or recovery, so forget it'
      throw new Fault(
        'invalid-request',
        `no node of this cluster can have shown catalog version ${version}; ${advice}`,
      )
    }
    return this.#reached(version, behindWaitMs)
  }

  async #reached(version: number, waitMs: number): Promise<boolean> {
    const own = this.#options.feed.version
    return (
      version <= this.version() ||
      (own.waiterCount < behindWaitersMax && (await own.reached(version, waitMs)))
    )
  }

  /**
   * Runs the changes as one catalog version each batch through the log (forwarded to the primary) and resolves once they
   * are applied at this node too, or at least those through `ownVersion`. `id` makes a retry return the first result.
   */
  async change(
    changes: readonly ProductChange[],
    by: string,
    id?: CommandId,
    options: { readonly ownVersion?: number } = {},
  ): Promise<CatalogChangeResult> {
    const { log } = this.#options
    const commandId = id ?? log.freshCommandId()
    const { node } = this.#options.settings
    const body: CommandBody = { kind: 'catalog.change', changes: [...changes], by, node }
    const value = (await log.run(commandId, body, { timeoutMs: changeTimeoutMs })) as CatalogChangeResult
    await this.#reached(options.ownVersion ?? value.version, localWaitMs)
    return value
  }

  /** Tries the changes on this node's copy, and changes nothing. */
  preview(changes: readonly ProductChange[]): CatalogPreview {
    const { shop, clock } = this.#options
    const id = this.#options.log.freshCommandId()
    const body: CommandBody = { kind: 'catalog.change', changes: [...changes], by: 'preview' }
    const command: Command = {
      v: commandVersion,
      id,
      atMs: clock.wallMs(),
      logTimeMs: shop.logTimeMs(),
      body,
    }
    const { result, history = [] } = this.#options.tryOut(command)
    if (!result.ok) throw new Fault(result.code, result.message, result.data)
    return { ...(result.value as CatalogChangeResult), history }
  }

  /** The changes with their authors, newest first, as a voter knows it. Faults `no-primary`, `invalid-request`. */
  async history(query: CatalogHistoryQuery): Promise<CatalogHistoryPage> {
    const { log } = this.#options
    const asked = { kind: 'catalog-history', ...query } as const
    try {
      return historyPageSchema.parse(await log.query(asked, { timeoutMs: historyTimeoutMs }))
    } catch (error) {
      if (!isFault(error) || error.code !== 'no-primary') throw error
      // Without a majority the copy of any voter will do, because nothing is decided by it.
      return historyPageSchema.parse(await log.query(asked, { current: false, timeoutMs: historyTimeoutMs }))
    }
  }
}
