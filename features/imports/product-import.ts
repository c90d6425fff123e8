import { watchEdits } from '#features/languages/admin/keeping.ts'
import { nested, withValues } from '#util/message.ts'
import { sendAll, type Review } from './batches.ts'
import { recordPlan, reviewPlan } from './confirm.ts'
import { writeItems } from './lists/list.ts'
import { createRedirectWriter } from './lists/redirects.ts'
import { spoolChanges, type OpenedFile, type Spooled } from './read.ts'
import { reportCounts, type Run } from './run.ts'
import type { ImportReport } from './schemas.ts'
import { Spool } from './spool.ts'
import { writeTranslations } from './translations.ts'

async function commit(run: Run, spooled: Spooled, review?: Review): Promise<ImportReport> {
  const { shop, tally, dryRun } = run
  const nameEdits = watchEdits(shop)
  await sendAll(run, spooled.changes.lines(), review, () => reportCounts(run, spooled.count, true))
  const textEdits = dryRun ? null : await nameEdits(true)
  const translated = await writeTranslations(run, spooled)

  let redirectsCreated = 0
  await writeItems(run, spooled.redirects, createRedirectWriter(run, true), dryRun, (outcome) => {
    if (outcome === 'created') redirectsCreated += 1
    else if (typeof outcome === 'object')
      tally.warnings.add(
        'unsupported',
        withValues('Old URLs got no redirect: {reason}', { reason: nested(outcome.reason) }),
      )
  })
  // No export says whether its prices include tax, so a preview of new products says what the shop assumes.
  if (dryRun && tally.counts.created > 0)
    tally.warnings.add(
      'assumption',
      shop.node.quotes.checkoutSettings.pricesIncludeTax
        ? 'Prices are taken as including tax, as set under Settings → Checkout. Check that the prices in the file do.'
        : 'Prices are taken as excluding tax, as set under Settings → Checkout. Check that the prices in the file do.',
    )
  return {
    ...tally.toReport(dryRun),
    ...(redirectsCreated > 0 && { redirectsCreated }),
    ...(textEdits && { textEdits }),
    ...(translated.length > 0 && { translations: translated }),
  }
}

/** Reads a file of products, and imports or previews it. `csv` is null for JSON Lines. */
export async function importProducts(run: Run, csv: OpenedFile | null): Promise<ImportReport> {
  const { preview } = run
  await using temporary = new AsyncDisposableStack()
  const open = async (): Promise<Spool> => (preview?.spools ?? temporary).use(await Spool.open())
  const spooled: Spooled = {
    changes: temporary.use(await Spool.open()),
    redirects: await open(),
    translations: await open(),
    languages: new Set(),
    count: 0,
  }
  await spoolChanges(run, csv, spooled)
  if (preview === undefined) return await commit(run, spooled, reviewPlan(run.shop, run.tally))

  const plan = await open()
  const tally = run.tally.copy()
  const report = await commit(run, spooled, recordPlan(plan))
  preview.confirm = (confirming) =>
    commit({ ...confirming, tally }, { ...spooled, changes: plan }, reviewPlan(run.shop, tally))
  return report
}
