/** Mutants in which a snapshot, a clone or a takeover mixes or loses a history. */

import * as retention from '../../../node/ops/backup/bucket/retention.ts'
import * as catchUp from '../../../node/ops/backup/history/catch-up.ts'
import * as histories from '../../../node/ops/backup/history/histories.ts'
import * as signsOfLife from '../../../node/ops/backup/history/signs-of-life.ts'
import * as takeover from '../../../node/ops/backup/history/takeover.ts'
import * as generations from '../../../node/util/generations.ts'
import { runHostCopies, type CopyFault } from '../faults/host-copies.ts'
import { mutate } from './mutations.ts'
import { toScenario } from './rescue-mutants.ts'
import type { Mutant } from './simulation.ts'

function after(...chosen: CopyFault[]): Mutant['scenario'] {
  return toScenario(async (seed) => (await runHostCopies(seed, { chosen })).violations)
}

/** Mutants that break P29. */
export const historyMutants: readonly Mutant[] = [
  ...(['snapshot', 'snapshot of one host of three', 'snapshot, with a late bucket'] as const).map(
    (fault) => ({
      name: `nobody catches up after a ${fault}`,
      scenario: after(fault),
      violation: /P29: (.* was given twice|the shop lacks a confirmed order|.* has caught up)/,
      apply: () => mutate(catchUp, 'planCatchUp', () => null),
    }),
  ),
  {
    name: 'terms have no generation',
    scenario: after('deleted clone'),
    violation: /P29: /,
    apply: () => mutate(generations, 'extendGenerations', () => []),
  },
  {
    name: 'a restore takes the history that has started last',
    scenario: after('deleted clone'),
    violation: /P29: a restore has other orders/,
    apply: () =>
      mutate(
        histories,
        'chooseHistory',
        (choose, all) => all.find((one) => one !== choose(all)) ?? choose(all),
      ),
  },
  {
    name: 'a clone ignores the original',
    scenario: after('forgotten clone'),
    violation: /P29: .* the clone has stepped back/,
    apply: () => mutate(histories, 'stops', () => false),
  },
  {
    name: 'retention deletes the other history',
    scenario: after('snapshot, without the bucket'),
    violation: /P29: the last copy of an order was deleted/,
    apply: () =>
      mutate(retention, 'findExpired', (find, input) => {
        const expired = find(input)
        for (const object of [...input.foreign!.log, ...input.foreign!.full]) expired.objects.add(object)
        return expired
      }),
  },
  {
    name: 'an idle primary gives no sign of life',
    scenario: after('mistaken takeover'),
    violation: /P29: a running shop was replaced/,
    apply: () => mutate(signsOfLife, 'replyToProbes', async () => undefined),
  },
  {
    name: 'a takeover reads the bucket before it fences',
    scenario: after('forced takeover'),
    violation: /P29: the shop lacks a confirmed order/,
    apply: () => mutate(takeover, 'fenceShop', (fence, ...values) => fence(...values).then(() => false)),
  },
]
