import type { Core } from '#node/core/core.ts'
import { getTrustedMs } from '#node/core/log/calendar.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import { ignoreExpected } from '#util/errors.ts'
import { repeatingTask } from '#util/timing.ts'
import { writeCatalog } from './commands.ts'
import type { CatalogRows } from './rows.ts'

const pollIntervalMs = 1_000
/** Limits on the products that one log entry changes. An import uses batches of the same size. */
const batchLimits = { countMax: 100, sizeBytesMax: 256 * 1024 }
/** The author that the catalog's change history shows for these changes. */
const author = 'Sale schedule'

/**
 * Starts a background task that starts and ends scheduled sales while this node is the primary. It proposes
 * an empty change for each product whose sale is due. The state machine then starts or ends the sale based on
 * the product's current state, so a late or repeated change does no harm.
 */
export function endDueSales(context: Core<CatalogRows>): void {
  const { clusterTime, log, shop } = context
  const endDue = async (): Promise<void> => {
    while (log.mayRunJobs()) {
      const due = shop.products.listDueSales(formatInstant(getTrustedMs(clusterTime)), batchLimits)
      if (due.length === 0) return
      const changes = due.map((handle) => ({ op: 'merge', handle, fields: {}, ifMatch: '*' }) as const)
      // Leave this node's name out of the command, so that every primary proposes an identical command. If
      // the command crashes this process, `CrashGuard` can then recognize and refuse it when the next primary
      // proposes it.
      const { outcomes } = await log.submit(writeCatalog, { changes, by: author })
      if (!outcomes.some(({ outcome }) => outcome === 'updated')) return
    }
  }
  // Ignore expected errors, such as no primary or a full disk: the next poll retries the command.
  const poll = () => endDue().catch(ignoreExpected)
  repeatingTask(context, pollIntervalMs, poll, 'failed to end sales; retrying')
}
