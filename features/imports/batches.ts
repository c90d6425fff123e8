/** Splits the product changes of an import into batches and commits each batch as one log entry. */

import { hash } from 'node:crypto'
import { setImmediate, setTimeout } from 'node:timers/promises'
import type { EntryChange } from '#features/languages/write.ts'
import type { AppContext } from '#http/core/context.ts'
import { type Header, LineError } from '#http/core/csv/table.ts'
import { catalogChangeSizeBytesMax } from '#node/shop/catalog/product.ts'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import { ascending } from '#util/comparators.ts'
import { hasErrorCode, isSoukError, SoukError } from '#util/errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { parseCommandId, type Handle } from '#util/ids.ts'
import { nested, withValues, type Message } from '#util/message.ts'
import type { Shelves } from './formats/format.ts'
import type { IgnoredColumn, ImportReport } from './schemas.ts'
import {
  alreadyCountedWarning,
  type MergedProduct,
  previewBatch,
  type BatchResult as Result,
} from './stock.ts'
import { setStoreStock } from './store-stock.ts'
import { Warnings, type Warn } from './warnings.ts'

/**
 * The most imported products per log entry. Applying a batch of this size blocks each node for about 10 ms.
 * Smaller batches slow the import down: at half the size, each product takes 20% longer.
 */
export const importBatchProductsMax = 100
/** The size limit of one batch of imported products, which is committed as one log entry. */
const importBatchSizeBytesMax = 128 * 1024
/** The size limit of the stored products that one batch changes. Even a small change rewrites its product. */
export const rewrittenSizeBytesMax = 1024 * 1024
/**
 * How many batches of an import are in flight: one commits while another is applied. More would delay
 * shoppers' requests without speeding up the import.
 */
export const importBatchesInFlightMax = 2
/** The most products for which a dry run reports a field-by-field diff. */
const importDiffMax = 1_000
/** The most ignored columns that an import reports by name. */
const ignoredColumnsMax = 500
/**
 * The size limit of the values that an import lists for its ignored columns. The values of further columns
 * are only counted.
 */
const ignoredDetailsSizeBytesMax = 512 * 1024
/** The most rejected lines that an import reports individually. */
const rejectedLinesMax = 10_000
/**
 * The size limit of the rejected lines and the diff in an import's report. The report must fit one RPC frame.
 */
const importDetailsSizeBytesMax = 2 * 1024 * 1024

/**
 * How long an import retries a failed batch of products. This outlasts a Raft election of a second or two.
 */
const importRetryMs = 10_000
/** The delay between retries of an import batch. */
const importRetryPauseMs = 250

const largeEditWarning =
  'This changes translated texts. Shoppers read the new originals in every language, until you translate them again or keep the old translations under Languages.'
const formattingWarning =
  'This changes only the formatting of translated texts. Their translations stay, and are listed as outdated under Languages.'
const priorPriceWarning =
  'Shoppers see a lower compare-at price, or none. In the EU it is at most the lowest price in the 30 days before the reduction.'

/** An input line that was skipped, and why. */
type RejectedLine = { readonly line: number; readonly reason: Message }
/**
 * A product change with its stock, the input line on which the product starts, and the old URL paths that
 * should redirect to the product.
 */
export type LineChange = MergedProduct & {
  readonly line: number
  /** The line of each variant in `stock`. By default, it is the product's. */
  readonly stockLines?: readonly number[] | undefined
  /** What a CSV file says of its quantities, until `resolveShelves` has applied it. */
  readonly shelves?: Shelves | undefined
  /** Set if this file has imported the product before. */
  readonly isRepeated?: boolean
  readonly oldPaths?: readonly string[] | undefined
  readonly translations?: readonly ProductTranslation[]
}

/** The texts of one product in one other language. `language` is the file's code for that language. */
export type ProductTranslation = {
  readonly language: string
  readonly handle: Handle
  readonly line: number
  /** True if the import creates the product. */
  readonly isNew: boolean
  readonly entries: readonly EntryChange[]
}

/**
 * The size limit of one product's change. It is the limit of a log command, minus space for its other fields.
 */
export const changeSizeBytesMax = catalogChangeSizeBytesMax - 4_096

type Difference = NonNullable<ImportReport['diff']>[number]

/** A list that drops further items once it reaches a count or size limit. */
class BoundedList<T> {
  readonly items: T[] = []
  readonly #max: number
  #leftBytes: number

  constructor(max: number, sizeBytesMax = importDetailsSizeBytesMax) {
    this.#leftBytes = sizeBytesMax
    this.#max = max
  }

  push(detail: T): void {
    if (this.items.length === this.#max || this.#leftBytes < 0) return
    this.#leftBytes -= Buffer.byteLength(JSON.stringify(detail))
    if (this.#leftBytes >= 0) this.items.push(detail)
  }
}

/** The counts of an import that has not begun. */
export const initialCounts = { done: 0, created: 0, updated: 0, unchanged: 0, rejectedLines: 0 }

/**
 * Accumulates the outcome of an import: counts, rejected lines, values that were not imported, and the
 * dry-run diff.
 */
export class ImportTally {
  readonly counts = { ...initialCounts }
  catalogVersion: number
  /** The number of values that were not imported, by the title of their CSV column. */
  readonly ignoredValues = new Map<string, number>()
  readonly warnings = new Warnings()
  /** The products that the file described correctly, but that the catalog has rejected. */
  readonly rejectedHandles = new Set<Handle>()
  readonly #variantCounts = { variantsKept: 0, variantsDeleted: 0, variantsUntaxed: 0, stockUpdated: 0 }
  readonly #rejected = new BoundedList<RejectedLine>(rejectedLinesMax)
  readonly #differences = new BoundedList<Difference>(importDiffMax)
  readonly #ignoredDetails = new BoundedList<IgnoredColumn>(ignoredColumnsMax, ignoredDetailsSizeBytesMax)
  /** The highest catalog version among the results so far. */
  #newest = 0
  readonly #needsPriorPrice: boolean

  /**
   * If `needsPriorPrice` is set, the tally warns of each product whose compare-at price is above its lowest
   * price in the 30 days before the reduction. EU law forbids advertising such a compare-at price, so
   * shoppers won't see it.
   */
  constructor(catalogVersion: number, needsPriorPrice = false) {
    this.#needsPriorPrice = needsPriorPrice
    this.catalogVersion = catalogVersion
  }

  /** Returns a copy of a tally that has counted no batch yet. */
  copy(): ImportTally {
    const copy = new ImportTally(this.catalogVersion, this.#needsPriorPrice)
    Object.assign(copy.counts, this.counts)
    copy.warnings.copyFrom(this.warnings)
    for (const [title, count] of this.ignoredValues) copy.ignoredValues.set(title, count)
    for (const line of this.#rejected.items) copy.#rejected.push(line)
    for (const column of this.#ignoredDetails.items) copy.#ignoredDetails.push(column)
    return copy
  }

  reject(rejected: RejectedLine): void {
    this.counts.rejectedLines += 1
    this.#rejected.push(rejected)
  }

  /** Rejects the line of a `LineError`, and rethrows any other error. */
  rejectLine(error: unknown): null {
    if (!(error instanceof LineError)) throw error
    this.reject({ line: error.line, reason: error.reason })
    return null
  }

  /** Counts a product for which nothing is sent, and adds the warnings that say why. */
  leaveAlone(product: { handle: Handle; line: number }, warnings: readonly Parameters<Warn>[]): null {
    this.counts.unchanged += 1
    for (const [code, message] of warnings) this.warnings.add(code, message, product)
    return null
  }

  addDifference(difference: Difference): void {
    this.#differences.push(difference)
  }

  /**
   * Records how many values of each column were not imported. Only a file of products has `details`, which
   * quote those values: every staff role can read the report, and other files hold personal data.
   */
  addIgnored(
    header: Header,
    counts: ReadonlyMap<number, number>,
    details: readonly IgnoredColumn[] = [],
  ): void {
    for (const column of details) this.#ignoredDetails.push(column)
    const columns = [...counts].sort(ascending(([column]) => column))
    for (const [column, count] of columns.slice(0, ignoredColumnsMax)) {
      const title = header.describe(column)
      this.ignoredValues.set(title, (this.ignoredValues.get(title) ?? 0) + count)
    }
    if (columns.length > ignoredColumnsMax)
      this.warnings.add(
        'unsupported',
        withValues('{count} more filled columns were not kept.', {
          count: columns.length - ignoredColumnsMax,
        }),
      )
  }

  /**
   * Records a batch's result. Call it for the batches in file order. Returns the rejected items that the
   * caller should retry one at a time:
   *
   * - Items that were rejected because the whole batch was too large.
   * - Items that were rejected because their variant id was in use, if this batch overtook an earlier batch
   *   in the log. The earlier batch may have freed the id since.
   */
  add(
    items: readonly LineChange[],
    { version, outcomes, history = [], textEdits = [], alreadyCounted = [] }: Result,
  ): LineChange[] {
    const isReordered = version < this.#newest
    this.#newest = Math.max(this.#newest, version)
    this.catalogVersion = Math.max(this.catalogVersion, version)
    const retries = items.filter((item, index) => {
      const code = outcomes[index]?.code
      if ((code === 'too-large' && items.length > 1) || (code === 'conflict' && isReordered)) return true
      this.#count(item, outcomes[index])
      return false
    })
    const lines = new Map(items.map(({ change, line }) => [change.handle, line]))
    const toSubject = (handle: Handle) => ({ handle, line: lines.get(handle) ?? 0 })
    for (const { handle, title, change, fields } of history)
      if (change !== 'deleted') this.#differences.push({ ...toSubject(handle), title, change, fields })
    for (const handle of alreadyCounted)
      this.warnings.add('assumption', alreadyCountedWarning, toSubject(handle))
    const editsByWarning = Map.groupBy(textEdits, ({ corrected, earlier }) =>
      corrected.length === earlier.length ? formattingWarning : largeEditWarning,
    )
    for (const [warning, edits] of editsByWarning)
      for (const handle of new Set(edits.map(({ product }) => product as Handle)))
        this.warnings.add('assumption', warning, toSubject(handle))
    return retries
  }

  #count({ line, change: { handle } }: LineChange, result: Result['outcomes'][number] | undefined): void {
    this.counts.done += 1
    for (const name of ['variantsKept', 'variantsDeleted', 'variantsUntaxed', 'stockUpdated'] as const)
      this.#variantCounts[name] += result?.[name] ?? 0
    if (this.#needsPriorPrice && result?.exceedsPriorPrice)
      this.warnings.add('prior-price', priorPriceWarning, { handle, line })
    const outcome = result?.outcome === 'unchanged' && result.stockUpdated ? 'updated' : result?.outcome
    if (outcome === 'rejected') {
      this.rejectedHandles.add(handle)
      this.reject({ line, reason: result?.reason ?? 'rejected' })
    } else if (outcome === 'created' || outcome === 'updated') this.counts[outcome] += 1
    else if (result?.stockSkipped === undefined) this.counts.unchanged += 1
  }

  /** Returns the import report, which includes `diff` only for a dry run. */
  toReport(isDryRun: boolean): ImportReport {
    const { created, updated, unchanged } = this.counts
    const rejected = this.#rejected.items.toSorted(ascending(({ line }) => line))
    const { catalogVersion, ignoredValues } = this
    const warnings = this.warnings.list()
    return {
      created,
      updated,
      unchanged,
      rejected,
      catalogVersion,
      ...Object.fromEntries(Object.entries(this.#variantCounts).filter(([, count]) => count > 0)),
      ...(ignoredValues.size > 0 && {
        ignoredColumns: [...ignoredValues.keys()],
        ignoredValues: Object.fromEntries(ignoredValues),
      }),
      ...(this.#ignoredDetails.items.length > 0 && { ignoredDetails: this.#ignoredDetails.items }),
      ...(warnings.length > 0 && { warnings }),
      ...(isDryRun && { diff: this.#differences.items }),
    }
  }
}

/**
 * Groups lines, each a `LineChange` as JSON, into batches limited by count and size. Variants are limited
 * too, because each may get stock, even if the file has none for it.
 */
async function* splitIntoBatches(
  { node }: AppContext,
  lines: AsyncIterable<string>,
): AsyncGenerator<LineChange[]> {
  let batch: LineChange[] = []
  let sizeBytes = 0
  let variantsCount = 0
  let rewrittenSizeBytes = 0
  for await (const text of lines) {
    const item = JSON.parse(text) as LineChange
    const count = item.change.fields.variants?.length ?? 0
    const textSizeBytes = Buffer.byteLength(text)
    const storedSizeBytes = node.catalog.productSizeBytes(item.change.handle)
    const isFull =
      batch.length >= importBatchProductsMax ||
      sizeBytes + textSizeBytes > importBatchSizeBytesMax ||
      rewrittenSizeBytes + storedSizeBytes > rewrittenSizeBytesMax ||
      variantsCount + count > variantsMax
    if (batch.length > 0 && isFull) {
      yield batch
      // Let other requests run, because a dry run computes its batches without waiting for anything.
      await setImmediate()
      // Let the search load a product that has filled a batch. That takes up to 100 ms, which would otherwise
      // add to the turn that evaluates the next batch.
      if (batch.length === 1) await node.search.preparingLists()
      batch = []
      sizeBytes = 0
      variantsCount = 0
      rewrittenSizeBytes = 0
    }
    batch.push(item)
    variantsCount += count
    sizeBytes += textSizeBytes
    rewrittenSizeBytes += storedSizeBytes
  }
  if (batch.length > 0) yield batch
}

/** Sends one batch. `isFirst` means that the import has not changed anything yet. */
type Send = (batch: readonly LineChange[], isFirst: boolean) => Promise<Result>

/** Takes the result of a batch before it is counted, and returns the result to count. It may `send` again. */
export type Review = (batch: readonly LineChange[], result: Result, send: Send) => Promise<Result>

/**
 * What is needed to send changes. `by` is the staff member's name. The batches' command ids are derived from
 * `keyHash`, so that a retried import is deduplicated.
 */
export type Sending = Readonly<{
  shop: AppContext
  tally: ImportTally
  by: string
  dryRun: boolean
  keyHash: string
  copiesImages?: boolean
}>

/**
 * Commits one batch by calling `commit`. An error of the first batch is rethrown, since nothing has changed
 * yet. A later batch is retried for up to `importRetryMs` if its error is temporary.
 * @throws `outcome-unknown` if a later batch fails for good, because earlier batches have already changed the
 * shop
 */
export async function retryBatch<Value>(isFirst: boolean, commit: () => Promise<Value>): Promise<Value> {
  const deadlineMs = performance.now() + importRetryMs
  for (;;) {
    try {
      return await commit()
    } catch (error) {
      if (isFirst || !isSoukError(error)) throw error
      const isPassing = hasErrorCode(error, 'no-primary', 'overloaded', 'outcome-unknown', 'behind')
      if (!isPassing || performance.now() > deadlineMs) {
        const message = withValues(
          'some changes were applied before an error occurred: {reason}; retry with the same Idempotency-Key',
          { reason: nested(error.source.message) },
        )
        throw new SoukError('outcome-unknown', message, {}, { cause: error })
      }
      await setTimeout(importRetryPauseMs)
    }
  }
}

/** Returns a function that commits one batch of products. */
function createLogSender({ shop, keyHash, by, copiesImages = false }: Sending): Send {
  // `ownVersion` is the catalog version that this import's previous batch produced. After committing a batch,
  // the calls below wait only until this node has applied `ownVersion`. Waiting for the new batch to be
  // applied too would hold up the next batch.
  let ownVersion = 0
  const importId = Number.parseInt(keyHash.slice(0, 12), 16)
  return async (batch, isFirst) => {
    const changes = batch.map(({ change }) => change)
    const products = batch.map(({ change, stock, expectedQuantities }) =>
      omitUndefined({ change, stock, expectedQuantities }),
    )
    // Derive the command id from the batch's product handles, not its index: a retried import may batch
    // differently. A product that is sent again with another precondition needs another id.
    const handles = changes
      .map(({ handle, ifMatch = '' }) => `${handle}${ifMatch && `@${ifMatch}`}`)
      .join(' ')
    const id = parseCommandId(`batch:${hash('sha256', keyHash + handles)}`)
    const result = await retryBatch(isFirst, () =>
      batch.some(({ stock }) => stock !== undefined)
        ? shop.node.stock.import(products, id, { by, importId, ownVersion, copiesImages })
        : shop.node.catalog.change(changes, by, id, { ownVersion, copiesImages }),
    )
    ownVersion = Math.max(ownVersion, result.version)
    if (!batch.some(({ storeChanges }) => storeChanges)) return result
    return await retryBatch(false, () => setStoreStock(shop, batch, result, id))
  }
}

/**
 * Commits all changes (each line is a `LineChange` as JSON) in pipelined batches, and waits until
 * this node has applied them. A dry run changes nothing. Calls `onProgress` after each batch.
 */
export async function sendAll(
  sending: Sending,
  lines: AsyncIterable<string>,
  review?: Review,
  onProgress?: () => void,
): Promise<void> {
  const { shop, tally, dryRun } = sending
  const send: Send = dryRun ? (batch) => previewBatch(shop, batch) : createLogSender(sending)
  const inFlight: { readonly batch: readonly LineChange[]; readonly result: Promise<Result> }[] = []
  const finish = async (): Promise<void> => {
    const oldest = inFlight.shift()
    if (oldest === undefined) return
    const result = await oldest.result
    for (const item of tally.add(oldest.batch, (await review?.(oldest.batch, result, send)) ?? result))
      tally.add([item], await send([item], false))
    onProgress?.()
  }
  let isFirst = true
  try {
    for await (const batch of splitIntoBatches(shop, lines)) {
      const result = send(batch, isFirst)
      // Avoids an unhandled rejection; `finish` awaits the result later.
      result.catch(() => undefined)
      inFlight.push({ batch, result })
      // A product that fills a batch is too large to be evaluated in the turn that applies the previous one.
      if (isFirst || batch.length === 1 || inFlight.length >= importBatchesInFlightMax) await finish()
      isFirst = false
    }
    while (inFlight.length > 0) await finish()
  } finally {
    await Promise.allSettled(inFlight.map(({ result }) => result))
  }
  if (!dryRun) await shop.node.catalog.waitForVersion(tally.catalogVersion)
}
