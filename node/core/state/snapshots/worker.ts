/** The worker thread that runs one snapshot job. */

import { constants, setPriority } from 'node:os'
import { parentPort, workerData } from 'node:worker_threads'
import { SoukError, StorageError, assert } from '../../../util/errors.ts'
import { errorToWire } from '../../network/frames.ts'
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

// Yield the CPU to requests and Raft. Only Linux has per-thread priorities; elsewhere this would slow the process.
if (process.platform === 'linux') setPriority(0, constants.priority.PRIORITY_BELOW_NORMAL)
assert(parentPort !== null, 'this file is started as a thread')
parentPort.postMessage(perform(workerData as Job))
