/** Runs before each test file: gives property tests the seed and the number of cases of this run. */

import fc from 'fast-check'
import { cases, seed } from './settings.ts'

fc.configureGlobal({ seed, numRuns: cases(100) })
