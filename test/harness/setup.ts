/** Runs before each test file, and gives property tests their seed and number of cases. */

import * as fc from 'fast-check'
import { cases, seed } from './settings.ts'

fc.configureGlobal({ seed, numRuns: cases(100) })
