/** Many product changes as a few catalog changes, one log entry each, in order. */
import { createHash } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import type {
  CatalogChangeResult,
  CatalogHistoryEntry,
  ProductChange,
} from '../../../node/catalog/product.ts'
import { catalogChangeSizeBytesMax } from '../../../node/catalog/product.ts'
import { Fault, isFault } from '../../../node/kit/faults.ts'
import { parseCommandId } from '../../../node/kit/ids.ts'
import type { ImportAnswer } from '../../kit/documents.ts'
import {
  importBatchProductsMax,
  importBatchesAtOnce,
  importBatchSizeBytesMax,
  importDetailsSizeBytesMax,
  importDiffMax,
  importRetryMs,
  importRetryPauseMs,
  rejectedLinesMax,
} from '../../kit/limits.ts'
import type { Shop } from '../../shop.ts'
import type { LineChange, Rejected } from './csv/products.ts'

/** One product has a batch to itself if need be. Leaves room for what surrounds it in a command. */
export const changeSizeBytesMax = catalogChangeSizeBytesMax - 4_096

type Difference = NonNullable<ImportAnswer['diff']>[number]

/** The first of many details, up to a number and a size. */
class Details<T> {
  readonly items: T[] = []
  readonly #max: number
  #leftBytes = importDetailsSizeBytesMax

  constructor(max: number) {
    this.#max = max
  }

  push(detail: T): void {
    if (this.items.length === this.#max || this.#leftBytes < 0) return
    this.#leftBytes -= Buffer.byteLength(JSON.stringify(detail))
    if (this.#leftBytes >= 0) this.items.push(detail)
  }
}

type Result = CatalogChangeResult & { readonly history?: readonly CatalogHistoryEntry[] }

/** Adds up what became of the products. */
export class Tally {
  readonly counts = { done: 0, created: 0, updated: 0, unchanged: 0, rejectedLines: 0 }
  catalogVersion: number
  /** The columns of a CSV file that were not read. */
  ignoredColumns: string[] = []
  readonly #rejected = new Details<Rejected>(rejectedLinesMax)
  readonly #differences = new Details<Difference>(importDiffMax)
  /** Of the results so far. */
  #newest = 0

  constructor(catalogVersion: number) {
    this.catalogVersion = catalogVersion
  }

  reject(rejected: Rejected): void {
    this.counts.rejectedLines += 1
    this.#rejected.push(rejected)
  }

  /**
   * Takes the results in the order of the file. Returns the items to send again, each alone. Small changes of large products may
   * be too large together. And after an election a batch may have come before an earlier one, which still had its SKUs.
   */
  add(items: readonly LineChange[], { version, outcomes, history = [] }: Result): LineChange[] {
    const isEarly = version < this.#newest
    this.#newest = Math.max(this.#newest, version)
    this.catalogVersion = Math.max(this.catalogVersion, version)
    const again = items.filter((item, index) => {
      const code = outcomes[index]?.code
      if ((code === 'too-large' && items.length > 1) || (code === 'conflict' && isEarly)) return true
      this.#count(item, outcomes[index])
      return false
    })
    const lines = new Map(items.map(({ change, line }) => [change.handle, line]))
    for (const { handle, change, fields } of history)
      if (change !== 'deleted')
        this.#differences.push({ handle, line: lines.get(handle) ?? 0, change, fields })
    return again
  }

  #count({ line }: LineChange, result: Result['outcomes'][number] | undefined): void {
    this.counts.done += 1
    const outcome = result?.outcome
    if (outcome === 'rejected') this.reject({ line, reason: result?.reason ?? 'rejected' })
    else if (outcome === 'created' || outcome === 'updated') this.counts[outcome] += 1
    else this.counts.unchanged += 1
  }

  /** `diff` is there only after a dry run. */
  answer(isDryRun: boolean): ImportAnswer {
    const { created, updated, unchanged } = this.counts
    const rejected = this.#rejected.items.toSorted((a, b) => a.line - b.line)
    const diff = isDryRun ? { diff: this.#differences.items } : {}
    const { catalogVersion, ignoredColumns } = this
    const ignored = ignoredColumns.length === 0 ? {} : { ignoredColumns }
    return { created, updated, unchanged, rejected, catalogVersion, ...ignored, ...diff }
  }
}

/** Some changes at a time. `lines`: `[line, change]` as JSON. */
async function* batchesOf(lines: AsyncIterable<string>): AsyncGenerator<LineChange[]> {
  let batch: LineChange[] = []
  let sizeBytes = 0
  for await (const text of lines) {
    const textSizeBytes = Buffer.byteLength(text)
    const isFull =
      batch.length >= importBatchProductsMax || sizeBytes + textSizeBytes > importBatchSizeBytesMax
    if (batch.length > 0 && isFull) {
      yield batch
      batch = []
      sizeBytes = 0
    }
    const [line, change] = JSON.parse(text) as [number, ProductChange]
    batch.push({ line, change })
    sizeBytes += textSizeBytes
  }
  if (batch.length > 0) yield batch
}

/** Sends one batch. `isFirst`: nothing was changed before. */
type Send = (changes: readonly ProductChange[], isFirst: boolean) => Promise<Result>

/** Faults after which the same batch may be sent again under the same command id. */
const passing = new Set(['no-primary', 'overloaded', 'outcome-unknown', 'behind'])

/**
 * Sends batches to the log. The first may fail as it likes. After it the request is half done, and a 503 would say that
 * nothing happened: later batches are repeated through an election, and end in `outcome-unknown` if that fails.
 */
function toLog(shop: Shop, keyHash: string, by: string): Send {
  // The log may decide the next batch while this node applies the last one.
  let ownVersion = 0
  return async (changes, isFirst) => {
    // Named by its products, not by its place: a repeated import may divide the file differently.
    const handles = changes.map(({ handle }) => handle).join(' ')
    const id = parseCommandId(`batch:${createHash('sha256').update(keyHash).update(handles).digest('hex')}`)
    const endMs = performance.now() + importRetryMs
    for (;;) {
      try {
        const result = await shop.replica.catalog.change(changes, by, id, { ownVersion })
        ownVersion = Math.max(ownVersion, result.version)
        return result
      } catch (error) {
        if (isFirst || !isFault(error)) throw error
        if (!passing.has(error.code) || performance.now() > endMs) {
          const message = `a part was changed, then it failed: ${error.message}; repeat the request with its Idempotency-Key`
          throw new Fault('outcome-unknown', message, {}, { cause: error })
        }
        await setTimeout(importRetryPauseMs)
      }
    }
  }
}

function toPreview(shop: Shop): Send {
  return async (changes) => await Promise.resolve(shop.replica.catalog.preview(changes))
}

/**
 * Sends all changes (`[line, change]` as JSON), and waits until this node has them. A dry run changes nothing. Calls `told`
 * after each batch.
 */
export async function sendAll(
  shop: Shop,
  lines: AsyncIterable<string>,
  { dryRun, by, keyHash }: { readonly dryRun: boolean; readonly by: string; readonly keyHash: string },
  tally: Tally,
  told: () => void = () => undefined,
): Promise<void> {
  const send = dryRun ? toPreview(shop) : toLog(shop, keyHash, by)
  const underWay: { readonly batch: readonly LineChange[]; readonly result: Promise<Result> }[] = []
  const begin = (batch: readonly LineChange[], isFirst = false): void => {
    const changes = batch.map(({ change }) => change)
    const result = send(changes, isFirst)
    // Its failure is told when its turn comes.
    result.catch(() => undefined)
    underWay.push({ batch, result })
  }
  const finish = async (): Promise<void> => {
    const oldest = underWay.shift()
    if (oldest === undefined) return
    for (const item of tally.add(oldest.batch, await oldest.result))
      tally.add([item], await send([item.change], false))
    told()
  }
  let isFirst = true
  try {
    for await (const batch of batchesOf(lines)) {
      begin(batch, isFirst)
      if (isFirst || underWay.length >= importBatchesAtOnce) await finish()
      isFirst = false
    }
    while (underWay.length > 0) await finish()
  } finally {
    await Promise.allSettled(underWay.map(({ result }) => result))
  }
  if (!dryRun) await shop.replica.catalog.waitForVersion(tally.catalogVersion)
}
