// @module-tag slow

/** Tests the simulator itself. The mutant tests show that its checkers can fail. */

import { expect, test } from 'vitest'
import { seed } from '#test/harness/settings.ts'
import { runSimulator } from './run-simulator.ts'
import { runSimulation } from './simulation.ts'

test('two simulations with the same seed produce the same events', async () => {
  const one = await runSimulation({ seed, trace: true })
  const other = await runSimulation({ seed, trace: true })
  expect(one.events.length).toBeGreaterThan(50)
  expect(other.events).toEqual(one.events)
  expect(other.trace).toBe(one.trace)
})

test.for([
  ['main.ts', '--seeds', '0'],
  ['main.ts', '--seeds', 'many'],
  ['main.ts', '--jobs', '0'],
  ['main.ts', '--minutes', 'many'],
  ['order-steps.ts', '--victim', 'nobody'],
] as const)(
  'the simulator’s %s rejects `%s %s` instead of passing without running anything',
  async ([program, flag, value], { signal }) => {
    await expect(runSimulator(program, [flag, value], { signal })).rejects.toThrow(`${flag} must be`)
  },
)
