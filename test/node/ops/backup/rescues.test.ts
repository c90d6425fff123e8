// @module-tag quick

/** No restore, recovery or rehearsal does new harm (P28). */

import { expect, test } from 'vitest'
import { seed } from '#test/harness/settings.ts'
import { rescues } from '#test/sim/faults/rescues.ts'

test.each(Object.entries(rescues))(
  'no guarantee is violated in this simulated disaster and recovery: %s',
  async (_name, rescue) => {
    expect(await rescue(seed)).toEqual([])
  },
)
