import { expect, test } from 'vitest'
import { startBatchJob } from '#node/core/log/batch-job.ts'
import { Scheduler, SimClock } from '#test/sim/machines/scheduler.ts'
import type { Logger } from '#util/clock.ts'

test('a background job slows down while the log is busy with other commands, and catches up afterward', async () => {
  const scheduler = new Scheduler()
  const raftDriver = { appliedIndex: 1, raft: { lastIndex: 2 } }
  let batches = 0
  startBatchJob(
    { clock: new SimClock(scheduler), logger: {} as Logger, log: { mayRunJobs: () => true }, raftDriver },
    { isDue: () => batches < 50, runBatch: () => Promise.resolve((batches += 1)), failureMessage: '' },
  )
  await scheduler.runFor(14_000)
  expect(batches).toBe(2)
  raftDriver.appliedIndex = 2
  await scheduler.runFor(1_000)
  expect(batches).toBe(50)
})
