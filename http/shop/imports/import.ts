/** Runs one import: spools the upload, validates all of it, then commits the changes. */

import { createHash, randomUUID } from 'node:crypto'
import type { AppContext } from '../../core/context.ts'
import { ImportTally, sendAll } from './batches.ts'
import type { ImportTask } from './jobs.ts'
import { spoolChanges } from './read.ts'
import type { ImportResponse, ImportJob } from './schemas.ts'
import { Spool } from './spool.ts'

type ImportOptions = Pick<ImportJob, 'type' | 'dryRun' | 'by'> & {
  readonly key: string | undefined
  /** Deletes the variants that the file does not name, of products for which it names some. */
  readonly deletesVariants: boolean
  /** Requests background copies of the products' images at other hosts. */
  readonly copiesImages: boolean
  /** Retains the file after a dry run, so that it can be imported without another upload. */
  readonly retainsFile?: boolean
}

/** Spools an upload to disk and returns the task that imports it. @throws `disk-full`, or what `chunks` throws */
export async function receiveImport(
  shop: AppContext,
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  { key, retainsFile = false, ...options }: ImportOptions,
): Promise<ImportTask> {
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
  const name = [key ?? randomUUID(), hash.digest('hex'), options.deletesVariants].join('\0')
  const keyHash = createHash('sha256').update(name).digest('hex')
  const drop = async (): Promise<void> => await file.close()
  const createTask = (details: Omit<ImportOptions, 'key'>): ImportTask => ({
    ...details,
    run: async (onProgress) => await importFile(shop, file, { ...details, keyHash }, onProgress),
    drop,
  })
  const importFor = (by: string): ImportTask => createTask({ ...options, by, dryRun: false })
  return retainsFile ? { ...createTask(options), importFor } : createTask(options)
}

async function importFile(
  shop: AppContext,
  file: Spool,
  {
    type,
    deletesVariants,
    ...options
  }: Omit<ImportOptions, 'key' | 'retainsFile'> & { readonly keyHash: string },
  onProgress: Parameters<ImportTask['run']>[0],
): Promise<ImportResponse> {
  const tally = new ImportTally(shop.node.catalog.version())
  const changes = await Spool.open()
  try {
    let read = 0
    await spoolChanges(shop, { type, file, deletesVariants }, changes, tally, (count) => {
      read = count
      onProgress({ ...tally.counts, state: 'reading', read, products: 0 })
    })
    await sendAll(shop, changes.lines(), options, tally, () =>
      onProgress({ ...tally.counts, state: 'changing', read, products: read }),
    )
  } finally {
    await changes.close()
  }
  return tally.toReport(options.dryRun)
}
