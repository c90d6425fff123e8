/**
 * The worker thread that runs WAL checkpoints. It opens a connection per job, because SQLite removes the WAL
 * only when the last connection closes.
 */

import { parentPort, receiveMessageOnPort, workerData } from 'node:worker_threads'
import Database from 'better-sqlite3'
import { closing } from '#util/closing.ts'
import { StorageError, assert } from '#util/errors.ts'
import { lowerThreadPriority } from '#util/thread.ts'
import { checkpointStates, type CheckpointJob } from './checkpoints.ts'
import { translateError } from './connection.ts'

/**
 * A job runs at most this many checkpoints in a row. Each repeat copies the pages that were written to the
 * WAL during the previous one. That matters because SQLite reuses the WAL from its start only when all of its
 * pages are copied into the database file.
 */
const roundsMax = 4
/** The thread exits after this long without a job, because it takes 9 MB of memory. */
const idleMs = 30_000

function runJob({ file }: CheckpointJob): number {
  try {
    using database = closing(new Database(file, { fileMustExist: true }))
    for (let round = 0; round < roundsMax; round += 1) {
      const [done] = database.pragma('wal_checkpoint(PASSIVE)') as { log: number; checkpointed: number }[]
      if (done === undefined || done.checkpointed >= done.log) break
    }
  } catch (error) {
    // Report every storage error except a full disk. On a full disk the pages just stay in the WAL until the
    // next checkpoint.
    if (translateError(file, error) instanceof StorageError) return checkpointStates.failed
  }
  return checkpointStates.idle
}

lowerThreadPriority()
assert(parentPort !== null, 'this file is started as a thread')
const queued = workerData as Int32Array
for (;;) {
  const isOver = Atomics.wait(queued, 0, 0, idleMs) === 'timed-out'
  if (Atomics.compareExchange(queued, 0, 0, isOver ? -1 : 0) === 0) {
    if (isOver) break
    continue
  }
  Atomics.sub(queued, 0, 1)
  const job = receiveMessageOnPort(parentPort)?.message as CheckpointJob
  const { waiting, running } = checkpointStates
  if (Atomics.compareExchange(job.state, 0, waiting, running) !== waiting) continue
  Atomics.store(job.state, 0, runJob(job))
  Atomics.notify(job.state, 0)
}
