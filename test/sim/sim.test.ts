/** Runs whole clusters under seeded faults, for at least a virtual minute each, and checks the guarantees. */
import { expect, test } from 'vitest'
import { cases, seed } from '../harness/settings.ts'
import { runSimulator } from './run-simulator.ts'

test.for([
  { count: cases(100, 4), start: 'three to seven', env: {} },
  { count: cases(20, 2), start: 'two', env: { SIM_NODES: '2' } },
])('the guarantees hold in $count runs that start with $start nodes', async ({ count, env }, { signal }) => {
  const args = ['--from', `${seed}`, '--seeds', `${count}`, '--quiet']
  const summary = await runSimulator('main.ts', args, { signal, env })
  expect(summary).toMatch(new RegExp(`^${count} seeds from ${seed}: 0 failed;`))
})
