// @module-tag slow

import { expect, test } from 'vitest'
import { seed } from '#test/harness/settings.ts'
import { runSimulator } from './run-simulator.ts'

test('an order survives a crash of the home server, the primary or both, at every step of placing it', async ({
  signal,
}) => {
  const summary = await runSimulator('order-steps.ts', ['--seed', `${seed}`], { signal })
  // Two ways to place an order, and four victims.
  expect(summary).toMatch(/^8 cases, [1-9]\d* orders/)
})
