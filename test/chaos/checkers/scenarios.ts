/**
 * Checks what the scripted faults at the end of a run have observed: downtime, and a restore with open
 * orders.
 */

import { isDeepStrictEqual } from 'node:util'
import type { Checker } from './violation.ts'

/** Reports each observation that differs from what was expected. */
export const scenarios: Checker = {
  name: 'scenarios',
  check: (history) =>
    history.final('scenario').flatMap(({ record: { kind, observations }, atMs }) =>
      observations
        .filter(({ actual, expected }) => !isDeepStrictEqual(actual, expected))
        .map(({ what, actual, expected }) => ({
          guarantee: kind,
          text: `${what}: ${JSON.stringify(actual)} instead of ${JSON.stringify(expected)}`,
          atMs,
        })),
    ),
}
