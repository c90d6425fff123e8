import type { Environment } from '#util/environment.ts'
import type { LogIndex } from '#util/ids.ts'
import { pause, repeatingTask } from '#util/timing.ts'
import type { LogClient } from './client.ts'

const pollIntervalMs = 2_000
/**
 * The pause before each batch. A batch takes a few milliseconds, so the pause leaves most of the primary's
 * time to requests.
 */
const pauseMs = 10
/**
 * The longest that a batch waits for the log to become idle. The limit lets a job finish even in a shop that
 * is always busy.
 */
const deferralMsMax = 5_000

type Context = Pick<Environment, 'clock' | 'logger'> & {
  readonly log: Pick<LogClient, 'mayRunJobs'>
  readonly raftDriver: { readonly appliedIndex: LogIndex; readonly raft: { readonly lastIndex: LogIndex } }
}

/** Work that the primary does in commands of bounded size, such as filling a table from another. */
type BatchJob = {
  /** Returns whether there is enough work for a command. It is polled, so it must be cheap. */
  readonly isDue: () => boolean
  readonly runBatch: () => Promise<unknown>
  readonly failureMessage: string
}

/** Resolves once no command has been in progress for `pauseMs`, or after `deferralMsMax` at the latest. */
async function waitForIdleLog({ clock, raftDriver }: Context): Promise<void> {
  const deadlineMs = clock.monotonicMs() + deferralMsMax
  let appliedIndex: LogIndex
  do {
    appliedIndex = raftDriver.appliedIndex
    await pause(clock, pauseMs)
  } while (raftDriver.raft.lastIndex > appliedIndex && clock.monotonicMs() < deadlineMs)
}

/**
 * While this node is the primary, runs one batch at a time for as long as the job is due. Each batch waits
 * for other commands, so during a rush of orders the background work is mostly postponed until the rush is
 * over.
 */
export function startBatchJob(core: Context, job: BatchJob): void {
  const catchUp = async (): Promise<void> => {
    while (core.log.mayRunJobs() && job.isDue()) {
      await waitForIdleLog(core)
      if (core.log.mayRunJobs()) await job.runBatch()
    }
  }
  repeatingTask(core, pollIntervalMs, catchUp, job.failureMessage)
}
