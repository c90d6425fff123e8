// @module-tag gate

/**
 * A short chaos run with real processes. Clients work while nodes are killed, paused, partitioned and wiped,
 * and the history is checked against the guarantees in docs/internals/guarantees.md.
 */

import { rmSync } from 'node:fs'
import { expect, test } from 'vitest'
import { runChaos } from './run.ts'
import { findShortfalls } from './shortfalls.ts'
import { renderMarkdown } from './summary.ts'

const seed = 7
const nodes = 5
/**
 * Twelve seconds. With startup, healing and checking, the test takes a minute and a half on two slow cores.
 */
const minutes = 0.2
const shoppers = 6
/** Relaxes the latency limits for a busy test machine. `npm run chaos` uses those of an idle machine. */
const patience = 4
/** A sample of the quick faults. A join and removal alone would take as long as ten of them. */
const kinds = ['kill the primary', 'kill home and primary', 'pause', 'clean stop', 'kill all', 'hand-over']
const more = [
  'full partition',
  'one-way partition',
  'partial partition',
  'full disk',
  'failing fsync',
  'clock jump',
]
const operationsMin = 60
const faultsMin = 1

test('a twelve-second run with injected faults on real nodes violates no guarantee', async ({ task }) => {
  const { directory, history, summary, violations, missing } = await runChaos({
    seed,
    nodes,
    minutes,
    shoppers,
    // On a busy machine, paced clients would do too little in so short a run.
    isPaced: false,
    patience,
    only: [...kinds, ...more],
    // The nodes must not take the cores from other tests.
    abilities: (name) => name !== 'priority',
    command: `npm run chaos -- --nodes ${nodes} --minutes ${minutes} --seed ${seed}`,
    print: () => undefined,
  })
  task.meta.missing = missing
  if (violations.length > 0) console.error(`${renderMarkdown(summary)}\nhistory and logs are in ${directory}`)
  // Whether the run is conclusive on latency depends on the machine, so only `npm run chaos` requires it.
  expect(violations).toEqual([])
  expect(findShortfalls(history)).toEqual([])
  expect(summary.operations).toBeGreaterThan(operationsMin)
  expect(summary.faults).toBeGreaterThan(faultsMin)
  rmSync(directory, { recursive: true, force: true })
})
