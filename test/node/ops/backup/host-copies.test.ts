/** Runs each of the simulator's stories about snapshots and clones of hosts once (P29). */

import { expect, test } from 'vitest'
import { seed } from '#test/harness/settings.ts'
import { copyFaults, runHostCopies, type CopyFault } from '#test/sim/faults/host-copies.ts'

test.for(Object.keys(copyFaults) as CopyFault[])(
  'no order is lost and no order number is used twice after this fault: %s',
  async (fault) => {
    expect((await runHostCopies(seed, { chosen: [fault] })).violations).toEqual([])
  },
)
