// @module-tag slow

/**
 * This tree reads the data directory of every release that froze it, and the API shows what that release
 * showed. `oldest-data.test.ts` tests the oldest of those releases.
 */

import { test } from 'vitest'
import { frozenReleases, history } from '../../formats/releases.ts'
import { needs } from '../../harness/requirements.ts'
import { expectDataRead } from './released-data.ts'

test.for(frozenReleases.slice(0, -1))(
  'the data directory of $version is read',
  needs(history),
  async (release) => {
    await expectDataRead(release)
  },
)
