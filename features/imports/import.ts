/** Runs one import: spools the upload, validates all of it, then commits the changes. */

import { createHash, randomUUID } from 'node:crypto'
import { z } from 'zod'
import type { AppContext } from '#http/core/context.ts'
import { needsPriorPrice } from '#http/shop/catalog/shown-prices.ts'
import { nested, withValues } from '#util/message.ts'
import { ImportTally, sendAll, type SendOptions } from './batches.ts'
import { openCsv, warnOfDialect } from './csv/products.ts'
import type { Importer, ImportTask } from './jobs.ts'
import { applyChoice } from './kinds.ts'
import { openCustomers } from './lists/customers.ts'
import { importList, writeItems, type ListReader } from './lists/list.ts'
import { createRedirectWriter, openRedirects } from './lists/redirects.ts'
import { openSubscribers } from './lists/subscribers.ts'
import { spoolChanges, type ImportSource } from './read.ts'
import {
  type ColumnChoice,
  columnChoiceSchema,
  type ImportReport,
  type ImportJob,
  importQuery,
} from './schemas.ts'
import { Spool } from './spool.ts'
import { Translations } from './translations.ts'

type ImportOptions = z.output<typeof importQuery> &
  Importer & {
    readonly type: ImportJob['type']
    readonly key: string | undefined
    /** Retains the file after a dry run, so that it can be imported without another upload. */
    readonly retainsFile?: boolean
  }

/**
 * Spools an upload to disk and returns the task that imports it.
 * @throws `disk-full`, or what `chunks` throws
 */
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
  const upload = { type, file, deletesVariants }
  const fileHash = hash.digest('hex')
  const requestKey = key ?? randomUUID()
  const createTask = ({ by, role }: Importer, choice: ColumnChoice, dryRun = false): ImportTask => {
    // Hash everything that identifies this import. The command ids of its batches are derived from the hash,
    // so a retry on any node skips the batches that were already committed.
    const name = [requestKey, fileHash, deletesVariants, choice.kind, choice.columns]
      .concat(choice.language || [], choice.metafields ?? [])
      .join('\0')
    const keyHash = createHash('sha256').update(name).digest('hex')
    const sending = { by, role, dryRun, keyHash, copiesImages }
    const next: ImportTask['next'] = (importer, other) =>
      createTask(importer, other ?? choice, other !== undefined)
    return {
      type,
      by,
      dryRun,
      run: (onProgress) => importFile(shop, { ...upload, choice }, sending, onProgress),
      drop: () => file.close(),
      ...(dryRun && options.retainsFile === true && { next }),
    }
  }
  return createTask(options, columnChoiceSchema.parse(options), options.dryRun)
}

type Upload = Pick<ImportSource, 'file' | 'deletesVariants'> &
  Pick<ImportJob, 'type'> & { readonly choice: ColumnChoice }
type OnProgress = Parameters<ImportTask['run']>[0]

const listOpeners = { customers: openCustomers, redirects: openRedirects, subscribers: openSubscribers }

async function importFile(
  shop: AppContext,
  { type, choice, ...upload }: Upload,
  options: SendOptions & Importer,
  onProgress: OnProgress,
): Promise<ImportReport> {
  const tally = new ImportTally(shop.node.catalog.version(), needsPriorPrice(shop.node))
  const opened = type === 'text/csv' ? await openCsv(() => upload.file.chunks()) : null
  const chosen = opened && applyChoice(opened.header, choice)
  const csv = chosen && { ...opened, header: chosen.header }
  const kind = chosen?.columns.kind ?? 'products'
  if (chosen !== null) onProgress({ columns: chosen.columns })
  const isList = csv !== null && kind !== 'products' && kind !== 'woocommerce'
  const list = isList ? listOpeners[kind](shop, csv.header, { ...options, ...choice }, tally) : null
  if (csv !== null) warnOfDialect(csv, tally, kind !== 'customers' && kind !== 'subscribers')
  const report = (read: number, isRead: boolean): void =>
    onProgress({
      ...tally.counts,
      ...(list && { kind: list.kind }),
      state: isRead ? 'changing' : 'reading',
      read,
      products: isRead ? read : 0,
    })
  if (csv !== null && list !== null) {
    await importList(csv, list as ListReader<unknown>, options.keyHash, tally, report)
    return { kind: list.kind, ...tally.toReport(options.dryRun) }
  }
  await using changes = await Spool.open()
  await using redirects = await Spool.open()
  await using texts = await Spool.open()
  const translations = new Translations(shop, texts, options, tally)
  let read = 0
  const isChosen = (choice.kind ?? choice.columns) !== undefined
  const source = { ...upload, csv, kind, isChosen, language: choice.language, metafields: choice.metafields }
  await spoolChanges(shop, source, { changes, redirects, translations }, tally, (count) =>
    report((read = count), false),
  )
  await sendAll(shop, changes.lines(), options, tally, () => report(read, true))
  const translated = await translations.write()
  let redirectsCreated = 0
  const writer = createRedirectWriter(shop, options, null, true)
  await writeItems(redirects, writer, { ...options, isFirst: options.dryRun }, (outcome) => {
    if (outcome === 'created') redirectsCreated += 1
    else if (typeof outcome === 'object')
      tally.warnings.add(
        'unsupported',
        withValues('Old URLs got no redirect: {reason}', { reason: nested(outcome.reason) }),
      )
  })
  // No export says whether its prices include tax, so a preview of new products says what the shop assumes.
  if (options.dryRun && tally.counts.created > 0)
    tally.warnings.add(
      'assumption',
      shop.node.quotes.settings().value.pricesIncludeTax
        ? 'Prices are taken as including tax, as set under Settings → Checkout. Check that the prices in the file do.'
        : 'Prices are taken as excluding tax, as set under Settings → Checkout. Check that the prices in the file do.',
    )
  return {
    ...tally.toReport(options.dryRun),
    ...(redirectsCreated > 0 && { redirectsCreated }),
    ...(translated.length > 0 && { translations: translated }),
  }
}
