/** The worker thread that runs one snapshot job. */

import { parentPort, workerData } from 'node:worker_threads'
import { SoukError, StorageError, assert } from '../../../util/errors.ts'
import { errorToWire } from '../../network/frames.ts'
import { lowerThreadPriority } from '../../sqlite/thread-priority.ts'
import { createSnapshotFile, prepareSnapshotFile } from './jobs.ts'
import type { SerializedError, Job, JobResult } from './thread.ts'

function serializeError(error: unknown): SerializedError {
  if (error instanceof SoukError) return { kind: 'expected', error: errorToWire(error) }
  if (error instanceof StorageError) return { kind: 'store', file: error.file, message: error.reason }
  return { kind: 'bug', message: error instanceof Error ? (error.stack ?? error.message) : String(error) }
}

function perform(job: Job): JobResult {
  try {
    return { ok: true, value: job.kind === 'make' ? createSnapshotFile(job) : prepareSnapshotFile(job) }
  } catch (error) {
    return { ok: false, failure: serializeError(error) }
  }
}

lowerThreadPriority()
assert(parentPort !== null, 'this file is started as a thread')
parentPort.postMessage(perform(workerData as Job))
