/** Property tests of convergence against the reference model (guarantees P4 and P6). */

import * as fc from 'fast-check'
import { test } from 'vitest'
import { cases } from '#test/harness/settings.ts'
import { CartSimulation } from './replicas.ts'
import { stepKinds, type Step } from './steps.ts'

const step: fc.Arbitrary<Step> = fc.record({
  kind: fc.constantFrom(...stepKinds) as fc.Arbitrary<Step['kind']>,
  replica: fc.nat(99),
  other: fc.nat(99),
  variant: fc.nat(2),
  quantity: fc.nat(99),
  pick: fc.nat(40),
})

/** Fails with the shortest run that fast-check finds in which a replica disagrees with the model. */
async function checkConvergence(replicasMin: number, replicasMax: number, stepsMax: number): Promise<void> {
  const property = fc.property(
    fc.integer({ min: replicasMin, max: replicasMax }),
    fc.nat(0xffff_ffff),
    fc.array(step, { minLength: 1, maxLength: stepsMax, size: 'max' }),
    (replicas, seed, steps) => {
      const simulation = new CartSimulation(seed, replicas)
      for (const each of steps) simulation.run(each)
      simulation.settle()
    },
  )
  await fc.assert(property, { numRuns: cases(250) })
}

test('under random edits and merges, two or three replicas of an account’s cart and two of a guest’s match a reference model', async () => {
  await checkConvergence(2, 3, 80)
})

test('under random edits and merges, four to seven replicas of an account’s cart and two of a guest’s match a reference model', async () => {
  await checkConvergence(4, 7, 140)
})
