// @module-tag gate
// @module-tag slow

/** Runs five more simulations in `.ci/run`. `npm test` runs only the first seed, in `sim.test.ts`. */

import { test } from 'vitest'
import { seed } from '#test/harness/settings.ts'
import { expectSeedsToPass } from './run-simulator.ts'

test('the guarantees hold in simulations that start with three to seven nodes', async ({ signal }) => {
  await expectSeedsToPass(seed + 1, 3, { signal })
})

test('the guarantees hold in simulations that start with two nodes', async ({ signal }) => {
  await expectSeedsToPass(seed, 2, { signal, env: { SIM_NODES: '2' } })
})
