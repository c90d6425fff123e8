import { expect, test } from 'vitest'
import type { Environment } from '../../../node/kit/environment.ts'
import { Ticks } from '../../../node/log/ticks.ts'
import { Scheduler, SimClock } from '../../sim/machines/scheduler.ts'

test('ticks never run ahead of the clock, whenever a write to the disk ends: leases rest on that', async () => {
  const scheduler = new Scheduler()
  const environment = { clock: new SimClock(scheduler), settings: { heartbeatMs: 200 } }
  const ticks = new Ticks({
    ...(environment as unknown as Environment),
    wake: () => undefined,
    stoodStill: () => undefined,
  })
  ticks.passed()
  let counted = 0
  for (let passedMs = 0; passedMs < 1_000; passedMs += 1) {
    await scheduler.runFor(1)
    counted += ticks.passed().length
    ticks.forget()
  }
  expect(counted).toBe(20)
})
