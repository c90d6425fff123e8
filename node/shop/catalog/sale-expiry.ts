import type { Core } from '#node/core/core.ts'
import { getTrustedMs } from '#node/core/log/calendar.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import { ignoreExpected } from '#util/errors.ts'
import { repeatingTask } from '#util/timing.ts'
import { writeCatalog } from './commands.ts'
import type { CatalogRows } from './rows.ts'

const pollIntervalMs = 1_000
/** The products of one log entry, as in an import. */
const batchLimits = { countMax: 100, sizeBytesMax: 256 * 1024 }
/** The author that the history names. */
const author = 'Sale schedule'

/**
 * While this node is the primary, sends an empty change for each product whose sale is due. The state machine
 * starts or ends the sale from the product as it then is, so a change that is late or repeated does no harm.
 */
export function endDueSales(context: Core<CatalogRows>): void {
  const { clusterTime, log, shop } = context
  const endDue = async (): Promise<void> => {
    while (log.mayRunJobs()) {
      const due = shop.products.listDueSales(formatInstant(getTrustedMs(clusterTime)), batchLimits)
      if (due.length === 0) return
      const changes = due.map((handle) => ({ op: 'merge', handle, fields: {}, ifMatch: '*' }) as const)
      // The body names no node, so that `CrashGuard` recognizes it on every primary.
      const { outcomes } = await log.submit(writeCatalog, { changes, by: author })
      if (!outcomes.some(({ outcome }) => outcome === 'updated')) return
    }
  }
  // The next poll repeats a command that failed for lack of a primary or of disk space.
  const poll = () => endDue().catch(ignoreExpected)
  repeatingTask(context, pollIntervalMs, poll, 'failed to end sales; retrying')
}
