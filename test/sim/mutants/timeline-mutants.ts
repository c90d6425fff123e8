/** Mutants that confuse two timelines of a shop, with their scenario. */

import * as timelineRules from '#node/core/cluster/timelines/timeline.ts'
import { EventTable } from '#node/shop/events/events-table.ts'
import { takeBackup } from '#test/fixtures/backups.ts'
import { restoreTwice } from '#test/sim/faults/second-restore.ts'
import { mutate } from './mutations.ts'
import type { Mutant, Scenario } from './simulation.ts'

/** One backup is restored twice, after the original shop has written another event. */
const secondRestore: Scenario = {
  async run(simulation) {
    const file = await simulation.finish(takeBackup(simulation.primary))
    await simulation.finish(simulation.shop.reopen())
    await restoreTwice(simulation.cluster, [file, file])
  },
}

/** Mutants that reuse an order or event number, or let a feed reader miss events (P13). */
export const timelineMutants: readonly Mutant[] = [
  {
    name: 'every restore skips the same count of order numbers, so two restores of one backup reuse a number',
    scenario: secondRestore,
    violation: /P13: order number S-\d+ means/,
    apply: () => mutate(timelineRules, 'skipAhead', (_skipAhead, newest) => newest + 1_000_000),
  },
  {
    name: 'the event feed accepts a cursor from another timeline, so its reader misses events after a restore',
    scenario: secondRestore,
    violation: /P13: a reader of .* without an error/,
    apply: () => mutate(EventTable.prototype, 'hasCursor', () => true),
  },
]
