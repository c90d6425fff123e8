/** Runs whole clusters under seeded faults, for at least a virtual minute each, and checks the guarantees. */

import { expect, test } from 'vitest'
import { cases, seed, tier } from '../harness/settings.ts'
import { runSimulator } from './run-simulator.ts'

// Both run at once, because the single seed of the quick tier would leave a core idle.
test.concurrent.for([
  { all: 100, quick: 2, start: 'three to seven', env: {} },
  { all: 20, quick: 1, start: 'two', env: { SIM_NODES: '2' } },
])('the guarantees hold in runs that start with $start nodes', async ({ all, quick, env }, { signal }) => {
  const alreadyRun = tier === 'rest' ? quick : 0
  const [from, count] = [seed + alreadyRun, cases(all, quick) - alreadyRun]
  const args = ['--from', `${from}`, '--seeds', `${count}`, '--quiet']
  const summary = await runSimulator('main.ts', args, { signal, env })
  expect(summary).toMatch(new RegExp(`^${count} seeds from ${from}: 0 failed;`))
})
