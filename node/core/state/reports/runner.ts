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
export class ReportRunner {
  readonly #options: Options
  #lastId = 0
  #running = 0
  #replacements = 0
  /** The value of `#replacements` at the last step, and so for the rows that the executor has cached. */
  #cachedReplacements = 0

  constructor(options: Options) {
    this.#options = options
    options.shop.replaced.on(() => (this.#replacements += 1))
  }

  /**
   * Runs a report. It sees at least what was applied before this call.
   * @throws `overloaded` if too many are running, on timeout, or if a snapshot replaces the rows; the
   * report's own errors.
   */
  async run<Request, Result>(report: Report<Request, Result>, request: NoInfer<Request>): Promise<Result> {
    if (this.#running >= reportsMax) throw overloaded('too many reports and searches are running')
    const timeout = new AbortController()
    return await withTimeout(
      this.#options.clock,
      this.#runSteps(report, request, timeout.signal),
      reportTimeoutMs,
      () => {
        const error = overloaded('the report or search took too long')
        timeout.abort(error)
        return error
      },
    )
  }

  async #runSteps<Request, Result>(report: Report<Request, Result>, request: Request, signal: AbortSignal) {
    const { clock, shop } = this.#options
    const id = (this.#lastId += 1)
    const replacements = this.#replacements
    const overdueAtMs = clock.monotonicMs() + overdueMs
    const runStep = async () => {
      signal.throwIfAborted()
      if (shop.isClosed) throw new SoukError('internal', 'this node is stopping')
      if (replacements !== this.#replacements) throw overloaded('a snapshot has replaced the rows')
      // A snapshot may repair a row without changing its stamp.
      if (replacements !== this.#cachedReplacements) shop.reportSteps.release()
      this.#cachedReplacements = replacements
      return await shop.reportSteps.step(id, report, request, clock.monotonicMs() >= overdueAtMs)
    }
    this.#running += 1
    try {
      for (;;) {
        const step = await shop.exclusively(runStep)
        if (step.done) return step.value
        await yieldToEventLoop(clock)
      }
    } finally {
      shop.reportSteps.end(id)
      this.#running -= 1
    }
  }
}
