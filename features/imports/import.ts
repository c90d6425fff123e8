/** Runs one import: spools the upload, validates all of it, then commits the changes. */

import { createHash, randomUUID, hash } from 'node:crypto'
import { z } from 'zod'
import type { AppContext } from '#http/core/context.ts'
import { tableChoiceSchema } from '#http/core/csv/choices.ts'
import { listNotices, listOfferedSheets, openTable } from '#http/core/csv/open.ts'
import { needsPriorPrice } from '#http/shop/catalog/shown-prices.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { Chunks } from '#util/streams.ts'
import { ImportTally } from './batches.ts'
import type { Importer, ImportTask } from './jobs.ts'
import { applyChoice, knownTitles } from './kinds.ts'
import { openCustomers } from './lists/customers.ts'
import { importList, type ListReader } from './lists/list.ts'
import { openRedirects } from './lists/redirects.ts'
import { openSubscribers } from './lists/subscribers.ts'
import { importProducts } from './product-import.ts'
import { Questions } from './questions.ts'
import type { OpenedFile } from './read.ts'
import type { Preview, Run } from './run.ts'
import {
  type ColumnChoice,
  columnChoiceSchema,
  type ImportReport,
  type ImportJob,
  importQuery,
} from './schemas.ts'
import { Spool } from './spool.ts'

type ImportOptions = z.output<typeof importQuery> &
  Importer & {
    readonly type: ImportJob['type']
    readonly key: string | undefined
  }

/**
 * Spools an upload to disk and returns the task that imports it.
 * @throws `disk-full`, or what `chunks` throws
 */
export async function receiveImport(
  shop: AppContext,
  chunks: Chunks,
  options: ImportOptions,
): Promise<ImportTask> {
  const { type, key, deleteVariants: deletesVariants = false, copyImages: copiesImages = true } = options
  const { restore: restores = false } = options
  const file = await Spool.open()
  const hasher = createHash('sha256')
  try {
    for await (const chunk of chunks) {
      hasher.update(chunk)
      await file.append(chunk)
    }
  } catch (error) {
    await file.close()
    throw error
  }

  const fileHash = hasher.digest('hex')
  const requestKey = key ?? randomUUID()
  let preview: Preview | undefined
  const createTask = ({ by, role }: Importer, choice: ColumnChoice, dryRun = false): ImportTask => {
    // Hash everything that identifies this import. The command ids of its batches are derived from the hash,
    // so a retry on any node skips the batches that were already committed.
    const reading = [fileHash, deletesVariants, choice.kind, choice.columns].concat(
      choice.language || [],
      choice.metafields ?? [],
      Object.values(tableChoiceSchema.parse(choice)),
    )
    const name = [requestKey, ...reading]
      .concat(restores ? 'restore' : [], choice.answers ?? [], choice.tag || [], choice.group || [])
      .join('\0')
    const fileStamp = hash('sha256', reading.join('\0'), 'base64url').slice(0, 8)
    const keyHash = hash('sha256', name)

    const isRetained = dryRun && options.retain === true
    // Answers and a tag add to how the file is read. Any other choice replaces that, and may lead to other
    // questions.
    const next: ImportTask['next'] = (importer, other) => {
      const added = omitUndefined({ answers: other?.answers, tag: other?.tag, group: other?.group })
      return Object.keys(added).length === 0
        ? createTask(importer, other ?? choice, other !== undefined)
        : createTask(importer, { ...choice, ...added }, true)
    }
    return {
      type,
      by,
      dryRun,
      async run(onProgress) {
        if (isRetained) {
          await preview?.spools.disposeAsync()
          preview = { spools: new AsyncDisposableStack(), seen: [], versions: new Map() }
        }
        const tally = new ImportTally(shop.node.catalog.version(), needsPriorPrice(shop.node))
        const options = { by, role, dryRun, keyHash, copiesImages, deletesVariants, restores, choice }
        const questions = new Questions(choice.answers)
        const report = await importFile(
          { ...options, shop, file: () => file.chunks(), fileStamp, preview, tally, questions, onProgress },
          type,
        )
        const asked = dryRun ? questions.list() : []
        return { ...report, ...(asked.length > 0 && { questions: asked }) }
      },
      async drop() {
        await Promise.all([file.close(), preview?.spools.disposeAsync()])
      },
      ...(isRetained && { next }),
    }
  }
  return createTask(options, columnChoiceSchema.parse(options), options.dryRun)
}

const listOpeners = { customers: openCustomers, redirects: openRedirects, subscribers: openSubscribers }

/** Opens a CSV file or a workbook, and reports how it is read, so that staff can choose otherwise. */
async function openFile({ file, choice, onProgress }: Run): Promise<OpenedFile> {
  const table = await openTable(file, { ...choice, titles: knownTitles }).catch((error: unknown) => {
    const sheets = listOfferedSheets(error)
    const { kind = 'products', consent, wording } = choice
    if (sheets.length > 0) onProgress({ columns: { kind, consent, wording, titles: [], fields: {}, sheets } })
    throw error
  })
  const { header, columns } = applyChoice(table.header, choice)
  onProgress({ columns: { ...columns, ...(table.sheets.length > 1 && { sheets: [...table.sheets] }) } })
  return { ...table, header, kind: columns.kind }
}

async function importFile(run: Run, type: ImportJob['type']): Promise<ImportReport> {
  const csv = type === 'text/csv' ? await openFile(run) : null
  const kind = csv?.kind ?? 'products'
  for (const notice of csv ? listNotices(csv, kind !== 'customers' && kind !== 'subscribers') : [])
    run.tally.warnings.add('assumption', notice)
  if (csv === null || kind === 'products' || kind === 'woocommerce')
    return await (run.preview?.confirm?.(run) ?? importProducts(run, csv))

  const reader = listOpeners[kind](run, csv.header) as ListReader<unknown>
  await importList({ ...run, onProgress: (progress) => run.onProgress({ ...progress, kind }) }, csv, reader)
  return { kind, ...run.tally.toReport(run.dryRun), ...reader.toReport?.() }
}
