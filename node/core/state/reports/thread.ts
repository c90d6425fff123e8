import type { Connection } from '#node/core/sqlite/connection.ts'
import { CorruptDatabaseError, SoukError } from '#util/errors.ts'
import { Thread } from '#util/thread.ts'
import type { Report, StepExecutor } from './report.ts'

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
export class ReportThread implements StepExecutor {
  readonly #connection: Connection
  #thread: Thread<ThreadRequest, StepResponse> | null = null

  constructor(connection: Connection) {
    this.#connection = connection
  }

  async step<Request, Result>(
    id: number,
    { url }: Report<Request, Result>,
    request: Request,
    isOverdue: boolean,
  ) {
    // The thread opens the file by its path, so the path must refer to this database before and after the
    // step.
    this.#connection.verifyFiles()
    const thread = (this.#thread ??= new Thread(new URL('./worker.ts', import.meta.url), {
      workerData: this.#connection.file,
      idleMs: Infinity,
    }))
    const response = await thread.call({ id, url, request, isOverdue }).finally(() => {
      if (this.#thread !== thread) throw new SoukError('internal', 'the report thread has stopped')
      this.#connection.verifyFiles()
    })
    if ('step' in response) return response.step as IteratorResult<void, Result>
    this.#connection.fail(new CorruptDatabaseError(this.#connection.file, response.corruption))
    throw new Error(response.corruption)
  }

  end(id: number): void {
    this.#thread?.notify({ end: id })
  }

  release(): void {
    // The thread exits only after its current step, because a running SQL statement can't be interrupted.
    this.#thread?.close()
    this.#thread = null
  }
}
