// @module-tag gate
// @module-tag slow

/** Runs the simulations that `npm test` leaves to the gate. `sim.test.ts` runs the first seed. */

import { test } from 'vitest'
import { seed } from '#test/harness/settings.ts'
import { expectSeedsToPass } from './run-simulator.ts'

test('the guarantees hold in simulations that start with three to seven nodes', async ({ signal }) => {
  await expectSeedsToPass(seed + 1, 3, { signal })
})

test('the guarantees hold in simulations that start with two nodes', async ({ signal }) => {
  await expectSeedsToPass(seed, 2, { signal, env: { SIM_NODES: '2' } })
})
