// @module-tag slow

/**
 * Tests that the current code reads the data directory of every release since 1.0.0-rc.3, and that the API
 * returns what that release returned. `oldest-data.test.ts` tests an older directory.
 */

import { test } from 'vitest'
import { history, releases } from '#test/formats/releases.ts'
import { needs } from '#test/harness/requirements.ts'
import { expectDataRead } from './released-data.ts'

test.for(releases)(
  'this code reads a data directory that $version wrote',
  needs(history),
  async (release) => {
    await expectDataRead(release)
  },
)
