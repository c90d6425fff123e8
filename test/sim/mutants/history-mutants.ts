/**
 * Mutants in which a snapshot, a clone or a takeover loses an order, repeats a number, or closes the shop.
 */

import { HoldMonitor } from '#node/core/cluster/timelines/hold-monitor.ts'
import { Hold } from '#node/core/cluster/timelines/hold.ts'
import { LocalDatabase } from '#node/core/state/local.ts'
import * as keys from '#node/ops/backup/bucket/keys.ts'
import * as retention from '#node/ops/backup/bucket/retention.ts'
import * as monitor from '#node/ops/backup/history/monitor.ts'
import * as signsOfLife from '#node/ops/backup/history/signs-of-life.ts'
import * as takeover from '#node/ops/backup/history/takeover.ts'
import { OrderTable } from '#node/shop/orders/orders-table.ts'
import { runHostCopies, type CopyFault } from '#test/sim/faults/host-copies.ts'
import * as generations from '#util/generations.ts'
import { mutate } from './mutations.ts'
import { toScenario } from './rescue-mutants.ts'
import type { Mutant } from './simulation.ts'

function after(...chosen: CopyFault[]): Mutant['scenario'] {
  return toScenario(async (seed) => (await runHostCopies(seed, { chosen })).violations)
}

const noHold = /P29: .* timed out waiting until (the shop is on hold|the primary steps down)/
const hold = Hold.prototype

/** Mutants that break P28 and P29. */
export const historyMutants: readonly Mutant[] = [
  ...(
    [
      'snapshot on the same machines',
      'snapshot whose bucket responds late',
      'snapshot of one host of three, and a recovery',
    ] as const
  ).map((fault) => ({
    name: `a node with old data is not put on hold although the backup bucket has later changes (fault: ${fault})`,
    scenario: after(fault),
    violation: noHold,
    apply: () => mutate(hold, 'missingIndex', () => 0),
  })),
  {
    name: 'a node that resumes from a memory snapshot does not check the backup bucket for later changes again',
    // The restart makes the node check the bucket once. A new shop has not made that check.
    scenario: after('restart of all hosts', 'snapshot with memory'),
    violation: noHold,
    apply: () => {
      const checked = new WeakSet<Hold>()
      mutate(hold, 'check', async function (check, read) {
        await check(checked.has(this) ? async () => [] : read)
        checked.add(this)
      })
    },
  },
  {
    name: 'nodes do not store their machine id, so a shop that moved to other machines is not put on hold',
    scenario: after('move of all hosts'),
    violation: noHold,
    apply: () => mutate(LocalDatabase.prototype, 'holdNote', (read) => ({ ...read(), machineId: null })),
  },
  {
    name: 'a single node that moved to another machine is never accepted there, although the other members kept running',
    scenario: after('move of one host of three'),
    violation: /P29: .*(the moved host belongs on its machine|the shop does not sell)/,
    apply: () =>
      mutate(hold, 'acceptMachine', function (accept) {
        if (!this.isMoved) accept()
      }),
  },
  {
    name: 'the status does not report a hold when the members were reset to snapshots of different times',
    scenario: after('snapshots of three different moments'),
    violation: noHold,
    apply: () =>
      mutate(HoldMonitor.prototype, 'findCause', (find) => (typeof find() === 'string' ? find() : null)),
  },
  {
    name: 'an unsigned object that an attacker wrote to the backup bucket puts the shop on hold',
    scenario: after('restart after a burglar has written to the bucket'),
    violation: /P29: the shop is on hold/,
    apply: () => mutate(keys, 'isSigned', () => true),
  },
  {
    name: 'a running shop does not record that it has seen its clone’s backups, so they later put it on hold',
    scenario: after('clone without a machine id'),
    violation: /P29: the shop is on hold/,
    apply: () =>
      mutate(monitor, 'createHistoryMonitor', (create, ...args) =>
        Object.assign(create(...args), { recordForks: async () => undefined }),
      ),
  },
  {
    name: 'a recovery skips no order numbers, so a number is given to two orders',
    scenario: after('snapshot on the same machines'),
    violation: /P29: S-\d+ was given twice/,
    apply: () =>
      mutate(OrderTable.prototype, 'skipTo', function (skipTo, count) {
        if (count === this.numberCount() + 1) skipTo(count)
      }),
  },
  {
    name: 'Raft terms have no random id (generation), so a clone’s log can’t be told from the original’s',
    scenario: after('clone without a machine id'),
    violation: /P29: /,
    apply: () => mutate(generations, 'extendGenerations', () => []),
  },
  {
    name: 'backup retention deletes the backups of a forked history, which hold the only copy of an order',
    scenario: after('snapshot that sells while its bucket is down'),
    violation: /P29: the last copy of an order was deleted/,
    apply: () =>
      mutate(retention, 'findExpired', (find, input) => {
        const expired = find(input)
        for (const object of [...input.foreign!.log, ...input.foreign!.full]) expired.objects.add(object)
        return expired
      }),
  },
  {
    name: 'an idle primary does not reply to probes in the backup bucket, so a restore replaces a shop that is still running',
    scenario: after('mistaken takeover'),
    violation: /P29: a running shop was replaced/,
    apply: () => mutate(signsOfLife, 'replyToProbes', async () => undefined),
  },
  {
    name: 'a restore that replaces a running shop reads the backup before it stops that shop, and so misses a confirmed order',
    scenario: after('forced takeover'),
    violation: /P29: the shop lacks a confirmed order/,
    apply: () => mutate(takeover, 'fenceShop', (fence, ...values) => fence(...values).then(() => false)),
  },
]
