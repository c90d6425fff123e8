/**
 * Imports a file with one independent item per row, such as redirects or customers. As with products, the
 * whole file is validated before any item is committed.
 */

import { hash } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import { retryBatch } from '#features/imports/batches.ts'
import { checkCount } from '#features/imports/limits.ts'
import { reportCounts, type Run } from '#features/imports/run.ts'
import type { ImportReport } from '#features/imports/schemas.ts'
import { Spool } from '#features/imports/spool.ts'
import type { Warn } from '#features/imports/warnings.ts'
import type { CsvFile } from '#http/core/csv/records.ts'
import { checkErrorValues, checkRow, Row, type Column, type RowArguments } from '#http/core/csv/table.ts'
import { parseCommandId, type CommandId } from '#util/ids.ts'
import { withValues, type Message } from '#util/message.ts'

/** An item and its line. */
type Numbered<Item> = readonly [line: number, item: Item]
/** The outcome of importing one item. An object with a `reason` means that the item was rejected. */
export type ItemOutcome = 'created' | 'updated' | 'unchanged' | { readonly reason: Message }
/** The callbacks through which a reader reports warnings, and values that it does not import. */
export type RowNotes = { readonly warn: Warn; readonly ignore: (column: Column) => void }

/** Commits batches of imported items, or only previews them in a dry run. */
export type ListWriter<Item> = {
  readonly batchLength: number
  readonly write: (batch: readonly Numbered<Item>[], id: CommandId) => Promise<readonly ItemOutcome[]>
}

/** Reads the rows of one file. */
export type ListReader<Item> = ListWriter<Item> & {
  /** True if the file has no header, so that its first line is a data row. */
  readonly hasNoHeader?: boolean
  /** Sees every row before any is read, in order to learn how the file writes its dates. */
  readonly observe?: ((row: Row) => void) | undefined
  /**
   * Returns null for a row that needs no change.
   * @throws LineError
   */
  readonly read: (row: Row, notes: RowNotes) => Item | null
  /** Returns the key that identifies an item. A second item with the same key is rejected as a duplicate. */
  readonly toKey: (item: Item) => string
  /** The reason why a duplicate is rejected. `{line}` stands for the line of the first item. */
  readonly repeatedMessage: string
  /** Describes what the shop has for each item, if the item's effect depends on that. */
  readonly inspect?: (items: readonly Item[]) => Promise<readonly unknown[]> | readonly unknown[]
  /** Returns what only this kind of list adds to the report, once all items are written. */
  readonly toReport?: () => Partial<ImportReport>
}

/** Yield to the event loop after this many rows. */
const rowsPerTick = 200

/** Shows all rows to `observe`, and then yields them. They wait on disk, because a file may be large. */
async function* observeFirst(rows: AsyncIterable<Row>, observe: (row: Row) => void): AsyncGenerator<Row> {
  await using spool = await Spool.open()
  for await (const row of rows) {
    observe(row)
    await spool.appendLine(JSON.stringify(row.toArguments()))
  }
  for await (const text of spool.lines()) yield new Row(...(JSON.parse(text) as RowArguments))
}

/**
 * Writes the valid rows to `items`, and returns their number.
 * @throws `invalid-request` for a malformed file, `too-large`
 */
async function spoolItems<Item>(
  run: Run,
  file: CsvFile,
  reader: ListReader<Item>,
  items: Spool,
): Promise<number> {
  const { tally } = run
  const { header } = file
  const ignored = new Map<number, number>()
  const ignore = (column: Column): void => {
    if (column !== undefined) ignored.set(column, (ignored.get(column) ?? 0) + 1)
  }
  const lines = new Map<string, number>()
  const add = async (row: Row): Promise<void> => {
    const { line } = row
    try {
      const reason = checkRow(file, row)
      if (reason !== null) throw row.toError(reason)
      const warnings: Parameters<Warn>[] = []
      const item = reader.read(row, { ignore, warn: (...warning) => void warnings.push(warning) })
      // The reader's own errors come first. They quote no title, which may be an address if there is no header.
      checkErrorValues(header, row)
      if (item !== null) {
        const first = lines.getOrInsert(hash('sha256', reader.toKey(item), 'base64'), line)
        if (first !== line) throw row.toError(withValues(reader.repeatedMessage, { line: first }))
      }
      for (const [code, message] of warnings) tally.warnings.add(code, message, { handle: '', line })
      for (const column of row.cells.keys())
        if (!header.isKept(column) && row.isFilled(column) && !reader.hasNoHeader) ignore(column)
      if (item === null) tally.counts.unchanged += 1
      else await items.appendLine(JSON.stringify([line, item]))
    } catch (error) {
      tally.rejectLine(error)
    }
  }
  if (reader.hasNoHeader) await add(header.toRow())
  let count = 0
  for await (const row of reader.observe ? observeFirst(file.rows, reader.observe) : file.rows) {
    await add(row)
    checkCount(lines.size, 'an import can have at most {count} lines')
    if ((count += 1) % rowsPerTick !== 0) continue
    reportCounts(run, lines.size, false)
    await setImmediate()
  }
  tally.addIgnored(header, ignored)
  return lines.size
}

/**
 * Reads the spooled items, each `[line, item]` as JSON, and passes them to the writer one batch at a time.
 * `isFirst` means that the import has not changed the shop yet, so a failure of the first batch is rethrown
 * instead of retried.
 */
export async function writeItems<Item>(
  { keyHash }: Run,
  items: Spool,
  { batchLength, write }: ListWriter<Item>,
  isFirst: boolean,
  onOutcome: (outcome: ItemOutcome, line: number) => void,
): Promise<void> {
  let batch: Numbered<Item>[] = []
  let isUntouched = isFirst
  const flush = async (): Promise<void> => {
    const lines = batch.map(([line]) => line)
    const id = parseCommandId(`list:${hash('sha256', keyHash + lines.join())}`)
    const outcomes = await retryBatch(isUntouched, () => write(batch, id))
    for (const [at, outcome] of outcomes.entries()) onOutcome(outcome, lines[at]!)
    batch = []
    isUntouched = false
    await setImmediate()
  }
  for await (const text of items.lines())
    if (batch.push(JSON.parse(text) as Numbered<Item>) === batchLength) await flush()
  if (batch.length > 0) await flush()
}

/**
 * Returns a writer that compares the shop with what a preview saw. A preview fills `seen` with a checksum for
 * each line. Its confirmation skips the lines whose checksum has changed.
 */
function guardWriter<Item>({ preview, dryRun }: Run, reader: ListReader<Item>): ListWriter<Item> {
  const { batchLength, inspect, write } = reader
  if (inspect === undefined || preview === undefined) return reader
  /**
   * The lines to write, by batch. A retry must send the same lines, although its first attempt may have
   * applied.
   */
  const selected = new WeakMap<object, Numbered<Item>[]>()
  const select = async (batch: readonly Numbered<Item>[]): Promise<Numbered<Item>[]> => {
    const states = await inspect(batch.map(([, item]) => item))
    return batch.filter(([line], at) => {
      const checksum = crc32(JSON.stringify(states[at]))
      if (dryRun) preview.seen[line] = checksum
      return preview.seen[line] === checksum
    })
  }
  return {
    batchLength,
    async write(batch, id) {
      const kept = selected.get(batch) ?? (await select(batch))
      selected.set(batch, kept)
      const outcomes = kept.length === 0 ? [] : await write(kept, id)
      const byItem = new Map(kept.map((item, at) => [item, outcomes[at]]))
      return batch.map(
        (item) => byItem.get(item) ?? { reason: 'this entry has changed in the shop since the preview' },
      )
    },
  }
}

/** Imports or previews a list. */
export async function importList<Item>(run: Run, file: CsvFile, reader: ListReader<Item>): Promise<void> {
  const { tally } = run
  await using items = await Spool.open()
  const count = await spoolItems(run, file, reader, items)
  const report = (): void => reportCounts(run, count, true)
  report()
  await writeItems(run, items, guardWriter(run, reader), true, (outcome, line) => {
    tally.counts.done += 1
    if (typeof outcome === 'string') tally.counts[outcome] += 1
    else tally.reject({ line, reason: outcome.reason })
    if (tally.counts.done % reader.batchLength === 0) report()
  })
  report()
}
