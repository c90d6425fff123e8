import type { Core } from '#node/core/core.ts'
import { getTrustedMs } from '#node/core/log/calendar.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import { ignoreExpected } from '#util/errors.ts'
import { repeatingTask } from '#util/timing.ts'
import { submitSettings } from './commands.ts'
import type { QuoteRows } from './pricing-table.ts'
import { isDue } from './tax-rate.ts'

const pollIntervalMs = 1_000

/**
 * While this node is the primary, activates scheduled tax rates when they are due. It does so by writing the
 * settings back unchanged, because `checkout.configure` activates all due rates. The write is a
 * compare-and-set, so a late or repeated write does no harm.
 */
export function startScheduledRates(context: Core<QuoteRows>): void {
  const { clusterTime, log, shop } = context
  const startDue = async (): Promise<void> => {
    if (!log.mayRunJobs()) return
    const { value: settings, revision } = shop.pricing.settings()
    const now = formatInstant(getTrustedMs(clusterTime))
    if (!settings.taxRates.some((rate) => isDue(rate, now))) return
    // Ignore a conflict, or the lack of a primary or of disk space. The next poll tries again.
    await submitSettings(context, { settings, revision }).catch(ignoreExpected)
  }
  repeatingTask(context, pollIntervalMs, startDue, 'failed to start scheduled tax rates; retrying')
}
