/** The thread that `state/snapshots/thread.ts` starts for one job. */
import { constants, setPriority } from 'node:os'
import { parentPort, workerData } from 'node:worker_threads'
import { Fault, StoreFailure, assert } from '../../kit/faults.ts'
import { makeCopy, prepareCopy } from './jobs.ts'
import type { Failure, Job, Outcome } from './thread.ts'

function failureOf(error: unknown): Failure {
  if (error instanceof Fault) {
    const { code, message, data, retryAfterSeconds } = error
    return { kind: 'fault', code, message, data, retryAfterSeconds }
  }
  if (error instanceof StoreFailure) return { kind: 'store', file: error.file, message: error.reason }
  return { kind: 'bug', message: error instanceof Error ? (error.stack ?? error.message) : String(error) }
}

function perform(job: Job): Outcome {
  try {
    return { ok: true, value: job.kind === 'make' ? makeCopy(job) : prepareCopy(job) }
  } catch (error) {
    return { ok: false, failure: failureOf(error) }
  }
}

// On a busy machine shoppers and votes go first. Only Linux has a priority for each thread; elsewhere it is the whole node's.
if (process.platform === 'linux') setPriority(0, constants.priority.PRIORITY_BELOW_NORMAL)
assert(parentPort !== null, 'this file is started as a thread')
parentPort.postMessage(perform(workerData as Job))
