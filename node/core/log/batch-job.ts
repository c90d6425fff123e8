import type { Environment } from '../../util/environment.ts'
import { pause, repeatingTask } from '../../util/timing.ts'
import type { LogClient } from './client.ts'

const pollIntervalMs = 2_000
/** A batch takes a few milliseconds, so this pause leaves most of the primary's time to requests. */
const pauseMs = 10

type Context = Pick<Environment, 'clock' | 'logger'> & { readonly log: Pick<LogClient, 'mayRunJobs'> }

/** Work that the primary does in commands of bounded size, such as filling a table from another. */
type BatchJob = {
  /** Returns whether there is enough work for a command. It is polled, so it must be cheap. */
  readonly isDue: () => boolean
  readonly runBatch: () => Promise<unknown>
  readonly failureMessage: string
}

/** While this node is the primary, runs one batch at a time for as long as the job is due. */
export function startBatchJob(core: Context, job: BatchJob): void {
  const catchUp = async (): Promise<void> => {
    while (core.log.mayRunJobs() && job.isDue()) {
      await job.runBatch()
      await pause(core.clock, pauseMs)
    }
  }
  repeatingTask(core, pollIntervalMs, catchUp, job.failureMessage)
}
