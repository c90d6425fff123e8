/** Mutants in which a disaster procedure does new harm. */

import { TimelineFence } from '#node/core/cluster/timelines/fencing.ts'
import * as retention from '#node/ops/backup/bucket/retention.ts'
import * as monitor from '#node/ops/backup/history/monitor.ts'
import * as catchUp from '#node/restore/bucket-catch-up.ts'
import { rescues, type Rescue } from '#test/sim/faults/rescues.ts'
import { mutate } from './mutations.ts'
import type { Mutant, Scenario } from './simulation.ts'

/** A rescue brings its own clusters. */
export function toScenario(rescue: Rescue): Scenario {
  return {
    cluster: { nodes: 1, eligible: 1 },
    async run({ cluster }) {
      for (const text of await rescue(cluster.options.seed)) cluster.violation(text)
    },
  }
}

const fence = TimelineFence.prototype

/** Mutants that break P28. */
export const rescueMutants: readonly Mutant[] = [
  {
    name: 'a cluster sends emails, webhooks or refunds without first checking in the backup bucket whether it was replaced',
    scenario: toScenario(rescues.oldHostsReturn),
    violation: /P28: a replaced cluster has caused/,
    apply: () => {
      // A node that has just started asks the bucket every second, which would stop it before its output.
      mutate(monitor, 'createHistoryMonitor', (create, ...args) =>
        Object.assign(create(...args), { start: () => undefined }),
      )
      mutate(fence, 'permit', async (permit) => (void permit(), null))
    },
  },
  {
    name: 'a restored cluster writes no fencing record, so the cluster that it replaced keeps acting',
    scenario: toScenario(rescues.oldHostsReturn),
    violation: /P28: a replaced cluster has caused/,
    apply: () => mutate(fence, 'createRecord', () => null),
  },
  {
    name: 'a restored test copy sends emails, webhooks or refunds like the live shop',
    scenario: toScenario(rescues.rehearsal),
    violation: /P28: a copy has caused/,
    apply: () => mutate(fence, 'isCopy', () => false),
  },
  {
    name: 'a forged fencing record without a valid signature stops the live shop',
    scenario: toScenario(rescues.burglary),
    violation: /P28: the live shop has stopped/,
    apply: () => mutate(fence, 'isAuthentic', () => true),
  },
  {
    name: 'the live shop stops sending emails, webhooks and refunds while its backup bucket is down',
    scenario: toScenario(rescues.outage),
    violation: /P28: the live shop sends nothing/,
    apply: () => {
      const checks = new WeakMap<object, () => Promise<void>>()
      mutate(fence, 'attachStorage', function (attachStorage, check) {
        checks.set(this, check)
        attachStorage(check)
      })
      mutate(fence, 'permit', async function (permit) {
        return await checks.get(this)!().then(permit, () => 'replaced' as const)
      })
    },
  },
  {
    name: 'a recovery ignores orders that the backup bucket has and the surviving node lacks',
    scenario: toScenario(rescues.laggingSurvivor),
    violation: /P28: a recovery lacks an order/,
    apply: () =>
      mutate(catchUp, 'compareWithBucket', async () => ({
        reachIndex: 0,
        own: null,
        clusters: {},
        lacks: [],
      })),
  },
  {
    name: 'backup retention deletes a replaced cluster’s backups although they hold the only copy of an order',
    scenario: toScenario(rescues.blindRecovery),
    violation: /P28: the last copy of an order was deleted/,
    apply: () =>
      mutate(retention, 'findExpired', (find, input) => {
        const replaces = Object.fromEntries(input.others.map(({ cluster }) => [cluster, Infinity]))
        return find({ ...input, replaces, abandoned: [] })
      }),
  },
]
