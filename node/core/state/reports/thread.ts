import { Worker } from 'node:worker_threads'
import { CorruptDatabaseError, SoukError, type ErrorCode } from '../../../util/errors.ts'
import { formatMessage, type Message } from '../../../util/message.ts'
import type { Connection } from '../../sqlite/connection.ts'
import type { Report, StepExecutor } from './report.ts'

/** Makes the report thread run the next step of a run. */
export type StepRequest = {
  readonly id: number
  readonly url: string
  readonly request: unknown
  readonly isOverdue: boolean
}
/** A message to the report thread. Only a step has a response. */
export type ThreadRequest = StepRequest | { readonly end: number } | 'exit'
/** The outcome of a step. `corrupt` and `bug` stand for errors that are no `SoukError`. */
export type StepResponse =
  | { readonly step: IteratorResult<void, unknown> }
  | { readonly code: ErrorCode | 'corrupt' | 'bug'; readonly message: Message }

/** Runs steps on a worker thread, which starts with the first step. The thread has the file open only during a step. */
export class ReportThread implements StepExecutor {
  readonly #connection: Connection
  #thread: { readonly worker: Worker; pending: PromiseWithResolvers<StepResponse> | null } | null = null

  constructor(connection: Connection) {
    this.#connection = connection
  }

  async step<Request, Result>(
    id: number,
    { url }: Report<Request, Result>,
    request: Request,
    isOverdue: boolean,
  ) {
    // The thread opens the file by its path, so the path must refer to this database before and after the step.
    this.#connection.verifyFiles()
    const thread = (this.#thread ??= this.#start())
    thread.pending = Promise.withResolvers()
    thread.worker.postMessage({ id, url, request, isOverdue } satisfies ThreadRequest)
    const response = await thread.pending.promise.finally(() => (thread.pending = null))
    if (this.#thread !== thread) throw new SoukError('internal', 'the report thread has stopped')
    this.#connection.verifyFiles()
    if ('step' in response) return response.step as IteratorResult<void, Result>
    const { code, message } = response
    if (code === 'corrupt')
      this.#connection.fail(new CorruptDatabaseError(this.#connection.file, formatMessage(message)))
    throw code === 'corrupt' || code === 'bug'
      ? new Error(formatMessage(message))
      : new SoukError(code, message)
  }

  end(id: number): void {
    this.#thread?.worker.postMessage({ end: id } satisfies ThreadRequest)
  }

  release(): void {
    // The thread exits by itself after its current step, because a running statement can't be interrupted.
    this.#thread?.worker.postMessage('exit' satisfies ThreadRequest)
    this.#thread = null
  }

  #start() {
    const worker = new Worker(new URL('./worker.ts', import.meta.url), { workerData: this.#connection.file })
    const thread = { worker, pending: null as PromiseWithResolvers<StepResponse> | null }
    let failure: unknown = new SoukError('internal', 'the report thread has stopped')
    worker.on('message', (response: StepResponse) => thread.pending?.resolve(response))
    worker.on('error', (error) => (failure = error))
    worker.on('exit', () => {
      if (this.#thread === thread) this.#thread = null
      thread.pending?.reject(failure)
    })
    worker.unref()
    return thread
  }
}
