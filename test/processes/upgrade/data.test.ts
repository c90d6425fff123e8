// @module-tag slow

/**
 * This tree reads the data directory of every release since 1.0.0-rc.3, and the API shows what that release
 * showed. `oldest-data.test.ts` tests a directory from before.
 */

import { test } from 'vitest'
import { history, releases } from '#test/formats/releases.ts'
import { needs } from '#test/harness/requirements.ts'
import { expectDataRead } from './released-data.ts'

test.for(releases)('the data directory of $version is read', needs(history), async (release) => {
  await expectDataRead(release)
})
