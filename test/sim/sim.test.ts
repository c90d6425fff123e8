// @module-tag quick
// @module-tag gate
// @module-tag simulator

/** Runs whole clusters under seeded faults, for at least a virtual minute each, and checks the guarantees. */

import { expect, test } from 'vitest'
import { seed, tier } from '../harness/settings.ts'
import { runSimulator } from './run-simulator.ts'

// The tier `all` runs the seeds of both other tiers. `npm run soak` runs new seeds.
// Both run at once, because the single seed of the quick tier would leave a core idle.
test.concurrent.for([
  { counts: { quick: 2, gate: 2, all: 4 }, start: 'three to seven', env: {} },
  { counts: { quick: 1, gate: 1, all: 2 }, start: 'two', env: { SIM_NODES: '2' } },
])('the guarantees hold in runs that start with $start nodes', async ({ counts, env }, { signal }) => {
  const from = seed + (tier === 'gate' ? counts.quick : 0)
  const args = ['--from', `${from}`, '--seeds', `${counts[tier]}`, '--quiet']
  const summary = await runSimulator('main.ts', args, { signal, env })
  expect(summary).toContain(` seeds from ${from}: 0 failed;`)
  expect(Number.parseInt(summary)).toBeGreaterThanOrEqual(counts[tier])
})
