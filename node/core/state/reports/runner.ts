import { reportTimeoutMs } from '#node/core/log/limits.ts'
import type { ShopDatabase } from '#node/core/state/shop.ts'
import type { Clock } from '#util/clock.ts'
import { SoukError } from '#util/errors.ts'
import { overloaded, withTimeout, yieldToEventLoop } from '#util/timing.ts'
import type { Report } from './report.ts'

/** The most reports that are in progress at once. They take turns, one step each. */
export const reportsMax = 16
/**
 * After this time, a paginated report is asked to return early. Limiting the number of rows instead could not
 * prevent a timeout, because the time per row depends on the disk, the load and the other reports.
 */
export const overdueMs = reportTimeoutMs / 2

type Options = {
  readonly clock: Clock
  readonly shop: Pick<ShopDatabase, 'reportSteps' | 'exclusively' | 'replaced' | 'isClosed'>
}

/**
 * Runs reports on this node's rows, off the event loop. To run one on a voter, call it from a query's
 * handler.
 */
export function createReportRunner(options: Options) {
  let lastId = 0
  let running = 0
  let replacementCount = 0
  /** The value of `#replacements` at the last step, and so for the rows that the executor has cached. */
  let cachedReplacements = 0
  options.shop.replaced.on(() => (replacementCount += 1))

  async function runSteps<Request, Result>(
    report: Report<Request, Result>,
    request: Request,
    signal: AbortSignal,
  ) {
    const { clock, shop } = options
    const id = (lastId += 1)
    const replacements = replacementCount
    const overdueAtMs = clock.monotonicMs() + overdueMs
    const runStep = async () => {
      signal.throwIfAborted()
      if (shop.isClosed) throw new SoukError('internal', 'this node is stopping')
      if (replacements !== replacementCount) throw overloaded('a snapshot has replaced the rows')
      // A snapshot may repair a row without changing its stamp.
      if (replacements !== cachedReplacements) shop.reportSteps.release()
      cachedReplacements = replacements
      return await shop.reportSteps.step(id, report, request, clock.monotonicMs() >= overdueAtMs)
    }
    running += 1
    try {
      for (;;) {
        const step = await shop.exclusively(runStep)
        if (step.done) return step.value
        await yieldToEventLoop(clock)
      }
    } finally {
      shop.reportSteps.end(id)
      running -= 1
    }
  }

  return {
    /**
     * Runs a report. It sees at least what was applied before this call.
     * @throws `overloaded` if too many are running, on timeout, or if a snapshot replaces the rows; the
     * report's own errors.
     */
    async run<Request, Result>(report: Report<Request, Result>, request: NoInfer<Request>): Promise<Result> {
      if (running >= reportsMax) throw overloaded('too many reports and searches are running')
      const timeout = new AbortController()
      return await withTimeout(
        options.clock,
        runSteps(report, request, timeout.signal),
        reportTimeoutMs,
        () => {
          const error = overloaded('the report or search took too long')
          timeout.abort(error)
          return error
        },
      )
    },
  }
}

/** The service that `createReportRunner` returns. */
export type ReportRunner = ReturnType<typeof createReportRunner>
