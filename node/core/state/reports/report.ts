import type { Connection } from '#node/core/sqlite/connection.ts'
import { clearCache } from './cache.ts'

/** The part of a connection that a report may use. */
export type Reader = Pick<
  Connection,
  'one' | 'oneValue' | 'number' | 'all' | 'column' | 'allJson' | 'numbers' | 'filter'
>

/**
 * A generator that yields between its steps, and returns a `Result`. Each `yield` evaluates to true if the
 * report is overdue. A paginated report must then return the rows found so far, with a cursor.
 */
export type Steps<Result> = Generator<void, Result, boolean>

/**
 * A read of `shop.db` that may be too slow for the event loop. A file exports at most one. A worker thread
 * loads that file, so it should import little.
 */
export type Report<Request, Result> = {
  /** The `import.meta.url` of the file that exports the report. */
  readonly url: string
  /**
   * Each step is one read transaction, and should take at most tens of milliseconds, because checkpoints and
   * other reports wait for it. A later step may see newer rows. The request and the result must be plain
   * data.
   */
  read(reader: Reader, request: Request): Steps<Result>
}

/**
 * Runs the steps of reports: on a thread, or inline for an in-memory database. Only one step may run at a
 * time.
 */
export type StepExecutor = {
  /** Runs the next step of the report run `id`. An unknown `id` starts a new run. */
  step<Request, Result>(
    id: number,
    report: Report<Request, Result>,
    request: Request,
    isOverdue: boolean,
  ): Promise<IteratorResult<void, Result>>
  /** Frees the state of a run, whether or not it is complete. */
  end(id: number): void
  /** Ends all runs and frees all memory. The executor restarts on the next call of `step`. */
  release(): void
}

/** Returns an executor that runs the steps on the event loop, through the node's own connection. */
export function createInlineExecutor(reader: Reader): StepExecutor {
  const runs = new Map<number, Steps<unknown>>()
  return {
    step: async (id, report, request, isOverdue) =>
      runs.getOrInsertComputed(id, () => report.read(reader, request)).next(isOverdue) as never,
    end: (id) => void runs.delete(id),
    release: () => {
      runs.clear()
      clearCache(reader)
    },
  }
}
