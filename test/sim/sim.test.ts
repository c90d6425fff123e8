// @module-tag quick
// @module-tag slow

/**
 * Runs a whole cluster under seeded faults, for at least a virtual minute, and checks the guarantees. The
 * gate adds `more-seeds.test.ts`, and `npm run soak` runs new seeds.
 */

import { test } from 'vitest'
import { seed } from '#test/harness/settings.ts'
import { expectSeedsToPass } from './run-simulator.ts'

test('the guarantees hold in a simulation', async ({ signal }) => {
  await expectSeedsToPass(seed, 1, { signal })
})
