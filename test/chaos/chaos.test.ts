/**
 * A short run of chaos with real processes, as `npm run chaos` makes long ones: shoppers, administrators and intruders are
 * busy while nodes are killed, paused, stopped, cut off and wiped, and all of the history is held against P1 to P11.
 */
import { rmSync } from 'node:fs'
import { expect, test } from 'vitest'
import { runChaos } from './run.ts'
import { findShortfalls } from './shortfalls.ts'
import { markdownOf } from './summary.ts'
import { findMissing, linux, program, type Requirement } from '../harness/requirements.ts'

const seed = 7
const nodes = 5
/** Twelve seconds: with start, healing and reckoning a minute on a machine of two slow cores. */
const minutes = 0.2
const shoppers = 6
/** The machine of a test run has two cores and other work. `npm run chaos` applies the limits for an idle machine. */
const patience = 4
/** Some of each: a start and a leave alone take as long as ten of these. */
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

const root: Requirement = { name: 'root', isMet: process.getuid?.() === 0, remedy: null }
// Without these the run still happens, with the faults that signals cause.
const missing = findMissing([
  linux,
  root,
  program('ip', 'iproute2'),
  program('nft', 'nftables'),
  program('strace'),
  program('faketime'),
])

test('twelve seconds of chaos are clean', { meta: { missing } }, async ({ task }) => {
  const { directory, history, summary, violations } = await runChaos({
    seed,
    nodes,
    minutes,
    shoppers,
    patience,
    only: [...kinds, ...more],
    abilities: () => true,
    command: `npm run chaos -- --nodes ${nodes} --minutes ${minutes} --seed ${seed}`,
    say: () => undefined,
  })
  const denied = Object.entries(summary.abilities).filter(([, how]) => how.startsWith('not here'))
  // In a container, even root may lack a capability.
  if (missing.length === 0)
    task.meta.missing = denied.map(([name, how]) => ({
      name: `${name} (${how})`,
      isMet: false,
      remedy: null,
    }))
  if (violations.length > 0) console.error(`${markdownOf(summary)}\nhistory and logs are in ${directory}`)
  expect(violations).toEqual([])
  expect(findShortfalls(history)).toEqual([])
  expect(summary.operations).toBeGreaterThan(operationsMin)
  expect(summary.faults).toBeGreaterThan(faultsMin)
  rmSync(directory, { recursive: true, force: true })
})
