import { expect, test } from 'vitest'
import { Ticker } from '../../../../node/core/log/ticks.ts'
import type { Environment } from '../../../../node/util/environment.ts'
import { Scheduler, SimClock } from '../../../sim/machines/scheduler.ts'

function createTicker(scheduler: Scheduler): Ticker {
  const environment = { clock: new SimClock(scheduler), nodeConfig: { heartbeatMs: 200 } }
  return new Ticker({
    ...(environment as unknown as Environment),
    wake: () => undefined,
    onStall: () => undefined,
  })
}

test('ticks never run ahead of the clock, however long an fsync takes, as leases require', async () => {
  const scheduler = new Scheduler()
  const ticks = createTicker(scheduler)
  ticks.takeElapsed()
  let counted = 0
  for (let passedMs = 0; passedMs < 1_000; passedMs += 1) {
    await scheduler.runFor(1)
    counted += ticks.takeElapsed().length
    ticks.discardElapsed()
  }
  expect(counted).toBe(20)
})

test('no tick from a long wait is delivered after a heartbeat that arrived at its end', async () => {
  const scheduler = new Scheduler()
  const ticks = createTicker(scheduler)
  ticks.schedule(8)
  await scheduler.runFor(580)
  expect(ticks.takeDue()).toHaveLength(8)
  ticks.discardElapsed()
  ticks.schedule(8)
  expect(ticks.takeElapsed()).toEqual([])
})
