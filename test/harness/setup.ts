/**
 * Runs before each test file: gives property tests their seed and number of cases, and skips the tests of
 * other tiers.
 */

import fc from 'fast-check'
import { beforeEach } from 'vitest'
import { isTestInTier } from './projects.ts'
import { cases, seed, tier } from './settings.ts'

declare module 'vitest' {
  interface TestTags {
    tags: 'scale'
  }
}

fc.configureGlobal({ seed, numRuns: cases(100) })

beforeEach(({ task, skip }) => {
  if (!isTestInTier(tier, task.file.name, task.tags ?? [])) skip('runs in another tier')
})
