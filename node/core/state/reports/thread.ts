import type { Connection } from '#node/core/sqlite/connection.ts'
import { CorruptDatabaseError, SoukError } from '#util/errors.ts'
import { Thread } from '#util/thread.ts'
import type { Report } from './report.ts'

/** Makes the report thread run the next step of a run. */
export type StepRequest = {
  readonly id: number
  readonly url: string
  readonly request: unknown
  readonly isOverdue: boolean
}
/** A message to the report thread. Only a step has a response. */
export type ThreadRequest = StepRequest | { readonly end: number }
/** The outcome of a step, or the corruption that it found. */
export type StepResponse = { readonly step: IteratorResult<void, unknown> } | { readonly corruption: string }

/**
 * Runs steps on a worker thread, which starts with the first step. The thread has the file open only during a
 * step.
 */
export function createReportThread(connection: Connection) {
  let current: Thread<ThreadRequest, StepResponse> | null = null

  return {
    async step<Request, Result>(
      id: number,
      { url }: Report<Request, Result>,
      request: Request,
      isOverdue: boolean,
    ) {
      // The thread opens the file by its path, so the path must refer to this database before and after the
      // step.
      connection.verifyFiles()
      const thread = (current ??= new Thread(new URL('./worker.ts', import.meta.url), {
        workerData: connection.file,
        idleMs: Infinity,
      }))
      const response = await thread.call({ id, url, request, isOverdue }).finally(() => {
        if (current !== thread) throw new SoukError('internal', 'the report thread has stopped')
        connection.verifyFiles()
      })
      if ('step' in response) return response.step as IteratorResult<void, Result>
      connection.fail(new CorruptDatabaseError(connection.file, response.corruption))
      throw new Error(response.corruption)
    },

    end(id: number): void {
      current?.notify({ end: id })
    },

    release(): void {
      // The thread exits only after its current step, because a running SQL statement can't be interrupted.
      current?.close()
      current = null
    },
  }
}
