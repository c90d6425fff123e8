/**
 * Checks Raft's safety properties (Figure 3), linearizable reads and exclusive leases under random faults,
 * and liveness after healing.
 */

import assert from 'node:assert/strict'
import { expect, test } from 'vitest'
import { cases, seed as firstSeed } from '#test/harness/settings.ts'
import { simulate } from './simulation.ts'

const seeds = cases(400)

/** Each event must occur at least once across all seeds, or the simulation covers too little. */
const mustHappen = [
  'elections',
  'reads confirmed',
  'crashes',
  'transfers',
  'configuration changes asked for',
  'conflicts truncated',
  'snapshots installed',
]

test(`Raft is safe and makes progress in ${seeds} runs`, () => {
  const happened = new Set<string>()
  for (let seed = firstSeed; seed < firstSeed + seeds; seed += 1) {
    const counts = simulate(seed)
    assert(counts.size > 0, `seed ${seed} did nothing`)
    for (const [what, times] of counts) if (times > 0) happened.add(what)
  }
  expect(mustHappen.filter((what) => !happened.has(what))).toEqual([])
})
