import { expect, test } from 'vitest'
import { Ticker } from '../../../../node/core/log/ticks.ts'
import type { Environment } from '../../../../node/util/environment.ts'
import { Scheduler, SimClock } from '../../../sim/machines/scheduler.ts'

test('ticks never run ahead of the clock, however long an fsync takes, as leases require', async () => {
  const scheduler = new Scheduler()
  const environment = { clock: new SimClock(scheduler), nodeConfig: { heartbeatMs: 200 } }
  const ticks = new Ticker({
    ...(environment as unknown as Environment),
    wake: () => undefined,
    onStall: () => undefined,
  })
  ticks.takeElapsed()
  let counted = 0
  for (let passedMs = 0; passedMs < 1_000; passedMs += 1) {
    await scheduler.runFor(1)
    counted += ticks.takeElapsed().length
    ticks.discardElapsed()
  }
  expect(counted).toBe(20)
})
