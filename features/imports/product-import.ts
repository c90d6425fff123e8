import { watchEdits } from '#features/languages/admin/keeping.ts'
import type { AppContext } from '#http/core/context.ts'
import { nested, withValues } from '#util/message.ts'
import { sendAll, type ImportTally, type Review, type SendOptions } from './batches.ts'
import { recordPlan, reviewPlan } from './confirm.ts'
import type { Importer } from './jobs.ts'
import { writeItems } from './lists/list.ts'
import { createRedirectWriter } from './lists/redirects.ts'
import { spoolChanges, type ImportSource } from './read.ts'
import type { ImportReport } from './schemas.ts'
import { Spool } from './spool.ts'
import { Translations } from './translations.ts'

/** Receives the counts so far, the number of products read, and whether the whole file has been read. */
export type OnCount = (tally: ImportTally, read: number, isRead: boolean) => void

/** One run of an import: a preview, or the import itself. */
export type Run = {
  readonly options: SendOptions & Importer
  readonly tally: ImportTally
  readonly onCount: OnCount
}

/** A file that has been read, with its number of products. */
type Spooled = Parameters<typeof spoolChanges>[2] & { readonly count: number }

/** Imports what a preview showed. */
export type Confirm = (options: Run['options'], onCount: OnCount) => Promise<ImportReport>

async function commit(
  shop: AppContext,
  { changes, redirects, translations, count }: Spooled,
  { options, tally, onCount }: Run,
  review?: Review,
): Promise<ImportReport> {
  const nameEdits = watchEdits(shop)
  await sendAll(shop, changes.lines(), { ...options, review }, tally, () => onCount(tally, count, true))
  const textEdits = options.dryRun ? null : await nameEdits(true)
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
      shop.node.quotes.checkoutSettings.pricesIncludeTax
        ? 'Prices are taken as including tax, as set under Settings → Checkout. Check that the prices in the file do.'
        : 'Prices are taken as excluding tax, as set under Settings → Checkout. Check that the prices in the file do.',
    )
  return {
    ...tally.toReport(options.dryRun),
    ...(redirectsCreated > 0 && { redirectsCreated }),
    ...(textEdits && { textEdits }),
    ...(translated.length > 0 && { translations: translated }),
  }
}

/**
 * Reads a file of products, and imports or previews it. A preview that staff may confirm passes `retained`,
 * which then owns the spools that `confirm` needs.
 */
export async function importProducts(
  shop: AppContext,
  source: ImportSource,
  run: Run,
  retained?: AsyncDisposableStack,
): Promise<{ readonly report: ImportReport; readonly confirm?: Confirm }> {
  await using temporary = new AsyncDisposableStack()
  const open = async (): Promise<Spool> => (retained ?? temporary).use(await Spool.open())
  const changes = temporary.use(await Spool.open())
  const redirects = await open()
  const translations = new Translations(shop, await open(), run.options, run.tally)
  const spooled = { changes, redirects, translations, count: 0 }
  await spoolChanges(shop, source, spooled, run.tally, (count) => {
    spooled.count = count
    run.onCount(run.tally, count, false)
  })
  if (retained === undefined) return { report: await commit(shop, spooled, run) }
  const plan = await open()
  const tally = run.tally.copy()
  return {
    report: await commit(shop, spooled, run, recordPlan(plan)),
    confirm: (options, onCount) => {
      const planned = { ...spooled, changes: plan, translations: translations.copy(options, tally) }
      return commit(shop, planned, { options, tally, onCount }, reviewPlan(shop, tally))
    },
  }
}
