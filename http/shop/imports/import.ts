/** Runs one import: spools the upload, validates all of it, then commits the changes. */

import { createHash, randomUUID } from 'node:crypto'
import { z } from 'zod'
import type { AppContext } from '../../core/context.ts'
import { needsPriorPrice } from '../catalog/shown-prices.ts'
import { ImportTally, sendAll, type SendOptions } from './batches.ts'
import type { ImportTask } from './jobs.ts'
import { spoolChanges, type ImportSource } from './read.ts'
import { type ImportResponse, type ImportJob, importQuery } from './schemas.ts'
import { Spool } from './spool.ts'

type ImportOptions = z.output<typeof importQuery> & {
  readonly type: ImportJob['type']
  readonly by: string
  readonly key: string | undefined
  /** Retains the file after a dry run, so that it can be imported without another upload. */
  readonly retainsFile?: boolean
}

/** Spools an upload to disk and returns the task that imports it. @throws `disk-full`, or what `chunks` throws */
export async function receiveImport(
  shop: AppContext,
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  options: ImportOptions,
): Promise<ImportTask> {
  const { type, key, deleteVariants: deletesVariants = false, copyImages: copiesImages = true } = options
  const file = await Spool.open()
  const hash = createHash('sha256')
  try {
    for await (const chunk of chunks) {
      hash.update(chunk)
      await file.append(chunk)
    }
  } catch (error) {
    await file.close()
    throw error
  }
  // Command ids derive from this hash of the idempotency key and file, so a retried import resumes on any node.
  const name = [key ?? randomUUID(), hash.digest('hex'), deletesVariants].join('\0')
  const keyHash = createHash('sha256').update(name).digest('hex')
  const source = { type, file, deletesVariants }
  const createTask = (by: string, dryRun = false): ImportTask => ({
    type,
    by,
    dryRun,
    run: (onProgress) => importFile(shop, source, { by, dryRun, keyHash, copiesImages }, onProgress),
    drop: () => file.close(),
  })
  const task = createTask(options.by, options.dryRun)
  return task.dryRun && options.retainsFile === true ? { ...task, importFor: createTask } : task
}

async function importFile(
  shop: AppContext,
  source: ImportSource,
  options: SendOptions,
  onProgress: Parameters<ImportTask['run']>[0],
): Promise<ImportResponse> {
  const tally = new ImportTally(shop.node.catalog.version(), needsPriorPrice(shop.node))
  await using changes = await Spool.open()
  let read = 0
  await spoolChanges(shop, source, changes, tally, (count) => {
    read = count
    onProgress({ ...tally.counts, state: 'reading', read, products: 0 })
  })
  await sendAll(shop, changes.lines(), options, tally, () =>
    onProgress({ ...tally.counts, state: 'changing', read, products: read }),
  )
  return tally.toReport(options.dryRun)
}
