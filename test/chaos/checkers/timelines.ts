/** Checks the second restore (P13) with the simulator's checker. */

import { checkTimelines } from '#test/sim/checkers/timelines.ts'
import type { Checker } from './violation.ts'

export const timelines: Checker = {
  name: 'timelines',
  check: (history) =>
    history
      .final('timelines')
      .flatMap(({ record, atMs }) =>
        checkTimelines(record).map((text) => ({ guarantee: 'P13', text, atMs })),
      ),
}
